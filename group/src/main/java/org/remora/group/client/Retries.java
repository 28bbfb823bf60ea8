package org.remora.group.client;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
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
    new Call(kind, body, done).send(replicas.get().needed > 1 ? 0 : preferred);
  }

  private final class Call {
    private final int kind;
    private final Value body;
    private final Consumer<Value> done;

    /** By replica, so a liar counts once. */
    private final Map<Integer, Value> answers = new HashMap<>();

    private @Nullable Replicas asked;
    private long waitNanos = Math.max(WAIT_NANOS_MIN, 3 * usualNanos);

    /** Null once the call is answered. */
    private Clock.@Nullable Timer timer;

    Call(int kind, Value body, Consumer<Value> done) {
      this.kind = kind;
      this.body = body;
      this.done = done;
    }

    void send(int only) {
      Replicas now = replicas.get();
      if (!now.equals(asked)) {
        answers.clear(); // The liars of two logs must not add up.
      }
      asked = now;
      timer = clock.after(waitNanos, () -> send(0));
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
      Clock.Timer waiting = timer;
      if (waiting == null) {
        return;
      }
      answers.put(from, answer);
      if (answers.values().stream().filter(answer::equals).count() >= needed) {
        waiting.cancel();
        timer = null;
        preferred = from;
        // One outage must not make the client slow to leave a member afterwards.
        long took = Math.min(clock.now() - sent, Math.max(WAIT_NANOS_MIN, 4 * usualNanos));
        usualNanos += (took - usualNanos) / 8;
        done.accept(answer);
      }
    }
  }
}
