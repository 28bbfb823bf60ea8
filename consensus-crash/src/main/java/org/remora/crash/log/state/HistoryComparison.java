package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.Membership;
import org.remora.memory.LogIdentity;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Compares this replica's {@link History} with those of the others. Correct replicas of one log
 * never differ. But stores get mixed up, and disks go back in ways that no member can notice.
 *
 * <pre>
 * after new entries, at most once per period: send (log, last entry, hash) to the other replicas
 * on such a message:
 *   if it names another log: ignore its sender from now on
 *   else compare the hashes, now or when this replica has applied that entry
 *   if they differ: exchange all kept hashes to find the entry, and ask all replicas
 * stop if most replicas differ from this one
 * after a wait for the answers, also stop if those that differ outnumber those that agree,
 *   or are as many and include the leader
 * on a fetched snapshot, with its sender's hash after this replica's last entry if known:
 *   if the hashes are equal: install it
 *   if they differ, or the wait for the answers is not over: do not
 *   else install it, and keep the replaced files for the operator
 * </pre>
 *
 * <p>So one wrong replica does not stop two that agree, even if it leads. A replica does not take
 * back the answers that it gave before it stopped, and keeps its store for the operator.
 */
public final class HistoryComparison {
  /** The replica, as far as this part needs it. */
  public interface Owner {
    /** The last known leader; 0 for none. */
    int leader();

    /** Stops this replica, and logs the reason and the cure. */
    void refuse(String why, String cure);
  }

  /** How many periods a replica that has found a difference waits for the others' answers. */
  private static final int PERIODS_TO_ANSWER = 10;

  private static final long NEVER = Long.MAX_VALUE;

  private final LogContext core;
  private final Owner owner;
  private final ReplicatedState state;
  private final History history;
  private final List<Peer> peers = new ArrayList<>();

  /** The lowest entry that a {@link Peer#ahead} waits for. */
  private long awaited = NEVER;

  private boolean timerSet;

  /** The last entry that was reported to all. */
  private long reported;

  /** For how many periods a difference has been known. */
  private int disputed;

  /** The results of the comparisons with one other replica. */
  private static final class Peer {
    final int number;

    /** The last entry up to which the histories were found equal. */
    long agrees;

    /** The lowest entry at which they were found to differ. */
    long differs = NEVER;

    /** Whether they are equal just before that entry. */
    boolean exact;

    /** Its newest report. */
    LogMessage.@Nullable History last;

    /** Its oldest report on an entry that this replica has not applied yet. */
    LogMessage.@Nullable History ahead;

    /** Whether one of its messages was ignored in this period. */
    boolean ignored;

    Peer(int number) {
      this.number = number;
    }
  }

  /** Sends nothing before {@link #start}. */
  public HistoryComparison(LogContext core, Owner owner, ReplicatedState state) {
    this.core = core;
    this.owner = owner;
    this.state = state;
    history = state.history();
    grow();
  }

  /** Makes room for all processes that there are now. */
  public void grow() {
    for (int p = peers.size() + 1; p <= core.process().processes(); p++) {
      peers.add(new Peer(p));
    }
  }

  /** Compares the stored state, before this replica sends any other message. */
  public void start() {
    if (isOn()) {
      reported = core.decided();
      core.broadcast(report(true, false));
      later();
    }
  }

  /** An entry was applied, or a snapshot installed. */
  public void advanced() {
    if (core.decided() >= awaited) {
      awaited = NEVER;
      for (Peer peer : peers) {
        LogMessage.History report = peer.ahead;
        peer.ahead = null;
        if (report != null) {
          compare(peer, report);
        }
      }
    }
    if (history.isTimeToRetain()) {
      for (Peer peer : peers) {
        if (peer.last != null) {
          history.retainFor(peer.number, peer.last.last());
        }
      }
    }
    later();
  }

