package org.remora.byzantine.log.epoch;

import java.util.function.LongSupplier;
import org.remora.memory.Clock;

/** Compares the bytes that the log decides in a timeout with those at an earlier time. */
final class Load {
  private final Clock clock;
  private final long timeoutNanos;
  private final LongSupplier decidedBytes;

  /** The beginning of the current measurement, and the decided bytes then. */
  private long since;

  private long bytesThen;

  /** In bytes per timeout: the last measurement, and the remembered one or −1. */
  private double rate;

  private double remembered = -1;

  Load(Clock clock, long timeoutNanos, LongSupplier decidedBytes) {
    this.clock = clock;
    this.timeoutNanos = timeoutNanos;
    this.decidedBytes = decidedBytes;
    since = clock.now();
  }

  private void measure() {
    long nanos = clock.now() - since;
    if (nanos >= timeoutNanos) {
      rate = (double) (decidedBytes.getAsLong() - bytesThen) * timeoutNanos / nanos;
      since = clock.now();
      bytesThen = decidedBytes.getAsLong();
    }
  }

  void remember() {
    measure();
    remembered = rate;
  }

  /** Whether the load is at least a quarter of the remembered one; false without one. */
  boolean isAsHigh() {
    measure();
    return remembered >= 0 && 4 * rate >= remembered;
  }
}
