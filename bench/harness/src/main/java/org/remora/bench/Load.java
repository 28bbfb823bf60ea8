package org.remora.bench;

import java.util.List;

/**
 * The load under which the benchmark measures every system.
 *
 * @param outstanding numbers of outstanding commands, each measured separately
 * @param bytes sizes of a command, each measured separately
 * @param warmSeconds duration of the warm-up, with 64 commands outstanding
 * @param seconds duration of each measurement; each is preceded by an unmeasured run that is a
 *     quarter as long
 */
public record Load(
    List<Integer> outstanding, List<Integer> bytes, double warmSeconds, double seconds) {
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
