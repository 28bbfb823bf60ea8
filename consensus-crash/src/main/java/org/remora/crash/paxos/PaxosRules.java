package org.remora.crash.paxos;

import org.remora.crash.CrashAlgorithm;
import org.remora.crash.internal.RightToVote;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Value;
import org.remora.memory.registers.Quorum;

/**
 * The safety rules of the Paxos algorithms in {@link CrashAlgorithm}, each with its reason. Each
 * rule is a method.
 *
 * <p>Each {@code Mutation} overrides a rule, to test the checkers.
 */
public class PaxosRules implements RightToVote.Rule {
  /** All rules kept. */
  public static final PaxosRules KEPT = new PaxosRules();

  /**
   * Whether a process may skip phase 1. Only process 1 may, in the very first attempt of its first
   * run: its number is then the lowest possible, nothing can have been accepted under a lower one,
   * and it holds the initial permission. In any later attempt a value may have been decided that
   * only phase 1 finds.
   */
  public boolean mayOmitPhase1(int self, long attempt, boolean firstRun) {
    return self == 1 && attempt == 1 && firstRun;
  }

  /**
   * Whether this is certainly the first run of the process. The backend must know that: a process
   * that has lost its state cannot tell.
   */
  boolean isFirstRun(EarlierRuns earlier) {
    return earlier == EarlierRuns.NONE;
  }

  /**
   * Whether a run that may not be the first reads its own registers at a memory before it writes
   * there. They may hold the only copies of a value that an earlier run decided.
   */
  public boolean recallsEarlierRuns() {
    return true;
  }

  /**
   * Whether a promise repeats the value that earlier runs of its process accepted at that memory.
   * The promise may overwrite the register with that value, and a rival that reads later would not
   * adopt it.
   */
  public boolean repeatsAccepted() {
    return true;
  }

  /**
   * Whether an earlier run of this process may have used a proposal number, if {@code used} is the
   * highest that it left at an agent. If two values were accepted under one number, a rival could
   * adopt either.
   *
   * <p>It suffices to ask the agents at which phase 1 ends. Before an earlier run had a value
   * accepted under a number, a majority had promised that number. This majority shares an agent
   * with that of the new run, and the shared agent has rejected the earlier run since it was asked.
   * The exception is {@link #skipsFirstRound}.
   */
  public boolean isUsed(long used, long proposal) {
    return used >= proposal;
  }

  /**
   * Whether a run that may not be the first begins with the numbers of the second round. The
   * attempt that skipped phase 1 had no promises. Its number is visible only where its value was
   * accepted, which may be at a minority that this run does not read.
   */
  public boolean skipsFirstRound() {
    return true;
  }

  /**
   * Whether a process may vote as an acceptor. A restarted process has forgotten what it promised
   * and accepted. If it voted again, it could complete a majority for another value.
   */
  @Override
  public boolean mayVote(EarlierRuns earlier) {
    return earlier == EarlierRuns.NONE;
  }

  /**
   * How many agents a phase waits for: a majority, so that phase 1 shares an agent with every
   * earlier phase 2 that may have decided.
   */
  public int quorum(int agents) {
    return Quorum.majority(agents);
  }

  /**
   * Whether a number found in a slot or promise ends the attempt. A higher number belongs to a
   * rival. It may have read our slot before we accept, and would not adopt our value.
   */
  public boolean isOutrun(long minProposal, long proposal) {
    return minProposal > proposal;
  }

  /**
   * The value for phase 2: that of the highest accepted proposal found in phase 1, which may have
   * been decided. Only if nothing was accepted, it is the process's own.
   */
  public Value choose(Slot highest, Value own) {
    return highest.acceptedProposal() == 0 ? own : highest.value();
  }

  /**
   * Whether phase 1 acquires the permission of a memory before it reads the slots there. Otherwise
   * a rival that still holds the permission could write its value after the read and decide.
   */
  public boolean takesPermissionBeforeReading() {
    return true;
  }

  /**
   * Whether phase 2 writes only to memories where phase 1 has ended. A memory whose slots were not
   * yet read may hold a rival's higher number. If it accepted our value, both values could reach a
   * majority.
   */
  public boolean acceptsOnlyWherePrepared() {
    return true;
  }

  /**
   * Whether phase 2 of Disk Paxos reads the other blocks after it wrote its own. Nothing else
   * reveals a rival that began in between, because permissions are static.
   */
  public boolean readsInPhase2() {
    return true;
  }

  /**
   * Whether an attempt uses a memory only after the pending operation of an earlier attempt there
   * has ended. Otherwise the old write could overwrite the new, acknowledged one, and hide a
   * decided value.
   */
  public boolean awaitsStragglers() {
    return true;
  }
}
