package org.remora.crash.log;

import java.util.function.BiConsumer;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Messenger;
import org.remora.crash.log.leader.Leadership;
import org.remora.memory.ProcessSet;
import org.remora.memory.Quorum;
import org.remora.memory.Run;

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
  /** The replica, as far as this part needs it. */
  interface Owner {
    /** Loads the stored state, and begins to follow the log. Called at most once. */
    void start();

    /** {@link #mayLead} may have changed. Called only after {@link #start}. */
    void admitted();

    /** The replica has not started, because these memories have not answered for long. */
    void waitsFor(ProcessSet silent);

    /** A memory that was passed to {@link #waitsFor} has answered. */
    void answers(int memory);

    /** Too many memories have refused the settings. */
    void refused(String why);
  }

  /** Longer than a process may need before it sends its first operation. */
  static final long WAIT_NANOS = Run.SETTLING_NANOS + 1_000_000_000;

  private final Owner core;
  private int memories;
  private final ProcessSet firstMembers;
  private ProcessSet accepted = ProcessSet.none();
  private ProcessSet refused = ProcessSet.none();
  private ProcessSet silent = ProcessSet.none();
  private String firstRefusal = "";
  private boolean overdue;
  private boolean started;

  /**
   * For a machine with this many memories.
   *
   * @param firstMembers the memories that the log began with; only their silence is reported
   */
  Admission(Owner core, int memories, ProcessSet firstMembers) {
    this.core = core;
    this.memories = memories;
    this.firstMembers = firstMembers;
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
      silent = firstMembers.without(accepted).without(refused);
      core.waitsFor(silent);
    }
  }

  private void answered(int memory) {
    if (silent.contains(memory)) {
      silent = silent.without(ProcessSet.of(memory));
      core.answers(memory);
    }
    judge();
  }

  private void judge() {
    if (memories - refused.size() < Quorum.majority(memories)) {
      core.refused(firstRefusal);
    } else if (started) {
      core.admitted();
    } else if (hasMajority() || (overdue && !accepted.isEmpty() && refused.isEmpty())) {
      started = true;
      core.start();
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

  /** The replica while it waits for its admission. */
  record Starting(
      LogContext core,
      Leadership leadership,
      Messenger messenger,
      Runnable begin,
      BiConsumer<String, String> refusal)
      implements Owner {
    @Override
    public void start() {
      begin.run();
    }

    @Override
    public void admitted() {
      if (!core.isClosed()) {
        leadership.updateCandidacy();
        leadership.advance();
      }
    }

    @Override
    public void waitsFor(ProcessSet silent) {
      // From now on messages count as lost. They would pile up while the memories are away.
      messenger.onReceive((from, message) -> {});
      silent.stream().forEach(core.listener()::memorySilent);
    }

    @Override
    public void answers(int memory) {
      core.listener().memoryAnswers(memory);
    }

    @Override
    public void refused(String why) {
      refusal.accept(why, "Correct the settings, and start this replica again");
    }
  }
}
