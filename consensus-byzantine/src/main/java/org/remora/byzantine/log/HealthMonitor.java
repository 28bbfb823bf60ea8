package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Successor;
import org.remora.log.FaultStatus.Lie;
import org.remora.log.FaultStatus.Report;
import org.remora.log.LeadershipListener;
import org.remora.log.LeadershipListener.Reason;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.log.internal.HealthDetails;
import org.remora.log.internal.LeadershipEvents;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;

/**
 * Finds out whether a Byzantine replica could serve a client now, and whether it leads. An idle
 * replica sends nothing, so it must ask. One <em>check</em> lasts at most the log's timeout, and
 * passes if all of this holds:
 *
 * <ul>
 *   <li>The epoch has begun, and the steps of a linearizable read succeed. So a quorum of the
 *       memories answers, and this replica has applied everything that they hold.
 *   <li>The leader answers, or an empty request of this replica is decided: a leader that ignores
 *       this replica can still serve it through the others.
 *   <li>At least f + 1 replicas answer: so many must sign an entry.
 *   <li>If requests were waiting, an entry was decided. A leader's earlier entries have a
 *       certificate.
 * </ul>
 *
 * <p>A check also pings every memory. A replica that passes is only degraded if the log tolerates
 * fewer faults than it should: a member is silent, a replica is proven Byzantine, or this replica
 * has not rejoined since its restart.
 *
 * <p>Checks run when a caller asks for the status, and one after the other while a listener watches
 * the leadership. A check of a healthy log appends nothing. If the leader fails the check, or a
 * replica falls silent, this replica appends an empty request, whose timeout replaces the actives
 * if need be. Safety never depends on this class. Used on the event loop.
 */
final class HealthMonitor extends ReplicaPart {
  /** So many checks in a row must find a leader cut off. A busy network can fail one. */
  private static final int CUT_OFF_CHECKS = 2;

  /** A check grows with the timeout up to this length, so that a probe gets an answer in time. */
  private static final long GROWN_NANOS_MAX = 900_000_000;

  /** A check waits in so many steps, so that a pause of this JVM uses up only one of them. */
  private static final int STEPS = 4;

  private final Core core;
  private final LeadershipEvents events = new LeadershipEvents();

  /** The callers that wait for the current check, and for the next one. */
  private List<CompletableFuture<Report>> current = new ArrayList<>();

  private List<CompletableFuture<Report>> next = new ArrayList<>();

  /** The end of the current check; null while there is none. */
  private Clock.@Nullable Timer deadline;

  /** The beginning of the next check for the listeners; null if none is scheduled. */
  private Clock.@Nullable Timer pause;

  /** By process, the number of its messages when the last check began. */
  private final long[] arrivedBefore;

  /** By process, whether the current check waits for it: it has answered the previous one. */
  private final boolean[] expected;

  /** By memory, whether a ping is in flight. At most one is, so none pile up at a silent memory. */
  private final boolean[] pinged;

  /**
   * By memory, whether it has answered in the current check, and whether it did in the last one.
   */
  private final boolean[] memoryAnswered;

  private final boolean[] memoryExpected;

  /** The read of a check. Only one is pending at a time, so later checks may inherit it. */
  private @Nullable CompletableFuture<Value> barrier;

  private CompletableFuture<Value> emptyRequest = CompletableFuture.completedFuture(Value.EMPTY);

  /** Whether an empty request was decided since the last check began. */
  private boolean wasServed;

  /** The entry that must be applied in this check, unless no request waits any more. */
  private long goal;

  /** The last entry that was applied when this check began. */
  private long appliedBefore;

  private int cutOffChecks;
  private boolean watched;

  /** Whether {@link #advance} is scheduled. */
  private boolean advances;

  /** The epoch that the listeners were last notified of. */
  private long announced;

  HealthMonitor(Core core) {
    super(core.context);
    this.core = core;
    arrivedBefore = new long[config.processes() + 1];
    expected = new boolean[arrivedBefore.length];
    // So the first check waits for every member.
    Arrays.fill(arrivedBefore, -1);
    pinged = new boolean[process.memories() + 1];
    memoryAnswered = new boolean[pinged.length];
    memoryExpected = new boolean[pinged.length];
    Arrays.fill(memoryAnswered, true);
  }

  /** Completes the future with the result of a check that begins after this call. */
  void ask(CompletableFuture<Report> summary) {
    Throwable why = status.failure();
    if (why != null) {
      summary.complete(ended(Status.stopped(why)));
    } else {
      next.add(summary);
      begin();
    }
  }

