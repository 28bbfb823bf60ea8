package org.remora.checking.crash;

import java.util.List;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.HybridInstance;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.hybrid.HybridRules;
import org.remora.crash.paxos.PaxosRules;
import org.remora.crash.paxos.Slot;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * A deliberately wrong variant of the algorithms, with one safety rule broken. It serves only to
 * test checkers: a checker that finds no disagreement under a mutation is itself broken.
 *
 * <p>{@link #of} and {@link #ofHybridBenOr} list the mutations of each algorithm.
 */
public enum Mutation {
  /** A leader skips phase 1 in later attempts too. */
  SKIP_PHASE_1(
      new PaxosRules() {
        @Override
        public boolean mayOmitPhase1(int self, long attempt, boolean firstRun) {
          return attempt > 1 || super.mayOmitPhase1(self, attempt, firstRun);
        }
      }),
  /** A phase ends with one agent less than a majority. */
  DECIDE_ON_MINORITY(
      new PaxosRules() {
        @Override
        public int quorum(int agents) {
          return Math.max(1, super.quorum(agents) - 1);
        }
      }),
  /** A rival's higher number does not end an attempt. */
  IGNORE_HIGHER_PROPOSAL(
      new PaxosRules() {
        @Override
        public boolean isOutrun(long minProposal, long proposal) {
          return false;
        }
      }),
  /** A leader keeps its own value even if phase 1 found an accepted one. */
  KEEP_OWN_VALUE(
      new PaxosRules() {
        @Override
        public Value choose(Slot highest, Value own) {
          return own.isBottom() ? super.choose(highest, own) : own;
        }
      }),
  /** Phase 1 reads the slots before it takes the permission. */
  READ_BEFORE_PERMISSION(
      new PaxosRules() {
        @Override
        public boolean takesPermissionBeforeReading() {
          return false;
        }
      }),
  /** Phase 2 writes to memories whose slots were not read. */
  ACCEPT_UNPREPARED(
      new PaxosRules() {
        @Override
        public boolean acceptsOnlyWherePrepared() {
          return false;
        }
      }),
  /** Phase 2 of Disk Paxos does not read. */
  SKIP_FINAL_READ(
      new PaxosRules() {
        @Override
        public boolean readsInPhase2() {
          return false;
        }
      }),
  /** An attempt writes while a write of an earlier one is in flight to the same register. */
  FORGET_STRAGGLERS(
      new PaxosRules() {
        @Override
        public boolean awaitsStragglers() {
          return false;
        }
      }),
  /** Process 1 skips phase 1 in the first attempt of every run. */
  SKIP_PHASE_1_AGAIN(
      new PaxosRules() {
        @Override
        public boolean mayOmitPhase1(int self, long attempt, boolean firstRun) {
          return super.mayOmitPhase1(self, attempt, true);
        }
      }),
  /** A restarted process overwrites its registers without having read them. */
  FORGET_EARLIER_RUNS(
      new PaxosRules() {
        @Override
        public boolean recallsEarlierRuns() {
          return false;
        }
      }),
  /** The promises of a restarted process do not repeat the values that it accepted before. */
  PROMISE_ALONE(
      new PaxosRules() {
        @Override
        public boolean repeatsAccepted() {
          return false;
        }
      }),
  /** A restarted process reuses the proposal numbers of its previous run. */
  REUSE_PROPOSALS(
      new PaxosRules() {
        @Override
        public boolean isUsed(long used, long proposal) {
          return false;
        }

        @Override
        public boolean skipsFirstRound() {
          return false;
        }
      }),
  /** A restarted process votes as if it had never promised anything. */
  VOTE_AGAIN(
      new PaxosRules() {
        @Override
        public boolean mayVote(EarlierRuns earlier) {
          return true;
        }
      },
      new HybridRules() {
        @Override
        public boolean mayVote(EarlierRuns earlier) {
          return true;
        }
      }),
  /** Hybrid Ben-Or counts every vote on behalf of a process, not one per process. */
  COUNT_MESSAGES(
      new HybridRules() {
        @Override
        public boolean countsProcesses() {
          return false;
        }
      }),
  /** Half of all processes count as a majority. */
  DECIDE_ON_HALF(
      new HybridRules() {
        @Override
        public boolean isMajority(int processes, int all) {
          return 2L * processes >= all;
        }
      }),
  /** The consensus objects are plain words that any process can overwrite. */
  OVERWRITE_OBJECTS(
      new HybridRules() {
        @Override
        public boolean usesConsensusObjects() {
          return false;
        }
      }),
  /** Hybrid Ben-Or decides on a majority of phase R. */
  SKIP_PHASE_P(
      new HybridRules() {
        @Override
        public boolean confirmsMajorities() {
          return false;
        }
      }),
  /** Hybrid Ben-Or flips the coin even after a vote for a value in phase P. */
  FLIP_ANYWAY(
      new HybridRules() {
        @Override
        public boolean adoptsConfirmed() {
          return false;
        }
      }),
  /** The coin comes up with a value that nobody proposed. */
  INVENT_VALUES(
      new HybridRules() {
        @Override
        public Value flipped(Value proposed) {
          return Value.of("invented");
        }
      }),
  /** Hybrid Ben-Or sends its own proposal as the vote of a memory that does not answer in time. */
  VOTE_FOR_SILENT_MEMORIES(
      new HybridRules() {
        @Override
        public boolean votesOnlyWithAnswers() {
          return false;
        }
      }),
  /** Hybrid Ben-Or sends the late vote of a slow memory as one of the current phase. */
  RELABEL_LATE_VOTES(
      new HybridRules() {
        @Override
        public int phaseOfVote(int ofObject, int ofSender) {
          return ofSender;
        }
      }),
  /** Hybrid Ben-Or continues with a memory that has restarted empty. */
  USE_EMPTIED_MEMORIES(
      new HybridRules() {
        @Override
        public boolean usesEmptiedMemories() {
          return true;
        }
      });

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

  /** The safety rules that an algorithm follows, each named by the mutation that breaks it. */
  public static List<Mutation> of(CrashAlgorithm algorithm) {
    return switch (algorithm) {
      case PAXOS ->
          List.of(
              SKIP_PHASE_1,
              DECIDE_ON_MINORITY,
              KEEP_OWN_VALUE,
              SKIP_PHASE_1_AGAIN,
              REUSE_PROPOSALS,
              VOTE_AGAIN);
      case DISK_PAXOS ->
          List.of(
              SKIP_PHASE_1,
              DECIDE_ON_MINORITY,
              IGNORE_HIGHER_PROPOSAL,
              KEEP_OWN_VALUE,
              SKIP_FINAL_READ,
              FORGET_STRAGGLERS,
              SKIP_PHASE_1_AGAIN,
              FORGET_EARLIER_RUNS,
              PROMISE_ALONE,
              REUSE_PROPOSALS);
      case PROTECTED_MEMORY_PAXOS ->
          List.of(
              SKIP_PHASE_1,
              DECIDE_ON_MINORITY,
              IGNORE_HIGHER_PROPOSAL,
              KEEP_OWN_VALUE,
              READ_BEFORE_PERMISSION,
              ACCEPT_UNPREPARED,
              FORGET_STRAGGLERS,
              SKIP_PHASE_1_AGAIN,
              FORGET_EARLIER_RUNS,
              PROMISE_ALONE,
              REUSE_PROPOSALS);
      case ALIGNED_PAXOS ->
          List.of(
              SKIP_PHASE_1,
              DECIDE_ON_MINORITY,
              IGNORE_HIGHER_PROPOSAL,
              KEEP_OWN_VALUE,
              READ_BEFORE_PERMISSION,
              ACCEPT_UNPREPARED,
              FORGET_STRAGGLERS,
              SKIP_PHASE_1_AGAIN,
              FORGET_EARLIER_RUNS,
              PROMISE_ALONE,
              REUSE_PROPOSALS,
              VOTE_AGAIN);
    };
  }

  /** The mutations that break a safety rule of Hybrid Ben-Or. */
  public static List<Mutation> ofHybridBenOr() {
    return List.of(
        VOTE_AGAIN,
        COUNT_MESSAGES,
        DECIDE_ON_HALF,
        OVERWRITE_OBJECTS,
        SKIP_PHASE_P,
        FLIP_ANYWAY,
        INVENT_VALUES,
        VOTE_FOR_SILENT_MEMORIES,
        RELABEL_LATE_VOTES,
        USE_EMPTIED_MEMORIES);
  }

  /** As {@link CrashAlgorithm#join(ProcessContext, Omega, Instance)}, with this rule broken. */
  public Consensus join(
      CrashAlgorithm algorithm, ProcessContext process, Omega omega, Instance instance) {
    return algorithm.joinUnder(paxosRules, process, omega, instance);
  }

  /** As {@link HybridInstance#join(ProcessContext)}, with this rule broken. */
  public Consensus join(HybridInstance instance, ProcessContext process) {
    return instance.joinUnder(hybridRules, process);
  }
}
