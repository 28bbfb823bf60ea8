package org.remora.coordination.tree;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.Value;

/**
 * A set of changes to the coordination service's tree that take effect together or not at all,
 * under one transaction id. Each change sees the earlier ones. The changes build a new tree, and
 * the replicated state stays unchanged until {@code ReplicatedState} switches to that tree. So a
 * refused transaction needs no rollback.
 *
 * <p>The checks have the same order as in ZooKeeper, so a request with several errors gets the
 * error code that ZooKeeper would return.
 */
public final class Transaction {
  private static final long TTL_MILLIS_BOUND = 1L << 40;

  /**
   * The entries of all access lists together. An entry {@code auth} becomes one for each identity.
   */
  private static final int ENTRIES_MAX = 1 << 16;

  /** The length of an id, and of a quota. Parsing one takes up to a hundred times its bytes. */
  private static final int PARSED_MAX = 4_096;

  private Node root;
  private boolean hasChanged;
  private final long dataBefore;
  private long growthBesideData;
  private final long zxid;
  private final long time;
  private final long session;
  private final List<Identity> identities;
  private final boolean enforcesQuotas;
  private final List<Change> changes = new ArrayList<>();
  private final Map<Integer, Long> charges = new TreeMap<>();
  private int payer;
  private boolean limitsWork;
  private long entries;

  /**
   * Starts a transaction.
   *
   * @param zxid the id of the transaction
   * @param time in milliseconds since 1970
   * @param session the owner of new ephemeral nodes
   * @param identities the authenticated identities of the connection
   * @param enforcesQuotas whether a change that exceeds a hard limit is refused
   */
  public Transaction(
      Node root,
      long zxid,
      long time,
      long session,
      List<Identity> identities,
      boolean enforcesQuotas) {
    this.root = root;
    dataBefore = Footprint.ofData(root);
    this.zxid = zxid;
    this.time = time;
    this.session = session;
    this.identities = identities;
    this.enforcesQuotas = enforcesQuotas;
  }

  /**
   * Makes the written nodes count for a server.
   *
   * @param limited whether to refuse requests that need far more heap than they have bytes
   */
  public void chargeTo(int server, boolean limited) {
    payer = server;
    limitsWork = limited;
  }

  /** By server, the change of the bytes that count for it. */
  public Map<Integer, Long> charges() {
    return charges;
  }

  private Node charged(String path, Node node) {
    if (payer == 0) {
      return node;
    }
    requireSmall(node.data().length() <= PARSED_MAX || !path.startsWith(Paths.QUOTA + "/"));
    refund(node);
    long bytes = Footprint.besideData(path, node) + node.data().length();
    charges.merge(payer, bytes, Long::sum);
    return node.withBirth(node.birth().chargedTo(payer, bytes));
  }

  private void refund(Node node) {
    if (node.birth().payer() != 0) {
      charges.merge(node.birth().payer(), -node.birth().charge(), Long::sum);
    }
  }

  private List<Access> resolve(List<Access> given) {
    for (Access access : given) {
      entries += access.who().scheme().equals("auth") ? identities.size() : 1;
      requireSmall(entries <= ENTRIES_MAX && access.who().id().length() <= PARSED_MAX);
    }
    return AccessRules.resolve(given, identities);
  }

