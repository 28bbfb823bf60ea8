package org.remora.crash.log.state;

import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import org.remora.crash.log.Replica;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.machine.Applier;
import org.remora.log.Origin;
import org.remora.log.internal.OutcomeHash;
import org.remora.log.internal.Thrown;
import org.remora.memory.Value;
import org.remora.memory.parts.Rereadable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the failures of the user's state machine on the crash log. An exception is returned as
 * the result of the command or read that caused it. The replica stops if {@code apply} throws a
 * {@link LinkageError} or a {@link VirtualMachineError} other than a stack overflow. It also stops
 * if {@code restore} throws anything. In both cases, the state machine's state is unknown. Only
 * this replica stops: the JVM and any other replicas in it keep running.
 */
public final class UserMachine {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** The shortest time between two log lines about failed commands, or about failed reads. */
  private static final long LOG_NANOS = 1_000_000_000L;

  /** For the calls whose failures need no handling here. */
  public final Applier applier;

  private final LogContext core;
  private final Warnings commands = new Warnings("commands");
  private final Warnings reads = new Warnings("reads");
  private long restoredBytes;

  /** The entry of the last restore that may have begun a pause. */
  private long restoredIndex;

  /** Wraps a state machine; only the event loop may call it from now on. */
  public UserMachine(LogContext core, StateMachine machine) {
    this.core = core;
    applier = new Applier(machine);
  }

  /** Waits for the end of a pause. Stops this replica if its restore has failed. */
  void awaitPause() {
    var _ = restore(restoredIndex, applier::awaitPause);
  }

  /** The size of the last state that a checked machine has restored from parts. */
  long restoredBytes() {
    return restoredBytes;
  }

  /**
   * Applies a command and keeps the answer in its session.
   *
   * @return {@link OutcomeHash#FAILED} if it failed; else the hash of a checked machine's result,
   *     or 0
   */
  int apply(long index, Command command, Sessions.Session session) {
    try {
      Value result = applier.apply(Origin.TRUSTED, index, command.payload());
      session.done(command.sequence(), result, false);
      return applier.outcome(result);
    } catch (Throwable thrown) {
      if (Thrown.isOfThisJvm(thrown)) {
        // The error may have interrupted a change, at another point than in the other replicas.
        core.leave(
            "the state machine's apply threw " + Thrown.text(thrown) + " in entry " + index,
            thrown);
        return OutcomeHash.FAILED;
      }
      if (!core.rules().containsApplyFailures()) {
        throw thrown;
      }
      // The command is decided, so every replica gets the same exception, now or after a restart.
      // Kept in the session, it is also the answer if the command is sent again.
      session.done(command.sequence(), Value.of(Thrown.text(thrown)), true);
      commands.log(", in entry " + index, thrown);
      return OutcomeHash.FAILED;
    }
  }

  /** Notifies the state machine of a feature. Stops this replica if that fails. */
  void switchedOn(String feature, long index) {
    try {
      applier.switchedOn(feature, index);
    } catch (Throwable thrown) {
      core.leave("the state machine threw " + Thrown.text(thrown) + " in entry " + index, thrown);
    }
  }

  /** Logs failures of one kind, at a bounded rate, because clients can cause them at will. */
  private final class Warnings {
    private final String kind;
    private long failed;
    private long loggedAt = Long.MIN_VALUE / 2;

    Warnings(String kind) {
      this.kind = kind;
    }

    void log(String where, Throwable thrown) {
      failed++;
      long now = core.process().clock().now();
      if (now - loggedAt >= LOG_NANOS) {
        loggedAt = now;
        LOG.warn(
            "replica {}: the state machine threw an exception. Number of failed {} since the last"
                + " such warning: {}. The latest exception{}:",
            core.process().self(),
            kind,
            failed,
            where,
            thrown);
        failed = 0;
      }
    }
  }

  /** Answers a question. */
  public void query(Value question, CompletableFuture<Value> answer) {
    Value result;
    try {
      result = applier.query(question);
    } catch (Throwable thrown) { // goes to the caller: a question changes nothing
      if (!core.rules().containsQueryFailures()) {
        throw thrown;
      }
      reads.log("", thrown);
      answer.completeExceptionally(thrown);
      return;
    }
    answer.complete(result);
  }

  /**
   * Replaces the state by a captured one, which may begin a pause; false if that failed, and this
   * replica has stopped.
   */
  boolean restore(long index, Iterator<Value> parts) {
    MeasuredParts measured = new MeasuredParts(parts);
    restoredIndex = index;
    Iterator<Value> given = applier.checked == null ? parts : Rereadable.like(parts, measured);
    boolean restored = restore(index, () -> applier.restore(given, true));
    restoredBytes = measured.bytes();
    return restored;
  }

  private boolean restore(long index, Runnable replaces) {
    try {
      replaces.run();
      return true;
    } catch (Throwable thrown) { // whatever it is, the state is neither the old nor the new one
      core.leave(
          "the state machine's restore() threw "
              + Thrown.text(thrown)
              + ". The snapshot is that of entry "
              + index,
          thrown);
      return false;
    }
  }
}
