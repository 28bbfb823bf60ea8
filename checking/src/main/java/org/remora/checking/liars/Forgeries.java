package org.remora.checking.liars;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.ClientChange;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Coin;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Forges checkpoints, requests and other data for a {@code Liar}, the Byzantine replica of tests.
 */
public final class Forgeries {
  private static final int FLOOD_REQUESTS = 4;

  /** More than one period of {@code AnswerLimits} serves and lets wait. */
  private static final int DEMANDS = 48;

  private Forgeries() {}

  /** Asks one process many times for the decided entries and for chunks of the stable state. */
  public static void demandState(Core liar) {
    Coin coin = liar.context.process().coin();
    int to = 1 + (int) coin.below(liar.context.config().processes());
    Checkpoint stable = liar.checkpoints.stable();
    for (int i = 0; i < DEMANDS; i++) {
      LogHead wanted =
          stable == null || coin.flip()
              ? null
              : new LogHead(coin.below(stable.chunks()), stable.index(), stable.root());
      liar.peers.send(
          to,
          wanted == null
              ? new Message(Kind.WANT, 0, 0, liar.history.decided().hash, Value.EMPTY, Value.EMPTY)
              : Message.about(Kind.FETCH, wanted, Value.EMPTY, Value.EMPTY));
    }
  }

  /** Shows a false state and false claims, and asks for entries and chunks that do not exist. */
  public static void showFalseState(Core liar) {
    Coin coin = liar.context.process().coin();
    long index = (1L + coin.below(12)) * liar.context.config().checkpointEvery();
    Value history =
        coin.flip() ? liar.history.decided().hash : Statement.digest(Value.ofWord(index));
    List<Value> parts = List.of(liar.executor.capture().next(), Value.of("forged"));
    Snapshot snapshot =
        Snapshot.of(index, history, parts.iterator(), liar.context.config().chunkBytes());
    Checkpoint forged = snapshot.checkpoint;
    liar.checkpoints.keep(snapshot);
    Value signature = liar.context.proofs().sign(forged);
    liar.peers.broadcast(Message.of(Kind.CHECKPOINT, 0, forged.encode(), signature));
    SortedMap<Integer, Value> signatures = new TreeMap<>();
    for (int p = 1; p <= liar.context.config().processes(); p++) {
      if (p == liar.context.self() || coin.below(4) == 0) {
        signatures.put(p, signature);
      }
    }
    Certificate proof = new Certificate(forged.encode(), signatures);
    liar.peers.broadcast(Message.of(Kind.STABLE, 0, proof.encode()));
    long far = coin.below(Long.MAX_VALUE);
    liar.peers.broadcast(new Message(Kind.DECIDED, 0, far, history, Value.EMPTY, Value.EMPTY));
    liar.peers.broadcast(new Message(Kind.FETCH, far, index, history, Value.EMPTY, Value.EMPTY));
    liar.peers.broadcast(new Message(Kind.WANT, 0, 0, history, Value.EMPTY, Value.EMPTY));
  }

  /**
   * Orders a request in the name of another replica, if the liar leads; otherwise it passes that on
   * to the leader.
   */
  public static void orderFalseRequest(Core liar) {
    int victim = 1 + liar.context.self() % liar.context.config().processes();
    Value signature = liar.context.process().signer().sign(Value.EMPTY);
    liar.requests.order(
        request(victim, liar.executor.appliedUpTo(victim) + 1, signature),
        new CompletableFuture<>());
  }

  /**
   * Orders a request with a valid signature by the liar's own key, in the name of the
   * administrator, another client, or one that does not exist. The liar passes it on unless it
   * leads.
   */
  public static void orderAsClient(Core liar) {
    Config config = liar.context.config();
    ProcessContext process = liar.context.process();
    int sender = config.processes() + 1 + (int) process.coin().below(config.clients() + 2L);
    Value addition = new ClientChange(ClientChange.Kind.ADD, 0, process.signer().key()).encode();
    Operation operation =
        process.coin().flip()
            ? new Operation(Operation.Kind.COMMAND, Value.of("forged"))
            : new Operation(Operation.Kind.CLIENTS, addition);
    Proofs proofs =
        new Proofs(config, sender, process.signer(), liar.history.identity(), liar.context.rules());
    Request request =
        new Request(sender, process.coin().below(8), 1, 0, operation.encode(), Value.EMPTY);
    liar.requests.order(proofs.sign(request), new CompletableFuture<>());
  }

  /**
   * Sends requests whose signatures take time to refute, and a proposal that takes room until its
   * epoch.
   */
  public static void flood(Config config, ProcessContext liar, int to, Message decided) {
    Links links = liar.links(Message.CHANNEL, Message::notation);
    Value signature = liar.signer().sign(decided.hash());
    for (int i = 0; i < FLOOD_REQUESTS; i++) {
      Request forged =
          request(liar.self(), 1 + liar.coin().below(RequestExecutor.AHEAD_MAX), signature);
      links.send(to, Message.of(Kind.REQUEST, 0, forged.encode()).encode());
    }
    long epoch = liar.self() + (1_000 + decided.index()) * config.processes();
    links.send(
        to,
        Message.of(Kind.PROPOSE, epoch, Value.of(new byte[config.entryBytes()]), signature)
            .encode());
  }

  private static Request request(int sender, long number, Value signature) {
    return new Request(
        sender, 0, number, 0, Value.of("forged"), RequestSignature.single(signature).encode());
  }
}
