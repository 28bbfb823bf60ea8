package org.remora.byzantine.log.rules;

import org.remora.memory.Memory;
import org.remora.memory.ProcessSet;
import org.remora.memory.release.Release;

/**
 * The safety rules of the Byzantine log, each with its reason. To test the checkers, a {@code
 * BrokenRule} disables exactly one rule. The checkers must then detect a safety violation.
 */
public class ByzantineLogRules extends ClientRules {
  /** No rule is broken. */
  public static final ByzantineLogRules KEPT = new ByzantineLogRules();

  /** The release of this replica. A test gives replicas different ones. */
  public Release release() {
    return Release.CURRENT;
  }

  /**
   * Whether a feature is switched on only with the valid signatures of all replicas. Otherwise a
   * liar could switch it on at the upgraded replicas, whose states would then differ from the rest.
   */
  public boolean checksFeatureSignatures() {
    return true;
  }

  /**
   * How many of an epoch's actives must sign a certificate: all. Only then is one of the signers
   * correct.
   */
  public int signers(int actives) {
    return actives;
  }

  /**
   * How many reports an epoch begins with: f + 1. Only then is one of them from a correct process.
   */
  public int reports(int faults) {
    return faults + 1;
  }

  /**
   * How many memories must answer a read: a quorum, so that they share a memory with every other
   * quorum.
   */
  public int answers(int quorum) {
    return quorum;
  }

  /**
   * A memory as seen by a reader in an epoch: it answers only in that epoch. Otherwise a process
   * that begins an epoch could read a memory that still accepts writes of the previous one, and
   * miss a decision.
   */
  public Memory forReads(Memory memory, long epoch) {
    return memory.at(epoch);
  }

  /**
   * A memory as seen by a writer in an epoch: it accepts writes only in that epoch. Otherwise a
   * replaced leader could decide an entry after the next epoch has read the memories.
   */
  public Memory forWrites(Memory memory, long epoch) {
    return memory.at(epoch);
  }

  /**
   * Whether a signature counts only for the signed history, and not for its prefixes. Otherwise the
   * first signatures of an epoch would also certify a history that is shorter than its beginning.
   * That certificate would displace those of all lower epochs, and their decisions with them.
   */
  public boolean certifiesExactly() {
    return true;
  }

  /**
   * Whether an epoch adopts entries that only the previous leader has signed. That leader may have
   * decided them alone.
   */
  public boolean adoptsTheTail() {
    return true;
  }

  /**
   * Whether the certificate of the highest epoch wins, not the longest history. A longer history of
   * a lower epoch was abandoned when the higher epoch began.
   */
  public boolean prefersHigherEpochs() {
    return true;
  }

  /**
   * Whether a certificate decides only once a quorum of the memories has it. Otherwise the
   * processes that begin the next epoch may not find it.
   */
  public boolean awaitsMarks() {
    return true;
  }

  /**
   * Whether a position of the ring is overwritten only once a quorum has a mark that covers its
   * entry. Otherwise an entry that the leader decided alone could disappear before anybody has
   * found it.
   */
  public boolean keepsUncovered() {
    return true;
  }

  /**
   * Whether a new leader writes entries only once a quorum has its first certificate. Otherwise the
   * new entries overwrite those of its earlier epochs while no mark covers them.
   */
  public boolean marksFirst() {
    return true;
  }

  /**
   * Whether at most one write to a register is in flight at a memory. Otherwise an older write
   * could land late and replace a newer one that was already counted.
   */
  public boolean writesOneByOne() {
    return true;
  }

  /**
   * Whether memories with an entry and memories with a mark beyond it are counted separately. The
   * processes that begin the next epoch read the marks at one quorum and the ring at another. If
   * one minority had the entry and another minority had the mark, these reads could miss both.
   */
  public boolean countsMarksApart() {
    return true;
  }

  /**
   * Whether a restarted process signs nothing in epochs in which its previous run may have signed.
   * It has lost those signatures and could contradict them.
   */
  public boolean forgoesEarlierEpochs() {
    return true;
  }

  /**
   * Whether a restarted process reads its mark at a memory before it writes one there. Otherwise it
   * could overwrite a higher certificate, with which its previous run has decided.
   */
  public boolean recallsItsMark() {
    return true;
  }

