package org.remora.checking.liars;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Report;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.request.LearnerFeed;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Coin;
import org.remora.memory.Value;

/** Answers the polls of learners for a {@code Liar}, with a random lie for each poll. */
public final class FalseReports {
  private FalseReports() {}

  /** Answers a poll, late or never. Called on the event loop. */
  public static void answer(Core liar, Value request, CompletableFuture<Value> reply) {
    Poll poll = Poll.decode(request);
    Coin coin = liar.context.process().coin();
    int lie = (int) coin.below(10);
    if (poll == null || lie == 0) {
      reply.complete(Reply.refused("a lie").encode());
    } else if (poll.kind() == Poll.Kind.CHUNK && lie < 6) {
      reply.complete(result(falseState(liar, poll.index()).proven(0)));
    } else if (lie == 1) {
      reply.complete(result(falseCheckpoint(liar, poll).encode()));
    } else if (lie == 2) {
      reply.complete(result(invented(liar, poll).encode()));
    } else if (lie < 6) {
      reply.complete(result(undecided(liar, poll).encode()));
    } else {
      CompletableFuture<Value> honest = new CompletableFuture<>();
      var _ = honest.thenAccept(answer -> alter(liar, lie, answer, reply));
      liar.clients.received(request, honest);
    }
  }

  private static Value result(Value content) {
    return new Reply(Reply.Kind.RESULT, content).encode();
  }

  /** Reports the longest history that the liar holds. A later epoch may drop its end. */
  private static Report undecided(Core liar, Poll poll) {
    Node longest = liar.history.decided();
    for (Node node : liar.history.held()) {
      longest = node.index >= longest.index ? node : longest;
    }
    return LearnerFeed.report(liar.context.config(), poll, longest);
  }

  /** Reports an entry that nobody has ordered, with a hash that fits the learner's history. */
  private static Report invented(Core liar, Poll poll) {
    Value entry = forgedEntry(liar);
    Value hash = History.hash(liar.history.decided().upTo(poll.index()).hash, entry);
    return new Report(List.of(hash), List.of(entry), Value.EMPTY);
  }

  private static Value forgedEntry(Core liar) {
    int victim = 1 + liar.context.self() % liar.context.config().processes();
    long number = liar.executor.appliedUpTo(victim) + RequestExecutor.AHEAD_MAX / 2;
    Request request = new Request(victim, 0, number, 0, Value.of("forged"), Value.EMPTY);
    return new Entry(victim, List.of(request)).encode();
  }

  /** A state of one chunk, which no state machine has had. */
  private static Snapshot falseState(Core liar, long index) {
    List<Value> parts = List.of(Value.of("forged"));
    return Snapshot.of(index, liar.history.identity(), parts.iterator(), Integer.MAX_VALUE);
  }

  /** Claims that the next entry is discarded, with a checkpoint that only the liar has signed. */
  private static Report falseCheckpoint(Core liar, Poll poll) {
    Checkpoint forged = falseState(liar, Math.max(0, poll.index()) + 1).checkpoint;
    TreeMap<Integer, Value> signatures = new TreeMap<>();
    signatures.put(liar.context.self(), liar.context.proofs().sign(forged));
    return new Report(List.of(), List.of(), new Certificate(forged.encode(), signatures).encode());
  }

  /** Sends an honest answer late, or with an entry hidden, replaced or withheld. */
  private static void alter(Core liar, int lie, Value answer, CompletableFuture<Value> reply) {
    Config config = liar.context.config();
    Reply honest = Reply.decode(answer);
    Report report = honest == null ? null : Report.decode(honest.content(), config);
    if (lie == 6 || report == null || report.hashes().isEmpty()) {
      long nanos = liar.context.process().coin().below(2 * config.turnNanos());
      liar.context.clock().after(nanos, () -> reply.complete(answer));
      return;
    }
    List<Value> hashes = new ArrayList<>(report.hashes());
    List<Value> entries = new ArrayList<>(report.entries());
    if (lie == 7) {
      hashes.remove(0);
      entries = entries.subList(Math.min(1, entries.size()), entries.size());
    } else {
      entries = lie == 8 ? List.of(forgedEntry(liar)) : List.of();
    }
    reply.complete(result(new Report(hashes, entries, Value.EMPTY).encode()));
  }
}
