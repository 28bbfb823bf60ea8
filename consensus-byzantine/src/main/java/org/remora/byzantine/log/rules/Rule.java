package org.remora.byzantine.log.rules;

/** Rules of the Byzantine log that a mutation can switch off, each with its reason. */
public enum Rule {
  /**
   * Whether a feature is switched on only with a valid certificate. Otherwise a liar could switch
   * it on at the upgraded replicas, whose states would then differ from the rest.
   */
  CHECKS_FEATURE_SIGNATURES,

  /**
   * Whether a signature counts only for the signed history, and not for its prefixes. Otherwise the
   * first signatures of an epoch would also certify a history that is shorter than its beginning.
   * That certificate would displace those of all lower epochs, and their decisions with them.
   */
  CERTIFIES_EXACTLY,

  /**
   * Whether an epoch adopts entries that only the previous leader has signed. That leader may have
   * decided them alone.
   */
  ADOPTS_THE_TAIL,

  /**
   * Whether the certificate of the highest epoch wins, not the longest history. A longer history of
   * a lower epoch was abandoned when the higher epoch began.
   */
  PREFERS_HIGHER_EPOCHS,

  /**
   * Whether a certificate decides only once a quorum of the memories has it. Otherwise the
   * processes that begin the next epoch may not find it.
   */
  AWAITS_MARKS,

  /**
   * Whether a position of the ring is overwritten only once a quorum has a mark that covers its
   * entry. Otherwise an entry that the leader decided alone could disappear before anybody has
   * found it.
   */
  KEEPS_UNCOVERED,

  /**
   * Whether a new leader writes entries only once a quorum has its first certificate. Otherwise the
   * new entries overwrite those of its earlier epochs while no mark covers them.
   */
  MARKS_FIRST,

  /**
   * Whether at most one write to a register is in flight at a memory. Otherwise an older write
   * could land late and replace a newer one that was already counted.
   */
  WRITES_ONE_BY_ONE,

  /**
   * Whether memories with an entry and memories with a mark beyond it are counted separately. The
   * processes that begin the next epoch read the marks at one quorum and the ring at another. If
   * one minority had the entry and another minority had the mark, these reads could miss both.
   */
  COUNTS_MARKS_APART,

  /**
   * Whether a restarted process signs nothing in epochs in which its previous run may have signed.
   * It has lost those signatures and could contradict them.
   */
  FORGOES_EARLIER_EPOCHS,

  /**
   * Whether a restarted process reads its mark at a memory before it writes one there. Otherwise it
   * could overwrite a higher certificate, with which its previous run has decided.
   */
  RECALLS_ITS_MARK,

  /**
   * Whether the two registers of a mark are written in turn. The end of an epoch can interrupt a
   * write and leave its register torn. A single register would then lose the previous certificate,
   * which may have decided.
   */
  ALTERNATES_REGISTERS,

  /**
   * Whether a read counts only the incarnations in the roster. An emptied memory has lost its part
   * of the quorum that a decision rests on.
   */
  READS_THE_ROSTER,

  /**
   * Whether a write counts only the incarnations in the roster. A reader may still count an answer
   * of the old incarnation, and would miss the write.
   */
  WRITES_TO_THE_ROSTER,

  /**
   * Whether an epoch without a memory comes before the one that admits its new incarnation.
   * Otherwise the quorums of two successive rosters need not intersect.
   */
  ANNOUNCES_MEMORIES,

  /**
   * Whether an active admits an incarnation only once its own mark with the announcement has
   * reached a quorum. Otherwise a reader could miss the announcement, and count the old
   * incarnation.
   */
  ADMITS_AFTER_COMMIT,

  /**
   * Whether an active checks the roster that the leader proposes. A Byzantine leader could admit an
   * incarnation at once, or leave no quorum.
   */
  CHECKS_THE_ROSTER,

  /**
   * Whether a replica checks after each new connection that the memory has not gone back. Otherwise
   * a memory that restarts from an older copy hides decided entries from the next epoch.
   */
  CHECKS_RESTARTED_MEMORIES,

  /**
   * Whether only first incarnations count while no certificate names others. Otherwise a replica
   * that starts late would take emptied memories for those of a new log.
   */
  BEGINS_ON_FIRST_INCARNATIONS,

  /**
   * Whether a restarted process forgoes its first epoch if an incarnation outside the roster has
   * answered its search for earlier epochs. That memory has forgotten its epoch.
   */
  DISTRUSTS_EMPTIED_EPOCHS,

  /**
   * Whether an active signs entries only once they are on its disk. It may be the only correct
   * signer of the certificate, and the next epoch cannot begin without that history.
   */
  SIGNS_ONLY_KEPT,

  /**
   * Whether the leader's signature over an entry leaves it only once the entry is on its disk.
   * Otherwise Byzantine actives can complete a certificate whose history no correct replica has.
   */
  LEADS_ONLY_KEPT,

