package org.remora.byzantine.log;

import java.util.List;
import java.util.TreeMap;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.History.Node;

/**
 * Handles the entries that the current leader proposes, at a process that is not the leader. At
 * most one proposal is accepted for each index. A proposal contains an entry, and names the prefix
 * of the log that the entry extends. If this process already has that prefix, it appends the entry.
 * Otherwise the proposal waits until the prefix arrives.
 */
final class Proposals {
  private final Core core;
  private final Epoch epoch;
  private final TreeMap<Long, Message> waiting = new TreeMap<>();

  /** The accepted proposals of undecided entries, by index, to detect contradicting ones. */
  private final TreeMap<Long, LogHead> accepted = new TreeMap<>();

  Proposals(Core core, Epoch epoch) {
    this.core = core;
    this.epoch = epoch;
  }

  /** The number of proposals that wait for earlier ones. */
  int waiting() {
    return waiting.size();
  }

  /** Adds a proposal, and then those that were waiting for it. */
  void add(Message proposal) {
    Message next = proposal;
    while (next != null && isAccepted(next)) {
      next = waiting.remove(next.index() + 1);
    }
  }

  private boolean isAccepted(Message proposal) {
    long index = proposal.index();
    long settled = epoch.settled();
    if (index <= core.decided.index || index > settled + 3L * core.log.ring()) {
      return false; // Late, or so far ahead that catching up by the marks is faster.
    }
    LogHead known = accepted.get(index);
    if (known != null) {
      compare(known, proposal);
      return false;
    }
    if (index <= settled) {
      return false; // Late.
    }
    Node parent = core.history.find(proposal.hash());
    if (parent == null) {
      waiting.headMap(settled, true).clear();
      waiting.putIfAbsent(index, proposal);
    } else if (parent.index != index - 1) {
      core.guilty(epoch.leader, Finding.Guilt.MALFORMED_MESSAGE);
    } else {
      accept(core.history.extend(parent, proposal.body()), proposal);
      return true;
    }
    return false;
  }

  private void accept(Node node, Message proposal) {
    LogHead head = new LogHead(epoch.number, node.index, node.hash);
    accepted.headMap(core.decided.index, true).clear();
    accepted.put(node.index, head);
    epoch.signatures.add(epoch.leader, head, proposal.signature());
    core.timer.expects(node.index);
    if (epoch.cosigner != null) {
      epoch.cosigner.accepted(node);
    }
    core.commits.count();
  }

  /** More histories are held. Accepts the proposals that were waiting for them. */
  void retry() {
    waiting.headMap(core.decided.index, true).clear();
    for (Message proposal : List.copyOf(waiting.values())) {
      if (core.history.find(proposal.hash()) != null
          && waiting.remove(proposal.index(), proposal)) {
        add(proposal);
      }
    }
  }

  /** Ends the epoch if the leader has signed two different histories for one index. */
  private void compare(LogHead known, Message proposal) {
    LogHead other =
        new LogHead(epoch.number, proposal.index(), History.hash(proposal.hash(), proposal.body()));
    if (!other.equals(known) && core.proofs.isSigned(epoch.leader, other, proposal.signature())) {
      core.guilty(epoch.leader, Finding.Guilt.EQUIVOCATION);
      core.votes.leave();
    }
  }
}
