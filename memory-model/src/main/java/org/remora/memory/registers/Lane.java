package org.remora.memory.registers;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * A serial queue: runs one process's operations on one memory strictly one after the other.
 *
 * <p>A lane is for a process that overwrites a register in successive attempts, such as the ballots
 * of Paxos. Concurrent operations take effect in any order. Without a lane, a late write of an
 * abandoned attempt could therefore overwrite a write of the next attempt, even after a decision
 * has relied on that newer write. A lane starts the operations of the next attempt only when the
 * operation in flight at this memory has ended. If the memory never answers, those operations never
 * start.
 *
 * <p>An operation that ends as {@link Outcome#UNKNOWN} is submitted again. UNKNOWN means that the
 * first submission is no longer in flight: it may have taken effect, but it cannot do so later.
 * Repeating the operation is harmless, because no other operation of this process is in flight at
 * this memory.
 *
 * <p>Used on the event loop only.
 */
public final class Lane {
  private final Memory memory;
  private boolean inFlight;

  /** The newest chain that waits for the operation in flight to end. */
  private @Nullable Consumer<Lane> waiting;

  /** The lane to {@code memory}, idle. */
  public Lane(Memory memory) {
    this.memory = memory;
  }

  /** The number of the memory. */
  public int number() {
    return memory.number();
  }

  /** An idle lane to the memory's next incarnation; null until there is one. */
  public @Nullable Lane successor() {
    Memory next = memory.successor();
    return next == null ? null : new Lane(next);
  }

  /**
   * Begins a chain of operations, at once if the lane is idle. Otherwise it begins when the
   * operation in flight ends, and that operation's completion is not called. A new chain replaces
   * one that is still waiting.
   */
  public void begin(Consumer<Lane> chain) {
    if (inFlight) {
      waiting = chain;
    } else {
      chain.accept(this);
    }
  }

  /** As {@link Memory#readRange}. */
  public void readRange(Region region, int first, int count, Memory.RangeCompletion completion) {
    occupy();
    memory.readRange(
        region,
        first,
        count,
        (outcome, values) -> {
          if (release()) {
            if (outcome == Outcome.UNKNOWN) {
              readRange(region, first, count, completion);
            } else {
              completion.completed(outcome, values);
            }
          }
        });
  }

  /** As {@link Memory#write}. */
  public void write(Region region, int register, Value value, Memory.Completion completion) {
    occupy();
    memory.write(
        region,
        register,
        value,
        outcome -> {
          if (release()) {
            if (outcome == Outcome.UNKNOWN) {
              write(region, register, value, completion);
            } else {
              completion.completed(outcome);
            }
          }
        });
  }

  /** As {@link Memory#changePermission}. */
  public void changePermission(Region region, Permission permission, Memory.Completion completion) {
    occupy();
    memory.changePermission(
        region,
        permission,
        outcome -> {
          if (release()) {
            if (outcome == Outcome.UNKNOWN) {
              changePermission(region, permission, completion);
            } else {
              completion.completed(outcome);
            }
          }
        });
  }

  private void occupy() {
    if (inFlight) {
      throw new IllegalStateException(
          "cannot start an operation: the previous one of this Lane is still in flight at "
              + "memory "
              + number());
    }
    inFlight = true;
  }

  /** Ends the operation in flight; false if a newer chain has begun in place of its completion. */
  private boolean release() {
    inFlight = false;
    Consumer<Lane> next = waiting;
    if (next == null) {
      return true;
    }
    waiting = null;
    next.accept(this);
    return false;
  }
}
