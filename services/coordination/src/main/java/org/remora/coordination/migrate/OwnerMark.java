package org.remora.coordination.migrate;

import org.remora.coordination.tree.Node;

/**
 * Encodes and decodes ZooKeeper's field {@code ephemeralOwner}. The field is 0 for a persistent
 * node, and the id of the owning session for an ephemeral node. Container nodes and TTL nodes have
 * special values.
 */
final class OwnerMark {
  private static final long CONTAINER = Long.MIN_VALUE;
  private static final long TTL = 0xFFL << 56;

  /** Only release 3.5.3 wrote this value. */
  private static final long TTL_OF_353 = 0x80L << 56;

  private static final long KIND = 0xFFL << 56;

  /**
   * In a session id, these bits hold the time when the session started. So they are never all 0.
   */
  private static final long NO_SESSION = 0xFFFFL << 40;

  private static final long TTL_MILLIS = (1L << 40) - 1;

  private OwnerMark() {}

  static Node.Birth birth(long czxid, long ctime, long mark) {
    if (mark == 0) {
      return new Node.Birth(czxid, ctime, Node.Kind.PERSISTENT, 0, 0);
    }
    if (mark == CONTAINER) {
      return new Node.Birth(czxid, ctime, Node.Kind.CONTAINER, 0, 0);
    }
    long kind = mark & KIND;
    if ((kind == TTL || kind == TTL_OF_353) && (mark & NO_SESSION) == 0) {
      return new Node.Birth(czxid, ctime, Node.Kind.TTL, 0, mark & TTL_MILLIS);
    }
    return new Node.Birth(czxid, ctime, Node.Kind.EPHEMERAL, mark, 0);
  }

  static long of(Node.Birth birth) {
    return switch (birth.kind()) {
      case CONTAINER -> CONTAINER;
      case TTL -> TTL | birth.ttlMillis();
      case PERSISTENT, EPHEMERAL -> birth.owner();
    };
  }
}
