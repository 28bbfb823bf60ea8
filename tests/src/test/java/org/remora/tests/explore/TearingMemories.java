package org.remora.tests.explore;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.Program;

/**
 * Memories with torn writes. A write has two effects: the first leaves the register torn, so that
 * it reads as ⊥, and the second stores the value. If the permission is revoked between the two, the
 * register stays torn, and the write completes with NAK.
 */
final class TearingMemories extends ForwardingProcess {
  private static final Value TORN = Value.of("torn");

  private TearingMemories(ProcessContext process) {
    super(process);
  }

  /** The same program over memories that tear. */
  static Program under(Program program) {
    return (process, decide) -> program.start(new TearingMemories(process), decide);
  }

  @Override
  public Memory memory(int number) {
    return new Tearing(process.memory(number));
  }

  private static final class Tearing extends ForwardingMemory {
    Tearing(Memory memory) {
      super(memory);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      memory.write(
          region,
          register,
          TORN,
          outcome -> {
            if (outcome == Outcome.ACK) {
              memory.write(region, register, value, completion);
            } else {
              completion.completed(outcome);
            }
          });
    }

    @Override
    public void read(Region region, int register, ReadCompletion completion) {
      memory.read(
          region, register, (outcome, value) -> completion.completed(outcome, whole(value)));
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      memory.readRange(
          region,
          first,
          count,
          (outcome, values) -> {
            List<Value> found = new ArrayList<>(values);
            found.replaceAll(Tearing::whole);
            completion.completed(outcome, found);
          });
    }

    private static Value whole(Value value) {
      return value.equals(TORN) ? Value.BOTTOM : value;
    }
  }
}
