package org.remora.byzantine.hybster;

/**
 * The safety rules of {@link Hybster}, a Byzantine fault-tolerant replication protocol with trusted
 * counters. Each rule comes with its reason. Besides these rules, safety needs a correct {@link
 * TrustedCounter}. Tests break the rules one by one, and must find a violation each time.
 */
class HybsterRules {
  /** No rule is broken. */
  static final HybsterRules KEPT = new HybsterRules();

  /**
   * Whether a batch is executed only after a quorum has certified it. Otherwise the next view may
   * not find it.
   */
  boolean awaitsCommits() {
    return true;
  }

  /**
   * Whether a view change must show every batch that its sender has certified. Otherwise a
   * Byzantine process could hide one that was executed.
   */
  boolean mustShowAll() {
    return true;
  }

  /**
   * Whether a new view continues the highest view that anybody shows. Batches of lower views may
   * have been given up since.
   */
  boolean prefersHigherViews() {
    return true;
  }
}
