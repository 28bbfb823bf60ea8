package org.remora.group.service;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.Reconfigurable;
import org.remora.group.Service;
import org.remora.log.Log;
import org.remora.log.Origin;
import org.remora.memory.LoopFuture;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.platform.Platform;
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
  private static final String NEEDS_FEATURE =
      "a database has versions, a context and restores once all replicas have run together with"
          + " release 0.5 or later";

  /** How long a member waits for others that may be starting at the same time. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** So many reports show that the log goes on. */
  private static final int REPORTS_IN_VAIN = 5;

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
  private final ClockReporter clock;

  /** Null at a learner. */
  private final @Nullable Voter voter;

  private final VoteSender votes;
  private final VoteSender reports;
  private final VoteSender comparisons;
  private final CompletableFuture<@Nullable Void> upgraded;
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

  /** Whether the agreed time has been recent in this run, so that a migration can use it. */
  private boolean hasTime;

  /** When this member caught up, or its last vote was applied. */
  private long activeAt;

  /** The last times at which no command was held, and no comparison was needed. */
  private long heldSince;

  private long comparedAt;

  /** How many reports of this member's clock were applied since {@link #heldSince}. */
  private long reportsWhileHeld;

  private String logged = "";

  /** Prepares the keeper of a service that has joined its group. */
  public ServiceDriver(
      ServiceCore core, Node node, Log log, Supplier<Optional<String>> memberFailure) {
    this.core = core;
    this.node = node;
    this.log = log;
    this.memberFailure = memberFailure;
    clock = new ClockReporter(core, Platform.current());
    voter = log.origin().kind() == Origin.Kind.CLIENT ? null : new Voter(core, node, log);
    members = core.voters.mayLie() ? core.voters.replicas() : ProcessSet.all(node.processes());
    // The report that a held command waits for need not await a tick.
    requests = new RequestGates(core, node, log, () -> node.execute(this::checkSoon));
    upgraded = new LoopFuture<>(node);
    votes = new VoteSender(node, log, thrown -> after(thrown, () -> activeAt = now()));
    reports =
        new VoteSender(
            node, log, thrown -> after(thrown, () -> reportsWhileHeld += thrown == null ? 1 : 0));
    comparisons = new VoteSender(node, log, thrown -> after(thrown, () -> comparedAt = now()));
  }

  /**
   * Begins the work, which ends with the node.
   *
   * @param backup the group must begin with it, or this replica stops; null for none
   */
  public void start(@Nullable ServiceBackup backup) throws IOException {
    core.program.lostField().ifPresent(LOG::warn);
    if (backup != null) {
      firstRestore = voter().offer(backup).whenComplete((none, thrown) -> failUnless(thrown));
    }
    node.onEnd(why -> close());
    node.execute(
        () -> {
          core.listener = this::checkSoon;
          core.onEvent = this::announceSoon;
          if (voter != null) {
            voter.listen(this::checkSoon);
          }
          tick();
        });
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
    CompletableFuture<@Nullable Void> restored = voter().offer(core.readBackup(file, false));
    if (phase == Phase.STOPPED) {
      close(); // It fails the offer.
    }
    node.execute(
        () -> {
          node.clock().after(2 * GRACE_NANOS, () -> failIfTooOld(restored));
          check();
        });
    return restored;
  }

  /** The log serves meanwhile, so the caller would wait without learning why. */
  private void failIfTooOld(CompletableFuture<?> restored) {
    if (!core.takesControl()) {
      restored.completeExceptionally(new IllegalStateException(NEEDS_FEATURE));
    }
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
    if (voter != null) {
      voter.stop(closed);
    }
  }

  private void fail(String why) {
    failure = why;
    LOG.error("replica {} stops: {}", log.process(), why);
    stop(why);
    var unused = log.close();
  }

  /** Why this keeper has stopped the replica. */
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

  /** Lets this replica's vote count without those of some members. */
  public void upgradeWithout(ProcessSet absent) {
    Voter own = voter();
    node.execute(
        () -> {
          own.without = absent;
          check();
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
      var unused =
          log.read(Control.MARK)
              .whenComplete(
                  (result, thrown) ->
                      node.execute(() -> after(thrown, () -> read(thrown == null))));
    }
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
      node.execute(
          () -> {
            announcesSoon = false;
            eventWaits.reached(core.frame.events.last);
          });
    }
  }

  /** Not at once, for the same reason. */
  private void checkSoon() {
    if (!checksSoon) {
      checksSoon = true;
      node.execute(
          () -> {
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
      var unused =
          changing
              .members()
              .thenAccept(
                  now ->
                      node.execute(
                          () -> {
                            members = now.replicas();
                            act();
                          }));
    }
  }

  private void act() {
    if (phase != Phase.RUNNING) {
      return;
    }
    hasTime |=
        !core.program.usesTime()
            || voter == null
            || clock.isFresh()
            || (core.frame.time.now > 0 && isGraceOver());
    if (core.frame.hasLimits) {
      limited.complete(null);
    }
    send();
    report();
    if (phase == Phase.RUNNING) {
      openGates();
    }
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
        reportClock();
        if (!votes.isBusy()) {
          votes.send(voter.next(members, hasTime && core.upgrades.failure.isEmpty()));
        }
        compareLater();
      }
    } else if (voter != null && !core.voters.mayLie() && requests.timely.holdsAny()) {
      reportClock(); // This replica is no member, but the members of a quiet group answer it.
    }
  }

  private void reportClock() {
    AgreedTime.Report report =
        reports.isBusy() || !core.frame.begun
            ? null
            : clock.next(members, !hasTime || requests.timely.holdsAny());
    if (report != null) {
      reports.send(report.put(Control.of(Control.CLOCK, log.process())).toValue());
    }
  }

  /**
   * Asks for a comparison some time after a command. The crash log compares states by itself, so
   * there this only has a full state measured again.
   */
  private void compareLater() {
    Frame frame = core.frame;
    long bytes = core.state.snapshotBytes();
    if (!(core.voters.mayLie() || core.needsMeasuring())
        || bytes < 0
        || !frame.founded
        || frame.position == frame.compared
        || frame.comparing.contains(log.process())
        || comparisons.isBusy()
        || !core.trouble().isEmpty()) {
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
    if (!requests.timely.holdsAny()) {
      heldSince = now();
      reportsWhileHeld = 0;
    } else if (isHeldInVain()) {
      clock.acceptLag(); // Most clocks may have been set back.
    }
    if (voter != null && core.program.usesTime() && clock.hasStalled()) {
      requests.timely.shut();
    } else {
      requests.timely.open();
    }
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

  /**
   * Whether the time lags although the log goes on. While the log stands still, commands must go on
   * waiting: they would precede the new reports, and see a time from long before their call.
   */
  private boolean isHeldInVain() {
    boolean sendsNoReports = reportsWhileHeld == 0 && !reports.isBusy();
    return now() - heldSince >= GRACE_NANOS
        && (reportsWhileHeld >= REPORTS_IN_VAIN || sendsNoReports);
  }

  private boolean isGraceOver() {
    return !votes.isBusy() && now() - activeAt >= GRACE_NANOS;
  }

  /** What typed requests should still wait for; empty for nothing. */
  private String obstacle() {
    Frame frame = core.frame;
    ProposalVotes.Kind wanted = voter == null ? null : voter.wanted();
    boolean needsFounding = !frame.founded && core.program.needsAgreement();
    if (!core.takesControl() && (needsFounding || (voter != null && voter.isRestoring()))) {
      return NEEDS_FEATURE;
    }
    if (core.isRestoring()) {
      return "the group is restoring a backup. If the member that has it is down, start it or"
          + " remove it";
    }
    if (wanted == ProposalVotes.Kind.RESTORE
        || (!frame.begun && voter != null && voter.isRestoring())) {
      return "too few replicas have the same backup and program";
    }
    if (needsFounding && (wanted == ProposalVotes.Kind.FOUND || !core.isUsed)) {
      return "too few replicas run the same program to found the group";
    }
    // Without a shape, new commands cannot be told from old ones, and would precede the migration.
    if (!frame.hasShape() && core.program.version() > 1) {
      return requests.progress;
    }
    boolean isSoon =
        votes.isBusy()
            || needsFounding
            || (!frame.founded && !core.isUsed)
            || frame.proposals.chosen(core.voters) != null
            || !hasTime;
    return isSoon && !isGraceOver()
        ? "it waits up to 5 s for the members' votes on their program, and for their clocks"
        : "";
  }

  private void report() {
    ProcessSet missing = voter == null ? ProcessSet.none() : voter.missing(members);
    boolean isDone = core.agreed.isOwn() || !(core.takesControl() || core.program.needsAgreement());
    String now = "the group runs version " + version();
    if (!core.upgrades.failure.isEmpty()) {
      now = core.upgrades.failure;
    } else if (!isDone) {
      now +=
          ", and this member's program waits for "
              + (missing.isEmpty()
                  ? "more replicas"
                  : "the members " + missing.stream().boxed().toList());
    }
    requests.progress = now;
    if (!now.equals(logged) && (isDone || isGraceOver())) {
      logged = now;
      if (isDone) {
        LOG.info("replica {}: {}", log.process(), now);
      } else {
        LOG.warn("replica {}: {}", log.process(), now);
      }
    }
  }
}
