package org.remora.byzantine.log;

import java.util.function.Consumer;
import org.remora.memory.Memory;
import org.remora.memory.Value;

/**
 * Sends memory writes that are tagged with the number of an epoch. Each memory stores its current
 * epoch number, and refuses a write whose tag differs from that number. This class retries each
 * write until it succeeds or this process leaves the epoch.
 */
final class FencedWriter {
  private final Core core;
  private final long pauseNanos;

  FencedWriter(Core core) {
    this.core = core;
    pauseNanos = Math.max(1, core.log.patienceNanos() / 32);
  }

  /**
   * Writes a register at a memory.
   *
   * @param ended gets whether the write took effect. No attempt is in flight after that
   */
  void write(int memory, long epoch, int register, Value value, Consumer<Boolean> ended) {
    if (core.epoch.number != epoch || core.end() != null) {
      ended.accept(false);
      return;
    }
    Memory untagged = core.process.memory(memory);
    Memory tagged = core.rules.fencesWrites() ? untagged.at(epoch) : new AnyEpoch(untagged);
    tagged.write(
        core.region,
        register,
        value,
        outcome -> {
          switch (outcome) {
            case ACK -> ended.accept(true);
            // The write took effect already or never will, so it may be repeated.
            case UNKNOWN -> write(memory, epoch, register, value, ended);
            // The memory is in a lower or a higher epoch. A refusal is no answer.
            case NAK -> later(memory, () -> write(memory, epoch, register, value, ended));
          }
        });
  }

  /** Asks a memory that has refused an operation for its epoch, and runs the task after a pause. */
  void later(int memory, Runnable task) {
    core.votes.ask(memory);
    core.process.clock().after(pauseNanos, task);
  }
}
