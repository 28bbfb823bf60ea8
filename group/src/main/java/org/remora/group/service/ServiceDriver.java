package org.remora.group.service;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.Service;
import org.remora.group.spi.Supervision;
import org.remora.log.Log;
import org.remora.log.Origin;
import org.remora.log.internal.MemberName;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.disk.StateFile;
import org.remora.memory.internal.LoopFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's own part in its service. It sends the member's votes and the reports of its clock, and
 * opens the {@link RequestGates} when the group can take requests. It sends nothing while an idle
 * group runs this program, unless {@link ClockReporter} keeps the time going. The public methods
 * are thread-safe; the others run on the event loop.
 */
public final class ServiceDriver implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Service.class);
  private static final long PERIOD_MILLIS = 1000;

  /** How long a member waits for others that may be starting at the same time. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The time from a command to a checkpoint. It grows with the state, to bound the disk's work. */
  private static final long COMPARE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long COMPARE_NANOS_PER_BYTE = 10_000;

  /** The same for a full state that may have shrunk. Commands are refused until then. */
  private static final long MEASURE_NANOS_PER_BYTE = 100;

  /** The subscribers and clients that wait for this replica's next events. */
  public final EventWaits eventWaits = new EventWaits();

  /** The way of typed requests into the log. */
  public final RequestGates requests;

  private final ServiceCore core;
  private final Node node;
  private final Log log;
  private final Supplier<Optional<String>> memberFailure;
  private final TimeDriver time;

  /** Null at a learner. */
  private final @Nullable Voter voter;

  private final VoteSender votes;
  private final VoteSender comparisons;
  private final CompletableFuture<@Nullable Void> upgraded;
  private final CompletableFuture<ClosedReplicaException> stopped = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> limited = new CompletableFuture<>();

  /** That of the backup with which this member was started. */
  private volatile CompletableFuture<?> firstRestore = CompletableFuture.completedFuture(true);

  private enum Phase {
    /** The replica may lag, so it must not vote. */
    BEHIND,
    /** A read is under way, after which the replica has caught up. */
    READING,
    RUNNING,
    STOPPED
  }

  private volatile Phase phase = Phase.BEHIND;
  private volatile String waitsFor = "it has not caught up yet";
  private volatile @Nullable String failure;
  private ProcessSet members;
  private boolean checksSoon;
  private boolean announcesSoon;

  /** When this member caught up, or its last vote was applied. */
  private long activeAt;

  /** The last time at which no comparison was needed. */
  private long comparedAt;

  /** Why the leader's task does not run; else empty. */
  private volatile Supplier<String> taskTrouble = () -> "";

  private volatile Supervision.Service status;

  private String logged = "";

  /**
   * Prepares the driver of a service that has joined its group.
   *
   * @param holdsUpgrades whether a switch waits for {@link #upgradeWithout}
   */
  public ServiceDriver(
      ServiceCore core,
      Node node,
      Log log,
      boolean holdsUpgrades,
      Supplier<Optional<String>> memberFailure) {
    this.core = core;
    this.node = node;
    this.log = log;
    this.memberFailure = memberFailure;
    voter =
        log.origin().kind() == Origin.Kind.CLIENT
            ? null
            : new Voter(core, node, log, holdsUpgrades);
    members = core.voters.members(ProcessSet.all(node.processes()));
    // The report that a held command waits for need not await a tick.
    requests = new RequestGates(core, node, log, () -> node.execute(this::checkSoon));
    upgraded = new LoopFuture<>(node);
    votes = new VoteSender(node, log, thrown -> after(thrown, () -> activeAt = now()));
    time = new TimeDriver(core, node, log, requests.timely, thrown -> after(thrown, () -> {}));
    status = new Supervision.Service(version(), core.program.version(), "", 0, 0, 0);
    comparisons = new VoteSender(node, log, thrown -> after(thrown, () -> comparedAt = now()));
  }

  /**
   * Begins the work, which ends with the node.
   *
   * @param backup the group must begin with it, or this replica stops; null for none
   */
  public void start(@Nullable ServiceBackup backup) throws IOException {
    if (backup != null) {
      firstRestore = voter().offer(backup).whenComplete((none, thrown) -> failUnless(thrown));
    }
    node.onEnd(why -> close());
    node.execute(() -> {
      core.subscribers.forgetAll();
      core.listener = this::checkSoon;
      core.onEvent = this::announceSoon;
      tick();
    });
  }

  /** Whether a successor of this log needs the backup of {@link #start}. */
  public boolean needsBackup() {
    return !firstRestore.isDone() || firstRestore.isCompletedExceptionally();
  }

  /** The hash of the backup with which the state began, here or in a predecessor; else empty. */
  public Value initialBackup() {
    return core.backup.length() > 0 ? core.backup : core.inheritedBackup;
  }

  private void failUnless(@Nullable Throwable notRestored) {
    if (notRestored != null && phase != Phase.STOPPED) {
      fail(String.valueOf(notRestored.getMessage()));
    }
  }

  /**
   * Offers a backup to the running group. The file must stay until the future is done.
   *
   * @return completes when the group has the backup. Cancelling it withdraws the offer
   * @throws IOException if the file is damaged, or no backup of this service
   */
  public CompletableFuture<@Nullable Void> restore(Path file) throws IOException {
    if (!firstRestore.isDone()) {
      throw new IOException("this member still restores the backup that it was started with");
    }
    boolean isLarge =
        !core.program.isInDatabase() && StateFile.open(file).bytes() >= LargeBackup.BYTES_MIN;
    CompletableFuture<@Nullable Void> restored =
        voter().offer(isLarge ? LargeBackup.read(file, core) : core.readBackup(file, false));
    if (phase == Phase.STOPPED) {
      close(); // It fails the offer.
    }
    node.execute(this::check);
    return restored;
  }

  private Voter voter() {
    if (voter == null) {
      throw new IllegalStateException("a learner has no vote on the version or the state");
    }
    return voter;
  }

  /** Sends nothing more, and fails the requests that are held. */
  @Override
  public void close() {
    stop(memberFailure.get().orElse("the member is closed"));
  }

  private void stop(String why) {
    phase = Phase.STOPPED;
    ClosedReplicaException closed = new ClosedReplicaException(why);
    requests.fail(why);
    eventWaits.fail(closed);
    upgraded.completeExceptionally(closed);
    stopped.complete(closed);
    if (voter != null) {
      voter.stop(closed);
    }
  }

  private void fail(String why) {
    failure = why;
    LOG.error("{} stops: {}", MemberName.of(log), why);
    stop(why);
    var _ = log.close();
  }

  /** Why this driver has stopped the replica. */
  public Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** What typed requests wait for; empty once the member is ready. */
  public String waitsFor() {
    return waitsFor;
  }

  /** The version of this replica's state. */
  public int version() {
    return core.agreed.version();
  }

  /** Completes when the group runs this member's program. */
  public CompletableFuture<@Nullable Void> upgraded() {
    return upgraded.copy();
  }

  /** Completes on the event loop when the service takes votes on its limit. */
  public CompletableFuture<@Nullable Void> limited() {
    return limited.copy();
  }

  /** Ends a hold, and lets this replica's vote count without those of some members. */
  public void upgradeWithout(ProcessSet absent) {
    Voter own = voter();
    node.execute(() -> {
      own.release(absent);
      check();
    });
  }

  /** As {@link org.remora.group.Member#resetTime}. */
  public CompletableFuture<Boolean> resetTime() {
    CompletableFuture<Boolean> done = new LoopFuture<>(node);
    var _ = stopped.thenAccept(done::completeExceptionally);
    node.execute(() -> Futures.forward(time.reset(), done));
    return done;
  }

  /** The version and the time, as of the last check. */
  public Supervision.Service status() {
    return status;
  }

  /** Adds a cause to the replica's health while it is not empty. Any thread may ask for it. */
  public void watchTasks(Supplier<String> trouble) {
    taskTrouble = trouble;
  }

  /** As {@link Subscribers#mark}. */
  public void mark(long subscriber, long position) {
    node.execute(() -> {
      core.subscribers.mark(subscriber, position, now());
      announceSoon();
    });
  }

  // ---- The steps.

  private long now() {
    return node.clock().now();
  }

  private void tick() {
    memberFailure.get().ifPresent(this::stop);
    if (phase == Phase.STOPPED) {
      return;
    }
    if (phase == Phase.BEHIND) {
      phase = Phase.READING;
      var _ =
          log.read(Control.MARK)
              .whenComplete((result, thrown) ->
                  node.execute(() -> after(thrown, () -> read(thrown == null))));
    }
    pace();
    check();
    long millis =
        core.program.usesTime()
            ? Math.min(ClockReporter.BUSY_MILLIS, core.program.clockMillis())
            : PERIOD_MILLIS;
    node.clock().after(TimeUnit.MILLISECONDS.toNanos(millis), this::tick);
  }

  private void read(boolean hasSucceeded) {
    if (phase == Phase.READING) {
      phase = hasSucceeded ? Phase.RUNNING : Phase.BEHIND;
    }
    comparedAt = now();
    activeAt = now();
    time.begin();
    core.upgrades.failure = ""; // This program may be the corrected one.
  }

  /** Continues after a request. One that has failed is repeated at the next tick. */
  private void after(@Nullable Throwable thrown, Runnable inAnyCase) {
    inAnyCase.run();
    if (thrown == null) {
      check();
    } else if (thrown instanceof ClosedReplicaException) {
      stop(String.valueOf(thrown.getMessage()));
    }
  }

  /** Not at once, because an entry may be half applied. */
  private void announceSoon() {
    if (!announcesSoon) {
      announcesSoon = true;
      node.execute(() -> {
        announcesSoon = false;
        eventWaits.reached(core.frame.events.last);
        if (core.subscribers.lag()) {
          pace();
        }
      });
    }
  }

  private void pace() {
    if (core.subscribers.check(now())) {
      requests.paced.shut();
    } else if (phase != Phase.STOPPED) {
      requests.paced.open();
    }
  }

  /** Not at once, for the same reason. */
  private void checkSoon() {
    if (!checksSoon) {
      checksSoon = true;
      node.execute(() -> {
        checksSoon = false;
        check();
      });
    }
  }

  private void check() {
    eventWaits.reached(core.frame.events.last); // A snapshot may have brought events.
    Reconfigurable changing = log.feature(Reconfigurable.class).orElse(null);
    if (changing == null) {
      act();
    } else {
      // The future fails only if the replica has stopped.
      var _ =
          changing
              .members()
              .thenAccept(now ->
                  node.execute(() -> {
                    members = now.replicas();
                    act();
                  }));
    }
  }

  private void act() {
    if (phase != Phase.RUNNING) {
      return;
    }
    if (awaitsFeatures()) {
      waitsFor = "the log has not switched its features on yet";
      return;
    }
    if (limited.complete(null)) {
      activeAt = now(); // The members can vote only from now on.
    }
    send();
    report();
    if (phase == Phase.RUNNING) {
      openGates();
    }
  }

  /** Until then the member sends nothing and takes no request, so only stored entries precede. */
  private boolean awaitsFeatures() {
    return !core.frame.rules.equals(StoredRules.CURRENT)
        && log.feature(ReleaseExchange.class).map(ReleaseExchange::isSwitching).orElse(true);
  }

  private void send() {
    if (log.commandBytes() < 2 * Control.OVERHEAD_BYTES) {
      if (core.program.needsAgreement() || (voter != null && voter.isRestoring())) {
        fail(
            "this service needs a log with room for commands of "
                + 2 * Control.OVERHEAD_BYTES
                + " bytes");
      }
    } else if (voter != null && members.contains(log.process())) {
      voter.checkRestore();
      if (voter.founds() && !core.upgrades.failure.isEmpty() && phase == Phase.RUNNING) {
        fail(core.upgrades.failure);
      }
      if (phase == Phase.RUNNING) {
        time.report(members);
        if (!votes.isBusy()) {
          boolean mayOffer = time.hasTime() && core.upgrades.failure.isEmpty();
          votes.send(time.whenTimely(voter.next(members, mayOffer)));
        }
        if (core.frame.outcome.awaits(log.process())) {
          ValueWriter report = Control.of(Control.COMPARE, log.process());
          comparisons.send(core.frame.outcome.putReport(report, core.frame.version).toValue());
        }
        compareLater();
      }
    } else if (voter != null
        && core.voters.count(log.process())
        && (requests.timely.holdsAny() || !time.hasTime())) {
      // This replica is no member, but the members of a quiet group answer it.
      time.report(members);
    }
  }

  /** Asks for a comparison some time after a command. */
  private void compareLater() {
    Frame frame = core.frame;
    long bytes = core.state.snapshotBytes();
    if (!core.voters.needComparison(core)
        || bytes < 0
        || !frame.founded
        || frame.position == frame.compared
        || frame.comparing.contains(log.process())
        || comparisons.isBusy()
        || (!core.upgrades.failure.isEmpty() && !core.needsMeasuring())
        || !core.state.trouble().isEmpty()) {
      comparedAt = now();
    } else if (now() - comparedAt
        >= (core.needsMeasuring()
            ? MEASURE_NANOS_PER_BYTE * bytes
            : COMPARE_NANOS + COMPARE_NANOS_PER_BYTE * bytes)) {
      comparisons.send(Control.of(Control.COMPARE, log.process()).toValue());
    }
  }

  // ---- Readiness.

  private void openGates() {
    requests.checked();
    time.check();
    if (!requests.ready.isOpen()) {
      waitsFor = obstacle();
      if (waitsFor.isEmpty()) {
        requests.ready.open();
      }
    }
    if (core.agreed.isOwn() || isGraceOver()) {
      requests.settled.open();
    }
    if (core.agreed.isOwn() && core.frame.founded) {
      upgraded.complete(null);
    } else if (!core.upgrades.failure.isEmpty()) {
      upgraded.completeExceptionally(new IllegalStateException(core.upgrades.failure));
    }
  }

  private boolean isGraceOver() {
    return !votes.isBusy() && now() - activeAt >= GRACE_NANOS;
  }

  /** What typed requests should still wait for; empty for nothing. */
  private String obstacle() {
    Frame frame = core.frame;
    ProposalVotes.Kind wanted = voter == null ? null : voter.wanted();
    boolean needsFounding = !frame.founded && core.program.needsAgreement();
    if (core.isRestoring()) {
      return "the group is restoring a backup. If the member that has it is down, start it or"
          + " remove it";
    }
    if (wanted == ProposalVotes.Kind.RESTORE
        || (!frame.begun && voter != null && voter.isRestoring())) {
      return "too few replicas have the same backup and program";
    }
    if (core.awaitsFounding()
        || (needsFounding && (wanted == ProposalVotes.Kind.FOUND || !core.isUsed))) {
      return "too few replicas run the same program to found the group";
    }
    if (members.stream().anyMatch(frame.outcome::awaits)) {
      return "too few replicas have reported the same outcome of the last migration";
    }
    // Without a shape, new commands cannot be told from old ones, and would precede the migration.
    if (!frame.hasShape() && core.program.version() > 1) {
      return requests.progress;
    }
    boolean isSoon =
        votes.isBusy()
            || needsFounding
            || (!core.isUsed && !frame.founded)
            || frame.proposals.chosen(core.voters) != null
            || !time.hasTime();
    return isSoon && !isGraceOver()
        ? "it waits up to 5 s for the members' votes on their program, and for their clocks"
        : "";
  }

  private void report() {
    ProcessSet missing = voter == null ? ProcessSet.none() : voter.missing();
    boolean isDone = core.agreed.isOwn();
    String now = Supervision.Service.WAITS + version();
    if (!core.upgrades.failure.isEmpty()) {
      now = core.upgrades.failure;
    } else if (voter != null && voter.isHeld()) {
      now +=
          ", and holds the switch to this member's program until 'remora client upgrade "
              + core.program.version()
              + "'";
    } else if (!isDone) {
      now +=
          ", and this member's program waits for "
              + (missing.isEmpty()
                  ? "more replicas"
                  : "the members " + missing.stream().boxed().toList());
    }
    requests.progress = now;
    String ofTime = time.trouble();
    String ofTask = taskTrouble.get();
    core.memberTrouble =
        ofTime.isEmpty() || ofTask.isEmpty() ? ofTime + ofTask : ofTime + "; " + ofTask;
    if (!ofTime.isEmpty() && status.leadMillis() <= AgreedTime.LEAD_MILLIS_MAX) {
      LOG.warn("{}: {}", MemberName.of(log), ofTime);
    }
    status =
        new Supervision.Service(
            version(),
            core.program.version(),
            isDone ? "" : now,
            core.frame.time.now,
            time.lead(),
            core.frame.timers.count());
    if (!now.equals(logged) && (isDone || isGraceOver())) {
      logged = now;
      if (isDone) {
        LOG.info("{}: {}", MemberName.of(log), now);
      } else {
        LOG.warn("{}: {}", MemberName.of(log), now);
      }
    }
  }
}
