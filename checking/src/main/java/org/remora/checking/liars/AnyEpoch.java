package org.remora.checking.liars;

import java.util.function.Consumer;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Disables a memory's check of the Byzantine log's epoch number, so that tests can show that the
 * check is needed ({@code BrokenRule.READ_IN_ANY_EPOCH}, {@code BrokenRule.WRITE_IN_ANY_EPOCH}). A
 * memory normally refuses operations that are tagged with an old epoch. This class tags each read
 * and write with the memory's current epoch instead of the caller's. After a refusal it fetches the
 * current epoch again, and repeats the operation.
 */
public final class AnyEpoch extends ForwardingMemory {

  /** Wraps a memory whose operations have no tag. */
  public AnyEpoch(Memory memory) {
    super(memory);
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    RangeCompletion repeating =
        (outcome, values) -> {
          if (outcome == Outcome.NAK) {
            readRange(region, first, count, completion);
          } else {
            completion.completed(outcome, values);
          }
        };
    inItsEpoch(region, tagged -> tagged.readRange(region, first, count, repeating));
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    Completion repeating =
        outcome -> {
          if (outcome == Outcome.NAK) {
            write(region, register, value, completion);
          } else {
            completion.completed(outcome);
          }
        };
    inItsEpoch(region, tagged -> tagged.write(region, register, value, repeating));
  }

  private void inItsEpoch(Region region, Consumer<Memory> operation) {
    memory.wish(region, 0, (outcome, epoch) -> operation.accept(memory.at(epoch)));
  }
}
