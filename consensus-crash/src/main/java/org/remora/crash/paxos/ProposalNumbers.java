package org.remora.crash.paxos;

import org.remora.crash.internal.Proposals;

/**
 * Generates the proposal numbers of one process. Each number is positive, and higher than all
 * numbers that the process has seen or used. No two processes use the same number ({@link
 * Proposals}).
 */
final class ProposalNumbers {
  private final int self;
  private final int processes;
  private long highest;

  ProposalNumbers(int self, int processes) {
    this.self = self;
    this.processes = processes;
  }

  /** Skips the numbers of the first round. */
  void skipFirstRound() {
    seen(processes);
  }

  /** Records a number in use. */
  void seen(long proposal) {
    highest = Math.max(highest, proposal);
  }

  /** A number higher than any seen. */
  long next() {
    highest = Proposals.after(highest, self, processes);
    return highest;
  }
}
