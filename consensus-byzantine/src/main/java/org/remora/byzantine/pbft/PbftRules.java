package org.remora.byzantine.pbft;

/**
 * The rules that the safety of PBFT rests on, each with its reason. Tests disable each rule in
 * turn, and must then detect a safety violation.
 */
class PbftRules {
  /** No rule is broken. */
  static final PbftRules KEPT = new PbftRules();

  /**
   * Whether a batch is executed only after a quorum has sent COMMIT. Otherwise the next view may
   * not find a process that has prepared it.
   */
  boolean awaitsCommits() {
    return true;
  }

  /**
   * Whether a replica sends PREPARE for only one batch of each index and view, and counts only the
   * first vote of another replica there. Otherwise two batches could be prepared there.
   */
  boolean votesOnce() {
    return true;
  }

  /**
   * Whether a new view proposes the batches again that were prepared before. They may have been
   * executed.
   */
  boolean keepsPrepared() {
    return true;
  }

  /**
   * Whether a new view takes, of several batches that were prepared for an index, that of the
   * highest view. The others cannot have been committed.
   */
  boolean prefersHigherViews() {
    return true;
  }

  /**
   * Whether a new view requires that f + 1 processes have accepted a batch that a process claims to
   * have prepared. Otherwise a Byzantine process could invent one.
   */
  boolean checksClaims() {
    return true;
  }
}
