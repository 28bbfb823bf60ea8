package org.remora.coordination.tree;

import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.Refusal;

/**
 * The kind of tree node that a ZooKeeper client's create request asks for.
 *
 * @param sequential whether a number is appended to its name
 */
record CreateMode(Node.Kind kind, boolean sequential) {
  private static final int FLAGS_MAX = 6;

  /** Whether the protocol defines these flags. */
  static boolean isKnown(int flags) {
    return flags >= 0 && flags <= FLAGS_MAX;
  }

  /**
   * Reads the flags of a request.
   *
   * @throws Refusal if they are unknown, or not for this operation
   */
  static CreateMode of(Write write) {
    int flags = write.number();
    boolean forTtl = flags == 5 || flags == 6;
    if (!isKnown(flags) || forTtl != (write.op() == Ops.CREATE_TTL)) {
      throw new Refusal(Errors.BAD_ARGUMENTS);
    }
    // This operation always creates a container. The flags only tell whether it is sequential.
    if (write.op() == Ops.CREATE_CONTAINER) {
      return new CreateMode(Node.Kind.CONTAINER, flags == 2 || flags == 3);
    }
    return switch (flags) {
      case 1 -> new CreateMode(Node.Kind.EPHEMERAL, false);
      case 2 -> new CreateMode(Node.Kind.PERSISTENT, true);
      case 3 -> new CreateMode(Node.Kind.EPHEMERAL, true);
      case 5 -> new CreateMode(Node.Kind.TTL, false);
      case 6 -> new CreateMode(Node.Kind.TTL, true);
      default -> new CreateMode(Node.Kind.PERSISTENT, false);
    };
  }
}
