package org.remora.byzantine.hybster;

/**
 * The rules that the safety of Hybster rests on, each with its reason. Safety also needs the {@link
 * TrustedCounter}. Tests break the rules one by one, and must find a violation each time.
 */
class Rules {
  /** No rule is broken. */
  static final Rules KEPT = new Rules();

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
