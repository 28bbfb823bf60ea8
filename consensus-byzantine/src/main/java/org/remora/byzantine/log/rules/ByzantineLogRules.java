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
   * Whether a read looks for certificates after it has read the ring. Otherwise it misses an entry
   * that is certified and torn by an overwrite in between.
   */
  public boolean looksAtTheRingFirst() {
    return true;
  }

  /**
   * Whether an active's read waits for the entries that it has signed. It reads no marks, and a
   * certificate may have decided entries that are not in the ring.
   */
  public boolean looksAtItsSignatures() {
    return true;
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

  /**
   * Whether a read is answered only after this replica has applied every entry that may have been
   * decided before the read arrived.
   */
  public boolean looksBeforeAnswering() {
    return true;
  }

  /**
   * Whether a read also checks the leader's ring. The leader may have decided the entries in it.
   */
  public boolean looksAtTheRing() {
    return true;
  }

  /**
   * Whether replicas send their certificates to one whose requests are late. Otherwise an active
   * could delay its signatures towards at most f correct replicas, and never get f + 1 votes.
   */
  public boolean relaysCertificates() {
    return true;
  }

  /**
   * Whether a leader votes against an epoch whose certificates are late. Otherwise an active could
   * delay all its signatures: the correct followers alone may have only f votes.
   */
  public boolean judgesTheActives() {
    return true;
  }

  /**
   * Whether a read is ordered as soon as the entries that it waits for are late. Otherwise junk in
   * the ring delays each read by half of the timeout.
   */
  public boolean ordersLateReads() {
    return true;
  }

  /**
   * Whether a replica compares the requests of each sender with its own pace. Otherwise a leader
   * could delay each request by 1/32 of the timeout.
   */
  public boolean judgesEachSender() {
    return true;
  }

  /**
   * Whether a replica passes on the certificates that it receives. Otherwise an active could keep
   * the leader content with certificates, and give the others nothing.
   */
  public boolean relaysWhatIsRelayed() {
    return true;
  }

  /**
   * Whether a late replica fetches the entries of a relayed certificate at once. Otherwise a leader
   * that sends it nothing delays each of its decisions by half of the timeout.
   */
  public boolean fetchesWhatIsRelayed() {
    return true;
  }

  /**
   * Whether a read checks the leader's signature in the ring. Otherwise a lying memory delays every
   * read.
   */
  public boolean verifiesRingEntries() {
    return true;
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
   * Whether a replica answers no reads once it has applied the end of the log. The successor may
   * have changed the state since.
   */
  public boolean leavesReadsToTheSuccessor() {
    return true;
  }

  /**
   * How many replicas must report a decision to a learner: f + 1. Only then is one of them correct.
   */
  public int reportsOfADecision(int faults) {
    return faults + 1;
  }
}
