package org.remora.byzantine.log.context;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;

/**
 * A replica's access to the newest known incarnation of one memory. If {@link Memories} does not
 * count that incarnation, its answers to reads and writes become refusals. Callers repeat refused
 * operations and never count them, so no other class has to know about incarnations.
 */
final class MemoryClient {
  private final ProcessContext process;
  private final Status status;
  private final Memories memories;
  private final Memory untagged;

  /** Ends each operation in flight with an unknown outcome. The oldest usually ends first. */
  private final ArrayDeque<Runnable> inFlight = new ArrayDeque<>();

  private Memory current;
  private boolean followed;
  private long answeredIn = -1;
  private boolean wasRead;

  MemoryClient(ProcessContext process, Memory first, Status status, Memories memories) {
    this.process = process;
    this.status = status;
    this.memories = memories;
    current = first;
    untagged = new View(first, null);
  }

  Memory untagged() {
    return untagged;
  }

  long incarnation() {
    return current.incarnation();
  }

  boolean wentBack() {
    return current instanceof WatchedMemory watched && watched.wentBack();
  }

  /** Whether the incarnation is known not to be the memory's first. */
  boolean hasRestarted() {
    return followed || current.hasRestarted();
  }

  /** The replica's epoch when it sent the last acknowledged operation; −1 if there is none. */
  long answeredIn() {
    return answeredIn;
  }

  /**
   * Whether it has acknowledged a read. It answers wishes in any epoch, but reads only in its own.
   */
  boolean wasRead() {
    return wasRead;
  }

  /** Turns to the newest incarnation; false if that is the current one. */
  boolean follow() {
    Memory next = current.successor();
    if (next == null) {
      return false;
    }
    for (; next != null; next = next.successor()) {
      current = next;
    }
    // One that has never answered here may have served only the predecessor of this log.
    followed |= answeredIn >= 0;
    answeredIn = -1;
    wasRead = false;
    List<Runnable> lost = List.copyOf(inFlight);
    inFlight.clear();
    lost.forEach(Runnable::run);
    return true;
  }

  /** Notes the end of an operation; false if {@link #follow} has ended it already. */
  private boolean ended(Runnable unknown, Outcome outcome, long sentIn) {
    if (!inFlight.remove(unknown)) {
      return false;
    }
    if (outcome == Outcome.ACK) {
      answeredIn = Math.max(answeredIn, sentIn);
      if (current.incarnation() != 0) {
        memories.answered();
      }
    }
    return true;
  }

  /** The operations that the log uses, with the tag of an epoch or without. */
  private final class View extends ForwardingMemory {
    private final @Nullable Long tag;

    View(Memory first, @Nullable Long tag) {
      super(first);
      this.tag = tag;
    }

    private Memory target() {
      return tag == null ? current : current.at(tag);
    }

    @Override
    public Memory at(long epoch) {
      return new View(memory, epoch);
    }

    @Override
    public long incarnation() {
      return current.incarnation();
    }

    @Override
    public boolean hasRestarted() {
      return MemoryClient.this.hasRestarted();
    }

    @Override
    public void readRange(Region region, int first, int count, RangeCompletion completion) {
      Runnable unknown = () -> completion.completed(Outcome.UNKNOWN, List.of());
      long sentIn = status.epoch();
      inFlight.add(unknown);
      target()
          .readRange(
              region,
              first,
              count,
              (outcome, values) -> {
                if (!ended(unknown, outcome, sentIn)) {
                  return;
                }
                if (outcome == Outcome.ACK && values.size() != count) {
                  completion.completed(Outcome.NAK, List.of()); // Only a liar answers so.
                  return;
                }
                wasRead |= outcome == Outcome.ACK;
                if (current.incarnation() != 0) {
                  memories.read(first, values);
                }
                if (outcome == Outcome.ACK && !memories.countsRead(number())) {
                  completion.completed(Outcome.NAK, List.of());
                } else {
                  completion.completed(outcome, values);
                }
              });
    }

    @Override
    public void write(Region region, int register, Value value, Completion completion) {
      if (!memories.countsWrite(number())) {
        process.execute(() -> completion.completed(Outcome.NAK));
        return;
      }
      Runnable unknown = () -> completion.completed(Outcome.UNKNOWN);
      long sentIn = status.epoch();
      inFlight.add(unknown);
      target()
          .write(
              region,
              register,
              value,
              outcome -> {
                if (ended(unknown, outcome, sentIn)) {
                  // Checked again, because the incarnation is unknown before the first connection.
                  boolean refused = outcome == Outcome.ACK && !memories.countsWrite(number());
                  completion.completed(refused ? Outcome.NAK : outcome);
                }
              });
    }

    @Override
    public void wish(Region region, long epoch, WordCompletion completion) {
      Runnable unknown = () -> completion.completed(Outcome.UNKNOWN, 0);
      long sentIn = status.epoch();
      inFlight.add(unknown);
      current.wish(
          region,
          epoch,
          (outcome, reached) -> {
            if (ended(unknown, outcome, sentIn)) {
              completion.completed(outcome, reached);
            }
          });
    }
  }
}
