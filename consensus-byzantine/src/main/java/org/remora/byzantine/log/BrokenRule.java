package org.remora.byzantine.log;

import org.remora.byzantine.log.liars.AnyEpoch;
import org.remora.byzantine.log.rules.ByzantineLogRules;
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
  FORGET_THE_TAIL(
      new ByzantineLogRules() {
        @Override
        public boolean adoptsTheTail() {
          return false;
        }
      }),
  /** The longest history wins, not that of the highest epoch. */
  PREFER_THE_LONGEST(
      new ByzantineLogRules() {
        @Override
        public boolean prefersHigherEpochs() {
          return false;
        }
      }),
  /** A certificate decides at once, before a quorum of the memories has it. */
  DECIDE_WITHOUT_MARK(
      new ByzantineLogRules() {
        @Override
        public boolean awaitsMarks() {
          return false;
        }
      }),
  /** Positions of the ring are overwritten even if no mark covers their entries. */
  OVERWRITE_UNCOVERED(
      new ByzantineLogRules() {
        @Override
        public boolean keepsUncovered() {
          return false;
        }
      }),
  /** A new leader writes entries before its first certificate is at a quorum. */
  WRITE_BEFORE_MARKING(
      new ByzantineLogRules() {
        @Override
        public boolean marksFirst() {
          return false;
        }
      }),
  /** Several writes to one register are in flight at a memory. */
  WRITE_TOGETHER(
      new ByzantineLogRules() {
        @Override
        public boolean writesOneByOne() {
          return false;
        }
      }),
  /** Memories with an entry and memories with a mark beyond it are counted together. */
  COUNT_MARKS_WITH_ENTRIES(
      new ByzantineLogRules() {
        @Override
        public boolean countsMarksApart() {
          return false;
        }
      }),
  /** A restarted process signs in an epoch in which its previous run signed. */
  SIGN_AGAIN(
      new ByzantineLogRules() {
        @Override
        public boolean forgoesEarlierEpochs() {
          return false;
        }
      }),
  /** One signature makes a checkpoint stable. */
  TRUST_ONE_CHECKPOINT(
      new ByzantineLogRules() {
        @Override
        public int checkpointSigners(int all) {
          return 1;
        }
      }),
  /** An active signs entries that are not on its disk yet. */
  SIGN_BEFORE_KEPT(
      new ByzantineLogRules() {
        @Override
        public boolean signsOnlyKept() {
          return false;
        }
      }),
  /** The leader's signature goes out before the entry is on its disk. */
  LEAD_BEFORE_KEPT(
      new ByzantineLogRules() {
        @Override
        public boolean leadsOnlyKept() {
          return false;
        }
      }),
  /** The beginning of an epoch is signed before it is on the disk. */
  BEGIN_BEFORE_KEPT(
      new ByzantineLogRules() {
        @Override
        public boolean beginsOnlyKept() {
          return false;
        }
      }),
  /** A replica signs after a state transfer, although its disk lacks that state. */
  SIGN_BEFORE_INSTALLED(
      new ByzantineLogRules() {
        @Override
        public boolean keepsInstalled() {
          return false;
        }
      }),
  /** A checkpoint is signed before its entries and their decision are on the disk. */
  CHECKPOINT_BEFORE_KEPT(
      new ByzantineLogRules() {
        @Override
        public boolean checkpointsOnlyKept() {
          return false;
        }
      }),
  /** A state that is not stable replaces the older records on the disk. */
  REPLACE_BY_UNSTABLE(
      new ByzantineLogRules() {
        @Override
        public boolean replacesByStableOnly() {
          return false;
        }
      }),
  /** A snapshot on the disk leaves out the signed entries that are not decided yet. */
  DROP_SIGNED_TAIL(
      new ByzantineLogRules() {
        @Override
        public boolean keepsSignedTail() {
          return false;
        }
      }),
  /** A restarted replica applies all entries on its disk, decided or not. */
  APPLY_ALL_KEPT(
      new ByzantineLogRules() {
        @Override
        public boolean appliesOnlyDecided() {
          return false;
        }
      }),
  /** Chunks of a state are accepted without a check. */
  TAKE_ANY_CHUNK(
      new ByzantineLogRules() {
        @Override
        public boolean checksChunks() {
          return false;
        }
      }),
  /** A process discards entries as soon as it has made a checkpoint, stable or not. */
  FORGET_BEFORE_STABLE(
      new ByzantineLogRules() {
        @Override
        public boolean forgetsOnlyStable() {
          return false;
        }
      }),
  /** Processes sign entries at any distance from the last stable checkpoint. */
  SIGN_WITHOUT_LIMIT(
      new ByzantineLogRules() {
        @Override
        public boolean staysNear() {
          return false;
        }
      }),
  /** An epoch begins with all entries that its predecessor's leader has signed. */
  CARRY_EVERYTHING(
      new ByzantineLogRules() {
        @Override
        public boolean cutsTheTail() {
          return false;
        }
      }),
  /** A leader appends entries as soon as it knows a stable checkpoint that allows them. */
  APPEND_BEFORE_MARKING_CHECKPOINTS(
      new ByzantineLogRules() {
        @Override
        public boolean marksCheckpoints() {
          return false;
        }
      }),
  /** A read is answered at once, without reading the memories. */
  ANSWER_WITHOUT_LOOKING(
      new ByzantineLogRules() {
        @Override
        public boolean looksBeforeAnswering() {
          return false;
        }
      }),
  /** A read checks the marks but not the leader's ring. */
  OVERLOOK_THE_RING(
      new ByzantineLogRules() {
        @Override
        public boolean looksAtTheRing() {
          return false;
        }
      }),
  /** A replica keeps any number of bytes of waiting requests and reads. */
  KEEP_ALL_REQUESTS(
      new ByzantineLogRules() {
        @Override
        public boolean limitsWaitingRequests() {
          return false;
        }
      }),
  /** The late requests of others are sent to the leader alone. */
  FORWARD_TO_THE_LEADER_ONLY(
      new ByzantineLogRules() {
        @Override
        public boolean spreadsAllRequests() {
          return false;
        }
      }),
  /** A replica whose requests are late gets no certificates from the others. */
  KEEP_CERTIFICATES(
      new ByzantineLogRules() {
        @Override
        public boolean relaysCertificates() {
          return false;
        }
      }),
  /** A leader never votes against actives that sign late. */
  TRUST_THE_ACTIVES(
      new ByzantineLogRules() {
        @Override
        public boolean judgesTheActives() {
          return false;
        }
      }),
  /** After its help has ended, a replica asks again only with a lead of a whole timeout. */
  FORGET_THE_HELP(
      new ByzantineLogRules() {
        @Override
        public boolean asksAgainAtOnce() {
          return false;
        }
      }),
  /** A leader judges the other actives only when a follower is late. */
  BEAR_A_FULL_RING(
      new ByzantineLogRules() {
        @Override
        public boolean judgesAFullRing() {
          return false;
        }
      }),
  /** A client waits a timeout for the last answers to a disputed read. */
  AWAIT_ALL_ANSWERS(
      new ByzantineLogRules() {
        @Override
        public boolean ordersDisputedReads() {
          return false;
        }
      }),
  /** A client keeps to the actives while they answer within 1/64 of the timeout. */
  ASK_SLOW_ACTIVES(
      new ByzantineLogRules() {
        @Override
        public boolean avoidsSlowActives() {
          return false;
        }
      }),
  /** A read waits half of the timeout for any entry in the ring. */
  WAIT_FOR_JUNK(
      new ByzantineLogRules() {
        @Override
        public boolean ordersLateReads() {
          return false;
        }
      }),
  /** A replica forwards requests at once only while it is late itself. */
  FORWARD_ONLY_WHEN_LATE(
      new ByzantineLogRules() {
        @Override
        public boolean forwardsForTheLate() {
          return false;
        }
      }),
  /** A replica judges the leader by its oldest request alone. */
  IGNORE_THE_PACE(
      new ByzantineLogRules() {
        @Override
        public boolean judgesEachSender() {
          return false;
        }
      }),
  /** A replica relays only the certificates that it has made itself. */
  RELAY_ONLY_OWN(
      new ByzantineLogRules() {
        @Override
        public boolean relaysWhatIsRelayed() {
          return false;
        }
      }),
  /** A replica ignores a relayed certificate whose entries it lacks. */
  DROP_BARE_CERTIFICATES(
      new ByzantineLogRules() {
        @Override
        public boolean fetchesWhatIsRelayed() {
          return false;
        }
      }),
  /** After a timeout a replica wishes for the next epoch, even if an active of it is silent. */
  TRY_EVERY_SET(
      new ByzantineLogRules() {
        @Override
        public boolean skipsSilentActives() {
          return false;
        }
      }),
  /** A client believes the first answer. */
  BELIEVE_ONE_ANSWER(BrokenClientRules.BELIEVE_ONE_ANSWER),
  /** A client takes the highest session number from one replica. */
  NUMBER_FROM_ONE(BrokenClientRules.NUMBER_FROM_ONE),

  /** A new session has the next number, without a random step. */
  TAKE_THE_NEXT_NUMBER(BrokenClientRules.TAKE_THE_NEXT_NUMBER),

  /** A client repeats the commands of an ended session in its next one. */
  REPEAT_ENDED_COMMANDS(BrokenClientRules.REPEAT_ENDED_COMMANDS),

  /** Freeing the session numbers also frees the numbers of requests. */
  FREE_REQUEST_NUMBERS(BrokenClientRules.FREE_REQUEST_NUMBERS),

  /** A client's session that has ended begins anew when an old request of it arrives. */
  REOPEN_SESSIONS(BrokenClientRules.REOPEN_SESSIONS),
  /** A request counts as proven only if this replica's table of clients has its key. */
  PROVE_BY_THE_TABLE(BrokenClientRules.PROVE_BY_THE_TABLE),
  /** A request takes effect whichever key has signed it. */
  APPLY_FOR_STRANGERS(BrokenClientRules.APPLY_FOR_STRANGERS),
  /** A replica checks the key of a question only on arrival, when it may be behind. */
  READ_FOR_STRANGERS(BrokenClientRules.READ_FOR_STRANGERS),
  /** A replica keeps waiting for the requests of a key that was removed. */
  WAIT_FOR_THE_REMOVED(BrokenClientRules.WAIT_FOR_THE_REMOVED),
  /** Every client can change the table of clients. */
  CHANGE_FOR_ANY_CLIENT(BrokenClientRules.CHANGE_FOR_ANY_CLIENT),
  /** An added client may get the number of a removed one. */
  REUSE_NUMBERS(BrokenClientRules.REUSE_NUMBERS),
  /** A new key makes the replicas forget the client's sessions. */
  REKEY_ENDS_SESSIONS(BrokenClientRules.REKEY_ENDS_SESSIONS),
  /** A successor begins with its founding clients, whatever the administrator has changed. */
  FORGET_CLIENTS(BrokenClientRules.FORGET_CLIENTS),
  /** Unconfirmed results are kept whatever their size. */
  KEEP_ALL_RESULTS(BrokenClientRules.KEEP_ALL_RESULTS),
  /** Requests take effect after the one that ends the log. */
  APPLY_AFTER_THE_END(BrokenClientRules.APPLY_AFTER_THE_END),
  /** Every client can end the log. */
  END_FOR_ANY_CLIENT(BrokenClientRules.END_FOR_ANY_CLIENT),
  /** Replicas answer reads from the state at the end of the log. */
  READ_AFTER_THE_END(BrokenClientRules.READ_AFTER_THE_END),
  /** A log begins with any certified state of its predecessor. */
  BEGIN_ANYWHERE(BrokenClientRules.BEGIN_ANYWHERE),
  /** The sessions of clients end with the log, and begin anew in its successor. */
  FORGET_SESSIONS(BrokenClientRules.FORGET_SESSIONS),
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
  CERTIFY_PREFIXES(
      new ByzantineLogRules() {
        @Override
        public boolean certifiesExactly() {
          return false;
        }
      }),
  /** A restarted process writes its mark without having read it. */
  MARK_WITHOUT_READING(
      new ByzantineLogRules() {
        @Override
        public boolean recallsItsMark() {
          return false;
        }
      }),
  /** A read counts the answer of an incarnation that is not in the roster. */
  READ_THE_EMPTIED(
      new ByzantineLogRules() {
        @Override
        public boolean readsTheRoster() {
          return false;
        }
      }),
  /** A write counts the answer of an incarnation that is not in the roster. */
  WRITE_TO_THE_EMPTIED(
      new ByzantineLogRules() {
        @Override
        public boolean writesToTheRoster() {
          return false;
        }
      }),
  /** An epoch replaces one incarnation of a memory by another in one step. */
  ADMIT_UNANNOUNCED(
      new ByzantineLogRules() {
        @Override
        public boolean announcesMemories() {
          return false;
        }
      }),
  /** An announced incarnation is admitted before a quorum has the announcement. */
  ADMIT_UNCOMMITTED(
      new ByzantineLogRules() {
        @Override
        public boolean admitsAfterCommit() {
          return false;
        }
      }),
  /** An active signs whichever roster the leader proposes. */
  SIGN_ANY_ROSTER(
      new ByzantineLogRules() {
        @Override
        public boolean checksTheRoster() {
          return false;
        }
      }),
  /** A memory counts although it has restarted from an older copy. */
  COUNT_THE_RESTORED(
      new ByzantineLogRules() {
        @Override
        public boolean checksRestartedMemories() {
          return false;
        }
      }),
  /** Without a certificate, memories count even if they are known to have restarted. */
  BEGIN_ON_THE_EMPTIED(
      new ByzantineLogRules() {
        @Override
        public boolean beginsOnFirstIncarnations() {
          return false;
        }
      }),
  /** A restarted process believes the epoch of a memory that is not in the roster. */
  BELIEVE_AN_EMPTIED_EPOCH(
      new ByzantineLogRules() {
        @Override
        public boolean distrustsEmptiedEpochs() {
          return false;
        }
      }),
  /** A read looks for certificates before it reads the ring. */
  LOOK_AT_THE_MARKS_FIRST(
      new ByzantineLogRules() {
        @Override
        public boolean looksAtTheRingFirst() {
          return false;
        }
      }),
  /** An active's read ignores the entries that it has signed. */
  LOOK_PAST_OWN_SIGNATURES(
      new ByzantineLogRules() {
        @Override
        public boolean looksAtItsSignatures() {
          return false;
        }
      }),
  /** A mark is always written to the same register, although writes can tear. */
  MARK_IN_ONE_REGISTER(
      new ByzantineLogRules() {
        @Override
        public boolean alternatesRegisters() {
          return false;
        }
      }),
  /** A learner applies an entry that f replicas report, not f + 1. */
  LEARN_FROM_ONE(BrokenClientRules.LEARN_FROM_ONE),
  /** A replica reports a history to learners as soon as it has its certificate. */
  REPORT_CERTIFIED(BrokenClientRules.REPORT_CERTIFIED),
  /** A learner does not check an entry against the reported hash. */
  LEARN_ANY_ENTRY(BrokenClientRules.LEARN_ANY_ENTRY),
  /** A learner does not check the signatures of a checkpoint. */
  LEARN_ANY_STATE(BrokenClientRules.LEARN_ANY_STATE),
  /** A learner answers a request as soon as f + 1 replicas have. */
  ANSWER_BEFORE_LEARNING(BrokenClientRules.ANSWER_BEFORE_LEARNING),
  /** A learner always fetches entries from the same replica. */
  KEEP_THE_SOURCE(BrokenClientRules.KEEP_THE_SOURCE),
  /** A replica serves learners whose key is not in the table of clients. */
  FEED_STRANGERS(BrokenClientRules.FEED_STRANGERS),
  /** A replica accepts the ticket that a learner has signed for another replica. */
  FEED_ANY_TICKET(BrokenClientRules.FEED_ANY_TICKET),
  /** A replica answers all polls of learners at once. */
  FEED_WITHOUT_LIMIT(BrokenClientRules.FEED_WITHOUT_LIMIT),
  /** A replica enters an epoch as soon as one memory has reached it. */
  ENTER_WITH_ONE_MEMORY(
      new ByzantineLogRules() {
        @Override
        public boolean entersWithAQuorum() {
          return false;
        }
      }),
  /** A majority of the memories suffices, although some may lie. */
  COUNT_MAJORITIES(
      new ByzantineLogRules() {
        @Override
        public boolean countsQuorums() {
          return false;
        }
      }),
  /** A replica believes the epoch of one memory, although that may lie. */
  BELIEVE_ONE_MEMORY(
      new ByzantineLogRules() {
        @Override
        public boolean doubtsSingleMemories() {
          return false;
        }
      }),
  /** A restarted replica signs above the epoch that b + 1 memories report. */
  IGNORE_THE_HIGHEST_EPOCH(
      new ByzantineLogRules() {
        @Override
        public boolean usesTheHighestEpoch() {
          return false;
        }
      }),
  /** A replica does not check the mark that it reads back. */
  BELIEVE_OWN_MARK(
      new ByzantineLogRules() {
        @Override
        public boolean verifiesItsMark() {
          return false;
        }
      }),
  /** A read waits for entries that the leader has not signed. */
  BELIEVE_RING_ENTRIES(
      new ByzantineLogRules() {
        @Override
        public boolean verifiesRingEntries() {
          return false;
        }
      }),
  /** Memories that may lie get a wish before f + 1 replicas have signed it. */
  WISH_UNPROVEN(
      new ByzantineLogRules() {
        @Override
        public boolean provesWishes() {
          return false;
        }
      }),
  /** A restarted replica has lost the proof of its wish. */
  FORGET_WISHES(
      new ByzantineLogRules() {
        @Override
        public boolean keepsWishes() {
          return false;
        }
      }),
  /** The signatures of wishes are not checked. */
  TAKE_ANY_WISH(
      new ByzantineLogRules() {
        @Override
        public boolean verifiesWishes() {
          return false;
        }
      }),
  /** Replicas spend any number of epochs on the seat of a memory. */
  FOLLOW_EVERY_INCARNATION(
      new ByzantineLogRules() {
        @Override
        public boolean limitsRosterChanges() {
          return false;
        }
      }),
  /** A replica that is served well does not repeat the proof of its wish. */
  SHOW_WISHES_ONCE(
      new ByzantineLogRules() {
        @Override
        public boolean repeatsWishes() {
          return false;
        }
      }),
  /** An idle replica does not notice that the memories have left its epoch. */
  IGNORE_REPEATED_WISHES(
      new ByzantineLogRules() {
        @Override
        public boolean checksRepeatedWishes() {
          return false;
        }
      }),
  /** Writes are held back however often the fastest quorum changes. */
  WAIT_FOR_THE_STALLING(
      new ByzantineLogRules() {
        @Override
        public boolean avoidsStallingMemories() {
          return false;
        }
      }),
  /** A replica whose wish waits for its disk fetches no state until it has read the marks. */
  READ_BEFORE_FETCHING(
      new ByzantineLogRules() {
        @Override
        public boolean fetchesForItsWish() {
          return false;
        }
      }),
  /** A replica stops when f others contradict it. */
  STOP_FOR_FEWER(
      new ByzantineLogRules() {
        @Override
        public int accusers(int faults) {
          return faults;
        }
      }),
  /** A replica that differs stops before the others know its side. */
  STOP_IN_SILENCE(
      new ByzantineLogRules() {
        @Override
        public boolean leavesEvidence() {
          return false;
        }
      }),
  /** A replay ignores the stored outcomes. */
  REPLAY_UNCHECKED(
      new ByzantineLogRules() {
        @Override
        public boolean checksReplays() {
          return false;
        }
      }),
  /** A clean stop stores no state of a checkpoint that is not stable. */
  DROP_UNSTABLE_STATES(
      new ByzantineLogRules() {
        @Override
        public boolean storesUnstableStates() {
          return false;
        }
      }),
  /** The leader decides an entry after one that is missing in its rings, if that one is decided. */
  DECIDE_PAST_A_GAP(
      new ByzantineLogRules() {
        @Override
        public boolean decidesWithoutGaps() {
          return false;
        }
      });

  @SuppressWarnings("ImmutableEnumChecker") // rules have no state
  private final ByzantineLogRules rules;

  BrokenRule(ByzantineLogRules rules) {
    this.rules = rules;
  }

  /**
   * Starts a replica that breaks this rule, in place of {@link ByzantineLog#join(ProcessContext,
   * StateMachine)}.
   */
  public ByzantineReplica join(ByzantineLog log, ProcessContext process, StateMachine machine) {
    return log.join(process, machine, rules);
  }

  ByzantineLogRules rules() {
    return rules;
  }
}
