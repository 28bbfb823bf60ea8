package org.remora.crash.log;

import java.util.List;
import java.util.Objects;
import org.remora.log.LogStatus;

/**
 * The status of a replica.
 *
 * @param process the number of its process
 * @param leads whether it leads: it has acquired the write permission at a majority of the
 *     memories, has not noticed a competing leader since, and is not cut off
 * @param leader the leader that it knows of; 0 for none
 * @param proposal that leader's Paxos proposal number, which identifies its term
 * @param applied the last entry that it has applied
 * @param decided the last entry that it knows to be decided
 * @param transferring whether it is fetching missing entries from another replica
 * @param cutOff whether the replica lacks a usable majority of the memories. That is so in four
 *     cases. (1) A majority of the memories have lost their contents. (2) As leader or candidate,
 *     the replica has repeatedly failed to reach a majority. (3) The replica cannot start because
 *     memories do not answer. (4) As a follower, it has had no answer from any memory for long
 * @param silentMemories the memories that have been silent for a long time while this replica was
 *     leading or trying to lead, even if {@code cutOff} is false. In case 3 of {@code cutOff}, the
 *     memories that the replica waits for
 * @param sessions how many client sessions there are
 * @param configuration the members
 * @param appliedBy the last entry that each process has reported as applied, starting with process
 *     1
 * @param acknowledgedAt for each memory, starting with memory 1, the index up to which it has all
 *     entries that this leader wrote. The value is −1 if this replica does not lead, if it lacks
 *     the write permission at that memory, or if the memory does not answer now
 * @param ended the reason why this replica has stopped, on its own or because it was closed; empty
 *     while it runs
 * @param mayRestartNext whether a rolling restart may go on with the next memory or replica. It is
 *     true if this replica leads, and every member has confirmed, for this status request, that it
 *     has all decided entries. Restart one member, wait until this is true again at the leader,
 *     then restart the next. While this is false, another restart could destroy copies that the log
 *     still needs
 * @param emptiedMemories the memories that have lost their contents, and have not yet become
 *     members again
 * @param log the identity of its log, as in {@link org.remora.memory.internal.LogIdentity#text};
 *     empty if it knows none yet. A log on memories without incarnations has none
 * @param agreedUpTo for each process, starting with process 1, the last entry up to which this
 *     replica has found their histories equal. Empty while it cannot compare, during an upgrade
 */
public record ReplicaStatus(
    int process,
    boolean leads,
    int leader,
    long proposal,
    long applied,
    long decided,
    boolean transferring,
    boolean cutOff,
    List<Integer> silentMemories,
    int sessions,
    Configuration configuration,
    List<Long> appliedBy,
    List<Long> acknowledgedAt,
    String ended,
    boolean mayRestartNext,
    List<Integer> emptiedMemories,
    String log,
    List<Long> agreedUpTo) {
  /** Copies the lists. */
  public ReplicaStatus {
    silentMemories = List.copyOf(silentMemories);
    appliedBy = List.copyOf(appliedBy);
    acknowledgedAt = List.copyOf(acknowledgedAt);
    emptiedMemories = List.copyOf(emptiedMemories);
    agreedUpTo = List.copyOf(agreedUpTo);
    Objects.requireNonNull(ended);
    Objects.requireNonNull(log);
  }

  /** The health of the replica, as in {@link #summary}. */
  public LogStatus.Health health() {
    if (!ended.isEmpty()) {
      return LogStatus.Health.ENDED;
    } else if (cutOff) {
      return LogStatus.Health.CUT_OFF;
    } else if (transferring) {
      return LogStatus.Health.BEHIND;
    } else if (leader == 0) {
      return LogStatus.Health.NO_LEADER;
    }
    boolean whole =
        silentMemories.isEmpty()
            && configuration.deciding().size() == configuration.memories().size();
    return leads && !whole ? LogStatus.Health.DEGRADED : LogStatus.Health.UP;
  }

  /** The part of this status that both logs have, with the reason for the health. */
  public LogStatus summary() {
    LogStatus.Health health = health();
    return new LogStatus(process, leads, leader, proposal, applied, health, detail(health));
  }

  private String detail(LogStatus.Health health) {
    String memories =
        (silentMemories.isEmpty() ? "" : "; memories " + silentMemories + " do not answer")
            + (emptiedMemories.isEmpty()
                ? ""
                : "; memories " + emptiedMemories + " have lost their contents");
    return switch (health) {
      case UP -> "";
      case DEGRADED -> "not all memories take part" + memories;
      case BEHIND -> "it is fetching the entries after " + applied + " from another replica";
      case NO_LEADER ->
          "it knows of no leader"
              + (applied == 0 ? " (a new log begins only when all its memories answer)" : "")
              + memories;
      case CUT_OFF -> "it reaches no majority of the memories" + memories;
      default -> ended;
    };
  }
}
