package org.remora.byzantine.log.rules;

/** The part of the {@link ByzantineLogRules} about clients, successors and learners. */
public abstract class ClientRules {
  ClientRules() {}

  /**
   * How many replicas must give a client the same answer: f + 1. Only then is one of them correct.
   */
  public int equalAnswers(int faults) {
    return faults + 1;
  }

  /**
   * Whether a client's session that has ended can never begin again. Replicas have forgotten which
   * of its requests were applied, and anybody who has seen one can send it again.
   */
  public boolean endsSessionsForGood() {
    return true;
  }

  /** The equal answers that name a client's highest session. One liar could use up the numbers. */
  public int equalNumbers(int faults) {
    return faults + 1;
  }

  /**
   * Whether a new session's number has a random part. Otherwise two processes that ask at once
   * share a session, and get each other's answers.
   */
  public boolean stepsAtRandom() {
    return true;
  }

  /** Whether the unanswered commands of an ended session fail. They may have taken effect. */
  public boolean failsEndedCommands() {
    return true;
  }

  /**
   * Whether requests get higher numbers once session numbers are freed. Otherwise an old request
   * takes effect again, if the new key signs it or its key is given back.
   */
  public boolean raisesTheBase() {
    return true;
  }

  /**
   * Whether the proof of a request is independent of the table of clients. Replicas in different
   * states must find the same entries of a leader valid. Otherwise a new epoch could drop an entry
   * that the leader has decided alone, because it comes from a client that the others do not know
   * yet.
   */
  public boolean provesWithoutTheTable() {
    return true;
  }

  /**
   * Whether a request is skipped unless the table of clients has its key. Anybody can sign a
   * request with a key of their own, and a Byzantine leader can order it.
   */
  public boolean skipsStrangers() {
    return true;
  }

  /**
   * Whether a question is answered only if the table has its key in the state that answers it. A
   * replica that is behind still knows a key that was removed.
   */
  public boolean readsForClientsOnly() {
    return true;
  }

  /**
   * Whether waiting requests are dropped when their key is removed. They are never applied, so the
   * replica would otherwise leave epoch after epoch.
   */
  public boolean dropsTheRemoved() {
    return true;
  }

  /**
   * Whether only the administrator can change the table of clients. A Byzantine leader can order a
   * request that a correct replica would refuse.
   */
  public boolean changesClientsForTheAdministrator() {
    return true;
  }

  /**
   * Whether the number of a removed client is never used again. Its sessions are forgotten, so its
   * old requests would take effect again if its key got the same number.
   */
  public boolean usesNumbersOnce() {
    return true;
  }

  /**
   * Whether a client keeps its sessions when it gets a new key. Otherwise a request that has taken
   * effect unanswered would take effect again under the new key.
   */
  public boolean keepsSessionsWithANewKey() {
    return true;
  }

  /**
   * Whether a successor inherits the table of clients. Otherwise a key that was removed or replaced
   * would be valid again.
   */
  public boolean keepsClients() {
    return true;
  }

  /**
   * Whether kept results have a budget in bytes. Otherwise a sender that confirms no answers could
   * fill the state of every replica with a few small requests.
   */
  public boolean limitsResults() {
    return true;
  }

  /**
   * Whether no request is applied after the one that ends the log. The successor begins with the
   * state at that place, so a later request would be answered and lost.
   */
  public boolean endsForGood() {
    return true;
  }

  /**
   * Whether only the administrator can end the log. A Byzantine leader can order a request that a
   * correct replica would refuse.
   */
  public boolean endsForTheAdministrator() {
    return true;
  }

  /**
   * Whether a replica answers no reads once it has applied the end of the log. The successor may
   * have changed the state since.
   */
  public boolean leavesReadsToTheSuccessor() {
    return true;
  }

  /**
   * Whether a log begins only with a state that names it as successor. An earlier state of its
   * predecessor is certified, too, and so is the end that names another successor.
   */
  public boolean beginsWhereNamed() {
    return true;
  }

  /**
   * Whether clients keep their sessions in the successor. Otherwise a request that has taken effect
   * unanswered would take effect again there.
   */
  public boolean keepsSessions() {
    return true;
  }

  /**
   * How many replicas must report a decision to a learner: f + 1. Only then is one of them correct.
   */
  public int reportsOfADecision(int faults) {
    return faults + 1;
  }

  /**
   * Whether a replica reports only decided histories to learners. A certificate proves no decision:
   * the next epoch may drop it, unless it is at a quorum of the memories.
   */
  public boolean reportsOnlyDecided() {
    return true;
  }

  /**
   * Whether a learner checks each entry against the hash that f + 1 replicas report. The entry
   * itself comes from one replica, which may lie.
   */
  public boolean checksLearnedEntries() {
    return true;
  }

  /**
   * Whether a learner fetches only states that n − f replicas have signed. Otherwise one liar could
   * give it any state.
   */
  public boolean provesLearnedStates() {
    return true;
  }

  /**
   * Whether a learner answers a request only when it has applied it. Otherwise its application
   * could read a state that lacks its own write.
   */
  public boolean answersWhatItHasLearned() {
    return true;
  }

  /**
   * Whether a learner fetches entries from another replica when one is slow or wrong. Otherwise a
   * liar could stop it.
   */
  public boolean leavesSlowSources() {
    return true;
  }

  /**
   * Whether a replica serves a learner only while its key is in the table of clients. Otherwise a
   * removed learner would go on reading everything.
   */
  public boolean feedsClientsOnly() {
    return true;
  }

  /**
   * Whether a learner's ticket counts only at the replica that it names. Otherwise a liar could use
   * its own copy to displace the learner's polls at all correct replicas.
   */
  public boolean checksTickets() {
    return true;
  }

  /**
   * Whether the answers to learners have a quota. A poll is short and its answer is long, so a
   * learner could otherwise take up a replica's time.
   */
  public boolean limitsLearners() {
    return true;
  }
}
