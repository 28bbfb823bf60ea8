package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Clock;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.parts.Parts;
import org.remora.memory.parts.StoredParts;

/**
 * The state of a log that has ended, with the signatures of n − f of its replicas. Another log, the
 * successor, begins with this state. The final state contains the application's state and the
 * sessions of all clients.
 *
 * <p>The signatures prove that the state is authentic, no matter how it reaches the replicas of the
 * successor. Each of those replicas needs the final state at every start, so keep the state as long
 * as the successor runs.
 */
public final class FinalState implements FinalParts {
  private final ByzantineLog log;
  private final Value name;
  private final Value proof;
  private final List<Value> chunks;
  private final Snapshot snapshot;
  private final @Nullable Successor successor;

  private FinalState(
      ByzantineLog log,
      Value name,
      Value proof,
      List<Value> chunks,
      Snapshot snapshot,
      @Nullable Successor successor) {
    this.log = log;
    this.name = name;
    this.proof = proof;
    this.chunks = chunks;
    this.snapshot = snapshot;
    this.successor = successor;
  }

  /**
   * Checks a state.
   *
   * @param log the log that has ended
   * @param signer verifies signatures of that log's replicas. It signs nothing
   * @param parts the result of {@link #parts}. Any input is safe
   * @throws IllegalArgumentException if too few replicas have signed this state, or if the log
   *     continued after it
   */
  public static FinalState of(ByzantineLog log, Signer signer, List<Value> parts) {
    ByzantineLogRules rules = ByzantineLogRules.KEPT;
    Value name = log.name(signer.group());
    List<Value> fixed = parts instanceof StoredParts ? parts : List.copyOf(parts);
    FinalState state = null;
    // The replicas of version 2 signed with the log's name in place of its identity. No
    // migration can sign such a state anew, because the keys are on several machines.
    for (Value domain : List.of(log.identity(signer.group()), name)) {
      if (state == null && !fixed.isEmpty()) {
        Proofs proofs = new Proofs(log.config(), 0, signer, domain, rules);
        state = of(log, name, proofs, fixed.get(0), fixed.subList(1, fixed.size()), rules);
      }
    }
    if (state == null) {
      throw new IllegalArgumentException(
          "these bytes are not the signed final snapshot of the given log: they are"
              + " malformed, lack valid signatures, or come from another log or from a"
              + " checkpoint before the end");
    }
    return state;
  }

  /**
   * Fetches the final state of a log from sources that may lie, stall or lack it. It asks them
   * until it has the state, or until the result is cancelled.
   *
   * @param log the log that has ended
   * @param signer verifies signatures of that log's replicas. It signs nothing
   * @param clock times the requests. Call this method on the clock's thread
   * @param sources by number, from 1 to n. Their futures may complete on any thread if the clock
   *     takes timers from any
   */
  public static CompletableFuture<FinalState> fetch(
      ByzantineLog log, Signer signer, Clock clock, IntFunction<FinalParts> sources) {
    return fetch(log, signer, clock, sources, ArrayList::new);
  }

  /**
   * As above, for a state that may be larger than the heap.
   *
   * @param lists gives an empty list for the chunks of each attempt, and the result reads them from
   *     there. That of a failed attempt is cleared. If a list throws, the result fails
   */
  public static CompletableFuture<FinalState> fetch(
      ByzantineLog log,
      Signer signer,
      Clock clock,
      IntFunction<FinalParts> sources,
      Supplier<List<Value>> lists) {
    FinalStateFetcher fetcher =
        new FinalStateFetcher(
            log,
            log.name(signer.group()),
            log.verifier(signer),
            ByzantineLogRules.KEPT,
            clock,
            lists,
            (source, part, answer) -> {
              var _ =
                  sources
                      .apply(source)
                      .finalPart(part)
                      .exceptionally(why -> Value.EMPTY)
                      .thenAccept(bytes -> clock.after(0, () -> answer.accept(bytes)));
            });
    fetcher.begin();
    return fetcher.found;
  }

  @Override
  public CompletableFuture<Value> finalPart(int number) {
    return CompletableFuture.completedFuture(
        number < 0 || number > chunks.size()
            ? Value.EMPTY
            : number == 0 ? proof : snapshot.proven(number - 1));
  }

  /** Checks a state; null if it is not the final one of that log. The chunks must not change. */
  static @Nullable FinalState of(
      ByzantineLog log,
      Value name,
      Proofs proofs,
      Value proof,
      List<Value> chunks,
      ByzantineLogRules rules) {
    Checkpoint checkpoint = proofs.stable(proof);
    if (checkpoint == null || chunks.size() != checkpoint.chunks()) {
      return null;
    }
    Snapshot snapshot = Snapshot.viewOf(checkpoint, chunks);
    if (!snapshot.checkpoint.equals(checkpoint)) {
      return null;
    }
    Successor successor = RequestExecutor.successor(snapshot.parts().next());
    return successor == null && rules.holds(Rule.BEGINS_WHERE_NAMED)
        ? null
        : new FinalState(log, name, proof, chunks, snapshot, successor);
  }

  /**
   * The state in parts, to store it in a file, or to send it: first the signatures, and then the
   * state in chunks.
   */
  public List<Value> parts() {
    List<Value> parts = new ArrayList<>(chunks.size() + 1);
    parts.add(proof);
    parts.addAll(chunks);
    return parts;
  }

  /** The same as {@link #parts}, one at a time. */
  public Iterator<Value> eachPart() {
    return Parts.prepend(List.of(proof), chunks.iterator());
  }

  /** The {@link ByzantineLog#name} of the log that has ended. */
  Value name() {
    return name;
  }

  /** Whether the log that has ended names this log as its successor. */
  public boolean names(Value log) {
    return successor != null && successor.identity().equals(log);
  }

  /** The state, for the replicas of the successor. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public RequestExecutor.Predecessor state() {
    return new RequestExecutor.Predecessor(log.config(), snapshot);
  }
}