  /** Notifies a listener of this replica's epochs as the leader from now on. */
  void watch(LeadershipListener listener) {
    events.add(listener);
    watched = true;
    begin();
  }

  /** The replica has taken a step. */
  void changed() {
    if (core.executor.successor() != null) {
      events.ended(Reason.CLOSED);
    } else if (cutOffChecks >= CUT_OFF_CHECKS) {
      events.ended(Reason.CUT_OFF);
    } else {
      if (announced != status.epoch()) {
        events.ended(Reason.DEPOSED);
      }
      if (core.epoch().isLeading()) {
        announced = status.epoch();
        events.began(announced);
      }
    }
    if (deadline != null && !advances) {
      advances = true; // not at once, because an entry may be half applied
      process.execute(this::advance);
    }
  }

  /** The replica has stopped. May be called on any thread, and does not use the process. */
  void stopped(Throwable why, Reason reason) {
    events.ended(reason);
    current.addAll(next);
    next.clear();
    current.forEach(summary -> summary.complete(ended(Status.stopped(why))));
    current.clear();
  }

  /** The status of a replica that has stopped. */
  Report ended(Throwable why) {
    return report(Health.ENDED, String.valueOf(why.getMessage()));
  }

  private void begin() {
    if (deadline != null || status.isStopped()) {
      return;
    }
    if (pause != null) {
      pause.cancel();
      pause = null;
    }
    current = next;
    next = new ArrayList<>();
    long grown = Math.min(core.timeoutNanos(), GROWN_NANOS_MAX);
    await(Math.max(config.patienceNanos(), grown) / STEPS, STEPS);
    appliedBefore = core.executor.lastApplied();
    goal = core.requests.since() == Long.MAX_VALUE ? 0 : core.executor.lastApplied() + 1;
    if (barrier != null && barrier.isDone()) {
      barrier = null;
    }
    // Every release answers this request for no entries, so it serves as a ping.
    Value hash = core.history.decided().hash;
    Message ping =
        new Message(Message.Kind.WANT, 0, Long.MAX_VALUE, hash, Value.EMPTY, Value.EMPTY);
    for (int p : config.replicas().stream().toArray()) {
      expected[p] = hasAnswered(p);
      arrivedBefore[p] = core.arrivedFrom(p);
      if (p != self) {
        peers.send(p, ping);
      }
    }
    wasServed = false;
    if (status.leader() != 0 && !expected[status.leader()]) {
      appendEmpty();
    }
    for (int memory = 1; memory < pinged.length; memory++) {
      memoryExpected[memory] = memoryAnswered[memory];
      memoryAnswered[memory] = false;
      ping(memory);
    }
    changed();
  }

  private void await(long stepNanos, int steps) {
    deadline =
        clock.after(stepNanos, steps == 1 ? this::expired : () -> step(stepNanos, steps - 1));
  }

  private void step(long stepNanos, int stepsLeft) {
    await(stepNanos, stepsLeft);
    // A leader makes its certificate after half of the timeout, and that can outlast this check.
    if (!status.isStopped() && !isCertified()) {
      core.epoch().signatures.show();
    }
  }

  private void ping(int memory) {
    if (pinged[memory]) {
      return;
    }
    pinged[memory] = true;
    // A wish for epoch 0 changes nothing, and a memory answers it in every epoch.
    memories
        .get(memory)
        .wish(
            region,
            0,
            (outcome, epoch) -> {
              pinged[memory] = false;
              memoryExpected[memory] = false;
              if (deadline != null) {
                memoryAnswered[memory] = outcome == Outcome.ACK;
                passed();
              }
            });
  }

  private void advance() {
    advances = false;
    if (deadline == null || status.isStopped()) {
      return;
    }
    // Before the epoch has begun, a read would be ordered in the log.
    if (barrier == null && status.hasBegun()) {
      CompletableFuture<Value> read = new CompletableFuture<>();
      barrier = read;
      var _ = read.thenRun(this::passed);
      core.reads.probe(read);
    }
    if (core.executor.successor() != null || (isServing() && !awaitsAnswers())) {
      finish();
    }
  }

  private void passed() {
    if (!status.isStopped()) {
      changed();
    }
  }

  private void expired() {
    if (status.isStopped()) {
      return;
    }
    // Answers to pings do not show that the remaining replicas sign, so a request tries them.
    if (!isLeaderUp() || silent().stream().anyMatch(p -> expected[p])) {
      appendEmpty();
    }
    finish();
  }

