package org.remora.memory.metrics;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.stream.LongStream;

/** Counts durations in fixed buckets, from 10 µs to a minute. Thread-safe, and without locks. */
public final class Histogram {
  private static final long[] BOUNDS =
      LongStream.of(
              10,
              25,
              50,
              100,
              250,
              500,
              1_000,
              2_500,
              5_000,
              10_000,
              25_000,
              50_000,
              100_000,
              250_000,
              500_000,
              1_000_000,
              2_500_000,
              5_000_000,
              10_000_000,
              25_000_000,
              60_000_000)
          .map(TimeUnit.MICROSECONDS::toNanos)
          .toArray();

  private final AtomicLongArray buckets = new AtomicLongArray(BOUNDS.length + 1);

  /** Not nanoseconds in a long, which thousands of concurrent commands would overflow in weeks. */
  private final DoubleAdder seconds = new DoubleAdder();

  /** An empty histogram. */
  public Histogram() {}

  /** The inclusive upper bound of each bucket but the last, in nanoseconds. */
  public static long[] bounds() {
    return BOUNDS.clone();
  }

  /** Counts a duration so many times. */
  public void record(long nanos, int times) {
    int found = Arrays.binarySearch(BOUNDS, nanos);
    seconds.add(nanos / 1e9 * times);
    buckets.addAndGet(found < 0 ? -found - 1 : found, times);
  }

  /** The number of durations up to each of the {@link #bounds}, and then the number of all. */
  public long[] cumulativeCounts() {
    long[] counts = new long[buckets.length()];
    long count = 0;
    for (int i = 0; i < counts.length; i++) {
      count += buckets.get(i);
      counts[i] = count;
    }
    return counts;
  }

  /** The number of all durations. */
  public long count() {
    return cumulativeCounts()[BOUNDS.length];
  }

  /** The sum of all durations, in seconds. */
  public double seconds() {
    return seconds.sum();
  }
}
