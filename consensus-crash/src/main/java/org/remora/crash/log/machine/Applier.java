package org.remora.crash.log.machine;

import java.util.Iterator;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.StateMachine;
import org.remora.log.Origin;
import org.remora.log.internal.BackupListener;
import org.remora.log.internal.FailureNames;
import org.remora.log.internal.FeatureListener;
import org.remora.log.internal.FetchingMachine;
import org.remora.log.internal.Meters;
import org.remora.log.internal.OutcomeHash;
import org.remora.log.internal.PausingMachine;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * Calls a replica's state machine, on both logs. It asks once for the machine's {@linkplain
 * StateMachine#feature features}. The methods throw what the machine throws, and are for the event
 * loop unless they say otherwise.
 */
public final class Applier {
  /** The measurements of this replica. */
  public final Meters meters = new Meters();

  /** Null unless the replicas compare their results and states. */
  public final @Nullable CheckedMachine checked;

  private final StateMachine machine;
  private final @Nullable PausingMachine pausing;
  private final @Nullable FetchingMachine fetching;

  /** Null without checks, because the explorer cannot compare replicas that hold one. */
  private final @Nullable OutcomeHash hash;

  /** Takes over a machine. Nothing else may call it from now on. */
  public Applier(StateMachine machine) {
    this.machine = machine;
    checked = machine.feature(CheckedMachine.class).orElse(null);
    pausing = machine.feature(PausingMachine.class).orElse(null);
    fetching = machine.feature(FetchingMachine.class).orElse(null);
    hash = checked == null ? null : new OutcomeHash();
  }

  // ---- Commands and questions.

  /**
   * Applies a command. What it throws is the command's result at every replica, unless it {@link
   * Thrown#isOfThisJvm}: then the state is unknown, and the replica must stop.
   */
  public Value apply(Origin origin, long index, Value command) {
    return Objects.requireNonNull(machine.apply(origin, index, command), "no result");
  }

  /** As {@link FeatureListener#switchedOn}. It throws only what must stop the replica. */
  public void switchedOn(String feature, long index) {
    machine.feature(FeatureListener.class).ifPresent(each -> each.switchedOn(feature, index));
  }

  /** As {@link BackupListener#prepareBackup}. */
  public void prepareBackup() {
    machine.feature(BackupListener.class).ifPresent(BackupListener::prepareBackup);
  }

  /** As {@link FailureNames#storedName}; by default the exception's class. */
  public String storedName(String thrownClass) {
    return machine
        .feature(FailureNames.class)
        .map(names -> names.storedName(thrownClass))
        .orElse(thrownClass);
  }

  /** The hash of a result, which the replicas compare; 0 without checks. */
  public int outcome(Value result) {
    return hash == null ? 0 : hash.of(result);
  }

  /** As {@link StateMachine#query}. */
  public Value query(Value question) {
    return Objects.requireNonNull(machine.query(question), "query returned null");
  }

  /** As {@link CheckedMachine#queryInLog}. */
  public Value queryInLog(Value question) {
    return checked == null ? machine.query(question) : checked.queryInLog(question);
  }

  /** As {@link CheckedMachine#check}, on any thread. */
  public void check(Value command) {
    if (checked != null) {
      checked.check(command);
    }
  }

  /** As {@link CheckedMachine#trouble}. */
  public String trouble() {
    return checked == null ? "" : checked.trouble();
  }

  /** As {@link StateMachine#keptResultBytesMax}. */
  public long keptResultBytesMax() {
    return machine.keptResultBytesMax();
  }

  // ---- The whole state.

  /** As {@link StateMachine#capture}. */
  public Iterator<Value> capture() {
    return Objects.requireNonNull(meters.capture(machine::capture), "capture returned null");
  }

  /** Runs a capture with an offer of {@link PausingMachine#stageIn}. */
  public Iterator<Value> stagingIn(
      Supplier<Archive.Staging> rooms, Supplier<Iterator<Value>> capture) {
    if (pausing == null) {
      return capture.get();
    }
    pausing.stageIn(rooms);
    try {
      return capture.get();
    } finally {
      pausing.stageIn(null);
    }
  }

  /** Replaces the state by a captured one. With {@code mayPause} that may begin a pause. */
  public void restore(Iterator<Value> parts, boolean mayPause) {
    if (mayPause && pausing != null) {
      pausing.restoreSoon(parts);
    } else {
      machine.restore(parts);
    }
  }

  /** As {@link FetchingMachine#expectSkip}. */
  public void expectSkip() {
    if (fetching != null) {
      fetching.expectSkip();
    }
  }

  /** As {@link FetchingMachine#lacksSkippedData}. */
  public boolean lacksSkippedData() {
    return fetching != null && fetching.lacksSkippedData();
  }

  // ---- Pauses.

  /** Whether it is a {@link PausingMachine}, whose state may be cut into parts anywhere. */
  public boolean canPause() {
    return pausing != null;
  }

  /** As {@link PausingMachine#allowPauses}. */
  public void allowPauses(Archive archive, Runnable ended) {
    if (pausing != null) {
      pausing.allowPauses(archive, ended);
    }
  }

  /** Whether a command or a question would block. */
  public boolean isPaused() {
    return pausing != null && pausing.isPaused();
  }

  /** As {@link PausingMachine#awaitPause}. */
  public void awaitPause() {
    if (pausing != null) {
      pausing.awaitPause();
    }
  }

  /** As {@link PausingMachine#pausedBytes}. */
  public long pausedBytes() {
    return pausing == null ? 0 : pausing.pausedBytes();
  }
}
