package org.remora.tests.explore;

import org.jspecify.annotations.Nullable;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.explore.Program;

/**
 * Memory 1 restarts without its contents, as a new incarnation. Process 1 is connected to the old
 * incarnation, and all others to the new one. The new incarnation is the last memory of the
 * explored world, which {@link #memories} does not count. The old one may go on for process 1, as
 * if it had been cut off from the others instead of ended. Its end needs no event of its own: in an
 * execution where it has ended, no further operation of process 1 takes effect there.
 *
 * <p>A world needs three memories: with two, the other one still has everything that the restarted
 * one has lost.
 */
final class ComesBack extends ForwardingProcess {
  private static final int MEMORY = 1;
  private static final long BEFORE = 1;
  private static final long AFTER = 2;

  private ComesBack(ProcessContext process) {
    super(process);
  }

  /** The same program with one memory less, of which the first comes back. */
  static Program under(Program program) {
    return (process, decide) -> program.start(new ComesBack(process), decide);
  }

  @Override
  public int memories() {
    return process.memories() - 1;
  }

  @Override
  public Memory memory(int number) {
    return memory(number, number == MEMORY && self() != 1 ? AFTER : BEFORE);
  }

  @Override
  public Memory memory(int number, long incarnation) {
    if (incarnation == AFTER) {
      return new Incarnation(process.memory(process.memories()), number, AFTER);
    }
    Memory first = new Incarnation(process.memory(number), number, BEFORE);
    return number == MEMORY && self() != 1 ? new Ended(first, memory(number, AFTER)) : first;
  }

  private static class Incarnation extends ForwardingMemory {
    private final int number;
    private final long incarnation;

    Incarnation(Memory memory, int number, long incarnation) {
      super(memory);
      this.number = number;
      this.incarnation = incarnation;
    }

    @Override
    public int number() {
      return number;
    }

    @Override
    public long incarnation() {
      return incarnation;
    }
  }

  /** The connection to an incarnation that has ended, which never answers. */
  private static final class Ended extends ForwardingMemory {
    private final Memory successor;

    Ended(Memory memory, Memory successor) {
      super(memory);
      this.successor = successor;
    }

    @Override
    public @Nullable Memory successor() {
      return successor;
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {}

    @Override
    public void write(Region region, int register, Value value, Completion completion) {}

    @Override
    public void changePermission(Region region, Permission permission, Completion completion) {}
  }
}
