package org.remora.group.service;

import org.remora.crash.log.CheckedMachine;
import org.remora.group.StateLimit;
import org.remora.log.internal.BackupListener;
import org.remora.log.internal.FailureNames;
import org.remora.log.internal.FeatureListener;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.release.Release;

/** The state machine of any typed service: the calls that its {@link ServiceCore} answers. */
public interface CoreMachine
    extends CheckedMachine, StateLimit.Machine, FeatureListener, FailureNames, BackupListener {
  /** The core, always the same object. */
  ServiceCore core();

  @Override
  default StateLimit stateLimit() {
    return core().limit;
  }

  @Override
  default long keptResultBytesMax() {
    return core().frame.rules.limitsState() ? core().limit.keptResultBytes() : Long.MAX_VALUE;
  }

  /** As a command, so that a replay of the commands repeats it. */
  @Override
  default void switchedOn(String feature, long index) {
    if (feature.equals(Release.LIMITS)) {
      var _ = apply(Control.LOG, index, Control.LIMITS_ON);
    } else if (feature.equals(Release.SERVICE_RULES)) {
      var _ = apply(Control.LOG, index, Control.RULES_ON);
    } else if (feature.equals(Release.UNDO)) {
      var _ = apply(Control.LOG, index, Control.UNDO_ON);
    }
  }

  /**
   * Senders must be able to tell a full state from their own mistakes. Never change these texts.
   */
  @Override
  default String storedName(String thrownClass) {
    return core().frame.rules.storesExceptions()
            || thrownClass.equals("org.remora.group.StateLimit$FullException")
        ? thrownClass
        : "java.lang.Throwable";
  }

  @Override
  default void amongLiars(int count) {
    amongLiars(ProcessSet.all(count));
  }

  @Override
  default void amongLiars(ProcessSet replicas) {
    core().amongLiars(replicas);
  }

  /** No group can restore a partial state, so it must not replace an earlier backup. */
  @Override
  default void prepareBackup() {
    if (core().frame.partial) {
      throw new IllegalStateException("the group is restoring a backup, and has only a part of it");
    }
  }

  @Override
  default void beginSuccessor() {
    core().beginSuccessor();
  }

  @Override
  default void check(Value command) {
    core().commands.check(command);
  }

  @Override
  default String describe(Value command) {
    return CommandRunner.describe(command);
  }

  @Override
  default String trouble() {
    return core().trouble();
  }

  @Override
  default boolean hasWorked() {
    return core().hasWorked;
  }
}
