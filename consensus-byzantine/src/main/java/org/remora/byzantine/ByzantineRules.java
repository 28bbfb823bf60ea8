package org.remora.byzantine;

/**
 * The safety rules of the Byzantine algorithms, each with the reason why it must hold. One further
 * rule is needed for termination ({@link #keepsServing}). A {@link Mutation} breaks exactly one
 * rule, and the checkers must detect the resulting violation.
 */
class ByzantineRules {
  /** All rules kept. */
  static final ByzantineRules KEPT = new ByzantineRules();

  /** The deviation from the algorithm, if the process is Byzantine. */
  Deviation deviation() {
    return Deviation.NONE;
  }

  /**
   * Checks that n ≥ 2·f + 1. Otherwise two sets of n − f processes may have no process in common,
   * let alone a correct one.
   */
  void checkBound(ByzantineInstance instance) {
    instance.checkBound();
  }

  /**
   * Whether a restarted process stays out of an instance. It has forgotten what it signed, so it
   * could sign a second value in the same place. As the leader of Cheap Quorum it would also decide
   * that value.
   */
  boolean abstainsAfterRestart() {
    return true;
  }

  /** Whether the inner Paxos may proceed with n − f processes that are no majority. */
  boolean acceptsMinority() {
    return false;
  }

  /**
   * Whether signatures cover the protocol, instance, register and round. Otherwise an adversary
   * could reuse a correct process's signature in another place.
   */
  boolean namesWhatItSigns() {
    return true;
  }

  /**
   * Whether signatures also cover the group, the algorithm and the run. Otherwise signatures of an
   * earlier run with the same keys and instance number, on memories that are gone, would be valid
   * again.
   */
  boolean namesItsRun() {
    return true;
  }

  /**
   * Whether a process writes its copy of a broadcast to a majority of memories before it looks for
   * other copies. Suppose two correct processes have different copies. If both finish writing
   * before they read, one sees the other's copy. If both read first, neither does, and both make an
   * L1.
   */
  boolean copiesBeforeLooking() {
    return true;
  }

  /**
   * Whether a process delivers a broadcast only after all processes can read its L2. A process that
   * delivers earlier may be the only one that ever does.
   */
  boolean deliversWithL2() {
    return true;
  }

  /**
   * Whether two signed contents are the same. The signatures do not matter: a signer can make two
   * different ones over the same content, and that is no equivocation.
   */
  boolean same(Signed one, Signed other) {
    return one.content().equals(other.content());
  }

  /**
   * Whether a message is accepted only if the sender's protocol, replayed on the reported history,
   * sends it. This check limits a Byzantine sender to crashing.
   */
  boolean checksHistory() {
    return true;
  }

  /** Whether priorities are accepted without evidence. */
  boolean believesPriority() {
    return false;
  }

  /**
   * Whether a process in panic revokes the leader's permission to write. Otherwise the leader may
   * write, and decide, after all processes have read.
   */
  boolean revokes() {
    return true;
  }

  /**
   * Whether a process in panic revokes before it reads the leader's value. Otherwise the leader may
   * write between the read and the revocation.
   */
  boolean revokesBeforeReading() {
    return true;
  }

  /**
   * Whether a refusal of a read or a revocation counts as an answer. A memory that refused the
   * revocation may still accept the leader's writes, and one that refused the read may hold the
   * leader's value. With such a memory in its majority, the process can miss the leader's decision.
   */
  boolean countsRefusals() {
    return false;
  }

  /**
   * The number of signatures that count as unanimous: all. Then every correct process has signed
   * this value and no other, so no other value has a proof. And when one process decides, every
   * correct process has the proof.
   */
  int unanimity(int processes) {
    return processes;
  }

  /**
   * Whether a process that decided in Cheap Quorum keeps polling for panics. Otherwise the others
   * may wait for its input forever.
   */
  boolean keepsServing() {
    return true;
  }
}
