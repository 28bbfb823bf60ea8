package org.remora.byzantine.log;

import org.remora.byzantine.log.rules.ByzantineLogRules;

/** The rules of each {@link BrokenRule} about clients, successors and learners. */
final class BrokenClientRules {
  static final ByzantineLogRules BELIEVE_ONE_ANSWER =
      new ByzantineLogRules() {
        @Override
        public int equalAnswers(int faults) {
          return 1;
        }
      };

  static final ByzantineLogRules NUMBER_FROM_ONE =
      new ByzantineLogRules() {
        @Override
        public int equalNumbers(int faults) {
          return 1;
        }
      };

  static final ByzantineLogRules TAKE_THE_NEXT_NUMBER =
      new ByzantineLogRules() {
        @Override
        public boolean stepsAtRandom() {
          return false;
        }
      };

  static final ByzantineLogRules REPEAT_ENDED_COMMANDS =
      new ByzantineLogRules() {
        @Override
        public boolean failsEndedCommands() {
          return false;
        }
      };

  static final ByzantineLogRules FREE_REQUEST_NUMBERS =
      new ByzantineLogRules() {
        @Override
        public boolean raisesTheBase() {
          return false;
        }
      };

  static final ByzantineLogRules REOPEN_SESSIONS =
      new ByzantineLogRules() {
        @Override
        public boolean endsSessionsForGood() {
          return false;
        }
      };

  static final ByzantineLogRules PROVE_BY_THE_TABLE =
      new ByzantineLogRules() {
        @Override
        public boolean provesWithoutTheTable() {
          return false;
        }
      };

  static final ByzantineLogRules APPLY_FOR_STRANGERS =
      new ByzantineLogRules() {
        @Override
        public boolean skipsStrangers() {
          return false;
        }
      };

  static final ByzantineLogRules READ_FOR_STRANGERS =
      new ByzantineLogRules() {
        @Override
        public boolean readsForClientsOnly() {
          return false;
        }
      };

  static final ByzantineLogRules WAIT_FOR_THE_REMOVED =
      new ByzantineLogRules() {
        @Override
        public boolean dropsTheRemoved() {
          return false;
        }
      };

  static final ByzantineLogRules CHANGE_FOR_ANY_CLIENT =
      new ByzantineLogRules() {
        @Override
        public boolean changesClientsForTheAdministrator() {
          return false;
        }
      };

  static final ByzantineLogRules REUSE_NUMBERS =
      new ByzantineLogRules() {
        @Override
        public boolean usesNumbersOnce() {
          return false;
        }
      };

  static final ByzantineLogRules REKEY_ENDS_SESSIONS =
      new ByzantineLogRules() {
        @Override
        public boolean keepsSessionsWithANewKey() {
          return false;
        }
      };

  static final ByzantineLogRules FORGET_CLIENTS =
      new ByzantineLogRules() {
        @Override
        public boolean keepsClients() {
          return false;
        }
      };

  static final ByzantineLogRules KEEP_ALL_RESULTS =
      new ByzantineLogRules() {
        @Override
        public boolean limitsResults() {
          return false;
        }
      };

  static final ByzantineLogRules APPLY_AFTER_THE_END =
      new ByzantineLogRules() {
        @Override
        public boolean endsForGood() {
          return false;
        }
      };

  static final ByzantineLogRules END_FOR_ANY_CLIENT =
      new ByzantineLogRules() {
        @Override
        public boolean endsForTheAdministrator() {
          return false;
        }
      };

  static final ByzantineLogRules READ_AFTER_THE_END =
      new ByzantineLogRules() {
        @Override
        public boolean leavesReadsToTheSuccessor() {
          return false;
        }
      };

  static final ByzantineLogRules BEGIN_ANYWHERE =
      new ByzantineLogRules() {
        @Override
        public boolean beginsWhereNamed() {
          return false;
        }
      };

  static final ByzantineLogRules FORGET_SESSIONS =
      new ByzantineLogRules() {
        @Override
        public boolean keepsSessions() {
          return false;
        }
      };

  static final ByzantineLogRules LEARN_FROM_ONE =
      new ByzantineLogRules() {
        @Override
        public int reportsOfADecision(int faults) {
          return faults;
        }
      };

  static final ByzantineLogRules REPORT_CERTIFIED =
      new ByzantineLogRules() {
        @Override
        public boolean reportsOnlyDecided() {
          return false;
        }
      };

  static final ByzantineLogRules LEARN_ANY_ENTRY =
      new ByzantineLogRules() {
        @Override
        public boolean checksLearnedEntries() {
          return false;
        }
      };

  static final ByzantineLogRules LEARN_ANY_STATE =
      new ByzantineLogRules() {
        @Override
        public boolean provesLearnedStates() {
          return false;
        }
      };

  static final ByzantineLogRules ANSWER_BEFORE_LEARNING =
      new ByzantineLogRules() {
        @Override
        public boolean answersWhatItHasLearned() {
          return false;
        }
      };

  static final ByzantineLogRules KEEP_THE_SOURCE =
      new ByzantineLogRules() {
        @Override
        public boolean leavesSlowSources() {
          return false;
        }
      };

  static final ByzantineLogRules FEED_STRANGERS =
      new ByzantineLogRules() {
        @Override
        public boolean feedsClientsOnly() {
          return false;
        }
      };

  static final ByzantineLogRules FEED_ANY_TICKET =
      new ByzantineLogRules() {
        @Override
        public boolean checksTickets() {
          return false;
        }
      };

  static final ByzantineLogRules FEED_WITHOUT_LIMIT =
      new ByzantineLogRules() {
        @Override
        public boolean limitsLearners() {
          return false;
        }
      };

  private BrokenClientRules() {}
}
