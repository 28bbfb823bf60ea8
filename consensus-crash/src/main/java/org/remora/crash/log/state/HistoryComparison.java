package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.Membership;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;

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
 * while the history differs from a member's:
 *   if a majority of the members has this history: go on
 *   else if a majority has one other history: bar the store, and stop
 *   else it is a tie: answer no client, do not lead, hand no entry or state to anybody, and ask
 *     again; note the tie in the store, so that it outlasts a restart
 * on a fetched snapshot, with its sender's hash after this replica's last entry if known:
 *   if the hashes are equal: install it
 *   if they differ, or the wait for the answers is not over: do not
 *   else install it, and keep the replaced files for the operator
 * </pre>
 *
 * <p>So one wrong replica does not stop two that agree, even if it leads. The leadership proves
 * nothing: the leader may be the replica that has missed answered commands. At a tie a replica
 * still follows the log, because hashes are comparable only at the same entry. A replica does not
 * take back the answers that it gave before it found the difference.
 */
public final class HistoryComparison {
  /** The replica, as far as this part needs it. */
  public interface Owner {
    /** {@link HistoryComparison#tie} has changed, perhaps in the middle of an entry. */
    void tieChanged();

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

  private String tie = "";

  /** The store's note of the tie: {@code replica:entry} for each opponent, with spaces between. */
  private String note = "";

  /** The results of the comparisons with one other replica. */
  private static final class Peer {
    final int number;

    /** The last entry up to which the histories were found equal. */
    long agrees;

    /** The lowest entry at which they were found to differ. */
    long differs = NEVER;

    /** Whether they are equal just before that entry. */
    boolean exact;

    /**
     * Its hash less this replica's, at the last comparison that found a difference; 0 if unknown.
     * The hash is a sum, so replicas with one history have one distance, even at different entries
     * after the last one that differs.
     */
    long distance;

    /** Whether a majority has confirmed this history against it. New members do not undo that. */
    boolean outvoted;

    /** Its newest report. */
    LogMessage.@Nullable History last;

    /** Its oldest report on an entry that this replica has not applied yet. */
    LogMessage.@Nullable History ahead;

    /** Whether one of its messages was ignored in this period. */
    boolean ignored;

    Peer(int number) {
      this.number = number;
    }

    boolean isDifferent() {
      return differs != NEVER;
    }

    void forgetDifference() {
      differs = NEVER;
      distance = 0;
      outvoted = false;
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
    note = state.keeper().tie();
    if (isOn()) {
      resumeTie();
      reported = core.decided();
      core.broadcast(report(true));
      later();
    }
    weigh();
  }

  /** Without this, a restarted replica would serve until it met its opponent again. */
  private void resumeTie() {
    boolean isIntact = note.matches("(\\d{1,4}:\\d{1,18}( |$))*");
    for (Peer peer : others()) {
      String prefix = peer.number + ":";
      for (String word : note.split(" ", -1)) {
        if (!isIntact) {
          peer.differs = core.decided(); // Each replica that agrees refutes this.
        } else if (word.startsWith(prefix)) {
          // A crash may have cost this replica its last entries.
          peer.differs = Math.min(core.decided(), Long.parseLong(word.substring(prefix.length())));
        }
      }
    }
  }