  /**
   * Whether another replica's snapshot may replace this history now.
   *
   * @param theirs the history in that snapshot; empty if it has none
   */
  public boolean admitsSnapshot(int from, Value theirs) {
    if (!isOn() || !core.rules().comparesBeforeInstalling() || history.leadsTo(theirs)) {
      return true;
    }
    History.Point point = History.pointIn(theirs);
    History.Point own = point == null ? null : history.find(point.index());
    if (own != null && !own.equals(point)) {
      differs(peers.get(from - 1), own.index(), false);
      return false;
    }
    // The wait is bounded, because a replica that differs may have stopped for good.
    if (count(peer -> peer.differs != NEVER) > 0 && disputed < PERIODS_TO_ANSWER) {
      return false;
    }
    // A verdict on the replaced history would bar a store that no longer has it.
    peers.forEach(peer -> peer.differs = NEVER);
    return true;
  }

  /** Stops this replica if most members of its group belong to other logs. */
  public void checkIdentity() {
    LogIdentity identity = state.identity();
    if (identity.isOutvoted() && core.rules().refusesOtherLogs()) {
      owner.refuse(
          "it belongs to " + LogIdentity.describe(identity.value()) + ", but " + identity.others(),
          "Its store is unchanged. Check the addresses in the group file. To join the others,"
              + " move this member's stores away, and start it again");
    }
  }

  /** Whether a replica's messages must have no effect, because it belongs to another log. */
  public boolean ignores(int from) {
    if (!state.identity().isForeign(from) || !core.rules().refusesOtherLogs()) {
      return false;
    }
    peers.get(from - 1).ignored = true; // it is asked again: it may have restarted without a store
    later();
    return true;
  }

  /**
   * The identity that the leader is to give the log now; 0 if it has one, or must wait.
   *
   * <p>A log of an earlier release is named only after all other replicas have reported that it has
   * no name. A snapshot from that release may have hidden the naming entry from this replica, and a
   * second name would split the group.
   *
   * @param incarnations of the memories that answer
   */
  public long nameToGive(List<Long> incarnations) {
    if (history.log() != 0 || incarnations.stream().allMatch(incarnation -> incarnation == 0)) {
      return 0;
    }
    if (core.decided() > 0 && count(peer -> !lacksName(peer)) > 0) {
      return 0;
    }
    long known = state.identity().value();
    return LogIdentity.isLog(known) ? known : History.identity(known, incarnations);
  }

  private boolean lacksName(Peer peer) {
    LogMessage.History report = peer.last;
    return report != null && report.log() == 0 && report.last() >= history.restoredAt();
  }

  /**
   * For each process, the last entry up to which its history was found equal to this one. Empty
   * while this replica has no hash to compare.
   */
  public List<Long> agreedUpTo() {
    return isOn() && history.isComplete()
        ? peers.stream().map(peer -> isSelf(peer) ? core.decided() : peer.agrees).toList()
        : List.of();
  }

  // ---- Reports.

  /**
   * Whether there is a history to report. Memories without incarnations live and end with the
   * replicas' JVM, and a log on them has no identity.
   */
  private boolean isOn() {
    return Membership.isNamed(core.configuration());
  }

  private LogMessage.History report(boolean asks, boolean all) {
    Configuration members = core.configuration();
    return new LogMessage.History(
        history.log(),
        core.decided(),
        members.index(),
        History.digest(members.incarnations()),
        asks,
        history.isComplete() ? history.from(all ? history.first() : core.decided()) : List.of());
  }

  private void later() {
    if (!timerSet && isOn() && peers.size() > 1) {
      timerSet = true;
      core.after(core.settings().timing().silenceNanos(), this::tick);
    }
  }

  private void tick() {
    timerSet = false;
    disputed = count(peer -> peer.differs != NEVER) == 0 ? 0 : disputed + 1;
    boolean asks = history.log() == 0 || !history.isComplete() || disputed > 0;
    if (asks || core.decided() > reported) {
      reported = core.decided();
      core.broadcast(report(asks, false));
    }
    for (Peer peer : peers) {
      if (peer.ignored) {
        peer.ignored = false;
        core.send(peer.number, report(true, false));
      }
    }
    if (asks) {
      later();
    }
    judge();
  }