  private void appendEmpty() {
    if (status.hasBegun() && emptyRequest.isDone()) {
      emptyRequest = new CompletableFuture<>();
      var _ = emptyRequest.thenRun(this::served);
      core.requests.append(Value.BOTTOM, emptyRequest);
    }
  }

  private void served() {
    wasServed = true;
    passed();
  }

  private void finish() {
    if (deadline != null) {
      deadline.cancel();
      deadline = null;
    }
    Health health = health();
    String disk = health == Health.ENDED ? "" : core.disk.trouble();
    if (health.serves() && disk.isEmpty() && !status.hasRejoined()) {
      appendEmpty(); // An idle log would not make the certificate that this replica waits for.
    }
    cutOffChecks = health == Health.CUT_OFF ? Math.min(cutOffChecks + 1, CUT_OFF_CHECKS) : 0;
    changed();
    Report result =
        disk.isEmpty() ? report(health, detail(health)) : report(Health.DISK_FAILS, disk);
    List<CompletableFuture<Report>> asked = current;
    current = new ArrayList<>();
    asked.forEach(summary -> summary.complete(result));
    if (!next.isEmpty()) {
      begin();
    } else if (watched && health != Health.ENDED) {
      pause = clock.after(config.patienceNanos(), this::begin);
    }
  }

  // ---- The findings of the current check.

  private boolean hasAnswered(int replica) {
    return replica == self || core.arrivedFrom(replica) > arrivedBefore[replica];
  }

  private List<Integer> silent() {
    return config.replicas().stream().filter(p -> !hasAnswered(p)).boxed().toList();
  }

  private List<Integer> silentMemories() {
    return IntStream.range(1, pinged.length)
        .filter(m -> !memoryAnswered[m] && !config.removedMemories().contains(m))
        .boxed()
        .toList();
  }

  private boolean awaitsAnswers() {
    return silent().stream().anyMatch(p -> expected[p])
        || silentMemories().stream().anyMatch(memory -> memoryExpected[memory]);
  }

  private List<Lie> lies() {
    return peers.findings().stream()
        .map(found -> new Lie(found.process(), Names.of(found.guilt()), found.round()))
        .toList();
  }

  /** The reasons why the log tolerates fewer faults than it should. */
  private List<String> weaknesses() {
    List<String> all = new ArrayList<>();
    if (!silent().isEmpty()) {
      all.add("replicas " + silent() + " do not answer");
    }
    all.addAll(weakMemories());
    if (!status.hasRejoined()) {
      all.add(
          status.countsAsFaulty()
              ? "it has started without a complete store, and counts as faulty until it has"
                  + " rejoined"
              : "it has not rejoined since its restart");
    }
    lies().forEach(lie -> all.add(lie.toString()));
    if (!core.executor.machine.trouble().isEmpty()) {
      all.add(core.executor.machine.trouble());
    }
    if (!core.disk.shortage().isEmpty()) {
      all.add(core.disk.shortage());
    }
    return all;
  }

  private boolean hasSigners() {
    return config.replicas().size() - silent().size() > config.faults();
  }

  private boolean isLeaderUp() {
    return status.hasBegun()
        && status.leader() != 0
        && (status.leads() ? core.epoch().isLeading() : wasServed || hasAnswered(status.leader()));
  }

  private boolean hasRead() {
    return barrier != null && barrier.isDone() && !barrier.isCompletedExceptionally();
  }

  /** A leader decides alone. A client also needs f others, which decide only with a certificate. */
  private boolean isCertified() {
    return !status.leads() || core.mark.covered() >= appliedBefore;
  }

  private boolean isServing() {
    boolean progresses =
        core.executor.lastApplied() >= goal || core.requests.since() == Long.MAX_VALUE;
    // During a pause neither a read nor an entry can end, whatever the other members do.
    boolean works = core.executor.machine.isPaused() || (hasRead() && progresses && isCertified());
    return works && hasSigners() && isLeaderUp();
  }

  private Health health() {
    if (core.executor.successor() != null) {
      return Health.ENDED;

    } else if (status.awaitedState() > 0 || core.divergence.isProven()) {
      return Health.BEHIND;
    } else if (isServing()) {
      return weaknesses().isEmpty() ? Health.UP : Health.DEGRADED;
    } else if (!hasSigners() || memories.loss() != null) {
      return Health.CUT_OFF;
    } else if (core.reads.awaitsEntries() || status.certified() > core.executor.lastApplied()) {
      return Health.BEHIND;
    }
    boolean lacksMemories = status.hasBegun() && barrier != null && !barrier.isDone();
    return lacksMemories || !status.hasReadMemories() ? Health.CUT_OFF : Health.NO_LEADER;
  }

