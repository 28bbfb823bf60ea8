package org.remora.coordination;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.Replica;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the client requests of a coordination server to the replicated log in batches. The log
 * may reorder commands that are in flight together. To keep the requests in order, only one batch
 * is in flight at a time. Requests that arrive meanwhile go into the next one. Used on the event
 * loop only.
 */
final class Batches {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinationServer.class);

  /** Longest wait for room at the leader before the command is submitted again. */
  private static final long ROOM_NANOS = 1_000_000_000L;

  private static final long RETRY_NANOS = 10_000_000L;

  /** While at least this many bytes wait for a batch, clients' writes wait at their connections. */
  private static final long WAITING_BYTES_MAX = 16L << 20;

  /** Added to the size of each waiting item, for the memory that it occupies besides its bytes. */
  private static final int ITEM_BYTES = 256;

  private record Waiting(Item item, Consumer<Answer> receiver) {}

  private final ProcessContext process;
  private final Replica replica;
  private final int commandBytes;

  /** About how large a batch may be, unless a single item is larger. */
  private final int batchBytes;

  private final long run;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private long waitingBytes;

  /** The requests of the batch in flight, in order. */
  private List<Waiting> sent = List.of();

  private boolean underWay;

  /** Whether the replica has stopped. Nothing is appended after that. */
  private boolean ended;

  private long since;
  private long appended;
  private @Nullable Runnable lost;
  private @Nullable Runnable room;

  Batches(ProcessContext process, Replica replica, int commandBytes, long run) {
    this.process = process;
    this.replica = replica;
    this.commandBytes = commandBytes;
    batchBytes = Math.min(commandBytes, Part.TOTAL_MAX / 4);
    this.run = run;
  }

  /** Sets the listener for lost batches: it is unknown whether they took effect. */
  void onLost(Runnable listener) {
    lost = listener;
  }

  /** Sets the listener for the end of each batch, unless {@link #isFull}. It may add items. */
  void onRoom(Runnable listener) {
    room = listener;
  }

  /** Whether so much waits that clients' further writes should not be added yet. */
  boolean isFull() {
    return waitingBytes >= WAITING_BYTES_MAX;
  }

  /**
   * Adds to the next batch.
   *
   * @param receiver gets the answer while the batch is applied, right after this item; never called
   *     if the batch is lost
   */
  void add(Item item, Consumer<Answer> receiver) {
    waiting.add(new Waiting(item, receiver));
    waitingBytes += ITEM_BYTES + sizeOf(item);
  }

  /**
   * Reports that clients are alive. This goes before all waiting requests: otherwise sessions could
   * expire because the log is busy.
   */
  void addHeard(List<Long> sessions) {
    Item heard = new Item.Heard(sessions);
    waiting.addFirst(new Waiting(heard, answer -> {}));
    waitingBytes += ITEM_BYTES + sizeOf(heard);
  }

  /** The age of the batch in flight, in nanoseconds; 0 if there is none. */
  long silentNanos() {
    return underWay ? process.clock().now() - since : 0;
  }

  /** The number of requests that are queued or in flight. */
  int size() {
    return waiting.size() + sent.size();
  }

  /** How many batches were appended. */
  long appended() {
    return appended;
  }

  /** Appends the queued requests as one batch, unless a batch is in flight. */
  void flush() {
    if (underWay || ended || waiting.isEmpty()) {
      return;
    }
    sent = new ArrayList<>();
    int bytes = 0;
    do {
      Waiting next = waiting.remove();
      sent.add(next);
      bytes += sizeOf(next.item);
      waitingBytes -= ITEM_BYTES + sizeOf(next.item);
    } while (!waiting.isEmpty() && bytes + sizeOf(waiting.element().item) < batchBytes);
    Batch batch =
        new Batch(run, System.currentTimeMillis(), sent.stream().map(Waiting::item).toList());
    underWay = true;
    since = process.clock().now();
    Value encoded = batch.encode();
    append(Part.split(replica.process(), run + appended, encoded, commandBytes).iterator());
  }

  /** The approximate size of an item in a batch. A batch larger than a command is sent in parts. */
  private static int sizeOf(Item item) {
    if (item instanceof Item.Request request) {
      int identities = 0;
      for (Identity identity : request.identities()) {
        identities += 16 + identity.id().length();
      }
      return 32 + identities + request.record().length();
    }
    if (item instanceof Item.Resume resume) {
      return 64 + resume.password().length(); // as long as the client likes
    }
    if (item instanceof Item.Sweep sweep) {
      return 64 + sweep.path().length();
    }
    if (item instanceof Item.BeginReconfig begin) {
      return 64 + begin.record().length();
    }
    if (item instanceof Item.EndReconfig end) {
      return 64 + end.data().length();
    }
    return item instanceof Item.Heard heard ? 8 + 8 * heard.sessions().size() : 64;
  }

  private void append(Iterator<Value> parts) {
    append(parts.next(), parts);
  }

  private void append(Value part, Iterator<Value> rest) {
    var unused =
        replica
            .append(part, ROOM_NANOS)
            .whenComplete((answer, failure) -> appended(part, rest, failure));
  }

  private void appended(Value part, Iterator<Value> rest, @Nullable Throwable failure) {
    Throwable cause = failure instanceof CompletionException wrapped ? wrapped.getCause() : failure;
    if (cause instanceof OverloadedException) {
      // The command was not submitted, so it is safe to try again.
      process.clock().after(RETRY_NANOS, () -> append(part, rest));
      return;
    }
    if (cause instanceof ClosedReplicaException) {
      ended = true;
    }
    if (cause == null && rest.hasNext()) {
      append(rest);
      return;
    }
    appended++;
    underWay = false;
    sent = List.of();
    if (cause != null) {
      LOG.warn(
          "it is unknown whether a batch of client requests took effect: {}", cause.toString());
      if (lost != null) {
        lost.run();
      }
    }
    flush();
    if (room != null && !isFull()) {
      room.run();
      flush(); // in case the first call had nothing to append
    }
  }

  /** Passes on the answer to an applied item, if it is from a batch of this server. */
  void answered(long batchRun, int number, Answer answer) {
    if (batchRun == run && number < sent.size()) {
      sent.get(number).receiver.accept(answer);
    }
  }
}
