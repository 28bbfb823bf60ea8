package org.remora.crash.hybrid;

import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Plan;
import org.remora.crash.hybrid.RelayTree.Census;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The messages of a {@link SequenceProcess} along its {@link RelayTree}. Each has the sender's
 * whole state, and is repeated at each beat. So messages may be lost, repeated or late, and the
 * tree may change at any time.
 *
 * <pre>
 * all      kind, plan
 * REQUEST  state, the index up to which votes are wide, the root's numbers of processes and voters
 * REPORT   state, tally, holders, is attached, gathered tag, [oldest proposal], [census]
 * state    the last decision, the complete index, the stable index, [the current vote]
 * </pre>
 */
final class Relay {
  // DecisionExchange has the kinds 4 and 5.
  private static final int REQUEST = 6;
  private static final int REPORT = 7;
  private static final int PROBE = 8;
  private static final int ALIVE = 9;

  /** A relay waits for this part of a timeout before it reports only some of its votes. */
  private static final int GATHERINGS_PER_TIMEOUT = 8;

  final RelayTree tree;

  private final SequenceProcess rounds;
  private final DecisionExchange decisions;
  private final Links links;
  private final Clock clock;
  private final Plan plan;

  private Census own = Census.EMPTY;
  private Census subtree = Census.EMPTY;
  private boolean isSubtreeStale;

  // The census of the whole tree.
  private int processes;
  private int voters;

  // The contents of the last request, and of the last report.
  private Progress requested = new Progress(0, 0, 0);
  private long reportedTag;
  private int reportedVotes;
  private long reportedProposal;

  /** The last phase in which the whole subtree has voted. */
  private long gatheredTag;

  // Whether the next tick must send a request or a report, because a census has changed.
  private boolean owesRequest;
  private boolean owesCensus;

  private Clock.@Nullable Timer gathering;

  /** The part of the state whose changes the children need at once. */
  private record Progress(long last, long tag, long wideUntil) {}

  Relay(
      SequenceProcess rounds,
      DecisionExchange decisions,
      ProcessContext process,
      Links links,
      Plan plan) {
    this.rounds = rounds;
    this.decisions = decisions;
    this.links = links;
    this.plan = plan;
    clock = process.clock();
    tree = new RelayTree(process.self(), plan, links);
  }

  int processes() {
    return processes;
  }

  int voters() {
    return voters;
  }

  void start() {
    report(true);
  }

  /** Repairs the tree, and repeats the state if a beat is due or the census has changed. */
  void tick() {
    isSubtreeStale |= tree.tick(header(PROBE).toValue());
    count();
    if ((owesCensus && !tree.isRoot()) || tree.beats()) {
      report(true);
    }
    if (owesRequest || tree.beats()) {
      requestFromAll();
    }
  }

  /**
   * Updates the census. It precedes each report and request, so a process that has a decision also
   * sees its voters.
   */
  private void count() {
    Census alone = rounds.census();
    if (isSubtreeStale || !alone.equals(own)) {
      Census before = subtree;
      own = alone;
      subtree =
          tree.children.values().stream().map(child -> child.census).reduce(own, Census::plus);
      isSubtreeStale = false;
      owesCensus |= !subtree.equals(before);
    }
    if (!tree.isAttached()) {
      counted(subtree.processes().size(), subtree.voters().size());
    }
  }

  private void counted(int allProcesses, int allVoters) {
    owesRequest |= allProcesses != processes || allVoters != voters;
    processes = allProcesses;
    voters = allVoters;
  }

  /**
   * Passes on what has changed. A calm phase takes one report, when all votes of the subtree are
   * there.
   */
  void flush() {
    if (!progress().equals(requested)) {
      requestFromAll();
    }
    if (tree.isRoot()) {
      return;
    }
    long tag = rounds.tag();
    Proposal oldest = rounds.oldestProposal();
    if ((oldest != null && oldest.id != reportedProposal) || (tag > gatheredTag && isGathered())) {
      report(false);
    } else if (gathering == null && (tag > reportedTag || rounds.tally.size() > reportedVotes)) {
      gathering =
          clock.after(
              Math.max(1, plan.timeoutNanos() / GATHERINGS_PER_TIMEOUT), () -> report(false));
    }
  }

