package org.remora.crash;

import org.remora.crash.hybrid.HybridRules;

/** All safety rules, without the spare decisions in a vote. Those would hide gaps in short runs. */
class ShortTail extends HybridRules {
  @Override
  public int recentDecisions() {
    return 1;
  }
}
