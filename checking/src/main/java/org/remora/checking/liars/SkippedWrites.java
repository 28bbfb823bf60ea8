package org.remora.checking.liars;

import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Makes a simulated Byzantine replica ({@code Liar}) skip writes to memories, for tests. The
 * skipped writes are reported to the caller as done.
 */
public final class SkippedWrites extends ForwardingProcess {
  private final IntPredicate skips;

  /** Wraps a process; {@code skips} gets the number of the memory of each write. */
  public SkippedWrites(ProcessContext process, IntPredicate skips) {
    super(process);
    this.skips = skips;
  }

  @Override
  public Memory memory(int number) {
    return new Skipping(process.memory(number));
  }

  private final class Skipping extends ForwardingMemory {
    Skipping(Memory memory) {
      super(memory);
    }

    @Override
    public Memory at(long epoch) {
      return new Skipping(super.at(epoch));
    }

    @Override
    public @Nullable Memory successor() {
      Memory next = super.successor();
      return next == null ? null : new Skipping(next);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      if (skips.test(number())) {
        process.execute(() -> completion.completed(Outcome.ACK));
      } else {
        super.write(region, register, value, completion);
      }
    }
  }
}