  private List<String> weakMemories() {
    List<String> all = new ArrayList<>();
    if (!silentMemories().isEmpty()) {
      all.add("memories " + silentMemories() + " do not answer");
    }
    List<Integer> back = memories.wentBack();
    if (!back.isEmpty()) {
      all.add(
          "memories "
              + back
              + " went back to an older copy, unless this replica lies: if their machines were"
              + " restored or lose writes, restart them without their stores");
    }
    List<Integer> emptied = new ArrayList<>(memories.emptied());
    emptied.removeAll(back);
    if (!emptied.isEmpty()) {
      all.add(
          "memories "
              + emptied
              + " have restarted empty or from an older copy, and do not count again yet");
    }
    return all;
  }

  /** The defences that give way now. They are no weakness, because a busy group needs that. */
  private Stream<String> relaxations() {
    long timeout = core.timeoutNanos();
    List<Integer> disputed = memories.disputed();
    boolean isEpochDue =
        memories.wantsChange() && !memories.isDisputed() && weakMemories().isEmpty();
    return Stream.of(
            isEpochDue ? HealthDetails.EPOCH_IS_DUE : "",
            core.speed.relaxation(),
            timeout > config.patienceNanos()
                ? "the machines were busy, so the timeout has grown to %d ms"
                    .formatted(timeout / 1_000_000)
                : "",
            disputed.isEmpty()
                ? ""
                : "the admission of memories "
                    + disputed
                    + " is slowed or paused, because it has taken many epochs")
        .filter(each -> !each.isEmpty());
  }

  String missingCheckpoint() {
    return "the log waits for a checkpoint, but " + core.executor.machine.trouble();
  }

  private String detail(Health health) {
    String silent = "replicas " + silent() + " do not answer";
    Successor successor = core.executor.successor();
    if (successor != null) {
      String stall = core.divergence.stall();
      return (stall.isEmpty() ? "" : stall + "; ") + new LogEndedException(successor).getMessage();
    }
    String trouble = core.executor.machine.trouble();
    if (!health.serves() && !trouble.isEmpty() && core.checkpoints.isAtLimit()) {
      return missingCheckpoint();
    }
    // A liar can sign any state. That matters only if the correct replicas cannot go on alone.
    String stall = health.serves() && silent().isEmpty() ? "" : core.divergence.stall();
    if (!stall.isEmpty()) {
      return silent().isEmpty() ? stall : silent + "; " + stall;
    }
    return switch (health) {
      case UP, DEGRADED ->
          Stream.concat(weaknesses().stream(), relaxations()).collect(Collectors.joining("; "));
      case ENDED, DISK_FAILS, NOT_MEMBER -> "";
      case BEHIND -> core.missingEntries();
      case CUT_OFF ->
          hasSigners()
              ? Objects.requireNonNullElse(
                  memories.loss(),
                  "it reaches no "
                      + (config.lyingMemories() > 0 ? "quorum" : "majority")
                      + " of the memories in its epoch"
                      + (memories.emptied().isEmpty()
                          ? ""
                          : ": " + String.join("; ", weakMemories())))
              : silent + ", and the log needs " + (config.faults() + 1) + " replicas";
      case NO_LEADER ->
          "replica "
              + status.leader()
              + ", the leader of epoch "
              + status.epoch()
              + (isLeaderUp() ? ", gets no request decided" : ", is silent or has not begun it");
    };
  }

  private Report report(Health health, String detail) {
    boolean ended = health == Health.ENDED;
    return new Report(
        status(health, detail),
        status.countsAsFaulty(),
        ended ? List.of() : silent(),
        ended ? List.of() : silentMemories(),
        ended ? List.of() : memories.emptied(),
        lies(),
        core.checkpoints.index(),
        core.timeoutNanos());
  }

  private LogStatus status(Health health, String detail) {
    boolean lost = health == Health.CUT_OFF || health == Health.ENDED;
    return new LogStatus(
        self,
        !lost && events.leads(),
        !lost && isLeaderUp() ? status.leader() : 0,
        status.epoch(),
        core.executor.lastApplied(),
        health,
        detail);
  }
}
