package org.remora.bench;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The load under which the benchmark measures every system.
 *
 * @param operations kinds of requests, each measured separately if the system has it
 * @param outstanding numbers of outstanding commands, each measured separately
 * @param rates numbers of commands a second, each measured separately
 * @param bytes sizes of a command, each measured separately; reads only with the first
 * @param warmSeconds duration of the warm-up, with 64 commands outstanding. Each other kind of
 *     request gets a third of it in addition
 * @param seconds duration of each measurement; each is preceded by an unmeasured run that is a
 *     quarter as long
 * @param disk the directory under which the logs are forced to the disk; null to measure without
 *     disks
 */
public record Load(
    List<Operation> operations,
    List<Integer> outstanding,
    List<Integer> rates,
    List<Integer> bytes,
    double warmSeconds,
    double seconds,
    @Nullable Path disk) {
  /** At a fixed rate, further commands wait at the client. A log would refuse too many. */
  private static final int OUTSTANDING_AT_RATE = 1024;

  /** Copies the lists. */
  public Load {
    operations = List.copyOf(operations);
    outstanding = List.copyOf(outstanding);
    rates = List.copyOf(rates);
    bytes = List.copyOf(bytes);
  }

  /** The measurements in their order. Reads follow the writes whose values they return. */
  List<Step> steps() {
    List<Step> steps = new ArrayList<>();
    for (int size : bytes) {
      for (Operation operation : operations) {
        if (!operation.reads() || size == bytes.get(0)) {
          outstanding.forEach(count -> steps.add(new Step(operation, count, size, 0)));
          rates.forEach(rate -> steps.add(new Step(operation, OUTSTANDING_AT_RATE, size, rate)));
        }
      }
    }
    return steps;
  }

  /** Time limit for a worker under this load, in seconds. */
  double secondsMax() {
    return 120 + 3 * (warmSeconds + steps().size() * 1.25 * seconds);
  }
}