  /** Another replica reports its history. */
  public void received(int from, LogMessage.History report) {
    Peer peer = peers.get(from - 1);
    peer.last = report;
    if (report.last() < peer.differs) {
      peer.differs = NEVER; // it has restarted without that history
    }
    state.identity().metProcess(from, report.log(), core.process().clock().now());
    if (!core.isClosed() && !state.identity().isForeign(from)) {
      compare(peer, report);
    }
    if (report.asks()) {
      core.send(from, report(false, false));
      if (!state.identity().isForeign(from)) {
        state.divergence().failures.repeatFor(from); // A replica asks when it starts.
      }
    }
    checkIdentity();
  }

  private void compare(Peer peer, LogMessage.History report) {
    Configuration members = core.configuration();
    if (report.members() <= core.decided()
        && members.index() <= report.last()
        && report.incarnations() != History.digest(members.incarnations())) {
      // Each has applied the other's last change of members. This needs no hash, so it also finds a
      // foreign store of an earlier release.
      differs(peer, Math.max(members.index(), report.members()), false);
      return;
    }
    if (report.hashes().isEmpty()) {
      return;
    }
    if (report.last() > core.decided()) {
      peer.ahead = peer.ahead == null ? report : peer.ahead;
      awaited = Math.min(awaited, peer.ahead.last());
    }
    long first = report.last() - report.hashes().size() + 1;
    long from = Math.max(first, history.first());
    long to = Math.min(report.last(), core.decided());
    if (from > to) {
      return;
    }
    if (!history.isComplete()) {
      history.complete(report.log(), to, report.hashes().get((int) (to - first)));
      state.checkLog();
    }
    for (long index = from; index <= to; index++) {
      if (history.at(index) != report.hashes().get((int) (index - first))) {
        differs(peer, index, index > from);
        return;
      }
    }
    peer.agrees = Math.max(peer.agrees, to);
    if (to >= peer.differs) {
      peer.differs = NEVER; // a snapshot has replaced one of the two histories
    }
  }

  private void differs(Peer peer, long index, boolean exact) {
    boolean known = peer.differs != NEVER;
    if (index < peer.differs || (index == peer.differs && exact)) {
      peer.differs = index;
      peer.exact = exact || index == 1;
    }
    peer.agrees = Math.min(peer.agrees, index - 1);
    if (!known) {
      core.send(peer.number, report(true, true));
      core.broadcast(report(true, false));
      later();
    }
  }

  // ---- The verdict. It waits for a tick, so that the kept hashes can arrive and name the entry.

  private void judge() {
    if (disputed < 2 || !core.rules().comparesHistories()) {
      return;
    }
    List<Peer> differing = others().stream().filter(peer -> peer.differs != NEVER).toList();
    Peer latest = differing.get(0);
    for (Peer peer : differing) {
      latest = peer.differs > latest.differs ? peer : latest;
    }
    long index = latest.differs;
    int agreeing = 1 + count(peer -> peer.differs == NEVER && peer.agrees >= index);
    boolean withLeader = differing.stream().anyMatch(peer -> peer.number == owner.leader());
    if (2 * differing.size() > core.configuration().replicas().size()
        || (disputed >= PERIODS_TO_ANSWER && differing.size() + (withLeader ? 1 : 0) > agreeing)) {
      String why =
          "its history differs from that of replicas %s from entry %d on%s"
              .formatted(
                  ProcessSet.of(differing.stream().mapToInt(peer -> peer.number).toArray()),
                  index,
                  latest.exact ? "" : ", or from an earlier one");
      state.keeper().bar(why);
      owner.refuse(
          why,
          "Its store is kept, and may hold commands that the others have lost: keep it. To"
              + " join the others, move the store away, and start this replica again");
    }
  }

  private boolean isSelf(Peer peer) {
    return peer.number == core.process().self();
  }

  private List<Peer> others() {
    ProcessSet members = core.configuration().replicas();
    return peers.stream().filter(peer -> !isSelf(peer) && members.contains(peer.number)).toList();
  }

  /** Counts the other member replicas that meet a condition. */
  private int count(Predicate<Peer> condition) {
    return (int) others().stream().filter(condition).count();
  }
}
