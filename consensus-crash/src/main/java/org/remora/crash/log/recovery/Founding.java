package org.remora.crash.log.recovery;

import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.memory.LogIdentity;
import org.remora.memory.ProcessSet;

/**
 * Collects the signs that a group has a log, for a leader that has found none in the member
 * memories. With any such sign the leader must not found a log: the group would then have two.
 */
public final class Founding {
  private final LogContext core;
  private final ReplicatedState state;
  private ProcessSet answered = ProcessSet.none();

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