  /**
   * Whether the two registers of a mark are written in turn. The end of an epoch can interrupt a
   * write and leave its register torn. A single register would then lose the previous certificate,
   * which may have decided.
   */
  public boolean alternatesRegisters() {
    return true;
  }

  /**
   * Whether a read counts only the incarnations in the roster. An emptied memory has lost its part
   * of the quorum that a decision rests on.
   */
  public boolean readsTheRoster() {
    return true;
  }

  /**
   * Whether a write counts only the incarnations in the roster. A reader may still count an answer
   * of the old incarnation, and would miss the write.
   */
  public boolean writesToTheRoster() {
    return true;
  }

  /**
   * Whether an epoch without a memory comes before the one that admits its new incarnation.
   * Otherwise the quorums of two successive rosters need not intersect.
   */
  public boolean announcesMemories() {
    return true;
  }

  /**
   * Whether an active admits an incarnation only once its own mark with the announcement has
   * reached a quorum. Otherwise a reader could miss the announcement, and count the old
   * incarnation.
   */
  public boolean admitsAfterCommit() {
    return true;
  }

  /**
   * Whether an active checks the roster that the leader proposes. A Byzantine leader could admit an
   * incarnation at once, or leave no quorum.
   */
  public boolean checksTheRoster() {
    return true;
  }

  /**
   * Whether a replica checks after each new connection that the memory has not gone back. Otherwise
   * a memory that restarts from an older copy hides decided entries from the next epoch.
   */
  public boolean checksRestartedMemories() {
    return true;
  }

  /**
   * Whether only first incarnations count while no certificate names others. Otherwise a replica
   * that starts late would take emptied memories for those of a new log.
   */
  public boolean beginsOnFirstIncarnations() {
    return true;
  }

  /**
   * Whether a restarted process forgoes its first epoch if an incarnation outside the roster has
   * answered its search for earlier epochs. That memory has forgotten its epoch.
   */
  public boolean distrustsEmptiedEpochs() {
    return true;
  }

  /**
   * Whether a read looks for certificates after it has read the ring. Otherwise it misses an entry
   * that is certified and torn by an overwrite in between.
   */
  public boolean looksAtTheRingFirst() {
    return true;
  }

  /**
   * Whether an active's read waits for the entries that it has signed. It reads no marks, and a
   * certificate may have decided entries that are not in the ring.
   */
  public boolean looksAtItsSignatures() {
    return true;
  }

  /**
   * How many replicas must sign a checkpoint: n − f. Then a correct replica has that state, and the
   * correct replicas alone are enough to make the checkpoint stable.
   *
   * @param all n − f
   */
  public int checkpointSigners(int all) {
    return all;
  }

  /**
   * Whether an active signs entries only once they are on its disk. It may be the only correct
   * signer of the certificate, and the next epoch cannot begin without that history.
   */
  public boolean signsOnlyKept() {
    return true;
  }

  /**
   * Whether the leader's signature over an entry leaves it only once the entry is on its disk.
   * Otherwise Byzantine actives can complete a certificate whose history no correct replica has.
   */
  public boolean leadsOnlyKept() {
    return true;
  }

  /**
   * Whether the beginning of an epoch is signed only once it is on the disk. Its certificate lets
   * the ring be overwritten, which may have had the only other copy of the adopted entries.
   */
  public boolean beginsOnlyKept() {
    return true;
  }

  /**
   * Whether a fetched state is on the disk before anything later is signed. The records after a
   * state cannot be applied without it.
   */
  public boolean keepsInstalled() {
    return true;
  }

  /**
   * Whether a checkpoint is signed only once its entries, and a note of their decision, are on the
   * disk. The only correct signer of a stable checkpoint must be able to make its state again.
   */
  public boolean checkpointsOnlyKept() {
    return true;
  }

  /**
   * Whether only a stable state replaces older records on the disk. Other replicas accept no state
   * without a proof, so they need the entries before it.
   */
  public boolean replacesByStableOnly() {
    return true;
  }

  /**
   * Whether a snapshot on the disk includes the undecided entries that were stored before it. The
   * replica has signed them, and the snapshot replaces their records.
   */
  public boolean keepsSignedTail() {
    return true;
  }

  /**
   * Whether a restarted replica applies only the stored entries that it had noted as decided. A
   * later epoch may have dropped the others.
   */
  public boolean appliesOnlyDecided() {
    return true;
  }

