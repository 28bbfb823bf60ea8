package org.remora.byzantine.log;

import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;

/**
 * The faults of a {@link SmallWorld}, and its rules against a lying memory.
 *
 * <p>The lying memory has no state. It acknowledges every write in every epoch, and claims any
 * epoch. It answers a read at any time, with nothing or with anything that is signed by then or
 * that the lying process can sign. So it can stand in for a correct memory, and the model puts it
 * into every quorum.
 *
 * @param liar the lying process; 0 for none
 * @param memories the number of memories, with the lying one
 * @param lying how many of them lie: 0 or 1
 * @param restarted the correct process that may restart once, without its state; 0 for none
 * @param reads whether a stale read is a violation
 */
record SmallSetting(int liar, int memories, int lying, int restarted, boolean reads) {
  static SmallSetting trusted(int liar, int memories) {
    return new SmallSetting(liar, memories, 0, 0, false);
  }

  /** How many correct memories complete a quorum. */
  int needed(ByzantineLogRules rules) {
    return (memories + (rules.holds(Rule.COUNTS_QUORUMS) ? lying : 0)) / 2 + 1 - lying;
  }

  /**
   * The epoch above which a restarted process may sign, unless its first read is in a lower one.
   * Low answers allow the most. So the lying memory claims 0, and the correct memories with the
   * lowest epochs answer at once.
   *
   * @param ascending the epochs of the correct memories
   */
  int bound(int[] ascending, ByzantineLogRules rules) {
    int place = needed(rules) - 1 - (rules.holds(Rule.USES_THE_HIGHEST_EPOCH) ? 0 : lying);
    return place < 0 ? 0 : ascending[place];
  }
}
