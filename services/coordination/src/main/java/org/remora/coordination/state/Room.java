package org.remora.coordination.state;

import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Refusal;
import org.remora.group.StateLimit;

/** Refuses requests that exceed the {@link StateLimit}, with ZooKeeper's error for quotas. */
final class Room {
  private static final int SESSION_BYTES = 512;
  private static final int SESSIONS_ALWAYS = 10_000;

  private Room() {}

  static void require(StateLimit limit, long growth) {
    if (!limit.admits(growth)) {
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }

  /** Sessions have a bound of their own, because a client needs one to delete from a full tree. */
  static void requireForSession(StateLimit limit, int open) {
    if (open >= Math.max(SESSIONS_ALWAYS, limit.bytes().orElse(Long.MAX_VALUE) / SESSION_BYTES)) {
      throw new Refusal(Errors.QUOTA_EXCEEDED);
    }
  }
}
