package org.remora.group.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import org.remora.group.service.ServiceDriver;
import org.remora.log.Log;
import org.remora.log.internal.LogEnd;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.socket.SocketGuest;

/** Passes the signed requests of typed clients and learners to the Byzantine log. Thread-safe. */
public final class SignedReception extends Reception {
  private final Log replica;
  private final Function<Value, CompletableFuture<Value>> signed;

  /** By the number of an earlier log, the proof that a replacement has ended it. */
  private final Map<Integer, Value> notes = new HashMap<>();

  /** Prepares the answers of a member. {@code signed} answers signed requests and learners. */
  public SignedReception(
      GroupFile group,
      Node node,
      Log replica,
      ServiceDriver driver,
      Function<Value, CompletableFuture<Value>> signed) {
    super(node, driver, ByzantineGroup.of(group).log().number());
    this.replica = replica;
    this.signed = signed;
    GroupFile ended = Successions.predecessor(group).orElse(null);
    for (int number = log - 1; ended != null; number--) {
      notes.put(number, Successions.note(ended).orElse(Value.EMPTY));
      ended = Successions.predecessor(ended).orElse(null);
    }
  }

  /** The most bytes of a call to a member of this group. */
  public static int callBytesMax(GroupFile group) {
    return ByzantineGroup.of(group).log().entryBytes() + Calls.HEADER_BYTES;
  }

  @Override
  CompletableFuture<Value> answerOther(Value request) {
    return signed.apply(request);
  }

  /** The log would refuse a request that is signed for another one, and that ends the client. */
  @Override
  @Nullable Value movedSince(int number) {
    return notes.get(number);
  }

  @Override
  CompletableFuture<Value> serveInLog(int kind, Value body) {
    return kind == Calls.SIGNED
        ? signed.apply(body).thenApply(SignedReception::bounded)
        : noAnswer();
  }

  /** A longer answer would end the connection, and the client would ask again for ever. */
  private static Value bounded(Value answer) {
    return answer.length() < SocketGuest.ANSWER_BYTES_MAX
        ? answer
        : ByzantineClient.discardedAnswer();
  }

  /** After a hand-over the time stands still, and a client learns of it only by its command. */
  @Override
  CompletableFuture<Value> permit() {
    boolean isHandedOver =
        replica
            .feature(LogEnd.class)
            .flatMap(LogEnd::note)
            .filter(note -> Replacement.ofNote(note.asText()).isEmpty())
            .isPresent();
    return isHandedOver ? CompletableFuture.completedFuture(Value.EMPTY) : super.permit();
  }
}
