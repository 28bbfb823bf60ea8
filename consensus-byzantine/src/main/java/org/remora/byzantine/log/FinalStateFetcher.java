package org.remora.byzantine.log;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.remora.byzantine.log.catchup.ChunkFetcher;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the final state of a log for the administrator, the client that may end the log. It asks
 * each replica first for the signatures of the state, and then for the missing chunks.
 *
 * <p>A turn lasts one timeout, however many chunks arrive in it. Otherwise a Byzantine replica
 * could keep the turn by sending each chunk just in time.
 */
final class FinalStateFetcher extends ChunkFetcher {
  private static final int DOUBLINGS_MAX = 5;

  /** Asks a replica for a part. */
  interface Questions {
    /**
     * Asks for a part.
     *
     * @param part its number in {@link FinalState#parts}
     * @param answer gets the part; empty if the replica does not have it
     */
    void ask(int replica, int part, Consumer<Value> answer);
  }

  private final ByzantineLog log;
  private final Value name;
  private final Proofs proofs;
  private final ByzantineLogRules rules;

  private final Questions questions;

  /** Gets the final state. */
  final CompletableFuture<FinalState> found = new CompletableFuture<>();

  /** The number of the current question. Answers to earlier ones are ignored. */
  private long question;

  /** The signatures of the target, the newest certified checkpoint that a replica has shown. */
  private Value proof = Value.EMPTY;

  FinalStateFetcher(
      ByzantineLog log,
      Value name,
      Proofs proofs,
      ByzantineLogRules rules,
      Clock clock,
      Questions questions) {
    super(clock, log.processes(), 0, rules.checksChunks());
    this.log = log;
    this.name = name;
    this.proofs = proofs;
    this.rules = rules;
    this.questions = questions;
  }

  void begin() {
    next();
  }

  /** Stops, if the state was not found yet. */
  void close() {
    question++;
    end();
    found.completeExceptionally(new IllegalStateException("the client was closed"));
  }

  @Override
  protected void beginTurn() {
    if (found.isDone()) {
      close(); // cancelled
      return;
    }
    limitTurn(log.patienceNanos() << Math.min(silentTurns(), DOUBLINGS_MAX));
    request(0, this::shown);
  }

  @Override
  protected void ask() {
    request(missing() + 1, this::check);
  }

  private void request(int part, Consumer<Value> receiver) {
    long number = ++question;
    questions.ask(
        source(),
        part,
        answer -> {
          if (number == question) {
            receiver.accept(answer);
          }
        });
  }

  /**
   * Continues with the checkpoint that a replica has proven, unless it has an older state than the
   * known one. All checkpoints after the end have the same state. A Byzantine replica may know one
   * of them that no correct replica knows to be stable, so an older one of these is as good.
   */
  private void shown(Value answer) {
    Checkpoint shown = proofs.stable(answer);
    Checkpoint known = target();
    boolean same = shown != null && known != null && shown.root().equals(known.root());
    if (shown == null || (known != null && !same && shown.index() < known.index())) {
      refused(false);
      return;
    }
    if (!same) {
      discard();
    }
    aimAt(shown);
    proof = answer;
    proceed();
  }

  @Override
  protected void refused(boolean lied) {
    question++;
    limitTurn(log.patienceNanos() / 8);
  }

  @Override
  protected void fetched(Checkpoint checkpoint, List<Value> all) {
    FinalState state = FinalState.of(log, name, proofs, proof, all, rules);
    end();
    if (state == null) {
      refused(true); // A Byzantine replica has shown an earlier state.
    } else {
      question++;
      found.complete(state);
    }
  }
}
