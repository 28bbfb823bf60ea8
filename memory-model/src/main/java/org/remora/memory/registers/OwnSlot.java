package org.remora.memory.registers;

import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * A pair of registers in which one process keeps a value that it overwrites repeatedly. Readers
 * always find the last acknowledged value or a newer one. A single register cannot guarantee that
 * on a memory whose writes are not atomic ({@link FramedMemory}). There, a register can read as
 * unwritten (⊥) during a write, and forever if the write is interrupted. So the owner writes its
 * two registers alternately, and a reader takes the newer content. Process p owns the registers 2(p
 * − 1) and 2(p − 1) + 1.
 *
 * <p>Used on the event loop only.
 */
public final class OwnSlot {
  /** The registers of one slot. */
  public static final int REGISTERS = 2;

  private final Region region;
  private final int self;

  /** Which of the two to write next on each memory: never the one last acknowledged there. */
  private final int[] next;

  /** The slot of {@code process} in a region of {@value #REGISTERS} registers for each process. */
  public OwnSlot(ProcessContext process, Region region) {
    this.region = region;
    self = process.self();
    next = new int[process.memories() + 1];
  }

  /**
   * Continues the slot that an earlier run of this process has left at a memory.
   *
   * @param newest which of the two registers, 0 or 1, holds the newest content there: the other is
   *     written next
   */
  public void resume(int memory, int newest) {
    next[memory] = 1 - newest;
  }

  /** Writes the slot at the memory of {@code lane}, as {@link Lane#write}. */
  public void write(Lane lane, Value value, Memory.Completion completion) {
    int memory = lane.number();
    lane.write(
        region,
        REGISTERS * (self - 1) + next[memory],
        value,
        outcome -> {
          // If the lane drops this completion, the same register is written again. That is safe, as
          // nobody has counted the acknowledgement.
          if (outcome == Outcome.ACK) {
            next[memory] = 1 - next[memory];
          }
          completion.completed(outcome);
        });
  }
}
