package org.remora.byzantine.log;

import org.remora.byzantine.log.rules.ByzantineLogRules;

/** Gives the tests of single parts the rules of a mutation. */
public final class Mutants {
  private Mutants() {}

  public static ByzantineLogRules rulesOf(BrokenRule broken) {
    return broken.rules();
  }
}