  /** Whether a chunk of a state is checked against the signed root. */
  public boolean checksChunks() {
    return true;
  }

  /**
   * Whether entries are discarded only once a later checkpoint is stable. Otherwise another replica
   * may need entries that nobody has.
   */
  public boolean forgetsOnlyStable() {
    return true;
  }

  /**
   * Whether a process signs only a limited number of entries beyond the last stable checkpoint.
   * Otherwise the replicas would have to keep an unbounded number of entries.
   */
  public boolean staysNear() {
    return true;
  }

  /**
   * Whether an epoch begins with no entries beyond the limit after the newest stable checkpoint,
   * except certified ones. Otherwise each Byzantine leader could add entries, and the next epochs
   * would begin with ever longer histories.
   */
  public boolean cutsTheTail() {
    return true;
  }

  /**
   * Whether a leader appends entries beyond the limit after a checkpoint only once its marks prove
   * a newer stable checkpoint at a quorum of the memories. Otherwise the processes that begin the
   * next epoch may not know that checkpoint, and cut off entries that the leader decided alone.
   */
  public boolean marksCheckpoints() {
    return true;
  }

  /**
   * Whether a read is answered only after this replica has applied every entry that may have been
   * decided before the read arrived.
   */
  public boolean looksBeforeAnswering() {
    return true;
  }

  /**
   * Whether a read also checks the leader's ring. The leader may have decided the entries in it.
   */
  public boolean looksAtTheRing() {
    return true;
  }

  /**
   * Whether the bytes of waiting requests and reads are limited, for each source and for all
   * clients together. Otherwise a sender could fill the heap faster than the log orders its
   * requests.
   */
  public boolean limitsWaitingRequests() {
    return true;
  }

  /**
   * Whether a replica sends the late requests of others to all replicas, and not only to the
   * leader. Otherwise a leader could ignore for ever a request that has reached at most f correct
   * replicas.
   */
  public boolean spreadsAllRequests() {
    return true;
  }

  /**
   * Whether replicas send their certificates to one whose requests are late. Otherwise an active
   * could delay its signatures towards at most f correct replicas, and never get f + 1 votes.
   */
  public boolean relaysCertificates() {
    return true;
  }

  /**
   * Whether a leader votes against an epoch whose certificates are late. Otherwise an active could
   * delay all its signatures: the correct followers alone may have only f votes.
   */
  public boolean judgesTheActives() {
    return true;
  }

  /**
   * Whether a replica that is late again when its help ends asks for more at once. Otherwise a liar
   * could delay most requests if they are rare.
   */
  public boolean asksAgainAtOnce() {
    return true;
  }

  /**
   * Whether a leader whose ring is full judges the other actives unasked. Otherwise one of them
   * could throttle the commands of the leader, for which no other replica waits.
   */
  public boolean judgesAFullRing() {
    return true;
  }

  /**
   * Whether a client orders a read soon after n − f replicas have disagreed. Otherwise a silent
   * replica delays by a timeout each read that meets a command.
   */
  public boolean ordersDisputedReads() {
    return true;
  }

  /**
   * Whether a client asks all replicas after an active has answered late. Otherwise that active
   * could delay each call by 1/64 of the timeout.
   */
  public boolean avoidsSlowActives() {
    return true;
  }

  /**
   * Whether a read is ordered as soon as the entries that it waits for are late. Otherwise junk in
   * the ring delays each read by half of the timeout.
   */
  public boolean ordersLateReads() {
    return true;
  }

  /**
   * Whether all replicas forward new requests while one of them is late. Otherwise a leader could
   * ignore one replica, and serve the others.
   */
  public boolean forwardsForTheLate() {
    return true;
  }

  /**
   * Whether a replica compares the requests of each sender with its own pace. Otherwise a leader
   * could delay each request by 1/32 of the timeout.
   */
  public boolean judgesEachSender() {
    return true;
  }

  /**
   * Whether a replica passes on the certificates that it receives. Otherwise an active could keep
   * the leader content with certificates, and give the others nothing.
   */
  public boolean relaysWhatIsRelayed() {
    return true;
  }

  /**
   * Whether a late replica fetches the entries of a relayed certificate at once. Otherwise a leader
   * that sends it nothing delays each of its decisions by half of the timeout.
   */
  public boolean fetchesWhatIsRelayed() {
    return true;
  }

