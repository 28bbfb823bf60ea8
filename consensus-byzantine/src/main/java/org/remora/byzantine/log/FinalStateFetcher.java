package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.ChunkFetcher;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches the final state of a log for the administrator, the client that may end the log. It asks
 * each replica first for the signatures of the state, and then for the missing chunks.
 */
final class FinalStateFetcher extends ChunkFetcher {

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

  /** Null if only {@link #named} is wanted. */
  private final @Nullable Supplier<List<Value>> lists;

  /** Gets the successor, if no state is kept. */
  final CompletableFuture<Successor> named = new CompletableFuture<>();

  /** Gets the final state. */
  final CompletableFuture<FinalState> found = new CompletableFuture<>();

  /** The bytes of the chunks so far. */
  long bytes;

  /** The index of the newest fetched state that was not final. */
  private long rejected = -1;

  /** The newest certified state that a replica has shown, and its signatures. */
  private @Nullable Checkpoint newest;

  private Value proof = Value.EMPTY;

  FinalStateFetcher(
      ByzantineLog log,
      Value name,
      Proofs proofs,
      ByzantineLogRules rules,
      Clock clock,
      @Nullable Supplier<List<Value>> lists,
      Questions questions) {
    super(log.config(), clock, 0, rules.holds(Rule.CHECKS_CHUNKS));
    this.log = log;
    this.name = name;
    this.proofs = proofs;
    this.rules = rules;
    this.questions = questions;
    this.lists = lists;
  }

  void begin() {
    start();
  }

  /** Stops, if the state was not found yet. */
  void close() {
    end();
    fail(new IllegalStateException("the client was closed"));
  }

  private void fail(RuntimeException why) {
    found.completeExceptionally(why);
    named.completeExceptionally(why);
  }

  @Override
  protected void choose(int replica) {
    request(replica, 0, answer -> aim(replica, shown(answer)));
  }

  @Override
  protected void ask(int replica, Checkpoint wanted, int chunk) {
    request(replica, chunk + 1, answer -> check(replica, wanted.index(), chunk, answer));
  }

  private void request(int replica, int part, Consumer<Value> receiver) {
    if (found.isDone() || named.isDone()) {
      end();
    } else {
      questions.ask(replica, part, receiver);
    }
  }

  /**
   * The state to fetch from a replica that has sent this proof; null if it has an older state than
   * the known one. All checkpoints after the end have the same state. A Byzantine replica may know
   * one of them that no correct replica knows to be stable, so an older one of these is as good.
   */
  private @Nullable Checkpoint shown(Value answer) {
    Checkpoint shown = proofs.stable(answer);
    if (shown == null || shown.index() <= rejected) {
      return null;
    }
    if (newest == null || (shown.index() > newest.index() && !shown.root().equals(newest.root()))) {
      newest = shown;
      proof = answer;
    }
    return shown.root().equals(newest.root()) ? newest : null;
  }

  @Override
  protected Sink open(Checkpoint checkpoint) {
    return lists == null ? naming(checkpoint) : keeping(checkpoint, proof, lists.get());
  }

  private Sink keeping(Checkpoint checkpoint, Value signatures, List<Value> chunks) {
    return new Sink() {
      @Override
      public void add(Value chunk) {
        bytes += chunk.length();
        useList(() -> chunks.add(chunk));
      }

      @Override
      public void complete() {
        useList(this::check);
      }

      private void check() {
        FinalState state = FinalState.of(log, name, proofs, signatures, chunks, rules);
        if (state == null) {
          reject(checkpoint);
          chunks.clear();
        } else {
          end();
          found.complete(state);
        }
      }

      @Override
      public void abandon() {
        useList(chunks::clear);
      }
    };
  }

  private void useList(Runnable step) {
    try {
      if (!found.isDone()) {
        step.run();
      }
    } catch (RuntimeException failed) {
      fail(failed);
    }
  }

  /** A liar has shown an earlier state. */
  private void reject(Checkpoint checkpoint) {
    rejected = Math.max(rejected, checkpoint.index());
  }

  /** Keeps only the first chunks, until they have named the successor. */
  private Sink naming(Checkpoint checkpoint) {
    List<Value> head = new ArrayList<>();
    return new Sink() {
      private boolean isRead;

      @Override
      public void add(Value chunk) {
        if (isRead) {
          return;
        }
        head.add(chunk);
        isRead = Snapshot.endsPart(chunk);
        Successor successor =
            isRead
                ? RequestExecutor.successor(Snapshot.viewOf(checkpoint, head).parts().next())
                : null;
        if (successor != null) {
          named.complete(successor);
        }
      }

      @Override
      public void complete() {
        reject(checkpoint);
      }
    };
  }
}
