package org.remora.crash.log;

import java.util.function.BiConsumer;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.context.Messenger;
import org.remora.crash.log.leader.Leadership;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;
import org.remora.memory.registers.Quorum;

/**
 * Decides when a starting replica may take part in the log. A replica with wrong settings could
 * diverge from the others. So it applies no entries, not even those on its own disk, until a
 * majority of all configured memories has accepted its settings. Each memory records the settings
 * of the first replica that reaches it, and accepts only settings that match.
 *
 * <p>That majority may be out of reach, because some configured memories may be switched off: those
 * that are spare or were removed. Only the rest, the <em>members</em>, store the log. A starting
 * replica cannot count just the members: it learns who they are from the log's entries, and it has
 * not applied any yet.
 *
 * <p>So after {@link #WAIT_NANOS} a weaker condition is enough: the replica begins to apply entries
 * if at least one memory has accepted its settings and none has refused them. The entries then tell
 * it who the members are. It may lead only once a majority of the members, or of all configured
 * memories, has accepted its settings.
 */
final class Admission {

  /** Longer than a process may need before it sends its first operation. */
  static final long WAIT_NANOS = Run.SETTLING_NANOS + 1_000_000_000;

  private final LogContext core;
  private final Leadership leadership;
  private final Messenger messenger;

  /** Loads the stored state, and begins to follow the log. Run at most once. */
  private final Runnable start;

  /** Stops the replica, with the reason and the cure. */
  private final BiConsumer<String, String> refusal;

  private int memories;

  /** The memories that the log began with; only their silence is reported. */
  private final ProcessSet firstMembers;

  private ProcessSet accepted = ProcessSet.none();
  private ProcessSet refused = ProcessSet.none();
  private ProcessSet silent = ProcessSet.none();
  private String firstRefusal = "";
  private boolean overdue;
  private boolean started;

  Admission(
      LogContext core,
      Leadership leadership,
      Messenger messenger,
      Runnable start,
      BiConsumer<String, String> refusal) {
    this.core = core;
    this.leadership = leadership;
    this.messenger = messenger;
    this.start = start;
    this.refusal = refusal;
    memories = core.process().memories();
    firstMembers = core.configuration().memories();
  }

  void growTo(int count) {
    memories = count;
  }

  void accepted(int memory) {
    accepted = accepted.union(ProcessSet.of(memory));
    answered(memory);
  }

  void refused(int memory, String why) {
    if (refused.isEmpty()) {
      firstRefusal = why;
    }
    refused = refused.union(ProcessSet.of(memory));
    answered(memory);
  }

  /** To be called {@link #WAIT_NANOS} after the replica was created. */
  void expired() {
    overdue = true;
    judge();
    if (!started) {
      silent = toReport(firstMembers.without(accepted).without(refused));
      // From now on messages count as lost. They would pile up while the memories are away.
      messenger.onReceive((from, message) -> {});
      silent.stream().forEach(core.listener()::memorySilent);
    }
  }

  /**
   * The memories to report as silent. If no majority is reachable, these are only the unreachable
   * ones. A process with an empty store sends no operation then (see {@link Run}), so the reachable
   * ones have had nothing to answer.
   */
  private ProcessSet toReport(ProcessSet pending) {
    ProcessSet reached = ProcessSet.none();
    for (int memory : pending.stream().toArray()) {
      if (Memories.newest(core.process().memory(memory)).isReachable()) {
        reached = reached.union(ProcessSet.of(memory));
      }
    }
    return reached.size() < Quorum.majority(firstMembers.size()) && reached.size() < pending.size()
        ? pending.without(reached)
        : pending;
  }

  private void answered(int memory) {
    if (silent.contains(memory)) {
      silent = silent.without(ProcessSet.of(memory));
      core.listener().memoryAnswers(memory);
    }
    judge();
  }

  private void judge() {
    if (memories - refused.size() < Quorum.majority(memories)) {
      refusal.accept(firstRefusal, "Correct the settings, and start this replica again");
    } else if (started) {
      if (!core.isClosed()) {
        leadership.updateCandidacy();
        leadership.advance();
      }
    } else if (hasMajority() || (overdue && !accepted.isEmpty() && refused.isEmpty())) {
      started = true;
      start.run();
    }
  }

  private boolean hasMajority() {
    return accepted.size() >= Quorum.majority(memories);
  }

  /** Whether the replica may lead a log that has these memories as its members. */
  boolean mayLead(ProcessSet members) {
    int accepting = members.size() - members.without(accepted).size();
    return started && (hasMajority() || accepting >= Quorum.majority(members.size()));
  }

  /** The memories whose silence keeps the replica from starting; none once it has started. */
  ProcessSet awaited() {
    return started ? ProcessSet.none() : silent;
  }
}
