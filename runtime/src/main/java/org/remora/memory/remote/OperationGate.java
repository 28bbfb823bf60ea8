package org.remora.memory.remote;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * The checks that a backend makes before it submits a memory operation of one process. There is one
 * method for each kind of operation, such as {@link #admitsRead} and {@link #admitsWrite}. Each of
 * these methods takes the following steps, in this order:
 *
 * <ol>
 *   <li>If the process has an event loop, it throws unless the caller runs on that loop and has
 *       passed a completion (the operation's callback).
 *   <li>It throws if the operation does not fit the region, for example if the register does not
 *       exist or the value is too large.
 *   <li>It returns false if the process has stopped. The backend then drops the operation.
 *   <li>It counts the operation in the costs of the process, and returns true.
 * </ol>
 *
 * <p>This class is on the hot path of every write. For speed, it allocates nothing and makes no
 * interface calls.
 */
public final class OperationGate {
  private final @Nullable EventLoop loop;
  private final CostCounter costs;

  /** Whether the process has stopped; used only if it has no event loop. */
  private boolean stopped;

  /** A gate for a process that runs on {@code loop}, and stops when that loop stops. */
  public OperationGate(EventLoop loop, CostCounter costs) {
    this.loop = Objects.requireNonNull(loop);
    this.costs = costs;
  }

  /** A gate for a simulated process, which has no event loop and runs until {@link #stop}. */
  public OperationGate(CostCounter costs) {
    this.loop = null;
    this.costs = costs;
  }

  /** Marks a simulated process as stopped. Has no effect on a process with an event loop. */
  public void stop() {
    stopped = true;
  }

  /** Whether the process takes no more steps. */
  public boolean isStopped() {
    return loop == null ? stopped : loop.isStopped();
  }

  /** Whether to submit a read of {@code count} registers from {@code first} on. */
  public boolean admitsRead(Region region, int first, int count, Object completion) {
    checkRead(region, first, count, completion);
    return admitsCheckedRead();
  }

  /** Whether to submit a write. */
  public boolean admitsWrite(Region region, int register, Value value, Object completion) {
    checkCall(completion);
    region.checkRegisters(register, 1);
    region.checkValue(value);
    if (isStopped()) {
      return false;
    }
    costs.write(value.length());
    return true;
  }

  /** Whether to submit a compare-and-swap. */
  public boolean admitsSwap(Region region, int register, Object completion) {
    checkSwap(region, register, completion);
    return admitsCheckedSwap();
  }

  /** Whether to submit a change of permission. */
  public boolean admitsChange(Object completion) {
    checkCall(completion);
    return admitsCheckedChange();
  }

  /** Whether to submit a request for a new epoch. It counts as a change of permission. */
  public boolean admitsWish(Region region, Object completion) {
    checkCall(completion);
    region.checkFenced();
    return admitsCheckedChange();
  }

  // Steps 1 and 2 apart from steps 3 and 4: RemoteMemory checks its transport's limits in between.

  void checkCall(Object completion) {
    if (loop != null) {
      loop.check();
      Objects.requireNonNull(completion);
    }
  }

  void checkRead(Region region, int first, int count, Object completion) {
    checkCall(completion);
    region.checkRegisters(first, count);
  }

  void checkSwap(Region region, int register, Object completion) {
    checkCall(completion);
    region.checkRegisters(register, 1);
    region.checkWords();
  }

  boolean admitsCheckedRead() {
    if (isStopped()) {
      return false;
    }
    costs.read();
    return true;
  }

  boolean admitsCheckedSwap() {
    if (isStopped()) {
      return false;
    }
    costs.compareAndSwap();
    return true;
  }

  boolean admitsCheckedChange() {
    if (isStopped()) {
      return false;
    }
    costs.permissionChange();
    return true;
  }
}
