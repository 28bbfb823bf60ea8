package org.remora.group.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import org.remora.group.service.EventWaits;
import org.remora.group.service.ServiceDriver;
import org.remora.log.Log;
import org.remora.log.internal.LogEnd;
import org.remora.memory.Clock;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.socket.SocketGuest;

/**
 * Answers the {@link Calls} of typed clients at one member. Any input is safe. Thread-safe: over
 * RDMA the calls arrive on the thread of a port.
 */
public final class Reception {
  static final long AWAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Further waits are answered at once, so their clients poll. */
  private static final int WAITS_MAX = 16_384;

  private final Node node;
  private final ServiceDriver keeper;
  private final Log replica;

  /** One of these is null, depending on the log. */
  private final @Nullable CrashReception crash;

  private final @Nullable Function<Value, CompletableFuture<Value>> signed;

  private final int log;
  private Supplier<MachineList> machineList;

  /** By the number of an earlier log, the proof that a replacement has ended it. */
  private final Map<Integer, Value> notes = new HashMap<>();

  /**
   * Prepares the answers of a member.
   *
   * @param signed answers signed requests and learners; null on the crash log
   */
  public Reception(
      GroupFile group,
      Node node,
      Log replica,
      ServiceDriver keeper,
      @Nullable Function<Value, CompletableFuture<Value>> signed) {
    this.node = node;
    machineList = group::machineList;
    this.keeper = keeper;
    this.replica = replica;
    this.signed = signed;
    crash = signed == null ? new CrashReception(node, replica, keeper.requests) : null;
    log = signed == null ? 0 : ByzantineGroup.of(group).log().number();
    GroupFile ended = Successions.predecessor(group).orElse(null);
    for (int number = log - 1; ended != null; number--) {
      notes.put(number, Successions.note(ended).orElse(Value.EMPTY));
      ended = Successions.predecessor(ended).orElse(null);
    }
  }

  /** Tells clients of the changes of the machines. Call it before the first answer. */
  public Reception following(Supplier<MachineList> newest) {
    machineList = newest;
    return this;
  }

  /** The most bytes of a call to a member of this group. */
  public static int callBytesMax(GroupFile group) {
    return group.toleratesLies()
        ? ByzantineGroup.of(group).log().entryBytes() + Calls.HEADER_BYTES
        : 2 * Calls.REQUEST_BYTES_MAX;
  }

  /** The answer to a call. It fails if this member has none. */
  public CompletableFuture<Value> answer(Value call) {
    if (!Calls.isCall(call)) {
      return signed == null ? noAnswer() : signed.apply(call);
    }
    ValueReader header = new ValueReader(call);
    header.takeInt();
    int kind = header.takeByte();
    int number = header.takeInt();
    // The log would refuse a request that is signed for another one, and that ends the client.
    Value note = notes.get(number);
    if (note != null) {
      return CompletableFuture.completedFuture(Calls.answer(Calls.MOVED, note));
    } else if (number < 0 && ~number < machineList.get().version()) {
      return CompletableFuture.completedFuture(
          Calls.answer(Calls.MOVED, Value.of(machineList.get().text())));
    } else if (number > log) {
      return noAnswer();
    }
    Value body = call.slice(Calls.HEADER_BYTES, call.length() - Calls.HEADER_BYTES);
    return serve(kind, body).thenApply(answer -> Calls.answer(Calls.ANSWER, answer));
  }

  private CompletableFuture<Value> serve(int kind, Value body) {
    if (kind == Calls.DESCRIBE) {
      return body.length() == 0 ? keeper.requests.describe() : permit();
    } else if (kind == Calls.MARK_POSITION && body.length() == 2 * Long.BYTES) {
      ValueReader in = new ValueReader(body);
      keeper.mark(in.takeLong(), in.takeLong());
      return CompletableFuture.completedFuture(Value.EMPTY);
    } else if (kind == Calls.AWAIT && body.length() == Long.BYTES) {
      return await(body.word());
    } else if (kind == Calls.SIGNED && signed != null) {
      // A longer answer would end the connection, and the client would ask again for ever.
      return signed
          .apply(body)
          .thenApply(
              answer ->
                  answer.length() < SocketGuest.ANSWER_BYTES_MAX
                      ? answer
                      : ByzantineClient.discardedAnswer());
    }
    return crash == null ? noAnswer() : crash.serve(kind, body);
  }

  /** After a hand-over the time stands still, and a client learns of it only by its command. */
  private CompletableFuture<Value> permit() {
    boolean isHandedOver =
        replica
            .feature(LogEnd.class)
            .flatMap(LogEnd::note)
            .filter(note -> Replacement.ofNote(note.asText()).isEmpty())
            .isPresent();
    return isHandedOver ? CompletableFuture.completedFuture(Value.EMPTY) : keeper.requests.permit();
  }

  /** The time limit frees the waits of clients that are gone. */
  private CompletableFuture<Value> await(long position) {
    EventWaits waits = keeper.eventWaits;
    if (waits.count() >= WAITS_MAX) {
      return CompletableFuture.completedFuture(Value.ofWord(waits.known()));
    }
    CompletableFuture<Long> found = waits.after(position);
    node.execute(
        () -> {
          Clock.Timer timer = node.clock().after(AWAIT_NANOS, () -> found.complete(waits.known()));
          var unused = found.thenRun(() -> node.execute(timer::cancel));
        });
    return found.thenApply(Value::ofWord);
  }

  static <T> CompletableFuture<T> noAnswer() {
    return CompletableFuture.failedFuture(new IllegalStateException("the call gets no answer"));
  }
}
