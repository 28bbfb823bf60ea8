package org.remora.log;

import java.util.Objects;

/**
 * The status of one replica, in terms that both logs share.
 *
 * @param process the number of the replica's process
 * @param leads whether the replica leads, as far as it knows
 * @param leader the leader that it knows of; 0 for none
 * @param term the newest term that it knows of; 0 for none. See {@link LeadershipListener}
 * @param applied the index of the last entry that it has applied
 * @param health whether it is likely to answer requests
 * @param detail the reason for any health but {@link Health#UP}, for people. With {@code UP} it is
 *     empty, unless a Byzantine log has relaxed a defence, such as its timeout
 */
public record LogStatus(
    int process, boolean leads, int leader, long term, long applied, Health health, String detail) {
  /** Checks that nothing is null. */
  public LogStatus {
    Objects.requireNonNull(health);
    Objects.requireNonNull(detail);
  }

  /** A summary for operators and load balancers. */
  public enum Health {
    /** There is a leader, and this replica keeps up. */
    UP,
    /**
     * The log works, but some members do not answer, so it tolerates fewer failures. Or the state
     * machine reports {@code CheckedMachine.trouble}. Or the disk of its store is nearly full.
     */
    DEGRADED,
    /** This replica misses entries. */
    BEHIND,
    /** This replica knows of no leader that gets commands decided. */
    NO_LEADER,
    /**
     * This replica reaches too few members to get anything decided, or to learn whether it is right
     * after a difference.
     */
    CUT_OFF,
    /**
     * A disk of this member fails, does not answer or has lost a file. So the log may soon take no
     * more commands, or a restart would lack something.
     */
    DISK_FAILS,
    /** This replica has stopped. */
    ENDED,
    /** This replica was removed from the group, or has no leader because it was not added yet. */
    NOT_MEMBER;

    /** Whether the replica is likely to answer requests soon. */
    public boolean serves() {
      return this == UP || this == DEGRADED;
    }
  }
}
