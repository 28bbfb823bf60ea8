package org.remora.checking.crash;

import org.remora.crash.Omega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.context.LogRules;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;

/**
 * Known-wrong variants of the log, each with one safety rule broken. They test the checkers: a
 * checker that finds nothing wrong under a mutation is itself broken.
 *
 * <p>Accidents of operation can lose data or stop a group, too. Each item names an accident, the
 * mutation or rule that concerns it, and the test that fails without the rule. Some of them belong
 * to other algorithms and modules.
 *
 * <ul>
 *   <li>A restarted process proposes again: {@code SKIP_PHASE_1_AGAIN}, {@code
 *       FORGET_EARLIER_RUNS}, {@code REUSE_PROPOSALS} (exploration).
 *   <li>The memories refuse the region of a replica with another {@code ring}: {@code RefusalRules}
 *       ({@code RefusedRegionTest}).
 *   <li>Memories are added, and only one replica's settings list them: {@code TRUST_OWN_SETTINGS}
 *       ({@code LogMutationTest}).
 *   <li>All replicas restart at once, after more entries than the ring holds: {@code REUSE_UNKEPT}
 *       ({@code LogMutationTest}).
 *   <li>The leader's machine is lost, or a member is removed, while other replicas are behind:
 *       {@code REUSE_KEPT_BY_ONE}, {@code CHANGE_BEFORE_STORED} ({@code KeptByMajorityTest}).
 *   <li>A majority of the memories loses its contents: {@code FOUND_ALONE} ({@code
 *       LogMutationTest}).
 *   <li>A memory is restored from an older copy: {@code TRUST_RESTARTED_MEMORY}, {@code
 *       HIDE_ROLLBACK} ({@code LogMutationTest}).
 *   <li>A live memory is removed while another is dead: {@code CHANGE_UNGUARDED} ({@code
 *       LogMutationTest}).
 *   <li>Addresses change twice at once, or while a replica is behind: {@code LAST_ADDRESSES_WIN},
 *       {@code SNAPSHOT_WITHOUT_ADDRESSES} ({@code AddressBookTest}).
 *   <li>A machine is replaced, moved or removed, and the old one returns; a log is restored on
 *       other machines: each rule of {@code Roster.Rules} ({@code MachineRulesTest}).
 *   <li>A replaced machine returns with its old list: {@code RefusalRules.yieldsToLaterGenerations}
 *       ({@code RemoteMemoryTest}).
 *   <li>A backup is made from a stopped replica's store: {@code LogRules.deduplicates}, {@code
 *       LogRules.checksReplay} ({@code StoredStateTest}).
 *   <li>A new leader drops a command, and adopts the next one of its session: {@code
 *       LogRules.keepsOrder} ({@code StatePartsTest}).
 *   <li>A memory is added that is down, or not filled yet: {@code JOIN_UNFILLED}, {@code
 *       COUNT_JOINING_MEMORY} ({@code LogDirectedTest}).
 *   <li>A leader starts after a resize or a loss, and must fence: {@code FORGET_TERMS}, {@code
 *       ANNOUNCE_ANY_TERM} ({@code LeadershipTest}).
 *   <li>A paused replica wakes after its replacement has started: the refusal of earlier runs
 *       ({@code LogHuntTest}, exploration).
 *   <li>A restarted process joins a Byzantine decision again: {@code JOIN_AGAIN} ({@code
 *       RestartTest}).
 *   <li>{@code apply}, {@code query} or a listener throws: {@code END_WITH_APPLY}, {@code
 *       END_WITH_QUERY}, {@code END_WITH_LISTENER} ({@code UserCodeTest}).
 *   <li>A store of another log, or with a changed entry: {@code MIX_LOGS}, {@code FOUND_AGAIN},
 *       {@code IGNORE_OTHER_HISTORY}, {@code INSTALL_UNCOMPARED} ({@code HistoryTest}).
 *   <li>A command fails at one replica alone: {@code STAY_IF_ALONE} ({@code LogMutationTest}).
 *   <li>Results differ between replicas, or in a replay: {@code SERVE_IN_DISPUTE}, {@code
 *       COUNT_COPIES}, {@code TRUST_REPLAY}, {@code FOLLOW_BY_ENTRIES} ({@code DisputeTest}).
 *   <li>A replica returns, and the {@code snapshot()} that it needs throws: {@code
 *       END_WITHOUT_SNAPSHOT} ({@code UserCodeTest}).
 *   <li>A replicated map gets texts that look like its printed form: a snapshot that keeps each
 *       text's length ({@code ReplicatedMapTest}).
 *   <li>A replica restarts while nobody appends, and must become ready: {@code AWAIT_NOTICE}
 *       ({@code ReplicaStatusTest}).
 *   <li>The next memory is restarted as soon as the status allows it: {@code BELIEVE_OLD_ANSWERS}
 *       ({@code ReplicaStatusTest}).
 *   <li>{@code --store} names a file that is no journal: {@code JournalRules}, never replace an
 *       unread file ({@code JournalFaultsTest}).
 *   <li>The power fails after a journal was created or rewritten: force the directory ({@code
 *       ForcedWritesTest}).
 *   <li>A page is not written, the host is killed, and later the power fails: write everything anew
 *       ({@code JournalFaultsTest}).
 *   <li>A register is written after a compaction has copied it: add the write to the new file
 *       ({@code CompactionTest}).
 *   <li>The host's JVM copies the journal, and another JVM opens it: lock a file beside it ({@code
 *       JournalOfTwoJvmsTest}).
 * </ul>
 */
