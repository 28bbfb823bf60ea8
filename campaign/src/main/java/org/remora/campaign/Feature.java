package org.remora.campaign;

import java.util.EnumSet;
import java.util.List;

/** What a run may use. Each seed switches on its own subset. */
enum Feature {
  // The settings and the pace.
  /** Faults and pauses last seconds at most, and requests come every few milliseconds. */
  BRISK,
  SMALL_RING,
  /** A store takes a snapshot every few commands. */
  FREQUENT_SNAPSHOTS,
  /** The faults and the callers do not wait for the founding. */
  EARLY_START,
  /** The run ends with a time without commands. */
  IDLE,
  /** The copies of the first commands are counted before each write. That takes much time. */
  COUNTED_COPIES,

  // The application. These need the support of its Subject.
  CLIENTS,
  LEARNER,
  SUBSCRIBERS,
  TIMERS,
  REFUSALS,
  /** Commands change the state, and then throw or leave a value that cannot be saved. */
  UNDO,
  LARGE_COMMANDS,
  EVENT_BURSTS,
  /** A switch waits for the operator. */
  HELD_UPGRADES,
  /** The commands fill the smallest limit. */
  STATE_LIMIT,
  /** A replica of a Byzantine log gives the very first command, and is silent for a minute. */
  EARLY_LIAR,
  /** The ring waits only for the leader's store. */
  KEPT_BY_LEADER,

  // Steps that need that support too.
  /** All clocks are a day ahead for some seconds. */
  CLOCK_SLIP,
  /** A Byzantine log was founded without features, so entries switch them on. */
  NO_FIRST_FEATURES,
  UPGRADE,
  /** One member runs the former program for a while. */
  GO_BACK,
  BACKUP,
  /** See {@link Restore}. */
  RESTORE,
  /** The members have the least heap of the manual, and 100 MiB pass through the log. */
  FLOOD,
  /** A bug changes the state of one replica, perhaps while another one is down. */
  DIVERGENCE,
  /** A disk has less free room than the commands will take. */
  SHORT_OF_DISK,
  /** See {@link Rescue}. */
  LOST_MEMORIES,
  /** See {@link AdaptingLiars}. */
  SLOW_LEADER,
  SLOW_SNAPSHOT,

  // Faults that may overlap.
  POWER_CUT,
  KILL,
  STOP,
  POWER_CUT_AT_DISK,
  KILL_AT_DISK,
  ISOLATION,
  FIREWALL,
  THIN_LINK,
  /** The machine restarts with another address under its name. */
  NEW_ADDRESS,
  SLOW_DISK,
  HANGING_DISK,
  /** The replica's store hangs, and the memory's journal works. */
  HANGING_STORE,
  FULL_DISK,
  FAILING_DISK,
  PAUSE,
  NO_THREADS,
  WRONG_CLOCK,

  // Other steps.
  /** All stores but one hang. Single faults rarely leave so many behind for long. */
  LAGGING_STORES,
  /** One fault in a whole group, for up to thousands of timeouts. */
  LASTING_FAULT,
  LOST_DISK,
  /** As many machines as the group tolerates are lost, and the others must go on alone. */
  LOST_MACHINES,
  DAMAGED_FILE,
  /** A whole machine returns from an older copy. That is beyond the bounds, so it ends the run. */
  RESTORED_MACHINE,
  /** A cleaner deletes files of running members. */
  DELETED_FILES,
  /** The machines restart with each other's data for a while. */
  SWAPPED_VOLUMES,
  /** A replica lies in any of the known ways, until the operator replaces it. */
  LIAR,
  LEAD,
  /** A client's token is revoked. */
  REVOKE,
  REPLACE,
  MOVE,
  /** Adds a machine, or removes one if the group has grown. */
  RESIZE;

  static final List<Feature> FAULTS = List.copyOf(EnumSet.range(SLOW_SNAPSHOT, WRONG_CLOCK));

  boolean isStep() {
    return isAmong(CLOCK_SLIP, RESIZE);
  }

  boolean needsSupport() {
    return isAmong(CLIENTS, SLOW_SNAPSHOT);
  }

  boolean isAmong(Feature first, Feature last) {
    return compareTo(first) >= 0 && compareTo(last) <= 0;
  }

  /** In how many runs of 24 it is on. The rare ones are slow, or end the run. */
  int share() {
    return switch (this) {
      case SLOW_LEADER, SHORT_OF_DISK, FLOOD -> 1;
      case EARLY_LIAR, CLOCK_SLIP, RESTORED_MACHINE, STATE_LIMIT -> 2;
      case KEPT_BY_LEADER -> 4;
      case UNDO -> 8;
      case IDLE, COUNTED_COPIES, LASTING_FAULT, SWAPPED_VOLUMES, NEW_ADDRESS, RESTORE -> 6;
      case BRISK -> 20;
      case FREQUENT_SNAPSHOTS -> 16;
      default -> 12;
    };
  }

  /**
   * Whether one run may have both. {@code kept-by: leader} does not tolerate the loss of any disk.
   */
  boolean goesWith(Feature other) {
    return !(this == KEPT_BY_LEADER && other.needsCopies())
        && !(other == KEPT_BY_LEADER && needsCopies());
  }

  private boolean needsCopies() {
    return this == COUNTED_COPIES
        || this == DIVERGENCE
        || this == REPLACE
        || isAmong(LOST_DISK, RESTORED_MACHINE);
  }

  boolean fits(Layout layout) {
    return switch (this) {
      case EARLY_LIAR, LEARNER, LIAR, LOST_MEMORIES -> layout.byzantine;
      case KEPT_BY_LEADER -> !layout.byzantine && layout.tolerated() > 0;
      case RESTORED_MACHINE -> layout == Layout.THREE;
      case SLOW_LEADER -> layout == Layout.BYZANTINE_FOUR || layout == Layout.BYZANTINE_SEVEN;
      case FLOOD -> layout.replicas <= 4; // One JVM holds all heaps and disks.
      case DIVERGENCE -> layout.tolerated() > 0;
      case SHORT_OF_DISK -> layout.isApart(); // A journal needs hundreds of MiB.
      default -> !isAmong(LAGGING_STORES, RESIZE) || layout.tolerated() > 0;
    };
  }
}