  private void requireSmall(boolean isSmall) {
    if (limitsWork && !isSmall) {
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }

  /** The tree with the changes so far. */
  public Node root() {
    return root;
  }

  /** The change of the {@link Footprint} so far. */
  public long growth() {
    return growthBesideData + Footprint.ofData(root) - dataBefore;
  }

  /** Whether the transaction has changed anything. */
  public boolean hasChanged() {
    return hasChanged;
  }

  private void replace(String path, Node node) {
    root = Tree.replace(root, path, node);
    hasChanged = true;
  }

  /** The creations, deletions and changes of data so far, in order. */
  public List<Change> changes() {
    return changes;
  }

  /** Creates a node and returns its path, which ends with a number if it is sequential. */
  String create(Write write) {
    CreateMode mode = CreateMode.of(write);
    if (mode.kind() == Node.Kind.TTL
        ? write.ttlMillis() < 1 || write.ttlMillis() >= TTL_MILLIS_BOUND
        : write.ttlMillis() != 0) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
    String parentPath = Paths.parent(write.path());
    List<Access> access = resolve(write.access());
    Node parent = Tree.get(root, parentPath);
    AccessRules.require(parent.access(), Access.CREATE, identities);
    if (parent.created() == Integer.MAX_VALUE) {
      // The next number would be negative, and break the order on which locks rely.
      throw new Refusal(Errors.SYSTEM);
    }
    String path =
        mode.sequential() ? write.path() + sequenceNumber(parent.created()) : write.path();
    Paths.check(path);
    if (Tree.find(root, path) != null) {
      throw new Refusal(Errors.NODE_EXISTS);
    }
    if (parent.birth().kind() == Node.Kind.EPHEMERAL) {
      throw new Refusal(Errors.NO_CHILDREN_FOR_EPHEMERALS);
    }
    checkQuota(path, write.data().length(), 1);
    long owner = mode.kind() == Node.Kind.EPHEMERAL ? session : 0;
    Node.Birth birth = new Node.Birth(zxid, time, mode.kind(), owner, write.ttlMillis());
    Node node = charged(path, Node.of(birth, Records.copy(write.data()), access));
    replace(parentPath, parent.withBorn(Paths.name(path), node, zxid));
    root = Quotas.count(root, path, node.data().length(), 1);
    growthBesideData += Footprint.besideData(path, node);
    changes.add(new Change(Change.Type.CREATED, path, zxid, node, parent.access()));
    return path;
  }

  /** Ten digits. Avoids {@code String.format}, which parses its pattern at every call. */
  private static String sequenceNumber(int number) {
    return number < 0 // only in imported data
        ? String.format(Locale.ROOT, "%010d", number)
        : Long.toString(10_000_000_000L + number).substring(1);
  }

  void delete(String path, int version) {
    String parentPath = Paths.parent(path);
    if (Paths.isReserved(path)) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
    AccessRules.require(Tree.get(root, parentPath).access(), Access.DELETE, identities);
    Node node = Tree.get(root, path);
    checkVersion(version, node.version());
    if (!node.children().isEmpty()) {
      throw new Refusal(Errors.NOT_EMPTY);
    }
    remove(path, node);
  }

  /** Deletes a node without children. Does not check permissions. */
  private void remove(String path, Node node) {
    String parentPath = Paths.parent(path);
    Node parent = Tree.get(root, parentPath);
    replace(parentPath, parent.without(Paths.name(path), zxid));
    root = Quotas.count(root, path, -node.data().length(), -1);
    refund(node);
    growthBesideData -= Footprint.besideData(path, node);
    changes.add(new Change(Change.Type.DELETED, path, zxid, node, parent.access()));
  }

  /** Deletes the ephemeral nodes of a session that ends. */
  public void removeAll(Iterable<String> ephemerals) {
    for (String path : ephemerals) {
      remove(path, Tree.get(root, path));
    }
  }

  /** Deletes a container or TTL node that has no children. */
  void deleteContainer(String path) {
    if (Paths.isReserved(path)) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
    Tree.get(root, Paths.parent(path));
    Node node = Tree.get(root, path);
    if (!node.children().isEmpty()) {
      throw new Refusal(Errors.NOT_EMPTY);
    }
    if (node.birth().kind() != Node.Kind.CONTAINER && node.birth().kind() != Node.Kind.TTL) {
      throw new Refusal(Errors.BAD_VERSION);
    }
    remove(path, node);
  }

  /** Deletes a container or TTL node if it has expired; else does nothing. */
  public void sweep(String path) {
    Node node = Tree.find(root, path);
    if (node != null && isOver(node, time)) {
      remove(path, node);
    }
  }

  /** Whether a container or TTL node has expired. */
  public static boolean isOver(@Nullable Node node, long time) {
    if (node == null || !node.children().isEmpty()) {
      return false;
    }
    return switch (node.birth().kind()) {
      // A container that never had a child waits for its first.
      case CONTAINER -> node.created() > 0;
      case TTL -> time - node.mtime() > node.birth().ttlMillis();
      default -> false;
    };
  }

  Node setData(String path, Value data, int version) {
    Paths.check(path);
    Node node = Tree.get(root, path);
    AccessRules.require(node.access(), Access.WRITE, identities);
    int growth = data.length() - node.data().length();
    checkQuota(path, growth, 0);
    checkVersion(version, node.version());
    Node changed = charged(path, node.withData(Records.copy(data), zxid, time, node.version() + 1));
    replace(path, changed);
    root = Quotas.count(root, path, growth, 0);
    // With the children, a multi would keep a version of the subtree for each of its writes.
    changes.add(new Change(Change.Type.DATA, path, zxid, changed.withoutChildren(), List.of()));
    return changed;
  }

  Node setAccess(String path, List<Access> given, int aversion) {
    Paths.check(path);
    List<Access> access = resolve(given);
    Node node = Tree.get(root, path);
    AccessRules.require(node.access(), Access.ADMIN, identities);
    checkVersion(aversion, node.aversion());
    Node changed = charged(path, node.withAccess(access, node.aversion() + 1));
    growthBesideData += Footprint.besideData(path, changed) - Footprint.besideData(path, node);
    replace(path, changed);
    return changed;
  }

  void check(String path, int version) {
    Paths.check(path);
    Node node = Tree.get(root, path);
    AccessRules.require(node.access(), Access.READ, identities);
    checkVersion(version, node.version());
  }

  private void checkQuota(String path, long bytes, int count) {
    if (enforcesQuotas) {
      Quotas.check(root, path, bytes, count);
    }
  }

  private static void checkVersion(int expected, int actual) {
    if (expected != -1 && expected != actual) {
      throw new Refusal(Errors.BAD_VERSION);
    }
  }
}