public enum LogMutation {
  /** A minority decides. */
  DECIDE_ON_MINORITY(
      new AnyOrderRules() {
        @Override
        public int quorum(int memories) {
          return Math.max(1, super.quorum(memories) - 1);
        }
      }),
  /** A new leader reads a memory before it acquires the permission. */
  READ_BEFORE_PERMISSION(
      new AnyOrderRules() {
        @Override
        public boolean takesPermissionBeforeReading() {
          return false;
        }
      }),
  /** A higher proposal number does not end a takeover. */
  IGNORE_HIGHER_PROPOSAL(
      new AnyOrderRules() {
        @Override
        public boolean isOutrun(long found, long proposal) {
          return false;
        }
      }),
  /** A new leader adopts the batch of the lowest proposal. */
  ADOPT_LOWEST(
      new AnyOrderRules() {
        @Override
        public boolean isPreferred(long proposal, long toProposal) {
          return proposal < toProposal;
        }
      }),
  /** A new leader adopts the batch that it finds first. */
  ADOPT_FIRST(
      new AnyOrderRules() {
        @Override
        public boolean isPreferred(long proposal, long toProposal) {
          return false;
        }
      }),
  /** A new leader stops reading the ring at the first empty index. */
  STOP_AT_FIRST_HOLE(
      new AnyOrderRules() {
        @Override
        public int holes(int window) {
          return 1;
        }
      }),
  /** A new leader stops reading inside a gap that an earlier leader left at a memory. */
  STOP_IN_GAPS(
      new AnyOrderRules() {
        @Override
        public long countHolesFrom(long first, long highestFrom) {
          return first;
        }
      }),
  /** A leader skips entries at a memory without announcing the gap. */
  HIDE_GAPS(
      new AnyOrderRules() {
        @Override
        public boolean announcesGaps() {
          return false;
        }
      }),
  /** A new leader mistakes overwritten entries for empty indices. */
  OVERLOOK_BEING_BEHIND(
      new AnyOrderRules() {
        @Override
        public boolean isBehind(long found, long decided, int reach) {
          return false;
        }
      }),
  /** A follower treats an old entry as decided because a newer leader said that its index is. */
  TRUST_ANY_CLAIM(
      new AnyOrderRules() {
        @Override
        public boolean mayTrustClaim(long claimed, long proposal) {
          return true;
        }
      }),
  /** An index is written again over its newest content. */
  OVERWRITE_IN_PLACE(
      new AnyOrderRules() {
        @Override
        public int registerBeside(int newest) {
          return newest;
        }
      }),
  /** A term begins while writes of this process's earlier term are in flight. */
  FORGET_STRAGGLERS(
      new AnyOrderRules() {
        @Override
        public boolean awaitsStragglers() {
          return false;
        }
      }),
  /**
   * The leader has more entries outstanding at a memory than a new leader allows for when it reads.
   */
  WIDE_WINDOW(
      new AnyOrderRules() {
        @Override
        public int windowAt(int window) {
          return 2 * window;
        }

        @Override
        public long limit(long decided, int window) {
          return decided + 2L * window;
        }
      }),
  /** The leader overwrites entries in the ring that are not decided. */
  REUSE_UNDECIDED(
      new AnyOrderRules() {
        @Override
        public long limit(long decided, int window) {
          return Long.MAX_VALUE;
        }
      }),
  /** The leader answers reads without a check that it still holds the permission. */
  READ_WITHOUT_PROBE(
      new AnyOrderRules() {
        @Override
        public boolean probes() {
          return false;
        }
      }),
  /** Reads do not wait until the adopted entries are decided. */
  READ_BEFORE_ADOPTED(
      new AnyOrderRules() {
        @Override
        public boolean readsAwaitAdopted() {
          return false;
        }
      }),
  /** A command that is sent twice is applied twice. */
  APPLY_AGAIN(
      new AnyOrderRules() {
        @Override
        public boolean deduplicates() {
          return false;
        }
      }),
  /** A command that failed is applied again when it is sent again. */
  RETRY_FAILED(
      new AnyOrderRules() {
        @Override
        public boolean keepsFailures() {
          return false;
        }
      }),
  /** A replica goes on after a command failed there and nowhere else. */
  STAY_IF_ALONE(
      new AnyOrderRules() {
        @Override
        public boolean leavesIfAlone() {
          return false;
        }
      }),
  /** A replica ends with its process if it cannot make a snapshot for another one. */
  END_WITHOUT_SNAPSHOT(
      new AnyOrderRules() {
        @Override
        public boolean containsSnapshotFailures() {
          return false;
        }
      }),
  /** A replica ends with its process if {@code apply} throws. */
  END_WITH_APPLY(
      new AnyOrderRules() {
        @Override
        public boolean containsApplyFailures() {
          return false;
        }
      }),
  /** A replica ends with its process if {@code query} throws. */
  END_WITH_QUERY(
      new AnyOrderRules() {
        @Override
        public boolean containsQueryFailures() {
          return false;
        }
      }),
  /** A replica ends with its process if a listener throws. */
  END_WITH_LISTENER(
      new AnyOrderRules() {
        @Override
        public boolean containsListenerFailures() {
          return false;
        }
      }),
  /** Snapshots omit the sessions. */
  FORGET_SESSIONS(
      new AnyOrderRules() {
        @Override
        public boolean snapshotsSessions() {
          return false;
        }
      }),
  /** A restarted replica reuses the read ids of its previous run. */
  NUMBER_READS_AGAIN(
      new AnyOrderRules() {
        @Override
        public long readsBegin(ProcessContext process) {
          return 0;
        }
      }),
  /** A memory that has lost its contents is treated as the member that had them. */
  CONFUSE_INCARNATIONS(
      new AnyOrderRules() {
        @Override
        public boolean tellsIncarnationsApart() {
          return false;
        }
      }),
  /** A memory that restarts with its incarnation is trusted without a check. */
  TRUST_RESTARTED_MEMORY(
      new AnyOrderRules() {
        @Override
        public boolean checksRestartedMemories() {
          return false;
        }
      }),

