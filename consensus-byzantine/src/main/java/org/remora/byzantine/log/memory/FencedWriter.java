package org.remora.byzantine.log.memory;

import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Value;

/**
 * Sends memory writes that are tagged with the number of an epoch. Each memory stores its current
 * epoch number, and refuses a write whose tag differs from that number. This class retries each
 * write until it succeeds or this process leaves the epoch.
 */
public final class FencedWriter extends ReplicaPart {
  private final IntConsumer refused;
  private final HeldWrites held;

  /**
   * A writer for all epochs of a replica.
   *
   * @param refused gets the number of a memory that has refused an operation, to ask it for its
   *     epoch
   */
  public FencedWriter(Context context, IntConsumer refused) {
    super(context);
    this.refused = refused;
    held = new HeldWrites(context);
  }

  /**
   * Writes a register at a memory.
   *
   * @param ended gets whether the write took effect. No attempt is in flight after that
   */
  void write(int memory, long epoch, int register, Value value, Consumer<Boolean> ended) {
    submit(new Write(memory, epoch, register, value, ended), config.pauseNanos());
  }

  private record Write(
      int memory, long epoch, int register, Value value, Consumer<Boolean> ended) {}

  /** If the memory refuses the write, it is repeated after {@code pause} nanoseconds. */
  private void submit(Write write, long pause) {
    held.submit(write.memory, () -> start(write, pause));
  }

  private void start(Write write, long pause) {
    if (status.epoch() != write.epoch || status.isStopped()) {
      write.ended.accept(false);
      return;
    }
    Memory tagged = rules.forWrites(memories.get(write.memory), write.epoch);
    long started = held.started(write.memory);
    tagged.write(
        region,
        write.register,
        write.value,
        outcome -> {
          held.ended(write.memory, started, outcome == Outcome.ACK);
          answered(write, pause, outcome);
        });
  }

  private void answered(Write write, long pause, Outcome outcome) {
    if (outcome == Outcome.ACK) {
      write.ended.accept(true);
    } else if (outcome == Outcome.UNKNOWN && config.trustsMemories()) {
      submit(write, pause); // The write took effect already or never will, so it may be repeated.
    } else {
      // The memory is in another epoch, does not count, or lies. A refusal is no answer.
      refused.accept(write.memory);
      // Without a growing pause, a lying memory would fill the link.
      long next = config.trustsMemories() ? pause : Math.min(2 * pause, config.turnNanos());
      clock.after(pause, () -> submit(write, next));
    }
  }

  void hurry() {
    held.hurry();
  }

  /** Asks a memory that has refused an operation for its epoch, and runs the task after a pause. */
  void later(int memory, Runnable task) {
    refused.accept(memory);
    clock.after(config.pauseNanos(), task);
  }
}
