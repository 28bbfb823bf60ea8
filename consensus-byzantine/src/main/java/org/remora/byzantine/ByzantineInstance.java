package org.remora.byzantine;

import java.util.Objects;
import org.remora.crash.Instance;
import org.remora.memory.Value;

/**
 * The parameters of one instance of Byzantine agreement. They must be equal at all its processes.
 *
 * @param number the number of the instance, from 1. It must differ from the numbers of all other
 *     instances on the same {@link org.remora.memory.Machine Machine}, that is, on the same
 *     processes and shared memories. The instance uses 2n+1 consecutive region ids, starting at
 *     (2n+1)·number. Instances of crash-tolerant consensus, which have a class of their own, use
 *     the ids 2·number and 2·number + 1. If Byzantine and crash-tolerant instances share the
 *     memories, choose numbers whose region ids do not overlap
 * @param processes n, the number of processes
 * @param faults f, the largest number of Byzantine processes to tolerate
 * @param valueBytes the largest size of a proposed value, in bytes
 * @param broadcastsMax the most messages that one process may broadcast in the instance. After that
 *     it sends nothing more. No process can make another one store more messages than that
 * @param timing the polling intervals and timeouts
 * @param run a name that is included in everything that the processes sign; empty for none. If the
 *     group starts again on emptied memories, a new name prevents the replay of old signatures. See
 *     {@link #withRun}
 */
public record ByzantineInstance(
    int number,
    int processes,
    int faults,
    int valueBytes,
    int broadcastsMax,
    Timing timing,
    Value run) {
  /** The default of {@code valueBytes}: 4 KiB. */
  public static final int VALUE_BYTES_DEFAULT = 4 * 1024;

  /** The default of {@code broadcastsMax}. */
  public static final int BROADCASTS_DEFAULT = 4 * 1024;

  /**
   * Checks the ranges. The bound n ≥ 2·f + 1 is checked when the instance is installed.
   *
   * @throws IllegalArgumentException if a number is out of its range
   */
  public ByzantineInstance {
    Objects.requireNonNull(timing);
    if (run.isBottom()) {
      throw new IllegalArgumentException(
          "the parameter 'run' must not be Value.BOTTOM (no value); use Value.EMPTY for no name");
    }
    if (number < 1 || processes < 1 || faults < 0 || valueBytes < 1 || broadcastsMax < 1) {
      throw new IllegalArgumentException(
          "'number', 'processes', 'valueBytes' and 'broadcastsMax' must be positive,"
              + " and 'faults' must not be negative");
    }
  }

  /** Instance {@code number} for n processes, with the largest f that they tolerate, ⌊(n−1)/2⌋. */
  public static ByzantineInstance of(int number, int processes) {
    return of(number, processes, (processes - 1) / 2);
  }

  /** Instance {@code number} for n processes of which f may be Byzantine. */
  public static ByzantineInstance of(int number, int processes, int faults) {
    return new ByzantineInstance(
        number,
        processes,
        faults,
        VALUE_BYTES_DEFAULT,
        BROADCASTS_DEFAULT,
        Timing.DEFAULT,
        Value.EMPTY);
  }

  /** This instance with different timing. */
  public ByzantineInstance withTiming(Timing other) {
    return new ByzantineInstance(number, processes, faults, valueBytes, broadcastsMax, other, run);
  }

  /** This instance with a different bound on broadcasts. */
  public ByzantineInstance withBroadcastsMax(int other) {
    return new ByzantineInstance(number, processes, faults, valueBytes, other, timing, run);
  }

  /**
   * This instance in a named run of the group. Signatures that correct processes made in one run
   * are invalid in every other.
   *
   * <p>A group begins a new run when all its memories were emptied. The new run needs a new name,
   * unless the group has new keys or never reuses an instance number. Otherwise a Byzantine process
   * can replay signatures of the earlier run, and correct processes may decide differently.
   *
   * <p>Any name that was never used before will do, such as the time at which the operator set the
   * group up, or a random number. It must be the same at every process: processes with different
   * names reject each other's signatures, and may decide differently, too.
   */
  public ByzantineInstance withRun(Value name) {
    return new ByzantineInstance(
        number, processes, faults, valueBytes, broadcastsMax, timing, name);
  }

  /**
   * Polling intervals and timeouts, in nanoseconds of the process's clock. They affect only speed,
   * never safety.
   *
   * @param lookNanos the shortest interval between two polls of the registers. It doubles every few
   *     polls that find nothing new
   * @param lookNanosMax the longest such interval, and the wait before a memory that refused an
   *     operation is asked again
   * @param panicNanos the timeout of a step of Cheap Quorum, after which the process panics
   * @param paxos the timing of Paxos over trusted links
   */
  public record Timing(long lookNanos, long lookNanosMax, long panicNanos, Instance.Timing paxos) {
    /**
     * For memories that answer within microseconds: polls every 2 µs to 1 ms, and panics after 100
     * µs. The timeouts of Paxos are longer, because each of its messages takes a dozen memory
     * operations.
     */
    public static final Timing DEFAULT =
        new Timing(
            2_000,
            1_000_000,
            100_000,
            new Instance.Timing(100_000, 50_000_000, 1_000_000, 1_000_000_000));

    /**
     * Checks the ranges.
     *
     * @throws IllegalArgumentException if a number is not positive, or a maximum is below its
     *     initial value
     */
    public Timing {
      Objects.requireNonNull(paxos);
      if (lookNanos < 1 || lookNanosMax < lookNanos || panicNanos < 1) {
        throw new IllegalArgumentException(
            "invalid timing: lookNanos (the polling interval) and panicNanos (the timeout of the "
                + "fast path) must be positive, and lookNanosMax (the longest polling interval) "
                + "must be at least lookNanos");
      }
    }
  }
}