  /** A replica stops using a memory that went back, but later leaders do not learn of that. */
  HIDE_ROLLBACK(
      new AnyOrderRules() {
        @Override
        public boolean retiresMemories() {
          return false;
        }
      }),

  /** A memory that was added becomes a member before it is filled. */
  JOIN_UNFILLED(
      new AnyOrderRules() {
        @Override
        public boolean fillsJoiningMemories() {
          return false;
        }
      }),

  /** The acknowledgements of a memory count while it is being filled. */
  COUNT_JOINING_MEMORY(
      new AnyOrderRules() {
        @Override
        public boolean countsJoiningMemories() {
          return true;
        }
      }),

  /** Of two changes of the same addresses, the second undoes the first. */
  LAST_ADDRESSES_WIN(
      new AnyOrderRules() {
        @Override
        public boolean isNewerAddresses(long version, long present) {
          return version > 0;
        }
      }),

  /** A snapshot lacks the addresses. */
  SNAPSHOT_WITHOUT_ADDRESSES(
      new AnyOrderRules() {
        @Override
        public boolean snapshotsAddresses() {
          return false;
        }
      }),

  /** The members change although too few of the remaining ones answer. */
  CHANGE_UNGUARDED(
      new AnyOrderRules() {
        @Override
        public boolean guardsChanges() {
          return false;
        }
      }),