  /**
   * Whether a replica complains about those that it has waited for. Otherwise f faults can cost one
   * timeout for each set of f + 1 replicas.
   */
  public boolean skipsSilentActives() {
    return true;
  }

  /**
   * Whether the leader decides an entry alone only if its rings or marks of this epoch have all
   * earlier ones at a quorum. Otherwise the next epoch's readers stop at a gap before that entry.
   */
  public boolean decidesWithoutGaps() {
    return true;
  }

  /**
   * Whether a replica enters an epoch only when a quorum of the memories has reached it. A liar can
   * raise a single memory. If that one crashes, the replica would stay alone in its epoch for good.
   */
  public boolean entersWithAQuorum() {
    return true;
  }

  /**
   * Whether two quorums share b + 1 memories. Otherwise they may share only liars, which hide a
   * decision.
   */
  public boolean countsQuorums() {
    return true;
  }

  /**
   * Whether an epoch needs the word of b + 1 memories. Otherwise a lying memory ends every epoch.
   */
  public boolean doubtsSingleMemories() {
    return true;
  }

  /**
   * Whether a restarted replica uses an epoch that only one memory reports. Otherwise it signs
   * twice in that epoch.
   */
  public boolean usesTheHighestEpoch() {
    return true;
  }

  /**
   * Whether a replica checks the certificate of its own mark. Otherwise a lying memory makes it
   * decide any proposal.
   */
  public boolean verifiesItsMark() {
    return true;
  }

  /**
   * Whether a read checks the leader's signature in the ring. Otherwise a lying memory delays every
   * read.
   */
  public boolean verifiesRingEntries() {
    return true;
  }

  /** Whether memories that may lie get only proven wishes. {@code SignedWishes} has the reason. */
  public boolean provesWishes() {
    return true;
  }

  /** Whether the proof of a wish outlives a restart, as the wish at a memory does. */
  public boolean keepsWishes() {
    return true;
  }

  /** Whether signed wishes are checked. Otherwise one liar ends every epoch. */
  public boolean verifiesWishes() {
    return true;
  }

  /**
   * Whether the epochs for a memory's seat are limited. Otherwise a lying memory ends every epoch.
   */
  public boolean limitsRosterChanges() {
    return true;
  }

  /**
   * Whether a repeated wish makes a replica ask the memories for their epoch. Otherwise idle
   * replicas can stay in an ended epoch, and one that lacks the last decision waits for ever.
   */
  public boolean checksRepeatedWishes() {
    return true;
  }

  /** Whether the proof of a wish is repeated until its epoch is reached. Links lose messages. */
  public boolean repeatsWishes() {
    return true;
  }

  /**
   * Whether writes go to all memories while the fastest quorum keeps changing. Otherwise a lying
   * memory delays every other one.
   */
  public boolean avoidsStallingMemories() {
    return true;
  }

  /**
   * Whether a replica whose wish waits for its disk fetches a missing state without the marks.
   * Otherwise each of the three waits for another.
   */
  public boolean fetchesForItsWish() {
    return true;
  }

  /** How many replicas must contradict this one before it stops. Fewer may all be liars. */
  public int accusers(int faults) {
    return faults + 1;
  }

  /**
   * Whether a replica that differs shows its side before it stops. The others may need it as their
   * last proof.
   */
  public boolean leavesEvidence() {
    return true;
  }

  /** Whether a replay must give the stored outcomes. Otherwise a new program changes the past. */
  public boolean checksReplays() {
    return true;
  }

  /**
   * Whether an own state is stored with the unstable checkpoints before it. Otherwise nobody can
   * sign those again, and the log stays at its limit.
   */
  public boolean storesUnstableStates() {
    return true;
  }

  /** Whether only an active can end its epoch by resigning. Otherwise one liar ends every epoch. */
  public boolean letsOnlyActivesResign() {
    return true;
  }

  /**
   * The machines whose signatures, messages and memories never count. The quorums are those of the
   * remaining machines, so a removed one could complete a quorum beside the liars.
   */
  public ProcessSet ignored(ProcessSet removed) {
    return removed;
  }

  /** Whether only the administrator chooses a leader. Otherwise any client ends every epoch. */
  public boolean letsOnlyTheAdministratorChoose() {
    return true;
  }
}
