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
    new Write(memory, epoch, register, value, ended).submit();
  }

  private final class Write {
    private final int memory;
    private final long epoch;
    private final int register;
    private final Value value;
    private final Consumer<Boolean> ended;
    private long pause = config.pauseNanos();

    Write(int memory, long epoch, int register, Value value, Consumer<Boolean> ended) {
      this.memory = memory;
      this.epoch = epoch;
      this.register = register;
      this.value = value;
      this.ended = ended;
    }

    void submit() {
      held.submit(memory, this::start);
    }

    private void start() {
      if (status.epoch() != epoch || status.isStopped()) {
        ended.accept(false);
        return;
      }
      Memory tagged = rules.forWrites(memories.get(memory), epoch);
      long started = held.started(memory);
      tagged.write(
          region,
          register,
          value,
          outcome -> {
            held.ended(memory, started, outcome == Outcome.ACK);
            answered(outcome);
          });
    }

    private void answered(Outcome outcome) {
      if (outcome == Outcome.ACK) {
        ended.accept(true);
      } else if (outcome == Outcome.UNKNOWN && config.trustsMemories()) {
        submit(); // The write took effect already or never will, so it may be repeated.
      } else {
        // The memory is in another epoch, does not count, or lies. A refusal is no answer.
        refused.accept(memory);
        clock.after(pause, this::submit);
        if (!config.trustsMemories()) {
          pause = Math.min(2 * pause, config.turnNanos()); // Else a liar fills the link.
        }
      }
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
