package org.remora.group.client;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Holds a Byzantine client's commands until f + 1 replicas have said that they would send their
 * own. One of those is correct, so the agreed time is recent, and no subscriber is far behind. A
 * client that keeps sending asks ahead, and never waits. Used on the client's event loop.
 */
final class Permits {
  private static final long VALID_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final Value WAITS = Value.of(new byte[] {1});

  private final Clock clock;
  private final Retries calls;
  private final Runnable granted;
  private boolean isAsking;

  /** The times of the question and of the answer, for the newest permit. */
  private long askedAt = Long.MIN_VALUE / 2;

  private long answeredAt = Long.MIN_VALUE / 2;

  Permits(Clock clock, Supplier<Replicas> replicas, Runnable granted) {
    this.clock = clock;
    this.granted = granted;
    calls = new Retries(clock, replicas);
  }

  /** Whether a command that arrived at this time may be sent now. */
  boolean allow(long arrivedAt) {
    long now = clock.now();
    boolean isValid = arrivedAt - askedAt <= VALID_NANOS && now - answeredAt <= VALID_NANOS;
    if (!isAsking && (!isValid || now - askedAt > VALID_NANOS / 2)) {
      isAsking = true;
      calls.call(
          Calls.DESCRIBE,
          WAITS,
          any -> {
            isAsking = false;
            askedAt = now;
            answeredAt = clock.now();
            granted.run();
          });
    }
    return isValid;
  }
}
