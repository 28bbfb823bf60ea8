package org.remora.testing;

import java.util.Objects;
import org.remora.memory.Value;

/**
 * The value that a process proposes in a simulated run, and the time of the proposal.
 *
 * @param value the value; ⊥ (no value) if the process proposes nothing and only learns the decision
 * @param nanos the time of the proposal, in nanoseconds after the process starts
 * @param priority the priority of the proposal, for algorithms that have priorities
 */
public record Input(Value value, long nanos, int priority) {
  /** No proposal. */
  public static final Input NONE = new Input(Value.BOTTOM, 0, 0);

  /**
   * Checks the numbers. No proposal has neither a time nor a priority.
   *
   * @throws IllegalArgumentException if one is negative
   */
  public Input {
    Objects.requireNonNull(value);
    if (nanos < 0 || priority < 0) {
      throw new IllegalArgumentException(
          "the start time and the priority of a proposal (Input) must not be negative");
    }
    if (value.isBottom()) {
      nanos = 0;
      priority = 0;
    }
  }

  /** A proposal at the start, without priority. */
  public static Input of(Value value) {
    return new Input(value, 0, 0);
  }
}
