package org.remora.sim;

import java.util.Objects;
import org.remora.memory.ProcessSet;

/**
 * A fault in a simulated world. Times are in nanoseconds of virtual time. The simulator can let an
 * adversary order the events without regard to time. The adversary then also chooses when a fault
 * happens, even if the fault has a scheduled time.
 *
 * <p>The text forms:
 *
 * <ul>
 *   <li>{@code p2@4000}, {@code p2#7}: process 2 crashes at time 4000, or after it has sent a total
 *       of 7 memory operations and messages.
 *   <li>{@code m1@4000}, {@code m1#7}: memory 1 crashes at time 4000, or after it has executed or
 *       refused 7 operations.
 *   <li>{@code restart:p1@4000+500}: a second instance of process 1 starts at time 4000, and the
 *       old instance keeps running for another 500 ns.
 *   <li>{@code reborn:m1@4000:1.2}: a new, empty instance replaces memory 1 at time 4000. Processes
 *       1 and 2 (the list {@code 1.2}) do not notice: they still reach the old instance and its
 *       contents.
 *   <li>{@code back:m1@4000:2500}: memory 1 restarts at time 4000 with its contents of time 2500.
 *   <li>{@code foreign:m1@4000}: memory 1 restarts at time 4000 with another group's journal.
 *   <li>{@code disk:p1:older-copy}: the disk of process 1 lies at each restart ({@link DiskLie}).
 *   <li>{@code slow:m1+900:0-5000}, {@code slow:p1>p2+900:0-5000}: a memory or a link is 900 ns
 *       slower from time 0 to 5000.
 *   <li>{@code cut:1.2:0-5000}: a partition separates processes 1 and 2 from the others.
 *   <li>{@code lose:p2:300:0-5000}, {@code repeat:p2:300:0-5000}: from time 0 to 5000, 300 of every
 *       1,000 messages from and to process 2 are lost, or arrive twice.
 *   <li>{@code broken:20}: 20 of every 1,000 operations end with an unknown outcome.
 * </ul>
 */
public sealed interface Fault {
  /** The text form: one word. */
  default String text() {
    return FaultText.of(this);
  }

  /** Whether a memory restarts in this fault. Then all memories have incarnation numbers. */
  default boolean restartsMemory() {
    return this instanceof MemoryRebirth
        || this instanceof MemoryRollback
        || this instanceof ForeignMemory;
  }

  /**
   * Parses the text form.
   *
   * @throws IllegalArgumentException if the text is not a fault
   */
  static Fault parse(String text) {
    return FaultText.parse(text);
  }

  /**
   * A process crashes at a time and takes no further step. Its operations and messages in flight
   * are still delivered.
   *
   * @param process the process
   * @param nanos the time of the crash
   */
  record ProcessCrash(int process, long nanos) implements Fault {
    /** Checks the numbers. */
    public ProcessCrash {
      notNegative(nanos);
    }
  }

  /**
   * A process crashes in the middle of a step, right after it has submitted a number of operations
   * and messages. Messages to itself count. So it may write to some memories only, or send only the
   * first copies of a broadcast. If the process restarts before that, the new run continues the
   * count.
   *
   * @param process the process
   * @param submissions how many operations and messages it submits; 0 if it never does anything
   */
  record ProcessCrashAfter(int process, long submissions) implements Fault {
    /** Checks the numbers. */
    public ProcessCrashAfter {
      notNegative(submissions);
    }
  }

  /**
   * A process restarts at a time, with the same number and without its state. The previous run may
   * have crashed, or it stays active for a while without noticing.
   *
   * <p>The previous run is fenced step by step. A memory ignores its operations once the first
   * operation of the new run has arrived there. A process ignores its messages once the first
   * message of the new run has arrived there. Messages to the process reach every run that has not
   * crashed.
   *
   * <p>{@link SimWorld#onRestart} starts the program of the new run.
   *
   * @param process the process
   * @param nanos the time of the restart
   * @param awakeNanos how long after the restart the previous run crashes, if it has not crashed
   *     before
   */
  record ProcessRestart(int process, long nanos, long awakeNanos) implements Fault {
    /** Checks the numbers. */
    public ProcessRestart {
      notNegative(nanos);
      notNegative(awakeNanos);
    }
  }

  /**
   * A memory crashes at a time and answers nothing any more, not even operations that have taken
   * effect already. Answers in flight at that moment are lost, too. A run in which such an answer
   * arrives is the same as one with a later crash. All incarnations that exist at that time crash.
   *
   * @param memory the memory
   * @param nanos the time of the crash
   */
  record MemoryCrash(int memory, long nanos) implements Fault {
    /** Checks the numbers. */
    public MemoryCrash {
      notNegative(nanos);
    }
  }

  /**
   * A memory crashes right after a number of operations have taken effect or been refused there.
   * The answer to the last one is lost. If the memory restarts before that, the new incarnation
   * continues the count.
   *
   * @param memory the memory
   * @param effects the number of operations
   */
  record MemoryCrashAfter(int memory, long effects) implements Fault {
    /** Checks the numbers. */
    public MemoryCrashAfter {
      notNegative(effects);
    }
  }

