package org.remora.crash.log.catchup;

import org.remora.crash.log.context.LogRules;

/**
 * Lets a replica tell whether an entry that it reads from a memory is decided. For that, it records
 * the leaders' claims about decisions. A claim (b, d) means that the leader with proposal number b
 * has reported all entries up to index d as decided.
 *
 * <p>Given such a claim, a stored entry with index i ≤ d holds the decided batch of commands if its
 * proposal number is at least b. Proof: let b0 be the proposal number under which i was decided. If
 * the claim's leader decided i itself, then b0 = b. Otherwise i was decided earlier, and the leader
 * learned of that decision. A leader's proposal number is higher than the numbers of all earlier
 * decisions that it knows, so b0 is less than b. In both cases b0 ≤ b. Every proposal for i under
 * b0 or a higher number carries the batch decided under b0.
 *
 * <p>A stored entry with a proposal number below b may hold a different batch: the leader may have
 * adopted a newer entry from another memory, and not yet have written it to this memory.
 *
 * <p>A claim is dropped if another claim implies it. At most {@value #KEPT_MAX} claims are kept; a
 * further one replaces the claim with the lowest d. That is safe: with fewer claims, the replica
 * only recognises fewer entries as decided.
 */
final class CommitTracker {
  private static final int KEPT_MAX = 8;

  private final LogRules rules;
  private final long[] proposals = new long[KEPT_MAX];
  private final long[] decided = new long[KEPT_MAX];
  private int size;

  CommitTracker(LogRules rules) {
    this.rules = rules;
  }

  /** Adds a claim. */
  void add(long proposal, long upTo) {
    for (int i = 0; i < size; i++) {
      if (proposals[i] <= proposal && decided[i] >= upTo) {
        return;
      }
    }
    for (int i = size - 1; i >= 0; i--) {
      if (proposals[i] >= proposal && decided[i] <= upTo) {
        remove(i);
      }
    }
    if (size == KEPT_MAX) {
      int lowest = 0;
      for (int i = 1; i < size; i++) {
        lowest = decided[i] < decided[lowest] ? i : lowest;
      }
      remove(lowest);
    }
    proposals[size] = proposal;
    decided[size++] = upTo;
  }

  /** Whether an entry of this index and proposal holds the decided batch. */
  boolean decides(long index, long proposal) {
    for (int i = 0; i < size; i++) {
      if (decided[i] >= index && rules.mayTrustClaim(proposals[i], proposal)) {
        return true;
      }
    }
    return false;
  }

  /** The highest index that is said to be decided. */
  long highest() {
    long highest = 0;
    for (int i = 0; i < size; i++) {
      highest = Math.max(highest, decided[i]);
    }
    return highest;
  }

  /**
   * Forgets the claims that a replica does not need once it has learned all entries up to {@code
   * index}.
   */
  void learned(long index) {
    for (int i = size - 1; i >= 0; i--) {
      if (decided[i] <= index) {
        remove(i);
      }
    }
  }

  private void remove(int i) {
    size--;
    proposals[i] = proposals[size];
    decided[i] = decided[size];
  }
}
