package org.remora.coordination.migrate;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Quotas;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.Records;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Rebuilds the state of a ZooKeeper server from a snapshot and the transactions after it.
 *
 * <p>ZooKeeper writes a snapshot while the tree changes. So a snapshot may contain the effects of
 * some later transactions, in any combination. All later transactions are applied, even if the
 * snapshot already contains their effects. That does no harm, because a transaction records the
 * resulting value (a version, a number of children), not an increment. A transaction may also
 * change a node that the snapshot lacks. That is harmless too: the node is missing only because a
 * later transaction deletes it.
 */
public final class Replay {
  /** Transaction types that are not in {@link Ops}. */
  private static final int CREATE_SESSION = -10;

  private static final int ERROR = -1;

  /**
   * Placeholder for an access list that is missing in the snapshot, until a later transaction sets
   * it.
   */
  static final List<Access> UNKNOWN = List.of(new Access(0, new Identity("unknown", "")));

  private static final int PASSWORD_BYTES = 16;
  private static final long PASSWORD_SEED = 0xB3415C00L;

  /** The version of the digests that {@link TreeDigest} calculates. */
  private static final int DIGEST_VERSION = 2;

  /**
   * A transaction of the log.
   *
   * @param body what follows the header
   */
  private record Header(long session, long zxid, long time, int type, Value body) {}

  private Node root = Tree.empty();
  private long zxid;

  /** The time-outs of the sessions, in milliseconds. */
  private final TreeMap<Long, Integer> sessions = new TreeMap<>();

  private final Map<Long, Set<String>> ephemerals = new HashMap<>();

  /**
   * The digest of the tree that ZooKeeper recorded after the last transaction; null if there is
   * none.
   */
  private @Nullable Long noted;

  /** Sets the transaction id and the sessions of a snapshot. {@link #add} adds its nodes. */
  void begin(long snapshotZxid, Map<Long, Integer> open) {
    zxid = snapshotZxid;
    sessions.putAll(open);
  }

  /** Sets the digest of a snapshot. It counts if the log changes nothing after the snapshot. */
  void noteDigest(int version, long digest) {
    noted = version == DIGEST_VERSION ? digest : null;
  }

  /** The last transaction. */
  public long zxid() {
    return zxid;
  }

  /** Adds a node of a snapshot. Its parent must have been added before. */
  void add(String path, Node node) {
    if (path.isEmpty()) {
      root = node;
      return;
    }
    String parentPath = parent(path);
    Node parent = Tree.find(root, parentPath);
    if (parent == null) {
      throw new MalformedValueException(path + " has no parent");
    }
    replace(parentPath, parent.withChild(Paths.name(path), node));
    own(path, node);
  }

  private static String parent(String path) {
    if (!path.startsWith("/") || path.indexOf('\0') >= 0) {
      throw new MalformedValueException("a node has the invalid path " + path);
    }
    return Paths.parent(path);
  }

  private void own(String path, Node node) {
    if (node.birth().kind() == Node.Kind.EPHEMERAL) {
      ephemerals.computeIfAbsent(node.birth().owner(), owner -> new TreeSet<>()).add(path);
    }
  }

  /** The id of a transaction of the log. */
  static long zxidOf(Value entry) {
    ValueReader reader = new ValueReader(entry);
    reader.takeLong();
    reader.takeInt();
    return reader.takeLong();
  }

  /** Applies a transaction of the log. */
  void apply(Value entry) {
    ValueReader reader = new ValueReader(entry);
    long session = reader.takeLong();
    reader.takeInt(); // the client's number for the request
    long id = reader.takeLong();
    long time = reader.takeLong();
    int type = reader.takeInt();
    int length = 3 * Long.BYTES + 2 * Integer.BYTES;
    Value body = entry.slice(length, entry.length() - length);
    Long digest = takeDigest(apply(new Header(session, id, time, type, body)));
    // A failed request has no digest and does not change the tree.
    if (digest != null || type != ERROR) {
      noted = digest;
    }
    zxid = id;
  }

