package org.remora.checking.byzantine;

import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.liars.AnyEpoch;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Memory;
import org.remora.memory.ProcessContext;

/**
 * Mutations: known-wrong variants of the Byzantine log, each with one safety rule broken. They test
 * the checkers: a checker that finds no violation under such a variant is itself broken.
 */
public enum BrokenRule {
  /** The signatures of all actives but one make a certificate. */
  CERTIFY_WITHOUT_ONE(
      new ByzantineLogRules() {
        @Override
        public int signers(int actives) {
          return actives - 1;
        }
      }),
  /** An epoch begins with f reports, not f + 1. */
  BEGIN_WITH_FEWER_INPUTS(
      new ByzantineLogRules() {
        @Override
        public int reports(int faults) {
          return faults;
        }
      }),
  /** Marks and entries are read at one memory less than a quorum. */
  READ_AT_A_MINORITY(
      new ByzantineLogRules() {
        @Override
        public int answers(int quorum) {
          return quorum - 1;
        }
      }),
  /** An epoch drops entries that only the previous leader has signed. */
  FORGET_THE_TAIL(Rule.ADOPTS_THE_TAIL),
  /** The longest history wins, not that of the highest epoch. */
  PREFER_THE_LONGEST(Rule.PREFERS_HIGHER_EPOCHS),
  /** A certificate decides at once, before a quorum of the memories has it. */
  DECIDE_WITHOUT_MARK(Rule.AWAITS_MARKS),
  /** Positions of the ring are overwritten even if no mark covers their entries. */
  OVERWRITE_UNCOVERED(Rule.KEEPS_UNCOVERED),
  /** A new leader writes entries before its first certificate is at a quorum. */
  WRITE_BEFORE_MARKING(Rule.MARKS_FIRST),
  /** Several writes to one register are in flight at a memory. */
  WRITE_TOGETHER(Rule.WRITES_ONE_BY_ONE),
  /** Memories with an entry and memories with a mark beyond it are counted together. */
  COUNT_MARKS_WITH_ENTRIES(Rule.COUNTS_MARKS_APART),
  /** A restarted process signs in an epoch in which its previous run signed. */
  SIGN_AGAIN(Rule.FORGOES_EARLIER_EPOCHS),
  /** One signature makes a checkpoint stable. */
  TRUST_ONE_CHECKPOINT(
      new ByzantineLogRules() {
        @Override
        public int checkpointSigners(int all) {
          return 1;
        }
      }),
  /** An active signs entries that are not on its disk yet. */
  SIGN_BEFORE_KEPT(Rule.SIGNS_ONLY_KEPT),
  /** The leader's signature goes out before the entry is on its disk. */
  LEAD_BEFORE_KEPT(Rule.LEADS_ONLY_KEPT),
  /** The beginning of an epoch is signed before it is on the disk. */
  BEGIN_BEFORE_KEPT(Rule.BEGINS_ONLY_KEPT),
  /** A replica signs after a state transfer, although its disk lacks that state. */
  SIGN_BEFORE_INSTALLED(Rule.KEEPS_INSTALLED),
  /** A checkpoint is signed before its entries and their decision are on the disk. */
  CHECKPOINT_BEFORE_KEPT(Rule.CHECKPOINTS_ONLY_KEPT),
  /** A state that is not stable replaces the older records on the disk. */
  REPLACE_BY_UNSTABLE(Rule.REPLACES_BY_STABLE_ONLY),
  /** A snapshot on the disk leaves out the signed entries that are not decided yet. */
  DROP_SIGNED_TAIL(Rule.KEEPS_SIGNED_TAIL),
  /** A restarted replica applies all entries on its disk, decided or not. */
  APPLY_ALL_KEPT(Rule.APPLIES_ONLY_DECIDED),
  /** Chunks of a state are accepted without a check. */
  TAKE_ANY_CHUNK(Rule.CHECKS_CHUNKS),
  /** A process discards entries as soon as it has made a checkpoint, stable or not. */
  FORGET_BEFORE_STABLE(Rule.FORGETS_ONLY_STABLE),
  /** Processes sign entries at any distance from the last stable checkpoint. */
  SIGN_WITHOUT_LIMIT(Rule.STAYS_NEAR),
  /** An epoch begins with all entries that its predecessor's leader has signed. */
  CARRY_EVERYTHING(Rule.CUTS_THE_TAIL),
  /** A leader appends entries as soon as it knows a stable checkpoint that allows them. */
  APPEND_BEFORE_MARKING_CHECKPOINTS(Rule.MARKS_CHECKPOINTS),
  /** A read is answered at once, without reading the memories. */
  ANSWER_WITHOUT_LOOKING(Rule.LOOKS_BEFORE_ANSWERING),
  /** A read checks the marks but not the leader's ring. */
  OVERLOOK_THE_RING(Rule.LOOKS_AT_THE_RING),
  /** A replica keeps any number of bytes of waiting requests and reads. */
  KEEP_ALL_REQUESTS(Rule.LIMITS_WAITING_REQUESTS),
  /** The late requests of others are sent to the leader alone. */
  FORWARD_TO_THE_LEADER_ONLY(Rule.SPREADS_ALL_REQUESTS),
  /** A replica whose requests are late gets no certificates from the others. */
  KEEP_CERTIFICATES(Rule.RELAYS_CERTIFICATES),
  /** A leader never votes against actives that sign late. */
  TRUST_THE_ACTIVES(Rule.JUDGES_THE_ACTIVES),
  /** After its help has ended, a replica asks again only with a lead of a whole timeout. */
  FORGET_THE_HELP(Rule.ASKS_AGAIN_AT_ONCE),
  /** A leader judges the other actives only when a follower is late. */
  BEAR_A_FULL_RING(Rule.JUDGES_A_FULL_RING),
  /** A client waits a timeout for the last answers to a disputed read. */
  AWAIT_ALL_ANSWERS(Rule.ORDERS_DISPUTED_READS),
  /** A client keeps to the actives while they answer within 1/64 of the timeout. */
  ASK_SLOW_ACTIVES(Rule.AVOIDS_SLOW_ACTIVES),
  /** A read waits half of the timeout for any entry in the ring. */
  WAIT_FOR_JUNK(Rule.ORDERS_LATE_READS),
  /** A replica forwards requests at once only while it is late itself. */
  FORWARD_ONLY_WHEN_LATE(Rule.FORWARDS_FOR_THE_LATE),
  /** A replica judges the leader by its oldest request alone. */
  IGNORE_THE_PACE(Rule.JUDGES_EACH_SENDER),
  /** A replica relays only the certificates that it has made itself. */
  RELAY_ONLY_OWN(Rule.RELAYS_WHAT_IS_RELAYED),
  /** A replica ignores a relayed certificate whose entries it lacks. */
  DROP_BARE_CERTIFICATES(Rule.FETCHES_WHAT_IS_RELAYED),
  /** After a timeout a replica wishes for the next epoch, even if an active of it is silent. */
  TRY_EVERY_SET(Rule.SKIPS_SILENT_ACTIVES),
  /** A client believes the first answer. */
  BELIEVE_ONE_ANSWER(
      new ByzantineLogRules() {
        @Override
        public int equalAnswers(int faults) {
          return 1;
        }
      }),
  /** A client takes the highest session number from one replica. */
  NUMBER_FROM_ONE(
      new ByzantineLogRules() {
        @Override
        public int equalNumbers(int faults) {
          return 1;
        }
      }),