  /** A process begins a log after it has read only a majority of the memories. */
  BEGIN_WITHOUT_ALL(
      new AnyOrderRules() {
        @Override
        public boolean beginsWithAll() {
          return false;
        }
      }),
  /**
   * A process begins a new log although processes were added to an earlier one, which no memory
   * knows any more.
   */
  BEGIN_AFTER_GROWTH(
      new AnyOrderRules() {
        @Override
        public boolean growsOnce() {
          return false;
        }
      }),
  /** A leader goes on with the old memories after a change of membership. */
  KEEP_OLD_MEMBERS(
      new AnyOrderRules() {
        @Override
        public boolean endsTermWithMembership() {
          return false;
        }
      }),
  /** A replica ignores the addition of a memory that its own settings do not list. */
  TRUST_OWN_SETTINGS(
      new AnyOrderRules() {
        @Override
        public int memoriesMax(int listed) {
          return listed;
        }
      }),
  /** The log moves to another region, and the first region has no record of that. */
  HIDE_NEW_REGION(
      new AnyOrderRules() {
        @Override
        public boolean tellsOfNewRegion() {
          return false;
        }
      }),
  /**
   * After the loss of a majority of the memories, a replica continues the log without asking the
   * others.
   */
  FOUND_ALONE(
      new AnyOrderRules() {
        @Override
        public boolean foundsWithAll() {
          return false;
        }
      }),
  /** A replica founds a log although another member has named one. */
  FOUND_AGAIN(
      new AnyOrderRules() {
        @Override
        public boolean foundsOnce() {
          return false;
        }
      }),
  /** A replica takes part in a log that its state does not belong to. */
  MIX_LOGS(
      new AnyOrderRules() {
        @Override
        public boolean refusesOtherLogs() {
          return false;
        }
      }),
  /** A replica goes on although its history differs from that of the others. */
  IGNORE_OTHER_HISTORY(
      new AnyOrderRules() {
        @Override
        public boolean comparesHistories() {
          return false;
        }
      }),
  /** A restarted replica waits for a notice from the leader. */
  AWAIT_NOTICE(
      new AnyOrderRules() {
        @Override
        public boolean seeksLeader() {
          return false;
        }
      }),
  /** The status reports earlier acknowledgements of memories, without asking them again. */
  BELIEVE_OLD_ANSWERS(
      new AnyOrderRules() {
        @Override
        public boolean asksMemories() {
          return false;
        }
      }),
  /** A leader overwrites entries that no archive holds yet. */
  REUSE_UNKEPT(
      new AnyOrderRules() {
        @Override
        public boolean mayReuseRing(long next, long kept, int reach) {
          return true;
        }
      }),
  /** Terms may fall after a resize, or after the loss of most memories. */
  FORGET_TERMS(
      new AnyOrderRules() {
        @Override
        public boolean raisesTerms() {
          return false;
        }
      }),
  /** A term is a fencing token even if its leader holds only memories that the log has left. */
  ANNOUNCE_ANY_TERM(
      new AnyOrderRules() {
        @Override
        public boolean hidesTransitionalTerms() {
          return false;
        }
      }),
  /** A fetched snapshot deletes a history that may differ from its sender's. */
  INSTALL_UNCOMPARED(
      new AnyOrderRules() {
        @Override
        public boolean comparesBeforeInstalling() {
          return false;
        }
      }),
  /** A replica answers, and hands on its state, while no majority agrees with it. */
  SERVE_IN_DISPUTE(
      new AnyOrderRules() {
        @Override
        public boolean waitsInDispute() {
          return false;
        }
      }),
  /** A fetched state has a vote of its own at once. */
  COUNT_COPIES(
      new AnyOrderRules() {
        @Override
        public boolean countsCopiesOnce() {
          return false;
        }
      }),
  /** A replica serves after a replay that gave other outcomes. */
  TRUST_REPLAY(
      new AnyOrderRules() {
        @Override
        public boolean checksReplay() {
          return false;
        }
      }),
  /** A replica that is to follow the others computes its state from the entries again. */
  FOLLOW_BY_ENTRIES(
      new AnyOrderRules() {
        @Override
        public boolean followsBySnapshot() {
          return false;
        }
      }),
  /** A leader overwrites entries that only its own store has, whatever the settings say. */
  REUSE_KEPT_BY_ONE(
      new AnyOrderRules() {
        @Override
        public int stores(int replicas) {
          return 1;
        }
      }),
  /** A member leaves although the others lack entries that its store has. */
  CHANGE_BEFORE_STORED(
      new AnyOrderRules() {
        @Override
        public boolean storesBeforeChanges() {
          return false;
        }
      });

  @SuppressWarnings("ImmutableEnumChecker") // rules have no state
  private final LogRules rules;

  LogMutation(LogRules rules) {
    this.rules = rules;
  }

  /** As {@link ReplicaStarter#start}, with this rule broken. */
  public Replica start(ReplicaStarter starter) {
    return starter.rules(rules).start();
  }

  /**
   * Starts a replica with this rule broken. The parameters are those of {@link
   * ReplicatedLog#join(ProcessContext, Omega, StateMachine, LogSettings, Configuration,
   * ReplicaListener, Archive)}.
   */
  public Replica join(
      ProcessContext process,
      Omega omega,
      StateMachine machine,
      LogSettings settings,
      Configuration begin,
      ReplicaListener listener,
      Archive archive) {
    return ReplicatedLog.joinUnder(
        process, omega, machine, settings, begin, listener, archive, rules, false);
  }
}
