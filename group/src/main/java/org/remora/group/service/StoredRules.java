package org.remora.group.service;

import java.util.function.Supplier;
import org.remora.group.codec.HiddenOrder;
import org.remora.memory.Value;
import org.remora.memory.release.Release;

/**
 * The rules under which a typed service applies an entry: the {@linkplain Release#BASE base
 * features} that its log had switched on before it. A member's new commands find {@link #CURRENT}.
 * The others are for the entries and snapshots that releases 0.3 to 0.5 have stored, and each
 * method names one difference. A frame that no log has switched, such as that of a machine without
 * a member, has {@link #NONE}.
 *
 * <p>No offline migration can replace this class. The entries need the user's classes, the newest
 * ones lie only in the memories, and the checkpoints of a Byzantine log are signed by keys on other
 * machines. So a replay must give the same results and the same bytes of a snapshot as the first
 * run. Never change an answer.
 */
record StoredRules(boolean limits, boolean serviceRules, boolean undo) {
  static final StoredRules NONE = new StoredRules(false, false, false);
  static final StoredRules CURRENT = new StoredRules(true, true, true);

  // ---- The feature 'limits'.

  StoredRules withLimits() {
    return new StoredRules(true, serviceRules, undo);
  }

  /**
   * Whether the state is measured and limited, and the crash log's kept results are bounded. Else a
   * vote on the limit is refused, and a snapshot has no section for it.
   */
  boolean limitsState() {
    return limits;
  }

  /** Whether {@link Control} commands are taken. Else they are refused like unknown commands. */
  boolean takesControl(Program program) {
    return limits || !program.isInDatabase();
  }

  /** Whether a {@link Control#COMPARE} counts. */
  boolean compares(Voters voters) {
    return limits || !voters.replicas().isEmpty();
  }

  // ---- The feature 'service-rules'.

  StoredRules withServiceRules() {
    return new StoredRules(limits, true, undo);
  }

  /** Runs a step that encodes results, events or timers. Without the feature, views are sorted. */
  Value encode(Supplier<Value> step) {
    return serviceRules ? step.get() : HiddenOrder.ignoredIn(step);
  }

  /** Whether the state of a Byzantine log has the class of each exception. */
  boolean storesExceptions() {
    return !serviceRules;
  }

  /** Whether a new field needs a version, and a collection cannot become a sorted one. */
  boolean checksChangedTypes() {
    return serviceRules;
  }

  /** Whether a command fails if its events exceed those that the group keeps. */
  boolean boundsEvents() {
    return serviceRules;
  }

  /** Whether a timer's command is stored without the components that the group lacks. */
  boolean narrowsTimers() {
    return serviceRules;
  }

  /** Whether a group stays open for a backup after a timer of a migration has fired. */
  boolean undoesTimers() {
    return serviceRules;
  }

  /** Whether the reports of clocks, and snapshots, have the resets of the time. */
  boolean resetsTime() {
    return serviceRules;
  }

  /** Whether the replicas report the {@link SwitchOutcome} of a migration. */
  boolean reportsOutcomes() {
    return serviceRules;
  }

  // ---- The feature 'undo'.

  StoredRules withUndo() {
    return new StoredRules(limits, serviceRules, true);
  }

  /**
   * Whether every failed command is undone, a full state tries commands, and a measurement counts
   * objects. A replay for an undo encodes results in one way, so this waits for the other features.
   */
  boolean undoes() {
    return undo && limits && serviceRules;
  }
}
