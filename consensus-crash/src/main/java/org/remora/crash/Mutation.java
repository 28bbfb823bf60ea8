package org.remora.crash;

/**
 * A deliberately wrong variant of the algorithms, with one safety rule broken. It serves only to
 * test checkers: a checker that finds no disagreement under a mutation is itself broken.
 *
 * <p>{@link CrashAlgorithm#mutations} and {@link HybridInstance#mutations} list the mutations of
 * each algorithm.
 */
public enum Mutation {
  /** A leader skips phase 1 in later attempts too. */
  SKIP_PHASE_1(PaxosRules.SKIP_PHASE_1),
  /** A phase ends with one agent less than a majority. */
  DECIDE_ON_MINORITY(PaxosRules.DECIDE_ON_MINORITY),
  /** A rival's higher number does not end an attempt. */
  IGNORE_HIGHER_PROPOSAL(PaxosRules.IGNORE_HIGHER_PROPOSAL),
  /** A leader keeps its own value even if phase 1 found an accepted one. */
  KEEP_OWN_VALUE(PaxosRules.KEEP_OWN_VALUE),
  /** Phase 1 reads the slots before it takes the permission. */
  READ_BEFORE_PERMISSION(PaxosRules.READ_BEFORE_PERMISSION),
  /** Phase 2 writes to memories whose slots were not read. */
  ACCEPT_UNPREPARED(PaxosRules.ACCEPT_UNPREPARED),
  /** Phase 2 of Disk Paxos does not read. */
  SKIP_FINAL_READ(PaxosRules.SKIP_FINAL_READ),
  /** An attempt writes while a write of an earlier one is in flight to the same register. */
  FORGET_STRAGGLERS(PaxosRules.FORGET_STRAGGLERS),
  /** Process 1 skips phase 1 in the first attempt of every run. */
  SKIP_PHASE_1_AGAIN(PaxosRules.SKIP_PHASE_1_AGAIN),
  /** A restarted process overwrites its registers without having read them. */
  FORGET_EARLIER_RUNS(PaxosRules.FORGET_EARLIER_RUNS),
  /** The promises of a restarted process do not repeat the values that it accepted before. */
  PROMISE_ALONE(PaxosRules.PROMISE_ALONE),
  /** A restarted process reuses the proposal numbers of its previous run. */
  REUSE_PROPOSALS(PaxosRules.REUSE_PROPOSALS),
  /** A restarted process votes as if it had never promised anything. */
  VOTE_AGAIN(PaxosRules.VOTE_AGAIN, HybridRules.VOTE_AGAIN),
  /** Hybrid Ben-Or counts every vote on behalf of a process, not one per process. */
  COUNT_MESSAGES(HybridRules.COUNT_MESSAGES),
  /** Half of all processes count as a majority. */
  DECIDE_ON_HALF(HybridRules.DECIDE_ON_HALF),
  /** The consensus objects are plain words that any process can overwrite. */
  OVERWRITE_OBJECTS(HybridRules.OVERWRITE_OBJECTS),
  /** Hybrid Ben-Or decides on a majority of phase R. */
  SKIP_PHASE_P(HybridRules.SKIP_PHASE_P),
  /** Hybrid Ben-Or flips the coin even after a vote for a value in phase P. */
  FLIP_ANYWAY(HybridRules.FLIP_ANYWAY),
  /** The coin comes up with a value that nobody proposed. */
  INVENT_VALUES(HybridRules.INVENT_VALUES);

  @SuppressWarnings("ImmutableEnumChecker") // rules have no state
  private final PaxosRules paxosRules;

  @SuppressWarnings("ImmutableEnumChecker") // rules have no state
  private final HybridRules hybridRules;

  Mutation(PaxosRules paxosRules) {
    this(paxosRules, HybridRules.KEPT);
  }

  Mutation(HybridRules hybridRules) {
    this(PaxosRules.KEPT, hybridRules);
  }

  Mutation(PaxosRules paxosRules, HybridRules hybridRules) {
    this.paxosRules = paxosRules;
    this.hybridRules = hybridRules;
  }

  /** The rules of the Paxos algorithms under this mutation; all kept if it breaks none of them. */
  PaxosRules paxosRules() {
    return paxosRules;
  }

  /** The rules of Hybrid Ben-Or under this mutation; all kept if it breaks none of them. */
  HybridRules hybridRules() {
    return hybridRules;
  }
}
