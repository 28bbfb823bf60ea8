package org.remora.coordination.wire;

/** The operation codes of ZooKeeper's protocol. */
public final class Ops {

  /** Creates a node; the reply has its path. */
  public static final int CREATE = 1;

  /** Deletes a node without children. */
  public static final int DELETE = 2;

  /** Reads a node's {@code Stat}; may set a watch even if the node is missing. */
  public static final int EXISTS = 3;

  /** Reads a node's data and {@code Stat}. */
  public static final int GET_DATA = 4;

  /** Replaces a node's data. */
  public static final int SET_DATA = 5;

  /** Reads a node's access list and {@code Stat}. */
  public static final int GET_ACL = 6;

  /** Replaces a node's access list. */
  public static final int SET_ACL = 7;

  /** Lists the names of a node's children. */
  public static final int GET_CHILDREN = 8;

  /** Waits until this server has applied all earlier changes. */
  public static final int SYNC = 9;

  /** Keeps the session alive. */
  public static final int PING = 11;

  /** Like {@link #GET_CHILDREN}, with the node's {@code Stat}. */
  public static final int GET_CHILDREN_2 = 12;

  /** Checks a node's version; allowed only within {@link #MULTI}. */
  public static final int CHECK = 13;

  /** Makes several changes, all or none. */
  public static final int MULTI = 14;

  /** Like {@link #CREATE}, with the node's {@code Stat}. */
  public static final int CREATE_2 = 15;

  /** Changes the members of the group. */
  public static final int RECONFIG = 16;

  /** Asks whether the client has a watch on a path. */
  public static final int CHECK_WATCHES = 17;

  /** Removes the client's watches of one type from a path. */
  public static final int REMOVE_WATCHES = 18;

  /** Creates a node that is deleted once its last child is gone. */
  public static final int CREATE_CONTAINER = 19;

  /** Deletes a container or TTL node without children. */
  public static final int DELETE_CONTAINER = 20;

  /** Creates a node with a time to live. */
  public static final int CREATE_TTL = 21;

  /** Reads the data or children of several nodes from one state. */
  public static final int MULTI_READ = 22;

  /** Presents credentials, such as a name and a password. */
  public static final int AUTH = 100;

  /** Restores the one-time watches of a client that has reconnected. */
  public static final int SET_WATCHES = 101;

  /** Carries one message of a SASL login. */
  public static final int SASL = 102;

  /** Lists the session's ephemeral nodes whose paths have a prefix. */
  public static final int GET_EPHEMERALS = 103;

  /** Counts all nodes below a node. */
  public static final int GET_ALL_CHILDREN_NUMBER = 104;

  /** Like {@link #SET_WATCHES}, with persistent and recursive watches. */
  public static final int SET_WATCHES_2 = 105;

  /** Sets a persistent or recursive watch. */
  public static final int ADD_WATCH = 106;

  /** Lists the identities of the connection. */
  public static final int WHO_AM_I = 107;

  /** Ends the session and deletes its ephemeral nodes. */
  public static final int CLOSE_SESSION = -11;

  private Ops() {}

  /** Whether the request goes through the log. {@code sync} does, as a barrier. */
  public static boolean isLogged(int op) {
    return switch (op) {
      case CREATE,
          DELETE,
          SET_DATA,
          SET_ACL,
          SYNC,
          MULTI,
          CREATE_2,
          CREATE_CONTAINER,
          DELETE_CONTAINER,
          CREATE_TTL,
          CLOSE_SESSION ->
          true;
      default -> false;
    };
  }
}
