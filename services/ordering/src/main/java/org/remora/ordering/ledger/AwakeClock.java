package org.remora.ordering.ledger;

import java.util.function.LongSupplier;

/**
 * A monotonic clock that leaves out pauses of this JVM, so that they are not taken for the silence
 * of a disk or of other members. It must be read regularly. Thread-safe.
 */
public final class AwakeClock {
  private final LongSupplier source;
  private final long stepNanosMax;
  private long readAt;
  private long nanos;

  /** A clock that advances by at most {@code stepNanosMax} from one reading to the next. */
  public AwakeClock(LongSupplier source, long stepNanosMax) {
    this.source = source;
    this.stepNanosMax = stepNanosMax;
    readAt = source.getAsLong();
  }

  /** The nanoseconds since the construction. */
  public synchronized long now() {
    long now = source.getAsLong();
    nanos += Math.min(now - readAt, stepNanosMax);
    readAt = now;
    return nanos;
  }
}
