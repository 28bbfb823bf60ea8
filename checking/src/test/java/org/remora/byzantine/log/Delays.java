package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * Wraps a correct process, so that a test can delay chosen operations on memories. An asynchronous
 * network could cause the same delays.
 */
final class Delays extends ForwardingProcess {
  /** Which operations wait. */
  interface Script {
    /** Whether a write waits until {@link #releaseWrites}. */
    default boolean delaysWrite(int memory, long epoch, int register, Value value) {
      return false;
    }

    /** Whether a wish waits until {@link #releaseWrites}. */
    default boolean delaysWish(int memory, long epoch) {
      return false;
    }

    /** Whether a read waits until {@link #releaseWrites}. */
    default boolean holdsRead(int first) {
      return false;
    }

    /** Whether a read waits for ever. */
    default boolean delaysRead(int memory, long epoch, int first) {
      return false;
    }
  }

  private final Script script;

  /** By memory, from 1. */
  private final Map<Integer, List<Runnable>> waiting = new TreeMap<>();

  Delays(ProcessContext process, Script script) {
    super(process);
    this.script = script;
  }

  /**
   * Lets the writes and wishes go on that have waited; a memory may refuse them by now.
   *
   * @param memory those to this one only; 0 for all
   */
  void releaseWrites(int memory) {
    List<Runnable> due = new ArrayList<>();
    waiting.forEach((to, writes) -> {
      if (memory == 0 || memory == to) {
        due.addAll(writes);
        writes.clear();
      }
    });
    due.forEach(Runnable::run);
  }

  @Override
  public Memory memory(int number) {
    return new SlowMemory(process.memory(number), 0);
  }

  private final class SlowMemory extends ForwardingMemory {
    private final long epoch;

    SlowMemory(Memory memory, long epoch) {
      super(memory);
      this.epoch = epoch;
    }

    @Override
    public Memory at(long tag) {
      return new SlowMemory(super.at(tag), tag);
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      if (script.delaysWrite(number(), epoch, register, value)) {
        waiting
            .computeIfAbsent(number(), m -> new ArrayList<>())
            .add(() -> super.write(region, register, value, completion));
      } else {
        super.write(region, register, value, completion);
      }
    }

    @Override
    public void wish(Region region, long wished, WordCompletion completion) {
      if (script.delaysWish(number(), wished)) {
        waiting
            .computeIfAbsent(number(), m -> new ArrayList<>())
            .add(() -> super.wish(region, wished, completion));
      } else {
        super.wish(region, wished, completion);
      }
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      if (script.holdsRead(first)) {
        waiting
            .computeIfAbsent(number(), m -> new ArrayList<>())
            .add(() -> super.readRange(region, first, count, completion));
      } else if (!script.delaysRead(number(), epoch, first)) {
        super.readRange(region, first, count, completion);
      }
    }
  }
}