  private boolean isGathered() {
    return rounds.hasVoted()
        && tree.children.values().stream().allMatch(child -> child.tag >= rounds.tag());
  }

  private Progress progress() {
    return new Progress(decisions.last().index(), rounds.tag(), rounds.wideUntil);
  }

  private void requestFromAll() {
    count();
    requested = progress();
    owesRequest = false;
    if (!tree.children.isEmpty()) {
      Value request = request();
      tree.children.keySet().forEach(child -> links.send(child, request));
    }
  }

  private Value request() {
    return state(REQUEST).putLong(rounds.wideUntil).putInt(processes).putInt(voters).toValue();
  }

  private void report(boolean withCensus) {
    if (gathering != null) {
      gathering.cancel();
      gathering = null;
    }
    count();
    if (tree.parent() == 0) {
      return;
    }
    Proposal oldest = rounds.oldestProposal();
    reportedProposal = oldest == null ? 0 : oldest.id;
    reportedVotes = rounds.tally.size();
    gatheredTag = isGathered() ? Math.max(gatheredTag, rounds.tag()) : gatheredTag;
    reportedTag = rounds.tag();
    ValueWriter out = decisions.holders().put(rounds.tally.put(state(REPORT)));
    out.putByte(tree.isAttached() ? 1 : 0).putLong(gatheredTag).putByte(oldest == null ? 0 : 1);
    if (oldest != null) {
      oldest.put(out);
    }
    if (withCensus || owesCensus) {
      owesCensus = false;
      subtree.voters().put(subtree.processes().put(out));
    }
    links.send(tree.parent(), out.toValue());
  }

  private ValueWriter header(int kind) {
    return new ValueWriter().putByte(kind).putLong(plan.id());
  }

  private ValueWriter state(int kind) {
    Vote vote = rounds.current;
    ValueWriter out =
        decisions
            .last()
            .put(header(kind))
            .putLong(decisions.complete())
            .putLong(decisions.stable());
    return vote == null ? out.putByte(0) : vote.put(out.putByte(1));
  }

  void received(int from, Value message) {
    ValueReader in = new ValueReader(message);
    int kind = in.takeByte();
    if (kind < REQUEST || kind > ALIVE) {
      decisions.received(from, kind, in);
    } else if (in.takeLong() != plan.id()) {
      decisions.compareWith(from); // One of the two lacks a change of plan.
    } else if (kind == PROBE) {
      links.send(from, header(ALIVE).toValue());
    } else if (kind != ALIVE) {
      receivedState(from, kind, in);
    } else if (tree.heardFromAbove(from, false)) {
      report(true);
    }
  }

  private void receivedState(int from, int kind, ValueReader in) {
    Entry last = Entry.take(in);
    long complete = in.takeLong();
    decisions.raiseStable(in.takeLong());
    Vote vote = in.takeByte() == 0 ? null : Vote.take(in);
    boolean isCurrent = vote != null && rounds.see(from, vote);
    decisions.shown(from, last, complete);
    if (kind == REQUEST) {
      receivedRequest(from, in);
      return;
    }
    Tally votes = Tally.take(in, rounds.rules);
    if (isCurrent) {
      rounds.tally.add(votes);
    }
    decisions.addHolders(last.index(), NodeSet.take(in));
    if (in.takeByte() == 0 || !tree.children.containsKey(from)) {
      links.send(from, request());
    }
    receivedReport(tree.heardFromBelow(from), in);
  }

  private void receivedRequest(int from, ValueReader in) {
    rounds.widen(in.takeLong());
    if (tree.heardFromAbove(from, true)) {
      report(true);
    }
    if (from == tree.parent()) {
      counted(in.takeInt(), in.takeInt());
    }
  }

  private void receivedReport(RelayTree.Child child, ValueReader in) {
    child.tag = Math.max(child.tag, in.takeLong());
    child.proposal = in.takeByte() == 0 ? child.proposal : Proposal.take(in);
    if (!in.isAtEnd()) {
      Census census = new Census(NodeSet.take(in), NodeSet.take(in));
      isSubtreeStale |= !census.equals(child.census);
      child.census = census;
    }
  }
}
