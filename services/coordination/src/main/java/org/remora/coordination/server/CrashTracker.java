package org.remora.coordination.server;

import java.util.List;
import java.util.function.Function;
import org.remora.coordination.tree.Transaction;
import org.remora.coordination.tree.Tree;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The tasks of a server on the crash log. Only the leader's server expires sessions, and sweeps.
 *
 * <p>A service without sessions is <em>quiet</em>: its servers append nothing, so their disks rest.
 * A check of the log's health then shows that a server is cut off. A quiet server answers another
 * server's batch with an empty one, because that server needs the other clocks ({@link
 * GroupClock}).
 */
final class CrashTracker extends SessionTracker {
  /** A server becomes quiet after so many rounds. They are enough to compare all clocks twice. */
  private static final int ROUNDS_UNTIL_QUIET = 2 * ROUNDS_PER_TICK;

  /** The rounds since this server last had a reason to append, up to the limit. */
  private int idleRounds;

  /** Whether the log has passed the check of its health in the last round. */
  private boolean isHealthy;

  /** When this server last looked for expired nodes without knowing the other clocks. */
  private long lookedAt;

  CrashTracker(ProcessContext process, Log replica, Clients clients) {
    super(process, replica, clients, Long.MAX_VALUE);
    batches.dateBy(batches.clock::forChanges);
  }

  @Override
  void start() {
    batches.onBegin(this::batchBegins);
    if (process.processes() > 1) {
      batches.clock.awaitOthers();
    }
    super.start();
  }

  @Override
  String mode() {
    if (process.processes() == 1) {
      return Figures.STANDALONE;
    }
    return leads() ? "leader" : "follower";
  }

  @Override
  boolean isQuiet() {
    return idleRounds == ROUNDS_UNTIL_QUIET;
  }

  private void batchBegins() {
    // An answer gets no answer, because the batch that it answers has just ended.
    if (isQuiet() && batches.restedNanos() >= roundNanos) {
      process.execute(() -> {
        if (batches.isIdle()) {
          batches.addHeard(List.of());
          batches.flush();
        }
      });
    }
    if (!state.sessions().isEmpty()) {
      idleRounds = 0;
    }
  }

  /** Counts a round in which this server needs no batches, or ends its quiet time. */
  @Override
  void beginRound() {
    boolean isIdle = process.processes() > 1 && isHealthy && state.sessions().isEmpty();
    if (isQuiet() && !isHealthy) {
      // The failed check counts as a batch that has had no answer since the last round.
      batches.addHeard(List.of());
      batches.flush();
      batches.silentSince(roundAt);
    }
    idleRounds = isIdle ? Math.min(idleRounds + 1, ROUNDS_UNTIL_QUIET) : 0;
    isHealthy = false;
    if (isQuiet() && batches.isIdle()) {
      batches.clock.forgetIfOld(batches.unconfirmedNanos() / 1_000_000);
    }
  }

  @Override
  void endRound() {
    var _ = replica.summary().thenAccept(this::lead);
  }

  private void lead(LogStatus status) {
    isHealthy = status.health().serves();
    noteLeader(status);
    if (leads()) {
      if (!state.sessions().isEmpty()) {
        probe();
      }
      batches.flush();
    }
  }

  @Override
  void sweepIfDue(long now) {
    if (leads() && batches.clock.isKnown() && isSweepDue(now)) {
      sweep(now, batches.clock.forSweeps());
    } else if (isQuiet() && now - Math.max(sweptAt, lookedAt) >= sweepNanos) {
      lookedAt = now;
      // Each server looks, because the leader's clock may be slow. The leader sweeps as soon as it
      // knows the other clocks again.
      if (hasExpiredNode()) {
        idleRounds = 0;
      }
    }
  }

  private boolean hasExpiredNode() {
    long time = batches.millis();
    return state.expirable().stream()
        .anyMatch(path -> Transaction.isOver(Tree.find(state.root(), path), time));
  }

  @Override
  void lie(Function<Forger, List<Value>> lie) {
    throw new IllegalStateException("only the Byzantine log tolerates a server that lies");
  }
}
