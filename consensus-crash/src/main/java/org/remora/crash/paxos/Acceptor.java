package org.remora.crash.paxos;

/**
 * The acceptor of Paxos. It promises to accept no proposal below the highest number that it was
 * asked to prepare. It remembers the last proposal that it accepted.
 */
final class Acceptor {
  private Slot slot = Slot.NONE;

  /** The answer to a proposer's message. */
  PaxosMessage answer(PaxosMessage message) {
    long proposal = message.proposal();
    // Accepting below a promise could complete a quorum for a value that the promised proposer has
    // already looked for and not found.
    if (proposal < slot.minProposal()) {
      return new PaxosMessage.Rejected(proposal, slot);
    }
    if (message instanceof PaxosMessage.Prepare) {
      slot = new Slot(proposal, slot.acceptedProposal(), slot.value());
      return new PaxosMessage.Promise(proposal, slot);
    }
    slot = Slot.accepted(proposal, message.slot().value());
    return new PaxosMessage.Accepted(proposal);
  }
}
