package org.remora.coordination.wire;

/** The error codes of ZooKeeper's protocol that this service answers with. */
public final class Errors {

  /** The request succeeded. */
  public static final int OK = 0;

  /** A limit of the server was reached, such as the size of an answer. */
  public static final int SYSTEM = -1;

  /** An earlier operation of a multi failed, or the client knows a later transaction. */
  public static final int RUNTIME_INCONSISTENCY = -2;

  /** The request's record cannot be decoded. */
  public static final int MARSHALLING = -5;

  /** The server does not know the operation. */
  public static final int UNIMPLEMENTED = -6;

  /** A path, flag or list of members is invalid. */
  public static final int BAD_ARGUMENTS = -8;

  /** The change of members could not be made. */
  public static final int NO_QUORUM = -13;

  /** Another change of members has not ended yet. */
  public static final int RECONFIG_IN_PROGRESS = -14;

  /** The node, or the parent of a new one, does not exist. */
  public static final int NO_NODE = -101;

  /** The access list does not allow the operation. */
  public static final int NO_AUTH = -102;

  /** The version is not the expected one. */
  public static final int BAD_VERSION = -103;

  /** The parent of the new node is ephemeral. */
  public static final int NO_CHILDREN_FOR_EPHEMERALS = -108;

  /** The path of the new node is taken. */
  public static final int NODE_EXISTS = -110;

  /** The node to delete has children. */
  public static final int NOT_EMPTY = -111;

  /** The session has ended, or its password is wrong. */
  public static final int SESSION_EXPIRED = -112;

  /** The access list is empty or has an invalid entry. */
  public static final int INVALID_ACL = -114;

  /** The credentials were refused. */
  public static final int AUTH_FAILED = -115;

  /** The session belongs to a later connection. */
  public static final int SESSION_MOVED = -118;

  /** A read-only connection asked for a change. */
  public static final int NOT_READ_ONLY = -119;

  /** The client has no such watch. */
  public static final int NO_WATCHER = -121;

  /** The server's settings forbid changes of members. */
  public static final int RECONFIG_DISABLED = -123;

  /** The client has not authenticated with a required scheme. */
  public static final int AUTH_REQUIRED = -124;

  /** The change would exceed a hard limit. */
  public static final int QUOTA_EXCEEDED = -125;

  private Errors() {}
}
