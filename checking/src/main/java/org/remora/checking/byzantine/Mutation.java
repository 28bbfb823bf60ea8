package org.remora.checking.byzantine;

import static org.remora.checking.crash.Mutation.DECIDE_ON_MINORITY;

import java.util.List;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Signed;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;

/**
 * A deliberately wrong variant of the Byzantine algorithms, with one rule broken. Only for testing
 * checkers: a checker that does not notice a mutation is itself broken.
 */
public enum Mutation {
  /** A process in panic reads the leader's value without revoking the leader's permission. */
  PANIC_WITHOUT_REVOKING(
      new ByzantineRules() {
        @Override
        public boolean revokes() {
          return false;
        }
      }),
  /** A process in panic reads the leader's value before it revokes the leader's permission. */
  READ_BEFORE_REVOKING(
      new ByzantineRules() {
        @Override
        public boolean revokesBeforeReading() {
          return false;
        }
      }),
  /** A refusal by a memory counts as an answer. */
  COUNT_REFUSALS(
      new ByzantineRules() {
        @Override
        public boolean countsRefusals() {
          return true;
        }
      }),
  /** A process writes its copy of a broadcast after it has looked for other copies, not before. */
  COPY_AFTER_LOOKING(
      new ByzantineRules() {
        @Override
        public boolean copiesBeforeLooking() {
          return false;
        }
      }),
  /** Signatures of n − 1 processes count as unanimous. */
  UNANIMITY_OF_ALL_BUT_ONE(
      new ByzantineRules() {
        @Override
        public int unanimity(int processes) {
          return processes - 1;
        }
      }),
  /** Priorities are accepted without evidence. */
  BELIEVE_PRIORITY(
      new ByzantineRules() {
        @Override
        public boolean believesPriority() {
          return true;
        }
      }),
  /** A process delivers a broadcast once it has made its own L1, without waiting for an L2. */
  DELIVER_WITHOUT_L2(
      new ByzantineRules() {
        @Override
        public boolean deliversWithL2() {
          return false;
        }
      }),
  /** Messages are accepted without checking their history. */
  HISTORY_UNCHECKED(
      new ByzantineRules() {
        @Override
        public boolean checksHistory() {
          return false;
        }
      }),
  /** Signatures cover the content only, not the place where it belongs. */
  SIGN_WITHOUT_DOMAIN(
      new ByzantineRules() {
        @Override
        public boolean namesWhatItSigns() {
          return false;
        }
      }),
  /** Signatures cover the content and its place, but not the group, the algorithm and the run. */
  SIGN_WITHOUT_RUN(
      new ByzantineRules() {
        @Override
        public boolean namesItsRun() {
          return false;
        }
      }),
  /** Two different signatures over the same content count as different contents. */
  COMPARE_SIGNATURES(
      new ByzantineRules() {
        @Override
        public boolean same(Signed one, Signed other) {
          return one.equals(other);
        }
      }),
  /** A process that decided in Cheap Quorum no longer polls for panics. */
  STOP_SERVING(
      new ByzantineRules() {
        @Override
        public boolean keepsServing() {
          return false;
        }
      }),
  /** Accepts fewer than 2·f + 1 processes, and counts n − f of them as a majority. */
  TOO_FEW_PROCESSES(
      new ByzantineRules() {
        @Override
        public void checkBound(ByzantineInstance instance) {}

        @Override
        public Consensus joinPaxos(ProcessContext process, Omega omega, Instance instance) {
          return DECIDE_ON_MINORITY.join(CrashAlgorithm.PAXOS, process, omega, instance);
        }
      }),
  /** A restarted process joins an instance as if it had never run. */
  JOIN_AGAIN(
      new ByzantineRules() {
        @Override
        public boolean abstainsAfterRestart() {
          return false;
        }
      });

  @SuppressWarnings("ImmutableEnumChecker") // rules have no state
  private final ByzantineRules rules;

  Mutation(ByzantineRules rules) {
    this.rules = rules;
  }

  /** The safety rules that an algorithm follows, each named by the mutation that breaks it. */
  public static List<Mutation> of(ByzantineAlgorithm algorithm) {
    return switch (algorithm) {
      case ROBUST_BACKUP ->
          List.of(
              COUNT_REFUSALS,
              COPY_AFTER_LOOKING,
              DELIVER_WITHOUT_L2,
              HISTORY_UNCHECKED,
              SIGN_WITHOUT_DOMAIN,
              SIGN_WITHOUT_RUN,
              COMPARE_SIGNATURES,
              TOO_FEW_PROCESSES,
              JOIN_AGAIN);
      case PREFERENTIAL_PAXOS ->
          List.of(
              BELIEVE_PRIORITY,
              COUNT_REFUSALS,
              COPY_AFTER_LOOKING,
              DELIVER_WITHOUT_L2,
              HISTORY_UNCHECKED,
              SIGN_WITHOUT_DOMAIN,
              SIGN_WITHOUT_RUN,
              COMPARE_SIGNATURES,
              TOO_FEW_PROCESSES,
              JOIN_AGAIN);
      case CHEAP_QUORUM ->
          List.of(
              PANIC_WITHOUT_REVOKING,
              READ_BEFORE_REVOKING,
              COUNT_REFUSALS,
              UNANIMITY_OF_ALL_BUT_ONE,
              SIGN_WITHOUT_DOMAIN,
              SIGN_WITHOUT_RUN,
              COMPARE_SIGNATURES,
              STOP_SERVING,
              TOO_FEW_PROCESSES,
              JOIN_AGAIN);
      case FAST_AND_ROBUST -> List.of(values());
    };
  }

  /** As {@link ByzantineAlgorithm#join}, with this rule broken. */
  public ByzantineConsensus join(
      ByzantineAlgorithm algorithm,
      ProcessContext process,
      Omega omega,
      ByzantineInstance instance) {
    return algorithm.joinUnder(rules, process, omega, instance);
  }

  /** The rules, with this one broken. */
  public ByzantineRules rules() {
    return rules;
  }
}
