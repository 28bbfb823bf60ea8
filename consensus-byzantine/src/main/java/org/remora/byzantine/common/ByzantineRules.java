package org.remora.byzantine.common;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Abort;
import org.remora.byzantine.ByzantineInstance;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The safety rules of the Byzantine algorithms, each with the reason why it must hold. One further
 * rule is needed for termination ({@link #keepsServing}). A {@code Mutation} breaks exactly one
 * rule, and the checkers must detect the resulting violation.
 */
public class ByzantineRules {
  /** All rules kept. */
  public static final ByzantineRules KEPT = new ByzantineRules();

  /** The abort value for Preferential Paxos. A correct process passes on that of Cheap Quorum. */
  public @Nullable Abort claim(@Nullable Abort honest) {
    return honest;
  }

  /** The message with history to broadcast. A correct process sends it unchanged. */
  public Value tell(Value message) {
    return message;
  }

  /**
   * Checks that n ≥ 2·f + 1. Otherwise two sets of n − f processes may have no process in common,
   * let alone a correct one.
   *
   * @throws IllegalArgumentException if there are fewer processes
   */
  public void checkBound(ByzantineInstance instance) {
    GroupChecks.requireCorrectMajority(instance.processes(), instance.faults());
  }

  /**
   * Whether a restarted process stays out of an instance. It has forgotten what it signed, so it
   * could sign a second value in the same place. As the leader of Cheap Quorum it would also decide
   * that value.
   */
  public boolean abstainsAfterRestart() {
    return true;
  }

  /** Starts the inner Paxos. It waits for majorities, so that any two quorums share a process. */
  public Consensus joinPaxos(ProcessContext process, Omega omega, Instance instance) {
    return CrashAlgorithm.PAXOS.join(process, omega, instance);
  }

  /**
   * Whether signatures cover the protocol, instance, register and round. Otherwise an adversary
   * could reuse a correct process's signature in another place.
   */
  public boolean namesWhatItSigns() {
    return true;
  }

  /**
   * Whether signatures also cover the group, the algorithm and the run. Otherwise signatures of an
   * earlier run with the same keys and instance number, on memories that are gone, would be valid
   * again.
   */
  public boolean namesItsRun() {
    return true;
  }

  /**
   * Whether a process writes its copy of a broadcast to a majority of memories before it looks for
   * other copies. Suppose two correct processes have different copies. If both finish writing
   * before they read, one sees the other's copy. If both read first, neither does, and both make an
   * L1.
   */
  public boolean copiesBeforeLooking() {
    return true;
  }

  /**
   * Whether a process delivers a broadcast only after all processes can read its L2. A process that
   * delivers earlier may be the only one that ever does.
   */
  public boolean deliversWithL2() {
    return true;
  }

  /**
   * Whether two signed contents are the same. The signatures do not matter: a signer can make two
   * different ones over the same content, and that is no equivocation.
   */
  public boolean same(Signed one, Signed other) {
    return one.content().equals(other.content());
  }

  /**
   * Whether a message is accepted only if the sender's protocol, replayed on the reported history,
   * sends it. This check limits a Byzantine sender to crashing.
   */
  public boolean checksHistory() {
    return true;
  }

  /** Whether priorities are accepted without evidence. */
  public boolean believesPriority() {
    return false;
  }

  /**
   * Whether a process in panic revokes the leader's permission to write. Otherwise the leader may
   * write, and decide, after all processes have read.
   */
  public boolean revokes() {
    return true;
  }

  /**
   * Whether a process in panic revokes before it reads the leader's value. Otherwise the leader may
   * write between the read and the revocation.
   */
  public boolean revokesBeforeReading() {
    return true;
  }

  /**
   * Whether a refusal of a read or a revocation counts as an answer. A memory that refused the
   * revocation may still accept the leader's writes, and one that refused the read may hold the
   * leader's value. With such a memory in its majority, the process can miss the leader's decision.
   */
  public boolean countsRefusals() {
    return false;
  }

  /**
   * The number of signatures that count as unanimous: all. Then every correct process has signed
   * this value and no other, so no other value has a proof. And when one process decides, every
   * correct process has the proof.
   */
  public int unanimity(int processes) {
    return processes;
  }

  /**
   * Whether a process that decided in Cheap Quorum keeps polling for panics. Otherwise the others
   * may wait for its input forever.
   */
  public boolean keepsServing() {
    return true;
  }
}