  /**
   * Whether the beginning of an epoch is signed only once it is on the disk. Its certificate lets
   * the ring be overwritten, which may have had the only other copy of the adopted entries.
   */
  BEGINS_ONLY_KEPT,

  /**
   * Whether a fetched state is on the disk before anything later is signed. The records after a
   * state cannot be applied without it.
   */
  KEEPS_INSTALLED,

  /**
   * Whether a checkpoint is signed only once its entries, and a note of their decision, are on the
   * disk. The only correct signer of a stable checkpoint must be able to make its state again.
   */
  CHECKPOINTS_ONLY_KEPT,

  /**
   * Whether only a stable state replaces older records on the disk. Other replicas accept no state
   * without a proof, so they need the entries before it.
   */
  REPLACES_BY_STABLE_ONLY,

  /**
   * Whether a snapshot on the disk includes the undecided entries that were stored before it. The
   * replica has signed them, and the snapshot replaces their records.
   */
  KEEPS_SIGNED_TAIL,

  /**
   * Whether a restarted replica applies only the stored entries that it had noted as decided. A
   * later epoch may have dropped the others.
   */
  APPLIES_ONLY_DECIDED,

  /** Whether a chunk of a state is checked against the signed root. */
  CHECKS_CHUNKS,

  /**
   * Whether entries are discarded only once a later checkpoint is stable. Otherwise another replica
   * may need entries that nobody has.
   */
  FORGETS_ONLY_STABLE,

  /**
   * Whether a process signs only a limited number of entries beyond the last stable checkpoint.
   * Otherwise the replicas would have to keep an unbounded number of entries.
   */
  STAYS_NEAR,

  /**
   * Whether an epoch begins with no entries beyond the limit after the newest stable checkpoint,
   * except certified ones. Otherwise each Byzantine leader could add entries, and the next epochs
   * would begin with ever longer histories.
   */
  CUTS_THE_TAIL,

  /**
   * Whether a leader appends entries beyond the limit after a checkpoint only once its marks prove
   * a newer stable checkpoint at a quorum of the memories. Otherwise the processes that begin the
   * next epoch may not know that checkpoint, and cut off entries that the leader decided alone.
   */
  MARKS_CHECKPOINTS,

  /**
   * Whether the bytes of waiting requests and reads are limited, for each source and for all
   * clients together. Otherwise a sender could fill the heap faster than the log orders its
   * requests.
   */
  LIMITS_WAITING_REQUESTS,

  /**
   * Whether a read looks for certificates after it has read the ring. Otherwise it misses an entry
   * that is certified and torn by an overwrite in between.
   */
  LOOKS_AT_THE_RING_FIRST,

  /**
   * Whether an active's read waits for the entries that it has signed. It reads no marks, and a
   * certificate may have decided entries that are not in the ring.
   */
  LOOKS_AT_ITS_SIGNATURES,

  /**
   * Whether a read is answered only after this replica has applied every entry that may have been
   * decided before the read arrived.
   */
  LOOKS_BEFORE_ANSWERING,

  /**
   * Whether a read also checks the leader's ring. The leader may have decided the entries in it.
   */
  LOOKS_AT_THE_RING,

  /**
   * Whether replicas send their certificates to one whose requests are late. Otherwise an active
   * could delay its signatures towards at most f correct replicas, and never get f + 1 votes.
   */
  RELAYS_CERTIFICATES,

  /**
   * Whether a leader votes against an epoch whose certificates are late. Otherwise an active could
   * delay all its signatures: the correct followers alone may have only f votes.
   */
  JUDGES_THE_ACTIVES,

  /**
   * Whether a read is ordered as soon as the entries that it waits for are late. Otherwise junk in
   * the ring delays each read by half of the timeout.
   */
  ORDERS_LATE_READS,

  /**
   * Whether an active takes the entries that its reads find in the ring as proposals. Otherwise a
   * leader delays each read by holding back its messages.
   */
  SIGNS_FROM_THE_RING,

  /**
   * Whether a replica compares the requests of each sender with its own pace. Otherwise a leader
   * could delay each request by 1/32 of the timeout.
   */
  JUDGES_EACH_SENDER,

  /**
   * Whether a replica passes on the certificates that it receives. Otherwise an active could keep
   * the leader content with certificates, and give the others nothing.
   */
  RELAYS_WHAT_IS_RELAYED,

  /**
   * Whether a late replica fetches the entries of a relayed certificate at once. Otherwise a leader
   * that sends it nothing delays each of its decisions by half of the timeout.
   */
  FETCHES_WHAT_IS_RELAYED,

  /**
   * Whether a read checks the leader's signature in the ring. Otherwise a lying memory delays every
   * read.
   */
  VERIFIES_RING_ENTRIES,