  /** Applies a transaction. Returns the unread rest of its body. */
  private ValueReader apply(Header header) {
    ValueReader body = new ValueReader(header.body);
    switch (header.type) {
      case CREATE_SESSION -> sessions.put(header.session, body.takeInt());
      case Ops.CLOSE_SESSION -> {
        return close(header);
      }
      case ERROR -> body.takeInt(); // a request that failed
      case Ops.MULTI -> {
        List<Header> parts = new ArrayList<>();
        boolean failed = false;
        for (int left = Records.takeCount(body); left > 0; left--) {
          int type = body.takeInt();
          failed |= type == ERROR;
          parts.add(new Header(header.session, header.zxid, header.time, type, body.takeValue()));
        }
        if (!failed) {
          parts.forEach(this::apply);
        }
      }
      case Ops.CREATE, Ops.CREATE_2, Ops.CREATE_CONTAINER, Ops.CREATE_TTL -> create(header, body);
      case Ops.DELETE, Ops.DELETE_CONTAINER -> delete(Records.takePath(body), header.zxid);
      case Ops.SET_DATA, Ops.RECONFIG -> {
        String path = Records.takePath(body);
        Value data = Records.takeCopy(body);
        int version = body.takeInt();
        update(path, node -> node.withData(data, header.zxid, header.time, version));
      }
      case Ops.SET_ACL -> {
        String path = Records.takePath(body);
        List<Access> access = access(Records.takeAccess(body));
        int aversion = body.takeInt();
        update(path, node -> node.withAccess(access, aversion));
      }
      case Ops.CHECK -> {
        body.takeValue();
        body.takeInt();
      }
      default -> throw new MalformedValueException("unknown type of transaction: " + header.type);
    }
    return body;
  }

  /** Changes a node, if it exists. */
  private void update(String path, UnaryOperator<Node> change) {
    Node node = Tree.find(root, path);
    if (node != null) {
      replace(path, change.apply(node));
    }
  }

  private void replace(String path, Node node) {
    root = Tree.replace(root, path, node);
  }

  /**
   * The access list of a node. ZooKeeper records an empty one if every client has all permissions.
   */
  static List<Access> access(List<Access> noted) {
    return noted.isEmpty() || noted.equals(Access.OPEN) ? Access.OPEN : List.copyOf(noted);
  }

  private void create(Header header, ValueReader body) {
    String path = Records.takePath(body);
    Value data = Records.takeCopy(body);
    List<Access> access = access(Records.takeAccess(body));
    long owner = 0;
    if (header.type == Ops.CREATE || header.type == Ops.CREATE_2) {
      owner = Records.takeBoolean(body) ? header.session : 0;
    }
    int created = body.takeInt();
    Node.Kind kind =
        switch (header.type) {
          case Ops.CREATE_CONTAINER -> Node.Kind.CONTAINER;
          case Ops.CREATE_TTL -> Node.Kind.TTL;
          default -> owner == 0 ? Node.Kind.PERSISTENT : Node.Kind.EPHEMERAL;
        };
    long ttlMillis = kind == Node.Kind.TTL ? body.takeLong() : 0;
    Node.Birth birth = new Node.Birth(header.zxid, header.time, kind, owner, ttlMillis);
    String parentPath = parent(path);
    Node parent = Tree.find(root, parentPath);
    if (parent == null) {
      return;
    }
    String name = Paths.name(path);
    // The snapshot may already count later creations in the parent. The count must not go back.
    Node grown = created > parent.created() ? parent.withCreated(created, header.zxid) : parent;
    Node before = parent.children().get(name);
    Node child =
        before == null
            ? Node.of(birth, data, access)
            // The snapshot has this node already, or a later one with the same path. Either way the
            // following transactions bring it to its final state.
            : before.withAccess(access, before.aversion());
    replace(parentPath, grown.withChild(name, child));
    own(path, child);
  }

