package org.remora.byzantine.log.context;

import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/** Stands for the memory of a removed machine. Like a crashed memory, it completes no operation. */
record RemovedMemory(int number) implements Memory {
  @Override
  public void read(Region region, int register, ReadCompletion completion) {}

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {}

  @Override
  public void write(Region region, int register, Value value, Completion completion) {}

  @Override
  public void compareAndSwap(
      Region region, int register, long expected, long desired, WordCompletion completion) {}

  @Override
  public boolean supportsCompareAndSwap() {
    return false;
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {}

  @Override
  public void wish(Region region, long epoch, WordCompletion completion) {}

  @Override
  public Memory at(long epoch) {
    return this;
  }
}