  /** Why this replica must not serve or lead until more members agree with it; else empty. */
  public String tie() {
    return tie;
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
      weigh();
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
   * @param theirs the history in that snapshot
   */
  public boolean admitsSnapshot(int from, Value theirs) {
    if (!isOn() || !core.rules().comparesBeforeInstalling()) {
      return true;
    }
    boolean admits = compareSnapshot(peers.get(from - 1), theirs);
    weigh();
    return admits;
  }

  private boolean compareSnapshot(Peer sender, Value theirs) {
    History.Point point = History.pointIn(theirs);
    if (point != null && !compareAt(sender, point)) {
      return false;
    } else if (history.leadsTo(theirs)) {
      return true;
    }
    // The wait is bounded, because a replica that differs may have stopped for good. The snapshot
    // of an opponent must not end a tie.
    if (sender.isDifferent() || (count(Peer::isDifferent) > 0 && disputed < PERIODS_TO_ANSWER)) {
      return false;
    }
    // A verdict on the replaced history would bar a store that no longer has it.
    peers.forEach(Peer::forgetDifference);
    return true;
  }

  /** Stops this replica if most members of its group belong to other logs. */
  public void checkIdentity() {
    LogIdentity identity = state.identity();
    if (identity.isOutvoted() && core.rules().refusesOtherLogs()) {
      owner.refuse(
          "it belongs to " + LogIdentity.describe(identity.value()) + ", but " + identity.others(),
          "Check the addresses in the group file. Its stores are unchanged, and may be the"
              + " only copy of their log. To join the others, move them to a safe place, and start"
              + " this member again");
    }
  }

  /** Whether a message must have no effect, because its sender has another log or history. */
  public boolean ignores(int from, LogMessage message) {
    if (message instanceof LogMessage.History) {
      return false;
    }
    if (peers.get(from - 1).isDifferent() && core.rules().waitsAtTie()) {
      // Its entries do not fit this state, and its outcomes would look like a bug of the program.
      // It may still fetch: a snapshot can be its only way to learn of the difference. Its
      // markers and pings change nothing here.
      return switch (message) {
        case LogMessage.Fetch _, LogMessage.FetchMarker _, LogMessage.KeepSnapshot _ -> false;
        case LogMessage.RequestMarker _, LogMessage.Ping _, LogMessage.ProgressAsk _ -> false;
        default -> true;
      };
    }
    return isOfOtherLog(from);
  }

  private boolean isOfOtherLog(int from) {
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
   * <p>A log that has entries but no name, as releases 0.1 and 0.2 stored it, is named only after
   * all other replicas have reported that it has none. Naming takes a decided entry, so no
   * migration can do it. A stored snapshot without a history may have hidden the naming entry from
   * this replica, and a second name would split the group.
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

  private LogMessage.History report(boolean asks) {
    return report(asks, core.decided());
  }

  /** A report with the hashes from a kept entry on. */
  private LogMessage.History report(boolean asks, long from) {
    Configuration members = core.configuration();
    return new LogMessage.History(
        history.log(),
        core.decided(),
        members.index(),
        History.digest(members.incarnations()),
        asks,
        history.isComplete() ? history.from(from) : List.of());
  }

  private void later() {
    if (!timerSet && isOn() && peers.size() > 1) {
      timerSet = true;
      core.after(core.settings().timing().silenceNanos(), this::tick);
    }
  }

  private void tick() {
    timerSet = false;
    disputed = count(Peer::isDifferent) == 0 ? 0 : disputed + 1;
    boolean asks = history.log() == 0 || !history.isComplete() || disputed > 0;
    if (asks || core.decided() > reported) {
      reported = core.decided();
      core.broadcast(report(asks));
    }
    for (Peer peer : peers) {
      if (peer.ignored) {
        peer.ignored = false;
        core.send(peer.number, report(true));
      }
    }
    if (asks) {
      later();
    }
    weigh();
    judge();
  }

  /** Another replica reports its history. */
  public void received(int from, LogMessage.History report) {
    Peer peer = peers.get(from - 1);
    peer.last = report;
    if (report.last() < peer.differs) {
      peer.forgetDifference(); // it has restarted without that history
    }
    state.identity().metProcess(from, report.log(), core.process().clock().now());
    if (!core.isClosed() && !state.identity().isForeign(from)) {
      compare(peer, report);
    }
    weigh();
    if (report.asks()) {
      // A replica that is behind can compare only at its own last entry, and at a tie it may stay
      // there.
      boolean isKept = report.last() > 0 && report.last() >= history.first();
      core.send(
          from, isKept ? report(false, Math.min(report.last(), core.decided())) : report(false));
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
      // foreign store that has none.
      differs(peer, Math.max(members.index(), report.members()), false);
      peer.distance = report.incarnations() - History.digest(members.incarnations());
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
      long hash = report.hashes().get(report.hashes().size() - 1);
      var _ = compareAt(peer, new History.Point(report.last(), hash));
      return;
    }
    if (!history.isComplete()) {
      history.complete(report.log(), to, report.hashes().get((int) (to - first)));
      state.checkLog();
    }
    for (long index = from; index <= to; index++) {
      if (history.at(index) != report.hashes().get((int) (index - first))) {
        differs(peer, index, index > from);
        peer.distance = report.hashes().get((int) (to - first)) - history.at(to);
        return;
      }
    }
    agrees(peer, to);
  }

  /** Compares one hash, if this replica has its own for that entry; false if they differ. */
  private boolean compareAt(Peer peer, History.Point theirs) {
    History.Point own = history.find(theirs.index());
    if (own == null) {
      return true;
    } else if (own.equals(theirs)) {
      agrees(peer, own.index());
      return true;
    }
    differs(peer, own.index(), false);
    peer.distance = theirs.hash() - own.hash();
    return false;
  }

  private void agrees(Peer peer, long index) {
    peer.agrees = Math.max(peer.agrees, index);
    if (index >= peer.differs) {
      peer.forgetDifference(); // a snapshot has replaced one of the two histories
    }
  }

  private void differs(Peer peer, long index, boolean exact) {
    boolean known = peer.isDifferent();
    if (index < peer.differs || (index == peer.differs && exact)) {
      peer.differs = index;
      peer.exact = exact || index == 1;
    }
    peer.agrees = Math.min(peer.agrees, index - 1);
    if (!known) {
      core.send(peer.number, report(true, history.first()));
      core.broadcast(report(true));
      later();
    }
  }

  // ---- The verdict.

  /** Begins or ends a tie. */
  private void weigh() {
    if (core.isClosed()
        || !core.rules().waitsAtTie()
        || (note.isEmpty() && peers.stream().noneMatch(Peer::isDifferent))) {
      return;
    }
    List<Peer> opponents =
        others().stream().filter(peer -> peer.isDifferent() && !peer.outvoted).toList();
    long index = opponents.stream().mapToLong(peer -> peer.differs).max().orElse(0);
    List<Peer> undecided =
        others().stream().filter(peer -> !peer.isDifferent() && peer.agrees < index).toList();
    int agreeing =
        core.configuration().replicas().size() - count(Peer::isDifferent) - undecided.size();
    if (isMajority(agreeing)) {
      opponents.forEach(peer -> peer.outvoted = true);
      opponents = List.of();
    }
    keepNote(
        opponents.stream()
            .map(peer -> peer.number + ":" + peer.differs)
            .collect(Collectors.joining(" ")));
    String before = tie;
    tie =
        opponents.isEmpty()
            ? ""
            : difference(opponents)
                + ", and no majority agrees. "
                + (undecided.isEmpty() ? "" : "Start replicas " + numbers(undecided) + ". ")
                + "Keep all stores: each may hold the only copy of answered commands. To choose a"
                + " history yourself, see docs/operate/identity.md";
    if (!tie.equals(before)) {
      owner.tieChanged();
    }
  }

  private void keepNote(String next) {
    if (!next.equals(note)) {
      note = next;
      state.keeper().noteTie(next);
    }
  }

  /** Stops an outvoted replica. It waits a period, so that the kept hashes can name the entry. */
  private void judge() {
    if (disputed < 2 || !core.rules().comparesHistories()) {
      return;
    }
    for (Peer peer : others()) {
      // Safety: opponents that differ from each other too have no better claim than this replica.
      List<Peer> side =
          others().stream()
              .filter(other -> other.distance != 0 && other.distance == peer.distance)
              .toList();
      if (isMajority(side.size())) {
        String why = difference(side);
        state.keeper().bar(why);
        keepNote(""); // An operator who lifts the bar has chosen this history.
        owner.refuse(
            why,
            "They are a majority, and go on. This store may hold the only copy of answered"
                + " commands. To join the others, move it to a safe place, and start this replica"
                + " again");
        return;
      }
    }
  }

  private static String difference(List<Peer> differing) {
    Peer latest = differing.get(0);
    for (Peer peer : differing) {
      latest = peer.differs > latest.differs ? peer : latest;
    }
    return "its history differs from that of replicas %s from entry %d on%s"
        .formatted(
            numbers(differing), latest.differs, latest.exact ? "" : ", or from an earlier one");
  }

  private static ProcessSet numbers(List<Peer> some) {
    return ProcessSet.of(some.stream().mapToInt(peer -> peer.number).toArray());
  }

  private boolean isMajority(int members) {
    return 2 * members > core.configuration().replicas().size();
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