  private void delete(String path, long id) {
    String parentPath = parent(path);
    Node parent = Tree.find(root, parentPath);
    if (parent != null) {
      Node node = parent.children().get(Paths.name(path));
      if (node != null && node.birth().kind() == Node.Kind.EPHEMERAL) {
        ephemerals.getOrDefault(node.birth().owner(), new TreeSet<>()).remove(path);
      }
      replace(parentPath, parent.without(Paths.name(path), Math.max(id, parent.pzxid())));
    }
  }

  private ValueReader close(Header header) {
    sessions.remove(header.session);
    ValueReader body = new ValueReader(header.body);
    // Old servers, and some configurations, do not record the paths of the session's nodes.
    boolean named = header.body.length() > 0 && takeDigest(new ValueReader(header.body)) == null;
    if (named) {
      for (String path : Records.takePaths(body)) {
        delete(path, header.zxid);
      }
    }
    disown(header.session, (path, node) -> delete(path, header.zxid));
    return body;
  }

  /** Forgets the ephemeral nodes of a session, and passes each to {@code action}. */
  private void disown(long session, BiConsumer<String, Node> action) {
    Set<String> owned = ephemerals.remove(session);
    if (owned != null) {
      for (String path : owned) {
        // Another session may have created a node at this path since the snapshot.
        Node node = Tree.find(root, path);
        if (node != null && node.birth().owner() == session) {
          action.accept(path, node);
        }
      }
    }
  }

  /** The digest at the end of a transaction; null if there is none, or one of another version. */
  private static @Nullable Long takeDigest(ValueReader rest) {
    try {
      int version = rest.takeInt();
      long digest = rest.takeLong();
      return rest.isAtEnd() && version == DIGEST_VERSION ? digest : null;
    } catch (MalformedValueException none) {
      return null;
    }
  }

  /**
   * Whether the tree has the digest that ZooKeeper recorded after its last transaction.
   *
   * @return null if ZooKeeper recorded none
   */
  public @Nullable Boolean isAsNoted() {
    return noted == null ? null : noted == TreeDigest.of(root);
  }

  /**
   * The state for a new service.
   *
   * @throws MalformedValueException if an access list is missing
   */
  public ReplicatedState toState() {
    Tree.walk(
        "",
        root,
        (path, node) -> {
          if (node.access().equals(UNKNOWN)) {
            throw new MalformedValueException("the access list of " + path + " is missing");
          }
        });
    // A session that ended while the snapshot was written may have left nodes in it. A ZooKeeper
    // server deletes them when it starts, too.
    for (Long owner : List.copyOf(ephemerals.keySet())) {
      if (sessions.containsKey(owner)) {
        continue;
      }
      if (OwnerMark.isTtl(owner)) {
        disown(owner, (path, node) -> replace(path, node.withBirth(OwnerMark.asTtl(node.birth()))));
      } else {
        disown(owner, (path, node) -> delete(path, zxid));
      }
    }
    // Replace the members of the old ensemble: clients that read them would connect there.
    Node fresh = Tree.empty();
    if (Tree.find(root, Paths.ZOOKEEPER) == null) {
      replace("", root.withChild("zookeeper", Tree.get(fresh, Paths.ZOOKEEPER)));
    }
    Node own = Tree.get(root, Paths.ZOOKEEPER);
    own = own.withChild("config", Tree.get(fresh, Paths.CONFIG));
    if (own.children().get("quota") == null) {
      own = own.withChild("quota", Tree.get(fresh, Paths.QUOTA));
    }
    replace(Paths.ZOOKEEPER, own);
    root = Quotas.recount(root);
    List<Session> open = new ArrayList<>();
    sessions.forEach(
        (id, millis) -> open.add(new Session(id, password(id), millis, 1, 0, Origin.TRUSTED)));
    return new ReplicatedState(root, zxid, open);
  }

  /**
   * The password of a session. Every ZooKeeper server computes it from the session id, in the same
   * way. So clients can continue their sessions here.
   */
  static Value password(long session) {
    byte[] password = new byte[PASSWORD_BYTES];
    new Random(session ^ PASSWORD_SEED).nextBytes(password);
    return Value.of(password);
  }
}