  /** A new session has the next number, without a random step. */
  TAKE_THE_NEXT_NUMBER(Rule.STEPS_AT_RANDOM),

  /** A client repeats the commands of an ended session in its next one. */
  REPEAT_ENDED_COMMANDS(Rule.FAILS_ENDED_COMMANDS),

  /** Freeing the session numbers also frees the numbers of requests. */
  FREE_REQUEST_NUMBERS(Rule.RAISES_THE_BASE),

  /** A client's session that has ended begins anew when an old request of it arrives. */
  REOPEN_SESSIONS(Rule.ENDS_SESSIONS_FOR_GOOD),
  /** A request counts as proven only if this replica's table of clients has its key. */
  PROVE_BY_THE_TABLE(Rule.PROVES_WITHOUT_THE_TABLE),
  /** A request takes effect whichever key has signed it. */
  APPLY_FOR_STRANGERS(Rule.SKIPS_STRANGERS),
  /** A replica checks the key of a question only on arrival, when it may be behind. */
  READ_FOR_STRANGERS(Rule.READS_FOR_CLIENTS_ONLY),
  /** A replica keeps waiting for the requests of a key that was removed. */
  WAIT_FOR_THE_REMOVED(Rule.DROPS_THE_REMOVED),
  /** Every client can change the table of clients. */
  CHANGE_FOR_ANY_CLIENT(Rule.CHANGES_CLIENTS_FOR_THE_ADMINISTRATOR),
  /** An added client may get the number of a removed one. */
  REUSE_NUMBERS(Rule.USES_NUMBERS_ONCE),
  /** A new key makes the replicas forget the client's sessions. */
  REKEY_ENDS_SESSIONS(Rule.KEEPS_SESSIONS_WITH_A_NEW_KEY),
  /** A successor begins with its founding clients, whatever the administrator has changed. */
  FORGET_CLIENTS(Rule.KEEPS_CLIENTS),
  /** Unconfirmed results are kept whatever their size. */
  KEEP_ALL_RESULTS(Rule.LIMITS_RESULTS),
  /** Requests take effect after the one that ends the log. */
  APPLY_AFTER_THE_END(Rule.ENDS_FOR_GOOD),
  /** Every client can end the log. */
  END_FOR_ANY_CLIENT(Rule.ENDS_FOR_THE_ADMINISTRATOR),
  /** Replicas answer reads from the state at the end of the log. */
  READ_AFTER_THE_END(Rule.LEAVES_READS_TO_THE_SUCCESSOR),
  /** A log begins with any certified state of its predecessor. */
  BEGIN_ANYWHERE(Rule.BEGINS_WHERE_NAMED),
  /** The sessions of clients end with the log, and begin anew in its successor. */
  FORGET_SESSIONS(Rule.KEEPS_SESSIONS),
  /** A memory answers a read in any epoch, as if the read had no tag. */
  READ_IN_ANY_EPOCH(
      new ByzantineLogRules() {
        @Override
        public Memory forReads(Memory memory, long epoch) {
          return new AnyEpoch(memory);
        }
      }),
  /** A memory accepts a write in any epoch, whatever its tag. */
  WRITE_IN_ANY_EPOCH(
      new ByzantineLogRules() {
        @Override
        public Memory forWrites(Memory memory, long epoch) {
          return new AnyEpoch(memory);
        }
      }),
  /** In a certificate, a signature over a history also counts for the prefixes of that history. */
  CERTIFY_PREFIXES(Rule.CERTIFIES_EXACTLY),
  /** A restarted process writes its mark without having read it. */
  MARK_WITHOUT_READING(Rule.RECALLS_ITS_MARK),
  /** A read counts the answer of an incarnation that is not in the roster. */
  READ_THE_EMPTIED(Rule.READS_THE_ROSTER),
  /** A write counts the answer of an incarnation that is not in the roster. */
  WRITE_TO_THE_EMPTIED(Rule.WRITES_TO_THE_ROSTER),
  /** An epoch replaces one incarnation of a memory by another in one step. */
  ADMIT_UNANNOUNCED(Rule.ANNOUNCES_MEMORIES),
  /** An announced incarnation is admitted before a quorum has the announcement. */
  ADMIT_UNCOMMITTED(Rule.ADMITS_AFTER_COMMIT),
  /** An active signs whichever roster the leader proposes. */
  SIGN_ANY_ROSTER(Rule.CHECKS_THE_ROSTER),
  /** A memory counts although it has restarted from an older copy. */
  COUNT_THE_RESTORED(Rule.CHECKS_RESTARTED_MEMORIES),
  /** Without a certificate, memories count even if they are known to have restarted. */
  BEGIN_ON_THE_EMPTIED(Rule.BEGINS_ON_FIRST_INCARNATIONS),
  /** A restarted process believes the epoch of a memory that is not in the roster. */
  BELIEVE_AN_EMPTIED_EPOCH(Rule.DISTRUSTS_EMPTIED_EPOCHS),
  /** A read looks for certificates before it reads the ring. */
  LOOK_AT_THE_MARKS_FIRST(Rule.LOOKS_AT_THE_RING_FIRST),
  /** An active's read ignores the entries that it has signed. */
  LOOK_PAST_OWN_SIGNATURES(Rule.LOOKS_AT_ITS_SIGNATURES),
  /** A mark is always written to the same register, although writes can tear. */
  MARK_IN_ONE_REGISTER(Rule.ALTERNATES_REGISTERS),
  /** A learner applies an entry that f replicas report, not f + 1. */
  LEARN_FROM_ONE(
      new ByzantineLogRules() {
        @Override
        public int reportsOfADecision(int faults) {
          return faults;
        }
      }),
  /** A replica reports a history to learners as soon as it has its certificate. */
  REPORT_CERTIFIED(Rule.REPORTS_ONLY_DECIDED),
  /** A learner does not check an entry against the reported hash. */
  LEARN_ANY_ENTRY(Rule.CHECKS_LEARNED_ENTRIES),
  /** A learner does not check the signatures of a checkpoint. */
  LEARN_ANY_STATE(Rule.PROVES_LEARNED_STATES),
  /** A learner answers a request as soon as f + 1 replicas have. */
  ANSWER_BEFORE_LEARNING(Rule.ANSWERS_WHAT_IT_HAS_LEARNED),
  /** A learner always fetches entries from the same replica. */
  KEEP_THE_SOURCE(Rule.LEAVES_SLOW_SOURCES),
  /** A replica serves learners whose key is not in the table of clients. */
  FEED_STRANGERS(Rule.FEEDS_CLIENTS_ONLY),
  /** A replica accepts the ticket that a learner has signed for another replica. */
  FEED_ANY_TICKET(Rule.CHECKS_TICKETS),
  /** A replica answers all polls of learners at once. */
  FEED_WITHOUT_LIMIT(Rule.LIMITS_LEARNERS),
  /** A replica enters an epoch as soon as one memory has reached it. */
  ENTER_WITH_ONE_MEMORY(Rule.ENTERS_WITH_A_QUORUM),
  /** A majority of the memories suffices, although some may lie. */
  COUNT_MAJORITIES(Rule.COUNTS_QUORUMS),
  /** A replica believes the epoch of one memory, although that may lie. */
  BELIEVE_ONE_MEMORY(Rule.DOUBTS_SINGLE_MEMORIES),
  /** A restarted replica signs above the epoch that b + 1 memories report. */
  IGNORE_THE_HIGHEST_EPOCH(Rule.USES_THE_HIGHEST_EPOCH),
  /** A replica does not check the mark that it reads back. */
  BELIEVE_OWN_MARK(Rule.VERIFIES_ITS_MARK),
  /** A read waits for entries that the leader has not signed. */
  BELIEVE_RING_ENTRIES(Rule.VERIFIES_RING_ENTRIES),
  /** Memories that may lie get a wish before f + 1 replicas have signed it. */
  WISH_UNPROVEN(Rule.PROVES_WISHES),
  /** A restarted replica has lost the proof of its wish. */
  FORGET_WISHES(Rule.KEEPS_WISHES),
  /** The signatures of wishes are not checked. */
  TAKE_ANY_WISH(Rule.VERIFIES_WISHES),
  /** Replicas spend any number of epochs on the seat of a memory. */
  FOLLOW_EVERY_INCARNATION(Rule.LIMITS_ROSTER_CHANGES),
  /** A replica that is served well does not repeat the proof of its wish. */
  SHOW_WISHES_ONCE(Rule.REPEATS_WISHES),
  /** An idle replica does not notice that the memories have left its epoch. */
  IGNORE_REPEATED_WISHES(Rule.CHECKS_REPEATED_WISHES),
  /** Writes are held back however often the fastest quorum changes. */
  WAIT_FOR_THE_STALLING(Rule.AVOIDS_STALLING_MEMORIES),
  /** A replica whose wish waits for its disk fetches no state until it has read the marks. */
  READ_BEFORE_FETCHING(Rule.FETCHES_FOR_ITS_WISH),
  /** A replica stops when f others contradict it. */
  STOP_FOR_FEWER(
      new ByzantineLogRules() {
        @Override
        public int accusers(int faults) {
          return faults;
        }
      }),
  /** A replica that differs stops before the others know its side. */
  STOP_IN_SILENCE(Rule.LEAVES_EVIDENCE),
  /** A replay ignores the stored outcomes. */
  REPLAY_UNCHECKED(Rule.CHECKS_REPLAYS),
  /** A clean stop stores no state of a checkpoint that is not stable. */
  DROP_UNSTABLE_STATES(Rule.STORES_UNSTABLE_STATES),
  /** The leader decides an entry after one that is missing in its rings, if that one is decided. */
  DECIDE_PAST_A_GAP(Rule.DECIDES_WITHOUT_GAPS);

  @SuppressWarnings("ImmutableEnumChecker") // rules have no state
  private final ByzantineLogRules rules;

  BrokenRule(Rule broken) {
    this(ByzantineLogRules.without(broken));
  }

  BrokenRule(ByzantineLogRules rules) {
    this.rules = rules;
  }

  /**
   * Starts a replica that breaks this rule, in place of {@link ByzantineLog#join(ProcessContext,
   * StateMachine)}.
   */
  public ByzantineReplica join(ByzantineLog log, ProcessContext process, StateMachine machine) {
    return log.replica(process, machine).rules(rules).start();
  }

  /** The rules, with this one broken. */
  public ByzantineLogRules rules() {
    return rules;
  }
}
