package org.remora.memory;

import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.registers.Quorum;

/**
 * Write-once registers that are replicated on a majority of the memories [ABGMZ19, section 4.1].
 * The writer may be Byzantine. Up to f_M of the m memories may crash, where m ≥ 2·f_M + 1.
 *
 * <p>A Byzantine writer may put different values on different memories, or overwrite a value. A
 * read collects the answers of a majority of the memories. If the answers contain exactly one
 * distinct value other than ⊥ ("never written"), the read returns that value. Otherwise the read
 * returns ⊥. With a correct writer this gives a regular register. A read that begins after the
 * write has ended returns the written value, since any two majorities share a memory. A read during
 * the write returns the written value or ⊥. Different readers of a Byzantine writer's register may
 * read different values.
 *
 * <p>The region that holds the registers must be defined at every memory. Used on the event loop
 * only.
 */
public final class WriteOnceRegisters {
  private final ProcessContext process;
  private final List<Memory> memories;
  private final int majority;
  private boolean stopped;

  /** The write-once registers as {@code process} reaches them. */
  public WriteOnceRegisters(ProcessContext process) {
    this.process = process;
    IntFunction<Memory> memory = process::memory;
    memories = IntStream.rangeClosed(1, process.memories()).mapToObj(memory).toList();
    majority = Quorum.majority(memories.size());
  }

  /**
   * Writes a register; a correct process does so once. Completes with ACK when a majority
   * acknowledged, with NAK at the first refusal before that.
   */
  public void write(Region region, int register, Value value, Memory.Completion completion) {
    Write write = new Write(region, register, value, 0, completion);
    memories.forEach(write::submit);
  }

  /**
   * Writes a register whose permission nobody can take from this process. Completes when a majority
   * acknowledged. A refusal does not end the write: the memory may not have the region yet, or
   * another process defined it first, and differently. The memory is asked again until the write
   * has completed.
   *
   * @param againNanos the wait after a refusal, in nanoseconds, at least 1
   */
  public void writeOwn(
      Region region, int register, Value value, long againNanos, Runnable completion) {
    Write write =
        new Write(region, register, value, Math.max(1, againNanos), acked -> completion.run());
    memories.forEach(write::submit);
  }

  /**
   * Stops asking memories again after a refusal. A write without a majority by then may never
   * complete.
   */
  public void stop() {
    stopped = true;
  }

  /**
   * Reads a register. Completes with ACK and a value or ⊥ when a majority answered, with NAK at the
   * first refusal before that.
   */
  public void read(Region region, int register, Memory.ReadCompletion completion) {
    Read read = new Read(region, register, completion);
    memories.forEach(read::submit);
  }

  /** A write in progress. */
  private final class Write {
    private final Region region;
    private final int register;
    private final Value value;

    /** How long after a refusal a memory is asked again; 0 if a refusal ends the write. */
    private final long againNanos;

    private final Memory.Completion completion;
    private int acks;
    private boolean ended;

    Write(Region region, int register, Value value, long againNanos, Memory.Completion completion) {
      this.region = region;
      this.register = register;
      this.value = value;
      this.againNanos = againNanos;
      this.completion = completion;
    }

    void submit(Memory memory) {
      memory.write(region, register, value, outcome -> answered(memory, outcome));
    }

    private void answered(Memory memory, Outcome outcome) {
      if (ended) {
        return;
      }
      switch (outcome) {
        case ACK -> acks++;
        case NAK -> {
          if (againNanos > 0) {
            process.clock().after(againNanos, () -> submitAgain(memory));
            return;
          }
          ended = true;
        }
        // The same value once more: repeating a write-once write is harmless.
        case UNKNOWN -> submit(memory);
      }
      if (acks == majority) {
        ended = true;
      }
      if (ended) {
        completion.completed(outcome);
      }
    }

    private void submitAgain(Memory memory) {
      if (!ended && !stopped) {
        submit(memory);
      }
    }
  }

  /** A read in progress. */
  private final class Read {
    private final Region region;
    private final int register;
    private final Memory.ReadCompletion completion;
    private int answers;
    private @Nullable Value only;
    private boolean contradicted;
    private boolean ended;

    Read(Region region, int register, Memory.ReadCompletion completion) {
      this.region = region;
      this.register = register;
      this.completion = completion;
    }

    void submit(Memory memory) {
      memory.read(region, register, (outcome, value) -> answered(memory, outcome, value));
    }

    private void answered(Memory memory, Outcome outcome, Value value) {
      if (ended) {
        return;
      }
      switch (outcome) {
        case ACK -> count(value);
        case NAK -> {
          ended = true;
          completion.completed(Outcome.NAK, Value.BOTTOM);
        }
        case UNKNOWN -> submit(memory);
      }
    }

    private void count(Value value) {
      answers++;
      if (!value.isBottom()) {
        contradicted |= only != null && !only.equals(value);
        only = value;
      }
      if (answers == majority) {
        ended = true;
        completion.completed(Outcome.ACK, only == null || contradicted ? Value.BOTTOM : only);
      }
    }
  }
}
