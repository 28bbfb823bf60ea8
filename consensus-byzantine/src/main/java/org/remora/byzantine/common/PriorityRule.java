package org.remora.byzantine.common;

import org.remora.memory.Value;

/**
 * Checks the priority of an input to Preferential Paxos, an agreement algorithm that prefers inputs
 * of high priority. Each input claims a priority and carries evidence for that claim, such as
 * signatures. This rule says whether the evidence is valid.
 *
 * <p>Every process applies the rule to every input, including its own input. All processes must get
 * the same result, so the rule must be a pure function.
 */
@FunctionalInterface
public interface PriorityRule {
  /**
   * Accepts every priority without evidence, for applications whose processes may choose their
   * priority.
   */
  PriorityRule CLAIMED = (value, priority, evidence) -> true;

  /** Whether {@code evidence} proves that {@code value} has {@code priority}. Any input is safe. */
  boolean proves(Value value, int priority, Value evidence);
}
