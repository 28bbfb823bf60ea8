package org.remora.byzantine.log.rules;

import org.remora.memory.Memory;
import org.remora.memory.ProcessSet;
import org.remora.memory.release.Release;

/**
 * The safety rules of the Byzantine log, each with its reason, here and in {@link Rule}. To test
 * the checkers, a {@code BrokenRule} disables exactly one rule. The checkers must then detect a
 * safety violation.
 */
public class ByzantineLogRules {
  /** No rule is broken. */
  public static final ByzantineLogRules KEPT = new ByzantineLogRules();

  /** All rules but {@code broken}. */
  public static ByzantineLogRules without(Rule broken) {
    return new ByzantineLogRules() {
      @Override
      public boolean holds(Rule rule) {
        return rule != broken;
      }
    };
  }

  /** Whether {@code rule} is followed: always, except in a mutation. */
  public boolean holds(Rule rule) {
    return true;
  }

  /** The release of this replica. A test gives replicas different ones. */
  public Release release() {
    return Release.CURRENT;
  }

  /**
   * How many of an epoch's actives must sign a certificate: all. Only then is one of the signers
   * correct.
   */
  public int signers(int actives) {
    return actives;
  }

  /**
   * How many reports an epoch begins with: f + 1. Only then is one of them from a correct process.
   */
  public int reports(int faults) {
    return faults + 1;
  }

  /**
   * How many memories must answer a read: a quorum, so that they share a memory with every other
   * quorum.
   */
  public int answers(int quorum) {
    return quorum;
  }

  /**
   * A memory as seen by a reader in an epoch: it answers only in that epoch. Otherwise a process
   * that begins an epoch could read a memory that still accepts writes of the previous one, and
   * miss a decision.
   */
  public Memory forReads(Memory memory, long epoch) {
    return memory.at(epoch);
  }

  /**
   * A memory as seen by a writer in an epoch: it accepts writes only in that epoch. Otherwise a
   * replaced leader could decide an entry after the next epoch has read the memories.
   */
  public Memory forWrites(Memory memory, long epoch) {
    return memory.at(epoch);
  }

  /**
   * How many replicas must sign a checkpoint: n − f. Then a correct replica has that state, and the
   * correct replicas alone are enough to make the checkpoint stable.
   *
   * @param all n − f
   */
  public int checkpointSigners(int all) {
    return all;
  }

  /** How many replicas must contradict this one before it stops. Fewer may all be liars. */
  public int accusers(int faults) {
    return faults + 1;
  }

  /**
   * The machines whose signatures, messages and memories never count. The quorums are those of the
   * remaining machines, so a removed one could complete a quorum beside the liars.
   */
  public ProcessSet ignored(ProcessSet removed) {
    return removed;
  }

  /**
   * How many replicas must give a client the same answer: f + 1. Only then is one of them correct.
   */
  public int equalAnswers(int faults) {
    return faults + 1;
  }

  /** The equal answers that name a client's highest session. One liar could use up the numbers. */
  public int equalNumbers(int faults) {
    return faults + 1;
  }

  /**
   * How many replicas must report a decision to a learner: f + 1. Only then is one of them correct.
   */
  public int reportsOfADecision(int faults) {
    return faults + 1;
  }
}
