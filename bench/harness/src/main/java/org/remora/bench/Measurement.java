package org.remora.bench;

import java.util.Locale;
import java.util.Optional;
import org.HdrHistogram.Histogram;

/**
 * The throughput and latencies that one run of {@link ClosedLoop} has measured.
 *
 * @param outstanding the number of outstanding commands
 * @param bytes the size of one command
 * @param perSecond commands a second
 * @param p50 the median latency, in microseconds
 * @param p99 the 99th percentile, in microseconds
 * @param p999 the 99.9th percentile, in microseconds
 * @param max the longest latency, in microseconds
 * @param failed how many commands failed
 * @param diskBytes the bytes that the disk has written for each command, all replicas together; 0
 *     without a disk, or if the system does not say
 * @param residentBytes the resident memory of the JVM at the end, without the free part of its
 *     heap; 0 without a disk, or if the system does not say
 */
public record Measurement(
    int outstanding,
    int bytes,
    double perSecond,
    double p50,
    double p99,
    double p999,
    double max,
    long failed,
    double diskBytes,
    long residentBytes) {
  private static final String MARK = "measured";

  static Measurement of(
      int outstanding,
      int bytes,
      Histogram latencies,
      double seconds,
      long failed,
      long written,
      long resident) {
    return new Measurement(
        outstanding,
        bytes,
        latencies.getTotalCount() / seconds,
        micros(latencies.getValueAtPercentile(50)),
        micros(latencies.getValueAtPercentile(99)),
        micros(latencies.getValueAtPercentile(99.9)),
        micros(latencies.getMaxValue()),
        failed,
        (double) written / Math.max(1, latencies.getTotalCount()),
        resident);
  }

  private static double micros(long nanos) {
    return nanos / 1e3;
  }

  /** The line that a worker prints. */
  String line() {
    return String.format(
        Locale.ROOT,
        "%s %d %d %.3f %.3f %.3f %.3f %.3f %d %.3f %d",
        MARK,
        outstanding,
        bytes,
        perSecond,
        p50,
        p99,
        p999,
        max,
        failed,
        diskBytes,
        residentBytes);
  }

  /**
   * Parses a line that {@link #line} has formatted. Returns nothing for any other line, since the
   * subject may print as well.
   */
  static Optional<Measurement> parse(String line) {
    String[] parts = line.split(" ", -1);
    if (parts.length != 11 || !parts[0].equals(MARK)) {
      return Optional.empty();
    }
    return Optional.of(
        new Measurement(
            Integer.parseInt(parts[1]),
            Integer.parseInt(parts[2]),
            Double.parseDouble(parts[3]),
            Double.parseDouble(parts[4]),
            Double.parseDouble(parts[5]),
            Double.parseDouble(parts[6]),
            Double.parseDouble(parts[7]),
            Long.parseLong(parts[8]),
            Double.parseDouble(parts[9]),
            Long.parseLong(parts[10])));
  }
}