  /**
   * Whether a replica answers no reads once it has applied the end of the log. The successor may
   * have changed the state since.
   */
  LEAVES_READS_TO_THE_SUCCESSOR,

  /**
   * Whether a replica sends the late requests of others to all replicas, and not only to the
   * leader. Otherwise a leader could ignore for ever a request that has reached at most f correct
   * replicas.
   */
  SPREADS_ALL_REQUESTS,

  /**
   * Whether a replica that is late again when its help ends asks for more at once. Otherwise a liar
   * could delay most requests if they are rare.
   */
  ASKS_AGAIN_AT_ONCE,

  /**
   * Whether a leader whose ring is full judges the other actives unasked. Otherwise one of them
   * could throttle the commands of the leader, for which no other replica waits.
   */
  JUDGES_A_FULL_RING,

  /**
   * Whether a client orders a read soon after n − f replicas have disagreed. Otherwise a silent
   * replica delays by a timeout each read that meets a command.
   */
  ORDERS_DISPUTED_READS,

  /**
   * Whether a client asks all replicas after an active has answered late. Otherwise that active
   * could delay each call by 1/64 of the timeout.
   */
  AVOIDS_SLOW_ACTIVES,

  /**
   * Whether all replicas forward new requests while one of them is late. Otherwise a leader could
   * ignore one replica, and serve the others.
   */
  FORWARDS_FOR_THE_LATE,

  /**
   * Whether a replica complains about those that it has waited for. Otherwise f faults can cost one
   * timeout for each set of f + 1 replicas.
   */
  SKIPS_SILENT_ACTIVES,

  /**
   * Whether the leader decides an entry alone only if its rings or marks of this epoch have all
   * earlier ones at a quorum. Otherwise the next epoch's readers stop at a gap before that entry.
   */
  DECIDES_WITHOUT_GAPS,

  /**
   * Whether a replica enters an epoch only when a quorum of the memories has reached it. A liar can
   * raise a single memory. If that one crashes, the replica would stay alone in its epoch for good.
   */
  ENTERS_WITH_A_QUORUM,

  /**
   * Whether two quorums share b + 1 memories. Otherwise they may share only liars, which hide a
   * decision.
   */
  COUNTS_QUORUMS,

  /**
   * Whether an epoch needs the word of b + 1 memories. Otherwise a lying memory ends every epoch.
   */
  DOUBTS_SINGLE_MEMORIES,

  /**
   * Whether a restarted replica uses an epoch that only one memory reports. Otherwise it signs
   * twice in that epoch.
   */
  USES_THE_HIGHEST_EPOCH,

  /**
   * Whether a replica checks the certificate of its own mark. Otherwise a lying memory makes it
   * decide any proposal.
   */
  VERIFIES_ITS_MARK,

  /** Whether memories that may lie get only proven wishes. {@code SignedWishes} has the reason. */
  PROVES_WISHES,

  /** Whether the proof of a wish outlives a restart, as the wish at a memory does. */
  KEEPS_WISHES,

  /** Whether signed wishes are checked. Otherwise one liar ends every epoch. */
  VERIFIES_WISHES,

  /**
   * Whether the epochs for a memory's seat are limited. Otherwise a lying memory ends every epoch.
   */
  LIMITS_ROSTER_CHANGES,

  /**
   * Whether a repeated wish makes a replica ask the memories for their epoch. Otherwise idle
   * replicas can stay in an ended epoch, and one that lacks the last decision waits for ever.
   */
  CHECKS_REPEATED_WISHES,

  /** Whether the proof of a wish is repeated until its epoch is reached. Links lose messages. */
  REPEATS_WISHES,

  /**
   * Whether writes go to all memories while the fastest quorum keeps changing. Otherwise a lying
   * memory delays every other one.
   */
  AVOIDS_STALLING_MEMORIES,

  /**
   * Whether a replica whose wish waits for its disk fetches a missing state without the marks.
   * Otherwise each of the three waits for another.
   */
  FETCHES_FOR_ITS_WISH,

  /**
   * Whether a replica that differs shows its side before it stops. The others may need it as their
   * last proof.
   */
  LEAVES_EVIDENCE,

  /** Whether a replay must give the stored outcomes. Otherwise a new program changes the past. */
  CHECKS_REPLAYS,

  /**
   * Whether an own state is stored with the unstable checkpoints before it. Otherwise nobody can
   * sign those again, and the log stays at its limit.
   */
  STORES_UNSTABLE_STATES,

  /** Whether only an active can end its epoch by resigning. Otherwise one liar ends every epoch. */
  LETS_ONLY_ACTIVES_RESIGN,

  /** Whether only the administrator chooses a leader. Otherwise any client ends every epoch. */
  LETS_ONLY_THE_ADMINISTRATOR_CHOOSE,

