package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.History.Node;
import org.remora.byzantine.log.Message.Kind;
import org.remora.memory.Value;

/**
 * Runs the leader's side of the protocol for one epoch. At the start of the epoch, f + 1 processes
 * report what earlier epochs have left in the memories. Each report is an {@link EpochReport}. From
 * these reports the leader computes the prefix of the log with which the epoch begins. It then
 * appends entries, each with one write to every memory.
 */
final class Leader {
  /**
   * The most undecided entries of the leader. Requests that arrive meanwhile are batched into the
   * next entry.
   */
  private static final int WINDOW = 8;

  private final Core core;
  private final Epoch epoch;
  private final TreeSet<Integer> heard = new TreeSet<>();
  private final SortedMap<Integer, EpochReport> reports = new TreeMap<>();
  private boolean arrived;

  /** Whether {@link #append} will be called in this turn. */
  private boolean due;

  /** The history with which the epoch begins; null until it is chosen. */
  private @Nullable Node beginning;

  /** The last entry; null until a majority of the memories has the epoch's first certificate. */
  private @Nullable Node last;

  /** Entries not yet known to be at a majority of the memories, by index. */
  private final TreeMap<Long, Node> underWay = new TreeMap<>();

  Leader(Core core, Epoch epoch) {
    this.core = core;
    this.epoch = epoch;
  }

  void arrived() {
    arrived = true;
    beginIfReady();
  }

  /** A process has sent its report. */
  void report(int from, Message message) {
    if (beginning != null || !heard.add(from)) {
      return;
    }
    List<EpochReport> shown = EpochReport.decode(message.body(), core.log.processes());
    if (shown == null
        || shown.size() != 1
        || shown.get(0).process() != from
        || !core.proofs.isGood(shown.get(0), epoch.number)) {
      core.guilty(from, Finding.Guilt.FALSE_STEP);
      return;
    }
    EpochReport report = shown.get(0);
    core.checkpoints.found(report.stable());
    NewEpoch.hold(
        core,
        report,
        () -> {
          reports.put(from, report);
          beginIfReady();
        });
  }

  void beginIfReady() {
    int needed = core.rules.reports(core.log.faults());
    if (beginning != null || !arrived || reports.size() < needed || !core.maySignIn(epoch.number)) {
      return;
    }
    List<EpochReport> chosen = new ArrayList<>(reports.values()).subList(0, needed);
    Node node = NewEpoch.of(core, chosen);
    if (node == null) {
      return;
    }
    beginning = node;
    epoch.beginsAt(node.index);
    core.checkpoints.showAll();
    LogHead head = new LogHead(epoch.number, node.index, node.hash);
    Value signature = core.proofs.sign(head);
    Message start = Message.about(Kind.START, head, EpochReport.encode(chosen), signature);
    epoch.actives.stream()
        .filter(active -> active != core.self)
        .forEach(active -> core.send(active, start));
    core.ring.begin(epoch);
    epoch.signatures.add(core.self, head, signature);
    if (!core.rules.marksFirst()) {
      last = node;
      append();
    }
  }

  /** Another active has signed. */
  void signed() {
    if (last == null || isHeldUp()) {
      epoch.signatures.show();
    }
  }

  /** Whether more than half of the ring holds entries that no mark covers. */
  private boolean isHeldUp() {
    Node node = last;
    return node != null && node.index - core.mark.covered() > core.log.ring() / 2;
  }

  /** A memory has a new mark of this process in this epoch. */
  void marked(int memory) {
    // The first certificate must be at a majority before any entry is written. This process may
    // have led an earlier epoch and decided entries alone. New entries would overwrite those in the
    // ring, and processes that look for them would find no higher mark.
    if (last == null && core.mark.covered() >= 0) {
      last = beginning;
    }
    if (last != null) {
      core.ring.covered(core.mark.covered());
      core.ring.write(memory);
      acknowledged();
      append();
    }
  }

  /** A request is waiting. Requests that arrive together are appended in one entry. */
  void requested() {
    if (!due) {
      due = true;
      core.process.execute(
          () -> {
            due = false;
            if (core.epoch == epoch) {
              append();
            }
          });
    }
  }

  /** Appends the waiting requests, as far as the limits allow. */
  void append() {
    while (last != null && core.end() == null && mayAppend(last)) {
      List<Request> requests = core.requests.take();
      if (requests.isEmpty()) {
        return;
      }
      Node before = last;
      Node node = core.history.extend(before, new Entry(core.self, requests).encode());
      last = node;
      underWay.put(node.index, node);
      LogHead head = new LogHead(epoch.number, node.index, node.hash);
      Value signature = core.proofs.sign(head);
      core.broadcast(
          new Message(Kind.PROPOSE, epoch.number, node.index, before.hash, node.entry, signature));
      core.ring.write(
          node.index, new RingEntry(epoch.number, node.index, node.entry, signature).encode());
      core.timer.expects(node.index);
      epoch.signatures.add(core.self, head, signature);
    }
  }

  private boolean mayAppend(Node node) {
    boolean free =
        node.index + 1 - core.log.ring() <= core.mark.covered() || !core.rules.keepsUncovered();
    return free
        && node.index < limit()
        && node.index - core.decided.index < WINDOW
        && core.checkpoints.hasRoomAfter(node);
  }

  /**
   * The highest index that the leader may append. The next epoch begins with no entries beyond the
   * limit that follows from the checkpoints in the marks, except certified ones. So this leader
   * must not decide others there alone.
   */
  private long limit() {
    return core.rules.marksCheckpoints()
        ? core.checkpoints.limit(core.mark.provenStable())
        : core.checkpoints.limit();
  }

  /** Decides, in order, the entries that a majority of the memories has. */
  void acknowledged() {
    underWay.headMap(core.decided.index, true).clear();
    Node decided = null;
    while (!underWay.isEmpty() && core.ring.isAtMajority(underWay.firstKey())) {
      decided = underWay.pollFirstEntry().getValue();
    }
    if (decided != null) {
      core.decide(decided);
    }
  }
}
