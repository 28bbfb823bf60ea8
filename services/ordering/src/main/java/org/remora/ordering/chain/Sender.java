package org.remora.ordering.chain;

import com.google.protobuf.ByteString;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.ordering.chain.Commands.Frame;
import org.remora.ordering.chain.Commands.Stamp;
import org.remora.ordering.chain.Outcome.Code;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Packs this orderer's items into commands, and appends them. Items take effect in their order, and
 * each at most once.
 *
 * <p>Full commands go out at once, up to a window. A command that is not full waits until no other
 * is in flight, so the number of items in a command grows with the load. It also waits briefly if
 * an item {@linkplain Submission#gathers asks for that}, because a command costs as much as ten
 * checks.
 *
 * <p>The machine accepts the commands of a run only in order, and none after a refused item. So the
 * items that have taken effect are always a prefix. After a refusal the sender waits for the
 * answers to all commands in flight, and sends the remaining items in a new run.
 *
 * <p>{@link #submit}, {@link #watch} and {@link #applied} may be called on any thread. All else
 * runs on the clock's worker.
 */
@SuppressWarnings("FutureReturnValueIgnored") // the tasks only wake the worker
final class Sender {
  static final String STOPPED = "the orderer is stopping";

  /** After the log has reordered commands, only one is in flight for this long. */
  static final long CAUTION_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A command that gathers items goes out this long after the previous one, full or not. */
  static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private static final Logger LOG = LoggerFactory.getLogger(Chains.class);
  private static final int WINDOW = 12;
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long GATHER_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long YIELD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** A command in flight, with each item of which it has a frame. */
  private record Sent(CompletableFuture<Value> result, List<Submission> items, long at) {}

  private record Yielding(Submission submission, long until) {}

  private final ChainClock clock;
  private final Supplier<Stamp> stamps;
  private final long timeoutNanos;

  private final Queue<Submission> arrivals = new ConcurrentLinkedQueue<>();
  private final AtomicLong arrivedBytes = new AtomicLong();
  private final AtomicBoolean isWoken = new AtomicBoolean();

  /** The unanswered calls of {@link #watch}. */
  private final Set<Submission> watched = ConcurrentHashMap.newKeySet();

  /** Arrivals wake the worker from this size on. It is 0 unless an answer will wake it anyway. */
  private volatile long wakeBytes;

  private volatile boolean hasYielding;
  private volatile boolean isClosed;

  /** By stream. */
  private final Map<Object, Yielding> yielding = new LinkedHashMap<>();

  private final Deque<Submission> queue = new ArrayDeque<>();

  /** The items of this run that are sent whole and not answered. */
  private final Deque<Submission> sent = new ArrayDeque<>();

  private final Queue<Sent> flight = new ArrayDeque<>();

  /** The bytes of the queue's first item that are sent. */
  private int offset;

  private @Nullable Log log;
  private long run = new SecureRandom().nextLong();
  private long number;

  /** Whether the run has ended, and its commands in flight are still to be answered. */
  private boolean isEnding;

  /** Whether the commands in flight have timed out. New items are refused until they return. */
  private boolean isStalled;

  private boolean isCautious;
  private long cautiousSince;
  private boolean isPolling;
  private long progressAt;
  private long sentAt;
  private long latencyNanos = POLL_NANOS;

  /** Items fail if no command is answered for {@code timeoutNanos}. */
  Sender(ChainClock clock, Supplier<Stamp> stamps, long timeoutNanos) {
    this.clock = clock;
    this.stamps = stamps;
    this.timeoutNanos = timeoutNanos;
    progressAt = clock.nanos();
    sentAt = progressAt - GATHER_NANOS;
    clock.repeat(0, timeoutNanos / 10, this::wake);
  }

  void start(Log started) {
    log = started;
    wake();
  }

  void submit(Submission submission) {
    long bytes = submission.item().size();
    boolean yields = submission.yields();
    arrivals.add(submission);
    if (isClosed) {
      failArrivals();
    } else if (arrivedBytes.addAndGet(bytes) >= wakeBytes || yields) {
      wake();
    }
  }

  /**
   * Gives a command that was appended outside this orderer's runs the timeout and the failures of
   * an item.
   */
  CompletableFuture<?> watch(CompletableFuture<Value> appended) {
    CompletableFuture<Code> answer = new CompletableFuture<>();
    Submission item = new Submission.Single(ByteString.EMPTY, answer);
    watched.add(item);
    answer.whenComplete((code, failure) -> watched.remove(item));
    if (isClosed) {
      item.failed(STOPPED);
    }
    clock.after(timeoutNanos, () -> item.failed(stalled()));
    appended.whenCompleteAsync(
        (result, failure) -> {
          if (failure == null) {
            item.applied();
          } else {
            item.failed("the log has failed: " + failure);
          }
        },
        clock);
    return answer;
  }

  /** This replica has applied a command, perhaps with an envelope that yields here. */
  void applied() {
    if (hasYielding) {
      wake();
    }
  }

  private void wake() {
    if (!isWoken.getAndSet(true)) {
      clock.execute(this::work);
    }
  }

  private void work() {
    isWoken.set(false);
    long now = clock.nanos();
    try {
      if (queue.isEmpty() && flight.isEmpty()) {
        progressAt = now;
      }
      takeAnswers(now);
      wakeBytes = 0; // before the arrivals are taken, or one could be missed
      takeArrivals(now);
      if (isStalled || now - progressAt > timeoutNanos) {
        giveUp();
      } else if (log != null && !isClosed) {
        send(log, now);
      }
    } catch (RuntimeException | Error e) { // the executor would hide it, and clients would wait
      LOG.error("cannot append envelopes to the log", e);
      failAll("an internal error: " + e);
    }
  }

  private void takeAnswers(long now) {
    while (!flight.isEmpty() && flight.element().result().isDone()) {
      Sent command = flight.remove();
      progressAt = now;
      latencyNanos += (Math.min(now - command.at(), YIELD_NANOS_MAX) - latencyNanos) / 8;
      try {
        answer(command.items(), Outcome.decode(command.result().join()), now);
      } catch (CompletionException e) {
        String cause = "the log has failed: " + e.getCause();
        command.items().forEach(item -> item.failed(cause));
        isEnding = true;
      }
    }
    while (!sent.isEmpty() && sent.element().isAnswered()) {
      sent.remove();
    }
    if (isEnding && flight.isEmpty()) {
      sent.descendingIterator().forEachRemaining(queue::addFirst);
      sent.clear();
      offset = 0;
      run++;
      number = 0;
      isEnding = false;
      isStalled = false;
    }
  }

  private void answer(List<Submission> items, Outcome outcome, long now) {
    items.subList(0, outcome.done()).forEach(Submission::applied);
    if (outcome.code() == Code.OUT_OF_ORDER && !isEnding) {
      // A leader that always reorders would otherwise keep an item of many pieces out for ever.
      isCautious = true;
      cautiousSince = now;
    } else if (outcome.code() != Code.OUT_OF_ORDER && outcome.code() != Code.DONE) {
      items.get(outcome.done()).refused(outcome.code());
    }
    isEnding |= outcome.code() != Code.DONE;
  }

  private void takeArrivals(long now) {
    arrivedBytes.set(0);
    for (Submission next = arrivals.poll(); next != null; next = arrivals.poll()) {
      Yielding earlier = yielding.remove(next.stream());
      if (earlier != null) {
        queue.add(earlier.submission());
      }
      if (next.yields()) {
        // The other orderer may have a command in flight, and then needs two round trips.
        long wait = Math.max(POLL_NANOS, Math.min(3 * latencyNanos, YIELD_NANOS_MAX));
        yielding.put(next.stream(), new Yielding(next, now + wait));
      } else {
        queue.add(next);
      }
    }
    for (Iterator<Yielding> all = yielding.values().iterator(); all.hasNext(); ) {
      Yielding each = all.next();
      each.submission().prepare();
      if (each.submission().isAnswered()) {
        all.remove();
      } else if (now - each.until() >= 0) {
        all.remove();
        queue.add(each.submission());
      }
    }
    hasYielding = !yielding.isEmpty();
    if (hasYielding) {
      poll(POLL_NANOS);
    }
  }

  private void poll(long nanos) {
    if (!isPolling) {
      isPolling = true;
      clock.after(
          nanos,
          () -> {
            isPolling = false;
            wake();
          });
    }
  }

  private void send(Log target, long now) {
    int room = target.commandBytes() - Commands.HEADER_BYTES;
    while (!isEnding) {
      // A run's first item must get through whole, however late the previous run has ended.
      isCautious &= number == 0 || offset > 0 || now - cautiousSince < CAUTION_NANOS;
      boolean gathers =
          !queue.isEmpty() && queue.getLast().gathers() && now - sentAt < GATHER_NANOS;
      long missing = flight.isEmpty() && !gathers ? 0 : bytesToFill(room);
      if (missing > 0 && flight.isEmpty()) {
        poll(GATHER_POLL_NANOS);
      }
      if (missing > 0 || flight.size() >= (isCautious ? 1 : WINDOW)) {
        wakeBytes = missing > 0 ? missing : Long.MAX_VALUE;
        return;
      }
      List<Submission> items = new ArrayList<>();
      List<Frame> frames = pack(room, items);
      if (frames.isEmpty()) {
        return;
      }
      boolean moreFollows = offset > 0 || bytesToFill(room) == 0;
      Value command = Commands.frames(stamps.get(), run, number++, moreFollows, frames);
      CompletableFuture<Value> result = target.append(command);
      flight.add(new Sent(result, items, now));
      sentAt = now;
      result.whenComplete((value, failure) -> wake());
    }
  }

  /** The bytes that the queue lacks for a full command. */
  private long bytesToFill(int room) {
    long missing = (long) room + offset;
    for (Iterator<Submission> all = queue.iterator(); missing > 0 && all.hasNext(); ) {
      missing -= Commands.FRAME_BYTES + all.next().item().size();
    }
    return Math.max(0, missing);
  }

  private List<Frame> pack(int commandRoom, List<Submission> items) {
    List<Frame> frames = new ArrayList<>();
    int room = commandRoom;
    while (room > Commands.FRAME_BYTES && !queue.isEmpty()) {
      Submission next = queue.element();
      if (offset == 0) {
        next.prepare();
        if (next.isAnswered()) {
          queue.remove();
          continue;
        }
        if (next.mustWait()) {
          poll(POLL_NANOS);
          break;
        }
      }
      ByteString item = next.item();
      int end = Math.min(item.size(), offset + room - Commands.FRAME_BYTES);
      frames.add(new Frame(item.substring(offset, end), end < item.size()));
      items.add(next);
      room -= Commands.FRAME_BYTES + end - offset;
      offset = end < item.size() ? end : 0;
      if (offset == 0) {
        sent.add(queue.remove());
      }
    }
    return frames;
  }

  /** Answers all items, so that their clients can try another orderer. */
  private void giveUp() {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(timeoutNanos);
    isStalled = !flight.isEmpty();
    failAll(
        isStalled || log == null
            ? stalled()
            : "the disk has not caught up with the blocks for " + seconds + " s");
  }

  private String stalled() {
    return "the log has decided nothing for "
        + TimeUnit.NANOSECONDS.toSeconds(timeoutNanos)
        + " s: it has no leader, or this orderer reaches too few of the others";
  }

  private void failAll(String cause) {
    isEnding = true;
    for (Deque<Submission> items : List.of(sent, queue)) {
      items.forEach(item -> item.failed(cause));
      items.clear();
    }
    offset = 0;
  }

  private void failArrivals() {
    for (Submission next = arrivals.poll(); next != null; next = arrivals.poll()) {
      next.failed(STOPPED);
    }
  }

  /** Answers all items, and refuses further ones. */
  void close() {
    isClosed = true;
    takeAnswers(clock.nanos());
    failAll(STOPPED);
    yielding.values().forEach(each -> each.submission().failed(STOPPED));
    yielding.clear();
    watched.forEach(item -> item.failed(STOPPED));
    failArrivals();
  }
}
