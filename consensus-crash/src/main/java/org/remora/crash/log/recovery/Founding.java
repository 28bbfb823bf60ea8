package org.remora.crash.log.recovery;

import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;
import org.remora.memory.internal.LogIdentity;

/**
 * Collects the signs that a group has a log, for a leader that has found none in the member
 * memories. With any such sign the leader must not found a log: the group would then have two. Also
 * finds the log after an interrupted founding; see {@link #seekIdentity}.
 */
public final class Founding {
  private final LogContext core;
  private final ReplicatedState state;
  private ProcessSet answered = ProcessSet.none();

  /** The memories for which a read of the announced identity is scheduled or pending. */
  private ProcessSet asked = ProcessSet.none();

  /** The application's evidence that the group was founded; empty for none. */
  private String evidence = "";

  /** Knows of no sign yet. */
  public Founding(LogContext core, ReplicatedState state) {
    this.core = core;
    this.state = state;
  }

  /** The group was founded before; {@code shownBy} says how the application knows. */
  public void happened(String shownBy) {
    evidence = shownBy;
  }

  /** A memory has admitted this replica. */
  public void answered(int memory) {
    answered = answered.union(ProcessSet.of(memory));
    seekIdentity();
  }

  /**
   * Reads the announced identity in each memory regularly, while another member names a log and
   * this replica has none.
   *
   * <p>The memories join a log one by one, after its first entry is decided. If the leader is lost
   * meanwhile, those that have joined refuse this replica. They can be too few for it to adopt the
   * log, and the others too few for a takeover.
   */
  public void seekIdentity() {
    if (!LogIdentity.isLog(state.identity().value()) && !state.identity().others().isEmpty()) {
      // The delay spares these reads in an ordinary start, where most memories soon name the log.
      answered.without(asked).stream()
          .forEach(memory -> core.after(Run.SETTLING_NANOS, () -> readIdentity(memory)));
      asked = answered;
    }
  }

  private void readIdentity(int memory) {
    if (LogIdentity.isLog(state.identity().value())) {
      return;
    }
    Memories.newest(core.process().memory(memory))
        .read(
            core.layout().region,
            core.layout().identityRegister(),
            (outcome, value) -> {
              long log = value.length() == Long.BYTES ? value.word() : 0;
              state.identity().foundAnnounced(memory, log);
              asked = asked.without(ProcessSet.of(memory));
              seekIdentity();
            });
  }

  /** The reason why this replica must not found a log; empty if it may. */
  String obstacle() {
    if (state.keeper().isDamaged()) {
      return "its damaged store shows that there was one";
    }
    // The log may go on in another region. The record of that is lost if all memories have lost
    // their contents since, one after the other.
    if (state.region().hasGrown() && core.rules().growsOnce()) {
      return "replicas were added to the group, so it had a log";
    }
    if (!core.rules().foundsOnce()) {
      return "";
    }
    LogIdentity identity = state.identity();
    if (LogIdentity.isLog(identity.value())) {
      return "the group has " + LogIdentity.describe(identity.value());
    } else if (!identity.others().isEmpty()) {
      return identity.others();
    } else if (!evidence.isEmpty() || identity.value() == 0) {
      return evidence;
    }
    // A group with an id also asks its spares. They may have become the members long ago.
    ProcessSet silent = ProcessSet.all(core.process().memories()).without(answered);
    return silent.isEmpty() ? "" : "memories " + silent + " do not answer, and may hold the log";
  }
}
