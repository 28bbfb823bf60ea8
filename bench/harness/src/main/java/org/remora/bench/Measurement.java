package org.remora.bench;

import java.util.Locale;
import java.util.Optional;

/**
 * The throughput and latencies that one run of {@link ClosedLoop} has measured.
 *
 * @param step the requests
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
 * @param upkeep the compactions and snapshots that ended during the run
 */
public record Measurement(
    Step step,
    double perSecond,
    double p50,
    double p99,
    double p999,
    double max,
    long failed,
    double diskBytes,
    long residentBytes,
    Upkeep upkeep) {
  private static final String MARK = "measured";

  /** The line that a worker prints. */
  String line() {
    return String.format(
        Locale.ROOT,
        "%s %s %.3f %.3f %.3f %.3f %.3f %d %.3f %d %d %d",
        MARK,
        step.word(),
        perSecond,
        p50,
        p99,
        p999,
        max,
        failed,
        diskBytes,
        residentBytes,
        upkeep.compactions(),
        upkeep.snapshots());
  }

  /**
   * Parses a line that {@link #line} has formatted. Returns nothing for any other line, since the
   * subject may print as well.
   */
  static Optional<Measurement> parse(String line) {
    String[] parts = line.split(" ", -1);
    if (parts.length != 12 || !parts[0].equals(MARK)) {
      return Optional.empty();
    }
    return Optional.of(
        new Measurement(
            Step.parse(parts[1]),
            Double.parseDouble(parts[2]),
            Double.parseDouble(parts[3]),
            Double.parseDouble(parts[4]),
            Double.parseDouble(parts[5]),
            Double.parseDouble(parts[6]),
            Long.parseLong(parts[7]),
            Double.parseDouble(parts[8]),
            Long.parseLong(parts[9]),
            new Upkeep(Long.parseLong(parts[10]), Long.parseLong(parts[11]))));
  }
}
