package org.remora.coordination.server;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.tree.AccessRules;
import org.remora.coordination.tree.Multi;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.NodeMap;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Answers the read requests of ZooKeeper clients from the current state of this replica. Such a
 * request changes nothing except the client's own watches. Reads run on the event loop, which also
 * applies the changes. So a watch that a read sets sees every change after that read.
 */
final class Reads {
  /**
   * Once the answer to one request for several nodes has this many bytes, the remaining reads fail.
   * Otherwise a small request that names a large node thousands of times could use up all memory.
   */
  private static final int MULTI_BYTES_MAX = 4 << 20;

  private final ReplicatedState state;
  private final Watches watches;

  /** The last long list of children, and its record. */
  private WeakReference<NodeMap> listed = new WeakReference<>(NodeMap.EMPTY);

  private Value listedNames = new RecordWriter().putInt(0).toValue();

  Reads(ReplicatedState state, Watches watches) {
    this.state = state;
    this.watches = watches;
  }

  /**
   * Executes a request.
   *
   * @param answer gets the record of the answer
   * @throws Refusal if it fails; {@code answer} must be discarded then
   */
  void perform(Client client, ClientRequest request, Reply answer) {
    RecordWriter reply = answer.record;
    ValueReader record = new ValueReader(request.body());
    List<Identity> identities = request.identities();
    switch (request.op()) {
      case Ops.EXISTS -> exists(client, identities, record, reply);
      case Ops.GET_DATA -> {
        String path = Records.takePath(record);
        boolean watch = Records.takeBoolean(record);
        Node node = readable(path, identities);
        putData(node, answer);
        if (watch) {
          watches.add(watches.data, client, path, WatchKind.ONCE);
        }
      }
      case Ops.GET_CHILDREN, Ops.GET_CHILDREN_2 -> {
        String path = Records.takePath(record);
        boolean watch = Records.takeBoolean(record);
        Node node = readable(path, identities);
        putChildren(node, answer);
        if (request.op() == Ops.GET_CHILDREN_2) {
          node.putStat(reply);
        }
        if (watch) {
          watches.add(watches.children, client, path, WatchKind.ONCE);
        }
      }
      case Ops.GET_ACL -> {
        Node node = Tree.get(state.root(), Records.takePath(record));
        AccessRules.require(node.access(), Access.READ | Access.ADMIN, identities);
        boolean shows = AccessRules.allows(node.access(), Access.ADMIN, identities);
        Records.putAccess(reply, shows ? node.access() : AccessRules.hideDigests(node.access()));
        node.putStat(reply);
      }
      case Ops.GET_ALL_CHILDREN_NUMBER -> {
        Node node = readable(Records.takePath(record), identities);
        reply.putInt(node.children().nodes());
      }
      case Ops.GET_EPHEMERALS -> ephemerals(client, Records.takeText(record), reply);
      case Ops.MULTI_READ -> multi(identities, record, answer);
      case Ops.CHECK_WATCHES, Ops.REMOVE_WATCHES -> {
        String path = Records.takePath(record);
        boolean removes = request.op() == Ops.REMOVE_WATCHES;
        if (!watches.find(client, path, record.takeInt(), removes)) {
          throw new Refusal(Errors.NO_WATCHER);
        }
      }
      case Ops.ADD_WATCH -> addWatch(client, record, reply);
      case Ops.SET_WATCHES, Ops.SET_WATCHES_2 ->
          watches.restore(client, state.root(), record, request.op() == Ops.SET_WATCHES_2);
      case Ops.WHO_AM_I -> Records.putIdentities(reply, Credentials.shown(identities));
      default -> throw new Refusal(Errors.UNIMPLEMENTED);
    }
  }

  private Node readable(String path, List<Identity> identities) {
    Node node = Tree.get(state.root(), path);
    AccessRules.require(node.access(), Access.READ, identities);
    return node;
  }

  private void exists(
      Client client, List<Identity> identities, ValueReader record, RecordWriter reply) {
    String path = Records.takePath(record);
    boolean watch = Records.takeBoolean(record);
    if (path.indexOf('\0') >= 0) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
    @Nullable Node node = Tree.find(state.root(), path);
    if (node != null) {
      AccessRules.require(node.access(), Access.READ, identities);
    }
    if (watch) {
      watches.add(watches.data, client, path, WatchKind.ONCE);
    }
    if (node == null) {
      throw new Refusal(Errors.NO_NODE);
    }
    node.putStat(reply);
  }

  private static void putData(Node node, Reply reply) {
    reply.putValue(node.data());
    node.putStat(reply.record);
  }

  /** After a change, all watchers of a node ask for the same list. They share it if it is long. */
  @SuppressWarnings("ReferenceEquality") // a NodeMap is immutable
  private void putChildren(Node node, Reply reply) {
    Value names = listedNames;
    if (listed.get() != node.children()) {
      names = new RecordWriter().putTexts(node.children().names()).toValue();
      if (names.length() >= Reply.SHARED_BYTES_MIN) {
        listed = new WeakReference<>(node.children());
        listedNames = names;
      }
    }
    reply.putBytes(names);
  }

  private void ephemerals(Client client, @Nullable String prefix, RecordWriter reply) {
    Session session = state.session(client.session());
    List<String> found = new ArrayList<>();
    if (session != null) {
      for (String path : session.ephemerals) {
        if (prefix == null || path.startsWith(prefix)) {
          found.add(path);
        }
      }
    }
    reply.putTexts(found);
  }

  private void multi(List<Identity> identities, ValueReader record, Reply answer) {
    RecordWriter reply = answer.record;
    for (int op = Multi.takeHeader(record); op != Multi.NONE; op = Multi.takeHeader(record)) {
      if (op != Ops.GET_DATA && op != Ops.GET_CHILDREN) {
        throw new Refusal(Errors.MARSHALLING);
      }
      String path = Records.takePath(record);
      record.takeByte(); // the watch flag, which is ignored here
      try {
        if (answer.length() > MULTI_BYTES_MAX) {
          throw new Refusal(Errors.SYSTEM);
        }
        Node node = readable(path, identities);
        Multi.putHeader(reply, op, false, 0);
        if (op == Ops.GET_DATA) {
          putData(node, answer);
        } else {
          putChildren(node, answer);
        }
      } catch (Refusal refusal) {
        Multi.putError(reply, refusal.code());
      }
    }
    Multi.putHeader(reply, Multi.NONE, true, -1);
  }

  private void addWatch(Client client, ValueReader record, RecordWriter reply) {
    String path = Records.takePath(record);
    WatchKind kind =
        switch (record.takeInt()) {
          case 0 -> WatchKind.PERSISTENT;
          case 1 -> WatchKind.RECURSIVE;
          default -> throw new Refusal(Errors.MARSHALLING);
        };
    watches.add(client, path, kind);
    reply.putInt(0); // clients close the connection without this number
  }
}
