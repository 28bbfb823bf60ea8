package org.remora.coordination.server;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.tree.AccessRules;
import org.remora.coordination.tree.Change;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.memory.ValueReader;

/**
 * The watches of all clients of this server. They are not part of the replicated state: a client
 * that moves to another server sets them again there. Used on the event loop only.
 */
final class Watches {
  private static final int EVENT_XID = -1;

  /** The session state in events. */
  private static final int CONNECTED = 3;

  private static final int CREATED = 1;
  private static final int DELETED = 2;
  private static final int DATA_CHANGED = 3;
  private static final int CHILDREN_CHANGED = 4;

  /** The transaction id in events that replace missed ones. */
  private static final long UNKNOWN_ZXID = -1;

  /** Watches for creation, deletion and data changes of a node, and all recursive watches. */
  final WatchTable<Client> data = new WatchTable<>(Watches::count);

  /** Watches for changes in a node's list of children. */
  final WatchTable<Client> children = new WatchTable<>(Watches::count);

  private final Runnable grown;

  /** {@code grown} runs after each new watch, and may close clients. */
  Watches(Runnable grown) {
    this.grown = grown;
  }

  private static void count(Client client, long bytes) {
    client.connection.account.keep(bytes);
  }

  /** Adds a watch to one of the two tables, unless its client is gone. */
  void add(WatchTable<Client> table, Client client, String path, WatchKind kind) {
    if (!client.isClosed() && !client.connection.account.isClosed()) {
      table.add(client, path, kind);
      grown.run();
    }
  }

  void changed(Change change) {
    if (data.paths().isEmpty() && children.paths().isEmpty()) {
      return;
    }
    String path = change.path();
    List<Access> access = change.node().access();
    long zxid = change.zxid();
    switch (change.type()) {
      case DATA -> send(data.trigger(path), DATA_CHANGED, path, zxid, access);
      case CREATED -> {
        send(data.trigger(path), CREATED, path, zxid, access);
        parentChanged(change);
      }
      case DELETED -> {
        Set<Client> told = data.trigger(path);
        // One event per client, even if it watches both the node and its children.
        told.addAll(children.trigger(path));
        send(told, DELETED, path, zxid, access);
        parentChanged(change);
      }
    }
  }

  private void parentChanged(Change change) {
    int slash = change.path().lastIndexOf('/');
    String parent = slash == 0 ? "/" : change.path().substring(0, slash);
    send(children.trigger(parent), CHILDREN_CHANGED, parent, change.zxid(), change.parentAccess());
  }

  private static void send(
      Set<Client> clients, int type, String path, long zxid, List<Access> access) {
    if (clients.isEmpty()) {
      return;
    }
    ByteBuffer event = event(type, path, zxid); // the same bytes for all
    for (Client client : clients) {
      // A client without read permission must not learn of the change.
      if (AccessRules.allows(access, Access.READ, client.identities())) {
        client.event(event.duplicate());
      }
    }
  }

  private static ByteBuffer event(int type, String path, long zxid) {
    return RecordWriter.reply(EVENT_XID, zxid, Errors.OK, 12 + path.length())
        .putInt(type)
        .putInt(CONNECTED)
        .putText(path)
        .toFrame();
  }

  /**
   * Sets the watches of a client that has reconnected. If a watched event has happened meanwhile,
   * the client gets the event now instead.
   *
   * @param hasLasting whether the request also lists persistent and recursive watches
   */
  void restore(Client client, Node root, ValueReader request, boolean hasLasting) {
    long seen = request.takeLong(); // the last transaction that the client knows
    List<String> existing = Records.takePaths(request);
    List<String> missing = Records.takePaths(request);
    List<String> parents = Records.takePaths(request);
    List<String> persistent = hasLasting ? Records.takePaths(request) : List.of();
    List<String> recursive = hasLasting ? Records.takePaths(request) : List.of();
    for (String path : existing) {
      Node node = Tree.find(root, path);
      if (node == null) {
        makeUp(client, DELETED, path);
      } else if (node.mzxid() > seen) {
        makeUp(client, DATA_CHANGED, path);
      } else {
        add(data, client, path, WatchKind.ONCE);
      }
    }
    for (String path : missing) {
      Node node = Tree.find(root, path);
      if (node != null) {
        makeUp(client, CREATED, path);
      } else {
        add(data, client, path, WatchKind.ONCE);
      }
    }
    for (String path : parents) {
      Node node = Tree.find(root, path);
      if (node == null) {
        makeUp(client, DELETED, path);
      } else if (node.pzxid() > seen) {
        makeUp(client, CHILDREN_CHANGED, path);
      } else {
        add(children, client, path, WatchKind.ONCE);
      }
    }
    persistent.forEach(path -> add(client, path, WatchKind.PERSISTENT));
    recursive.forEach(path -> add(client, path, WatchKind.RECURSIVE));
  }

  /**
   * Sends an event that a client has missed. As in ZooKeeper, clients without read permission get
   * it too.
   */
  private static void makeUp(Client client, int type, String path) {
    client.event(event(type, path, UNKNOWN_ZXID));
  }

  /** Adds a persistent or recursive watch. */
  void add(Client client, String path, WatchKind kind) {
    add(data, client, path, kind);
    if (kind == WatchKind.PERSISTENT) {
      add(children, client, path, kind);
    }
  }

  /**
   * Whether a client has a watch of this type, a code of the protocol. If {@code removes}, the
   * watch is removed.
   */
  boolean find(Client client, String path, int type, boolean removes) {
    return switch (type) {
      case 1 -> find(children, client, path, WatchKind.ONCE, removes);
      case 2 -> find(data, client, path, WatchKind.ONCE, removes);
      case 3 -> findBoth(client, path, null, removes);
      case 4 -> findBoth(client, path, WatchKind.PERSISTENT, removes);
      case 5 -> find(data, client, path, WatchKind.RECURSIVE, removes);
      default -> throw new Refusal(Errors.MARSHALLING);
    };
  }

  private boolean findBoth(Client client, String path, @Nullable WatchKind kind, boolean removes) {
    boolean ofChildren = find(children, client, path, kind, removes);
    boolean ofData = find(data, client, path, kind, removes);
    return ofChildren || ofData;
  }

  private static boolean find(
      WatchTable<Client> table,
      Client client,
      String path,
      @Nullable WatchKind kind,
      boolean removes) {
    return removes ? table.remove(client, path, kind) : table.contains(client, path, kind);
  }

  void removeAll(Client client) {
    data.removeAll(client);
    children.removeAll(client);
  }
}
