package org.remora.byzantine;

import org.remora.byzantine.common.ByzantineRules;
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
        public boolean acceptsMinority() {
          return true;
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

  /** As {@link ByzantineAlgorithm#join}, with this rule broken. */
  public ByzantineConsensus join(
      ByzantineAlgorithm algorithm,
      ProcessContext process,
      Omega omega,
      ByzantineInstance instance) {
    return algorithm.start(process, omega, instance, rules);
  }

  ByzantineRules rules() {
    return rules;
  }
}