  /**
   * A memory restarts at a time, without its contents. It is a new incarnation, with the regions as
   * they were first defined. To most processes the old incarnation has crashed. For the unaware
   * processes it continues as before, as if it had only been cut off from the others.
   *
   * @param memory the memory
   * @param nanos the time of the restart
   * @param unaware the processes that go on with the old incarnation
   */
  record MemoryRebirth(int memory, long nanos, ProcessSet unaware) implements Fault {
    /** Checks the numbers. */
    public MemoryRebirth {
      notNegative(nanos);
    }
  }

  /**
   * A memory restarts as the same incarnation, with its contents and permissions of an earlier
   * time. So it behaves after a restore from an older copy, or if its disk has lost or torn the
   * last writes. If both times are equal, nothing is lost. The fault has no effect if the memory
   * crashes or gets a new incarnation in between.
   *
   * <p>A host refuses a journal with a flipped bit, or that of another memory. These faults
   * therefore are a {@link MemoryCrash}, or a {@link MemoryRebirth} once the file is moved away.
   *
   * @param memory the memory
   * @param nanos the time of the restart
   * @param copyNanos the time of the contents, at most {@code nanos}
   */
  record MemoryRollback(int memory, long nanos, long copyNanos) implements Fault {
    /** Checks the numbers. */
    public MemoryRollback {
      notNegative(copyNanos);
      if (copyNanos > nanos) {
        throw new IllegalArgumentException(
            "a memory cannot restart at time " + nanos + " from a copy of time " + copyNanos);
      }
    }
  }

  /**
   * A memory restarts with the journal of {@linkplain SimDisks#otherGroup another group's} memory,
   * and so as another incarnation.
   *
   * @param memory the memory
   * @param nanos the time of the restart
   */
  record ForeignMemory(int memory, long nanos) implements Fault {
    /** Checks the numbers. */
    public ForeignMemory {
      notNegative(nanos);
    }
  }

  /**
   * The disk of a process lies at each restart of that process. Programs get such disks from {@link
   * SimDisks#open}.
   *
   * @param process the process
   * @param lie how the disk lies
   */
  record LyingDisk(int process, DiskLie lie) implements Fault {}

  /**
   * Messages that are sent on one link during a period arrive later.
   *
   * @param from the sender
   * @param to the receiver
   * @param since the start of the period
   * @param until its end
   * @param nanos the additional latency
   */
  record SlowLink(int from, int to, long since, long until, long nanos) implements Fault {
    /** Checks the numbers. */
    public SlowLink {
      notNegative(nanos);
    }
  }

  /**
   * Requests to a memory and its answers that are sent during a period arrive later, for every
   * process.
   *
   * @param memory the memory
   * @param since the start of the period
   * @param until its end
   * @param nanos the additional latency
   */
  record SlowMemory(int memory, long since, long until, long nanos) implements Fault {
    /** Checks the numbers. */
    public SlowMemory {
      notNegative(nanos);
    }
  }

  /**
   * A partition holds back all messages between a set of processes and the others until it heals.
   * Memories stay reachable for all processes.
   *
   * @param side the set
   * @param since the start of the partition
   * @param until the time at which it heals
   */
  record Partition(ProcessSet side, long since, long until) implements Fault {}

  /**
   * The links from and to a process lose or repeat a share of the messages that are sent during a
   * period. Its messages to itself are spared. This breaks the promise of {@link
   * org.remora.memory.Links}, so it is for code that expects an unreliable network.
   *
   * @param kind what happens to the messages
   * @param process the process
   * @param perMille the number of such messages in a thousand, from 1 to 1,000
   * @param since the start of the period
   * @param until its end
   */
  record UnreliableLinks(Kind kind, int process, int perMille, long since, long until)
      implements Fault {
    /** The effect on a message. */
    public enum Kind {
      /** The message never arrives. */
      LOSE,
      /** A copy follows, at once or at a random time in the rest of the period. */
      REPEAT
    }

    /** Checks the numbers. */
    public UnreliableLinks {
      Objects.requireNonNull(kind);
      notNegative(since);
      if (until < since) {
        throw new IllegalArgumentException(
            "a period ends before it starts: " + since + "-" + until);
      }
      if (perMille < 1 || perMille > 1000) {
        throw new IllegalArgumentException("perMille must be from 1 to 1000, not " + perMille);
      }
    }
  }

  /**
   * Connections to memories break: a share of all operations end with an unknown outcome. Half of
   * these have taken effect.
   *
   * @param perMille the number of such operations in a thousand, from 0 to 999
   */
  record BrokenWays(int perMille) implements Fault {
    /** Checks the number. */
    public BrokenWays {
      if (perMille < 0 || perMille > 999) {
        throw new IllegalArgumentException("perMille must be from 0 to 999, not " + perMille);
      }
    }
  }

  private static void notNegative(long number) {
    if (number < 0) {
      throw new IllegalArgumentException("a fault's time or count must not be negative: " + number);
    }
  }
}
