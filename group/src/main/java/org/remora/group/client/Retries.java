package org.remora.group.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Repeats calls until enough replicas give the same answer. A call goes to the preferred replica
 * first, and to all if that one is slow. Used on the client's event loop.
 */
final class Retries {
  private static final long WAIT_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final Clock clock;
  private final Supplier<Replicas> replicas;

  /** The replica that has answered last; 0 to ask all at once. */
  int preferred;

  /** The moving average of the time to an answer. */
  private long usualNanos;

  Retries(Clock clock, Supplier<Replicas> replicas) {
    this.clock = clock;
    this.replicas = replicas;
  }

  /** {@code done} gets the answer, once. */
  void call(int kind, Value body, Consumer<Value> done) {
    call(kind, body, done, () -> true);
  }

  /**
   * As above. At each timeout {@code repeats} decides whether to repeat the call, or to hold it.
   */
  Call call(int kind, Value body, Consumer<Value> done, BooleanSupplier repeats) {
    Call call = new Call(kind, body, done, repeats);
    call.send(replicas.get().needed > 1 ? 0 : preferred);
    return call;
  }

  /** A call with its repeats. A held one still accepts the answers to its earlier copies. */
  final class Call {
    private final int kind;
    private final Value body;
    private final Consumer<Value> done;
    private final BooleanSupplier repeats;
    private boolean isHeld;

    /** By replica, so a liar counts once. */
    private final Map<Integer, Value> answers = new HashMap<>();

    private @Nullable Replicas asked;
    private long waitNanos = Math.max(WAIT_NANOS_MIN, 3 * usualNanos);

    /** Null once the call is answered or cancelled. */
    private Clock.@Nullable Timer timer;

    private Call(int kind, Value body, Consumer<Value> done, BooleanSupplier repeats) {
      this.kind = kind;
      this.body = body;
      this.done = done;
      this.repeats = repeats;
    }

    /** Repeats the call if it is held. */
    void resume() {
      if (isHeld) {
        isHeld = false;
        send(preferred);
      }
    }

    void cancel() {
      if (timer != null) {
        timer.cancel();
      }
      timer = null;
      isHeld = false;
    }

    private void timedOut() {
      isHeld = !repeats.getAsBoolean();
      if (!isHeld) {
        send(0);
      }
    }

    private void send(int only) {
      Replicas now = replicas.get();
      if (!now.equals(asked)) {
        answers.clear(); // The liars of two logs must not add up.
      }
      asked = now;
      timer = clock.after(waitNanos, this::timedOut);
      waitNanos = Math.min(2 * waitNanos, Math.max(waitNanos, WAIT_NANOS_MAX));
      long sent = clock.now();
      for (int replica = 1; replica <= now.count; replica++) {
        int from = replica;
        if (only == 0 || only == from) {
          now.ask(from, kind, body, answer -> received(from, answer, now.needed, sent));
        }
      }
    }

    private void received(int from, Value answer, int needed, long sent) {
      if (timer == null) {
        return;
      }
      answers.put(from, answer);
      if (answers.values().stream().filter(answer::equals).count() >= needed) {
        cancel();
        preferred = from;
        // One outage must not make the client slow to leave a member afterwards.
        long took = Math.min(clock.now() - sent, Math.max(WAIT_NANOS_MIN, 4 * usualNanos));
        usualNanos += (took - usualNanos) / 8;
        done.accept(answer);
      }
    }
  }
}
