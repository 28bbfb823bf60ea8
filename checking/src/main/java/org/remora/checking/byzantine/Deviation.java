package org.remora.checking.byzantine;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Abort;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Hooks that make a process Byzantine, for tests. The process runs the correct algorithm, but
 * passes certain actions through these methods. Each method gets the correct action, and returns
 * the action to take instead.
 */
public interface Deviation {
  /** Follows the algorithm. */
  Deviation NONE = new Deviation() {};

  /** Returns the abort value, priority and evidence to give to Preferential Paxos. */
  default @Nullable Abort claim(@Nullable Abort honest) {
    return honest;
  }

  /** Returns the message with history to broadcast. */
  default Value tell(Value message) {
    return message;
  }

  /**
   * As {@link ByzantineAlgorithm#join}, for a Byzantine process that follows the algorithm except
   * for this deviation. The bound on faults is not checked.
   */
  default ByzantineConsensus join(
      ByzantineAlgorithm algorithm,
      ProcessContext process,
      Omega omega,
      ByzantineInstance instance) {
    ByzantineRules deviating =
        new ByzantineRules() {
          @Override
          public void checkBound(ByzantineInstance unchecked) {}

          @Override
          public @Nullable Abort claim(@Nullable Abort honest) {
            return Deviation.this.claim(honest);
          }

          @Override
          public Value tell(Value message) {
            return Deviation.this.tell(message);
          }
        };
    return algorithm.joinUnder(deviating, process, omega, instance);
  }
}
