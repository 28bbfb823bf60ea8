package org.remora.socket.local;

import java.util.Objects;
import java.util.OptionalLong;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.remote.OperationGate;

/**
 * One process's connection to a memory that is hosted in the same JVM. An operation is executed
 * synchronously, within the call that submits it, on the thread that runs the process's event loop.
 * The event loop runs the operation's callback later.
 *
 * @param epoch the epoch that operations are tagged with
 */
record LocalMemoryClient(
    int self, OperationGate gate, Completions completions, LocalMemory memory, long epoch)
    implements Memory {

  @Override
  public int number() {
    return memory.number;
  }

  @Override
  public void read(Region region, int register, ReadCompletion completion) {
    if (gate.admitsRead(region, register, 1, completion) && !memory.isCrashed()) {
      completions.read(memory, completion, memory.table.read(self, epoch, region.id(), register));
    }
  }

  @Override
  public void readRange(Region region, int first, int count, RangeCompletion completion) {
    if (gate.admitsRead(region, first, count, completion) && !memory.isCrashed()) {
      completions.range(
          memory, completion, memory.table.readRange(self, epoch, region.id(), first, count));
    }
  }

  @Override
  public void write(Region region, int register, Value value, Completion completion) {
    if (gate.admitsWrite(region, register, value, completion) && !memory.isCrashed()) {
      completions.write(
          memory, completion, memory.table.write(self, epoch, region.id(), register, value));
    }
  }

  @Override
  public void compareAndSwap(
      Region region, int register, long expected, long desired, WordCompletion completion) {
    if (gate.admitsSwap(region, register, completion) && !memory.isCrashed()) {
      OptionalLong before =
          memory.table.compareAndSwap(self, region.id(), register, expected, desired);
      completions.swap(memory, completion, before);
    }
  }

  @Override
  public boolean supportsCompareAndSwap() {
    return true;
  }

  @Override
  public void changePermission(Region region, Permission permission, Completion completion) {
    Objects.requireNonNull(permission);
    if (gate.admitsChange(completion) && !memory.isCrashed()) {
      completions.write(
          memory, completion, memory.table.changePermission(self, region.id(), permission));
    }
  }

  @Override
  public void wish(Region region, long wished, WordCompletion completion) {
    if (gate.admitsWish(region, completion) && !memory.isCrashed()) {
      completions.swap(memory, completion, memory.table.wish(self, region.id(), wished));
    }
  }

  @Override
  public Memory at(long tag) {
    return new LocalMemoryClient(self, gate, completions, memory, tag);
  }

  @Override
  public boolean supportsFences() {
    return true;
  }
}