  /**
   * Whether a client's session that has ended can never begin again. Replicas have forgotten which
   * of its requests were applied, and anybody who has seen one can send it again.
   */
  ENDS_SESSIONS_FOR_GOOD,

  /**
   * Whether a new session's number has a random part. Otherwise two processes that ask at once
   * share a session, and get each other's answers.
   */
  STEPS_AT_RANDOM,

  /** Whether the unanswered commands of an ended session fail. They may have taken effect. */
  FAILS_ENDED_COMMANDS,

  /**
   * Whether requests get higher numbers once session numbers are freed. Otherwise an old request
   * takes effect again, if the new key signs it or its key is given back.
   */
  RAISES_THE_BASE,

  /**
   * Whether the proof of a request is independent of the table of clients. Replicas in different
   * states must find the same entries of a leader valid. Otherwise a new epoch could drop an entry
   * that the leader has decided alone, because it comes from a client that the others do not know
   * yet.
   */
  PROVES_WITHOUT_THE_TABLE,

  /**
   * Whether a request is skipped unless the table of clients has its key. Anybody can sign a
   * request with a key of their own, and a Byzantine leader can order it.
   */
  SKIPS_STRANGERS,

  /**
   * Whether a question is answered only if the table has its key in the state that answers it. A
   * replica that is behind still knows a key that was removed.
   */
  READS_FOR_CLIENTS_ONLY,

  /**
   * Whether waiting requests are dropped when their key is removed. They are never applied, so the
   * replica would otherwise leave epoch after epoch.
   */
  DROPS_THE_REMOVED,

  /**
   * Whether only the administrator can change the table of clients. A Byzantine leader can order a
   * request that a correct replica would refuse.
   */
  CHANGES_CLIENTS_FOR_THE_ADMINISTRATOR,

  /**
   * Whether the number of a removed client is never used again. Its sessions are forgotten, so its
   * old requests would take effect again if its key got the same number.
   */
  USES_NUMBERS_ONCE,

  /**
   * Whether a client keeps its sessions when it gets a new key. Otherwise a request that has taken
   * effect unanswered would take effect again under the new key.
   */
  KEEPS_SESSIONS_WITH_A_NEW_KEY,

  /**
   * Whether a successor inherits the table of clients. Otherwise a key that was removed or replaced
   * would be valid again.
   */
  KEEPS_CLIENTS,

  /**
   * Whether kept results have a budget in bytes. Otherwise a sender that confirms no answers could
   * fill the state of every replica with a few small requests.
   */
  LIMITS_RESULTS,

  /**
   * Whether no request is applied after the one that ends the log. The successor begins with the
   * state at that place, so a later request would be answered and lost.
   */
  ENDS_FOR_GOOD,

  /**
   * Whether only the administrator can end the log. A Byzantine leader can order a request that a
   * correct replica would refuse.
   */
  ENDS_FOR_THE_ADMINISTRATOR,

  /**
   * Whether a log begins only with a state that names it as successor. An earlier state of its
   * predecessor is certified, too, and so is the end that names another successor.
   */
  BEGINS_WHERE_NAMED,

  /**
   * Whether clients keep their sessions in the successor. Otherwise a request that has taken effect
   * unanswered would take effect again there.
   */
  KEEPS_SESSIONS,

  /**
   * Whether a replica reports only decided histories to learners. A certificate proves no decision:
   * the next epoch may drop it, unless it is at a quorum of the memories.
   */
  REPORTS_ONLY_DECIDED,

  /**
   * Whether a learner checks each entry against the hash that f + 1 replicas report. The entry
   * itself comes from one replica, which may lie.
   */
  CHECKS_LEARNED_ENTRIES,

  /**
   * Whether a learner fetches only states that n − f replicas have signed. Otherwise one liar could
   * give it any state.
   */
  PROVES_LEARNED_STATES,

  /**
   * Whether a learner answers a request only when it has applied it. Otherwise its application
   * could read a state that lacks its own write.
   */
  ANSWERS_WHAT_IT_HAS_LEARNED,

  /**
   * Whether a learner fetches entries from another replica when one is slow or wrong. Otherwise a
   * liar could stop it.
   */
  LEAVES_SLOW_SOURCES,

  /**
   * Whether a replica serves a learner only while its key is in the table of clients. Otherwise a
   * removed learner would go on reading everything.
   */
  FEEDS_CLIENTS_ONLY,

  /**
   * Whether a learner's ticket counts only at the replica that it names. Otherwise a liar could use
   * its own copy to displace the learner's polls at all correct replicas.
   */
  CHECKS_TICKETS,

  /**
   * Whether the answers to learners have a quota. A poll is short and its answer is long, so a
   * learner could otherwise take up a replica's time.
   */
  LIMITS_LEARNERS
}
