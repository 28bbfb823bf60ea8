package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the final state of a log for the administrator, the client that may end the log. The
 * fetcher asks one replica at a time, and checks each chunk of the state on arrival. After a wrong
 * or late answer it asks the next replica for the rest.
 */
final class FinalStateFetcher {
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
  private final Proofs proofs;
  private final ByzantineLogRules rules;
  private final Clock clock;
  private final Questions questions;

  /** Gets the final state. */
  final CompletableFuture<FinalState> found = new CompletableFuture<>();

  /** The replica that is asked. */
  private int asked;

  /** The number of the current question. Answers to earlier ones are ignored. */
  private long question;

  /** How many questions in a row were not answered well. */
  private int failures;

  private Clock.@Nullable Timer timer;

  /** The newest certified checkpoint that a replica has shown; null before that. */
  private @Nullable Checkpoint checkpoint;

  private Value proof = Value.EMPTY;
  private final List<Value> chunks = new ArrayList<>();

  FinalStateFetcher(
      ByzantineLog log, Proofs proofs, ByzantineLogRules rules, Clock clock, Questions questions) {
    this.log = log;
    this.proofs = proofs;
    this.rules = rules;
    this.clock = clock;
    this.questions = questions;
  }

  /** Asks the next replica, first for the signatures. */
  void next() {
    asked = 1 + asked % log.processes();
    ask(0);
  }

  /** Stops, if the state was not found yet. */
  void close() {
    question++;
    cancel();
    found.completeExceptionally(new IllegalStateException("the client was closed"));
  }

  private void ask(int part) {
    long number = ++question;
    nextAfter(log.patienceNanos() << Math.min(failures, DOUBLINGS_MAX));
    questions.ask(
        asked,
        part,
        answer -> {
          if (number == question) {
            received(part, answer);
          }
        });
  }

  /** Asks the next replica after a while, unless there is a good answer before. */
  private void nextAfter(long nanos) {
    cancel();
    timer =
        clock.after(
            Math.max(1, nanos),
            () -> {
              failures++;
              next();
            });
  }

  private void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void received(int part, Value answer) {
    Checkpoint wanted = part == 0 ? shown(answer) : checkpoint;
    if (wanted != null && part > 0) {
      Value chunk = Snapshot.chunk(wanted, part - 1, answer, rules.checksChunks());
      if (chunk == null) {
        wanted = null;
      } else {
        failures = 0;
        chunks.add(chunk);
      }
    }
    if (wanted == null) {
      helpless();
    } else if (chunks.size() < wanted.chunks()) {
      ask(chunks.size() + 1);
    } else {
      end();
    }
  }

  /** The replica has given no good answer. */
  private void helpless() {
    question++;
    nextAfter(log.patienceNanos() / 8);
  }

  /**
   * The checkpoint that a replica has proven; null if it is none, or has an older state than the
   * known one. All checkpoints after the end have the same state. A Byzantine replica may know one
   * of them that no correct replica knows to be stable, so an older one of these is as good.
   */
  private @Nullable Checkpoint shown(Value answer) {
    Checkpoint shown = proofs.stable(answer);
    Checkpoint known = checkpoint;
    boolean same = shown != null && known != null && shown.root().equals(known.root());
    if (shown == null || (known != null && !same && shown.index() < known.index())) {
      return null;
    }
    if (!same) {
      chunks.clear();
    }
    checkpoint = shown;
    proof = answer;
    return shown;
  }

  private void end() {
    FinalState state = FinalState.of(log, proofs, proof, chunks, rules);
    if (state == null) {
      // A Byzantine replica has shown an earlier state.
      checkpoint = null;
      chunks.clear();
      helpless();
    } else {
      question++;
      cancel();
      found.complete(state);
    }
  }
}
