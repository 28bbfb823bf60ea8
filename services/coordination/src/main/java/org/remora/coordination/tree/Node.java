package org.remora.coordination.tree;

import java.util.List;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.RecordWriter;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * A node of the coordination service's tree (a ZooKeeper znode), with its subtree. Immutable: a
 * change creates a new node, which shares the unchanged parts. So the root is a snapshot of the
 * whole tree.
 *
 * @param birth the metadata that is fixed when the node is created, such as czxid and ctime
 * @param data the node's data; {@code Value.BOTTOM} if the client gave null
 * @param access the access list
 * @param mzxid the transaction that last set the data
 * @param mtime when that was, in milliseconds since 1970
 * @param version how often the data was set
 * @param aversion how often the access list was set
 * @param pzxid the transaction that last created or deleted a child
 * @param created how many children were ever created
 * @param children the child nodes, by name
 */
public record Node(
    Birth birth,
    Value data,
    List<Access> access,
    long mzxid,
    long mtime,
    int version,
    int aversion,
    long pzxid,
    int created,
    NodeMap children) {
  /** How long a node lives. */
  public enum Kind {
    /** Until a client deletes it. */
    PERSISTENT(0),
    /** Until its session ends. */
    EPHEMERAL(1),
    /** Until its last child is gone. */
    CONTAINER(2),
    /** Until it has no children and was not changed for its time to live. */
    TTL(3);

    /** The code of this kind in snapshots. */
    final int code;

    Kind(int code) {
      this.code = code;
    }

    /**
     * The kind with a code.
     *
     * @throws MalformedValueException if there is none
     */
    static Kind of(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new MalformedValueException("unknown kind of node: " + code);
    }
  }

  /**
   * The properties of a node that never change, and the server for which it counts.
   *
   * @param czxid the transaction that created it
   * @param ctime when that was
   * @param owner the session of an ephemeral node, else 0
   * @param ttlMillis the time to live of a node of that kind, else 0
   * @param payer the code of the last server that has written the node; 0 where servers have no
   *     limits
   * @param charge the node's {@link Footprint} after that write
   */
  public record Birth(
      long czxid, long ctime, Kind kind, long owner, long ttlMillis, int payer, long charge) {
    /** The properties of a node that counts for no server. */
    public Birth(long czxid, long ctime, Kind kind, long owner, long ttlMillis) {
      this(czxid, ctime, kind, owner, ttlMillis, 0, 0);
    }

    Birth chargedTo(int server, long bytes) {
      return new Birth(czxid, ctime, kind, owner, ttlMillis, server, bytes);
    }
  }

  /** A new node without children, at version 0. */
  public static Node of(Birth birth, Value data, List<Access> access) {
    return new Node(
        birth, data, access, birth.czxid, birth.ctime, 0, 0, birth.czxid, 0, NodeMap.EMPTY);
  }

  /** Returns a copy whose data were set by the transaction {@code zxid}. */
  public Node withData(Value newData, long zxid, long time, int newVersion) {
    return new Node(
        birth, newData, access, zxid, time, newVersion, aversion, pzxid, created, children);
  }

  /** Returns a copy with another access list, at the given version of that list. */
  public Node withAccess(List<Access> newAccess, int newAversion) {
    return new Node(
        birth, data, newAccess, mzxid, mtime, version, newAversion, pzxid, created, children);
  }

  /** Returns a copy with other properties of its creation. */
  public Node withBirth(Birth newBirth) {
    return new Node(
        newBirth, data, access, mzxid, mtime, version, aversion, pzxid, created, children);
  }

  /** Returns a copy with another count of children ever created. */
  public Node withCreated(int newCreated, long zxid) {
    return with(children, zxid, newCreated);
  }

  /** Returns a copy with a new child. */
  Node withBorn(String name, Node child, long zxid) {
    return with(children.with(name, child), zxid, created + 1);
  }

  /** Returns a copy without an existing child. */
  public Node without(String name, long zxid) {
    return with(children.without(name), zxid, created);
  }

  Node withoutChildren() {
    return children.isEmpty() ? this : with(NodeMap.EMPTY, pzxid, created);
  }

  private Node with(NodeMap newChildren, long newPzxid, int newCreated) {
    return new Node(
        birth, data, access, mzxid, mtime, version, aversion, newPzxid, newCreated, newChildren);
  }

  /** Returns a copy in which an existing child is replaced. */
  public Node withChild(String name, Node child) {
    return with(children.with(name, child), pzxid, created);
  }

  /** Writes ZooKeeper's {@code Stat} record of this node, 68 bytes. */
  public void putStat(RecordWriter writer) {
    writer
        .putLong(birth.czxid)
        .putLong(mzxid)
        .putLong(birth.ctime)
        .putLong(mtime)
        .putInt(version)
        // Creations plus deletions of children: created + (created - children.size()).
        .putInt(2 * created - children.size())
        .putInt(aversion)
        .putLong(birth.owner)
        .putInt(data.length())
        .putInt(children.size())
        .putLong(pzxid);
  }
}
