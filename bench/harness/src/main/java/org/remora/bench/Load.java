package org.remora.bench;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The load under which the benchmark measures every system.
 *
 * @param outstanding numbers of outstanding commands, each measured separately
 * @param bytes sizes of a command, each measured separately
 * @param warmSeconds duration of the warm-up, with 64 commands outstanding
 * @param seconds duration of each measurement; each is preceded by an unmeasured run that is a
 *     quarter as long
 * @param disk the directory under which the logs are forced to the disk; null to measure without
 *     disks
 */
public record Load(
    List<Integer> outstanding,
    List<Integer> bytes,
    double warmSeconds,
    double seconds,
    @Nullable Path disk) {
  /** Copies the lists. */
  public Load {
    outstanding = List.copyOf(outstanding);
    bytes = List.copyOf(bytes);
  }

  /** Time limit for a worker under this load, in seconds. */
  double secondsMax() {
    return 120 + 2 * (warmSeconds + outstanding.size() * bytes.size() * 1.25 * seconds);
  }
}
