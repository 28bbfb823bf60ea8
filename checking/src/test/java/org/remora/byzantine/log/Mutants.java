package org.remora.byzantine.log;

import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.ProcessSet;

/** Gives the tests of single parts the rules of a mutation. */
public final class Mutants {
  /** Counts the signatures, messages and memories of removed machines. */
  static final ByzantineLogRules COUNTS_REMOVED =
      new ByzantineLogRules() {
        @Override
        public ProcessSet ignored(ProcessSet removed) {
          return ProcessSet.none();
        }
      };

  private Mutants() {}

  public static ByzantineLogRules rulesOf(BrokenRule broken) {
    return broken.rules();
  }
}
