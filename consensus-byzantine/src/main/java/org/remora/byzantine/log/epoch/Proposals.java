package org.remora.byzantine.log.epoch;

import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;

/**
 * Handles the entries that the current leader proposes, at a process that is not the leader. At
 * most one proposal is accepted for each index. A proposal contains an entry, and names the prefix
 * of the log that the entry extends. If this process already has that prefix, it appends the entry.
 * Otherwise the proposal waits until the prefix arrives.
 */
public final class Proposals extends ReplicaPart {
  private final EpochState epoch;
  private final History history;
  private final SignatureCollector signatures;
  private final Consumer<Node> listener;
  private final Runnable vote;
  private final TreeMap<Long, Message> waiting = new TreeMap<>();

  /** The accepted proposals of undecided entries, by index, to detect contradicting ones. */
  private final TreeMap<Long, LogHead> accepted = new TreeMap<>();

  /**
   * The proposals of one epoch.
   *
   * @param listener gets each history that a proposal has added
   * @param vote votes to leave the epoch
   */
  Proposals(
      Context context,
      EpochState epoch,
      History history,
      SignatureCollector signatures,
      Consumer<Node> listener,
      Runnable vote) {
    super(context);
    this.epoch = epoch;
    this.history = history;
    this.signatures = signatures;
    this.listener = listener;
    this.vote = vote;
  }

  /** The number of proposals that wait for earlier ones. */
  public int waiting() {
    return waiting.size();
  }

  /** Adds a proposal, and then those that were waiting for it. */
  public void add(Message proposal) {
    Message next = proposal;
    while (next != null && isAccepted(next)) {
      next = waiting.remove(next.index() + 1);
    }
  }

  private boolean isAccepted(Message proposal) {
    long index = proposal.index();
    long settled = epoch.settled();
    if (index <= history.decided().index || index > settled + 3L * config.ring()) {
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
    Node parent = history.find(proposal.hash());
    if (parent == null) {
      waiting.headMap(settled, true).clear();
      waiting.putIfAbsent(index, proposal);
    } else if (parent.index != index - 1) {
      peers.guilty(epoch.leader, Finding.Guilt.MALFORMED_MESSAGE);
    } else {
      accept(history.extend(parent, proposal.body()), proposal);
      return true;
    }
    return false;
  }

  private void accept(Node node, Message proposal) {
    LogHead head = new LogHead(epoch.number, node.index, node.hash);
    accepted.headMap(history.decided().index, true).clear();
    accepted.put(node.index, head);
    if (proposal.signature().length() > 0) { // A leader with a disk sends it later.
      signatures.add(epoch.leader, head, proposal.signature());
    }
    listener.accept(node);
  }

  /** More histories are held. Accepts the proposals that were waiting for them. */
  public void retry() {
    waiting.headMap(history.decided().index, true).clear();
    for (Message proposal : List.copyOf(waiting.values())) {
      if (history.find(proposal.hash()) != null && waiting.remove(proposal.index(), proposal)) {
        add(proposal);
      }
    }
  }

  /** Ends the epoch if the leader has signed two different histories for one index. */
  private void compare(LogHead known, Message proposal) {
    LogHead other =
        new LogHead(epoch.number, proposal.index(), History.hash(proposal.hash(), proposal.body()));
    if (!other.equals(known) && proofs.isSigned(epoch.leader, other, proposal.signature())) {
      peers.guilty(epoch.leader, Finding.Guilt.EQUIVOCATION);
      vote.run();
    }
  }
}
