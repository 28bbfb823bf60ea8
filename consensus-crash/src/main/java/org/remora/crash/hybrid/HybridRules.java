package org.remora.crash.hybrid;

import org.remora.crash.internal.RightToVote;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Value;

/**
 * The safety rules of {@link HybridBenOr} and {@link SequenceProcess}, each with its reason. Each
 * rule is a method.
 *
 * <p>Each {@code Mutation} overrides a rule, to test the checkers.
 */
public class HybridRules implements RightToVote.Rule {
  /** All rules kept. */
  public static final HybridRules KEPT = new HybridRules();

  /**
   * Whether a process may vote on behalf of its neighbours. A restarted process has forgotten its
   * earlier votes. If it voted again, it could complete a majority for another value.
   */
  @Override
  public boolean mayVote(EarlierRuns earlier) {
    return earlier == EarlierRuns.NONE;
  }

  /**
   * Whether a process counts one vote per process, however many neighbours vote on its behalf.
   * Otherwise a few neighbours that vote on behalf of each other could count as a majority.
   */
  public boolean countsProcesses() {
    return true;
  }

  /**
   * Whether {@code processes} of {@code all} are a majority: more than half, so that any two
   * majorities share a process. Two halves may share none.
   */
  public boolean isMajority(int processes, int all) {
    return 2L * processes > all;
  }

  /**
   * Whether each vote on behalf of a process is the decision of a consensus object. Otherwise two
   * neighbours could vote differently on its behalf, and one phase could have two majorities.
   */
  public boolean usesConsensusObjects() {
    return true;
  }

  /**
   * Whether a process votes on behalf of a neighbour only with the answer of that neighbour's
   * memory. A memory that seems lost may only be slow, and give others a different vote.
   */
  public boolean votesOnlyWithAnswers() {
    return true;
  }

  /**
   * The phase in which a vote counts: that of its object, even if the sender has moved on. In the
   * sender's current phase it would be a second vote on behalf of the same process.
   */
  public int phaseOfVote(int ofObject, int ofSender) {
    return ofObject;
  }

  /**
   * Whether a process proposes to a memory that has restarted empty. It must not: the objects there
   * have forgotten their decisions, and would vote a second time.
   */
  public boolean usesEmptiedMemories() {
    return false;
  }

  /**
   * Whether a process confirms a majority of phase R in phase P before it decides. Another process
   * may have seen no majority in phase R, and go on with any value.
   */
  public boolean confirmsMajorities() {
    return true;
  }

  /**
   * Whether a process adopts a value that got a vote in phase P, rather than flip the coin. Another
   * process may have seen a majority for that value, and decided.
   */
  public boolean adoptsConfirmed() {
    return true;
  }

  /** The result of the coin: one of the proposed values. */
  public Value flipped(Value proposed) {
    return proposed;
  }

  /**
   * Whether a vote replaces the one in a {@link VoteCell}: only if its tag is higher. After an
   * earlier tag, the cell would vote a second time in the phases between.
   */
  public boolean replacesVote(long tagInCell, long offered) {
    return offered > tagInCell;
  }

  /**
   * Whether a process writes its vote to the register that the word does not point to. Otherwise a
   * crash before the swap leaves a word without its vote, and readers would wait for good.
   */
  public boolean alternatesRegisters() {
    return true;
  }

  /**
   * Whether a reader compares the tag in a register with that in the word. The register may hold a
   * later offer of its owner, which the node never casts.
   */
  public boolean checksRegisters() {
    return true;
  }

  /**
   * Whether a process reads the word again after a swap with an unknown outcome. The swap may have
   * taken effect, and the process would then overwrite the register that the word points to.
   */
  public boolean readsAfterUnknownSwaps() {
    return true;
  }

  /** Whether a process ignores the votes of other plans. Majorities of two plans need not meet. */
  public boolean votesOnlyInItsPlan() {
    return true;
  }

  /**
   * Whether a process proposes a value again only when it knows all decisions since its last
   * attempt. One of these may have the value, which would then be decided twice.
   */
  public boolean proposesOnlyWithoutGaps() {
    return true;
  }

  /** Whether a process stops at a decision that differs from its own. It would spread the fork. */
  public boolean stopsAtAnotherDecision() {
    return true;
  }

  /**
   * Whether each writer has registers of its own. A late write could otherwise destroy a cast vote.
   */
  public boolean keepsSeatsApart() {
    return true;
  }

  /**
   * Whether decisions that so many of all processes have stored may leave the memories: only if
   * these are a majority. Fewer machines may all be lost.
   */
  public boolean isStable(int holders, int all) {
    return 2L * holders > all;
  }

  /**
   * Whether a process counts as a holder only without a gap. Its last decision does not stand for
   * the earlier ones.
   */
  public boolean holdsOnlyWithoutGaps() {
    return true;
  }

  /**
   * How many decisions a vote carries even if they are stable; at least 1. A process that has
   * missed them may be the only one that runs. Safety does not depend on it.
   */
  public int recentDecisions() {
    return 8;
  }
}
