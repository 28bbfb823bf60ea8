package org.remora.testing.host;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import org.remora.memory.ProcessContext;

/** Simulated time as a date. */
final class HostClock extends Clock {
  /** Not the epoch, because code often uses the timestamp 0 for "never". */
  private static final Instant START = Instant.parse("2000-01-01T00:00:00Z");

  private final ProcessContext process;
  private final ZoneId zone;

  HostClock(ProcessContext process, ZoneId zone) {
    this.process = process;
    this.zone = Objects.requireNonNull(zone);
  }

  @Override
  public Instant instant() {
    return START.plusNanos(process.clock().now());
  }

  @Override
  public ZoneId getZone() {
    return zone;
  }

  @Override
  public Clock withZone(ZoneId other) {
    return new HostClock(process, other);
  }
}
