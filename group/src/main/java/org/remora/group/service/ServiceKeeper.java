package org.remora.group.service;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.Reconfigurable;
import org.remora.group.Service;
import org.remora.group.UpgradePendingException;
import org.remora.log.Log;
import org.remora.log.Origin;
import org.remora.log.internal.Arguments;
import org.remora.memory.LoopFuture;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's own part in its service. It sends the member's votes and the reports of its clock, and
 * holds typed requests until the group can take them. It sends nothing while an idle group runs
 * this program, unless {@link ClockReporter} keeps the time going. The public methods are
 * thread-safe; the others run on the event loop.
 */
public final class ServiceKeeper implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Service.class);
  private static final long PERIOD_MILLIS = 1000;

  /** How long a member waits for others that may be starting at the same time. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The time from a command to a checkpoint. It grows with the state, to bound the disk's work. */
  private static final long COMPARE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long COMPARE_NANOS_PER_BYTE = 10_000;

  /** The limits of both logs for commands, and for reads and commands that wait for room. */
  private static final int COMMANDS_MAX = 1024;

  private static final int WAITING_MAX = 65_536;

  /** The subscribers and clients that wait for this replica's next events. */
  public final EventWaits eventWaits = new EventWaits();

  private final ServiceMachine machine;
  private final Node node;
  private final Log log;
  private final Supplier<Optional<String>> memberFailure;
  private final ClockReporter clock;

  /** Null at a learner. */
  private final @Nullable Voter voter;

  private final boolean mustRestore;

  /** Opens when the member is ready. */
  private final Gate ready;

  /** Holds newer requests while an upgrade may be about to end. */
  private final Gate settled;

  /** Holds commands while the agreed time lags, and since when it has held any. */
  private final Gate timely;

  private long heldSince;

  private final CompletableFuture<@Nullable Void> upgraded;
  private ProcessSet members;
  private volatile String waitsFor = "it has not caught up yet";
  private volatile @Nullable String failure;
  private volatile boolean isStopped;
  private boolean hasCaughtUp;
  private boolean isReading;
  private boolean isVoting;
  private boolean isReporting;
  private boolean checksSoon;
  private boolean announcesSoon;
  private boolean isComparing;
  private long comparedAt;
  private boolean wasUnfounded;

  /** Whether the agreed time has been recent in this run, so that a migration can use it. */
  private boolean hasTime;

  /** When this member caught up, or its last vote was applied. */
  private long activeAt;

  /** The version, and what an upgrade waits for, as text for users. */
  private volatile String progress = "this member has not caught up";

  private String logged = "";

  /** The cause of the failure of a request that never reached the log. */
  public static final class NotSentException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private NotSentException() {
      super("the request was not sent", null, false, false);
    }
  }

  /**
   * Prepares the keeper of a machine that has joined its group.
   *
   * @param restored has joined too, and holds a backup that the group must begin with; else null
   */
  public ServiceKeeper(
      ServiceMachine machine,
      @Nullable ServiceMachine restored,
      Node node,
      Log log,
      Supplier<Optional<String>> memberFailure) {
    this.machine = machine;
    this.node = node;
    this.log = log;
    this.memberFailure = memberFailure;
    clock = new ClockReporter(machine, Platform.current(), log.toleratesLies());
    mustRestore = restored != null;
    voter =
        log.origin().kind() == Origin.Kind.CLIENT
            ? null
            : new Voter(machine, restored == null ? machine : restored, node, log);
    members = machine.replicas > 0 ? machine.numbers : ProcessSet.all(node.processes());
    ready = new Gate(node);
    settled = new Gate(node);
    timely = new Gate(node);
    timely.open();
    upgraded = new LoopFuture<>(node);
  }

  /** Begins the work, which ends with the node. */
  public void start() {
    machine.program.lostField().ifPresent(LOG::warn);
    node.onEnd(why -> close());
    node.execute(
        () -> {
          machine.listener = this::checkSoon;
          machine.onEvent = this::announceSoon;
          if (voter != null) {
            voter.listen(this::checkSoon);
          }
          tick();
        });
  }

  /** Sends nothing more, and fails the requests that are held. */
  @Override
  public void close() {
    stop(memberFailure.get().orElse("the member is closed"));
  }

  private void stop(String why) {
    isStopped = true;
    ClosedReplicaException closed = new ClosedReplicaException(why);
    ClosedReplicaException notSent = new ClosedReplicaException(why);
    notSent.initCause(new NotSentException());
    ready.fail(notSent);
    settled.fail(notSent);
    timely.fail(notSent);
    eventWaits.fail(closed);
    upgraded.completeExceptionally(closed);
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
    return machine.agreed.version();
  }

  /** Completes when the group runs this member's program. */
  public CompletableFuture<@Nullable Void> upgraded() {
    return upgraded.copy();
  }

  /** Lets this replica's vote count without those of some members. */
  public void upgradeWithout(ProcessSet absent) {
    Voter own = voter;
    if (own == null) {
      throw new IllegalStateException("a learner has no vote on the version");
    }
    node.execute(
        () -> {
          own.without = absent;
          check();
        });
  }

  /** Appends a command; {@code waitNanosMax} is the longest wait for room, or 0 for none. */
  public CompletableFuture<Value> submit(Value command, long waitNanosMax) {
    if (timely.isOpen() && ready.isOpen() && machine.agreed.isOwn()) {
      return append(command, waitNanosMax);
    }
    Arguments.checkCommand(command, log.commandBytes());
    int heldMax = waitNanosMax > 0 ? WAITING_MAX : COMMANDS_MAX;
    return ready.pass(
        heldMax,
        () -> whenTimely(heldMax, () -> ifKnown(command, known -> append(known, waitNanosMax))));
  }

  private CompletableFuture<Value> append(Value command, long waitNanosMax) {
    return waitNanosMax > 0 ? log.append(command, waitNanosMax) : log.append(command);
  }

  /** Reads linearizably. */
  public CompletableFuture<Value> read(Value query) {
    return ready.pass(
        WAITING_MAX,
        () -> version() < machine.program.version() ? ifKnown(query, log::read) : log.read(query));
  }

  /**
   * Sends a request unless it is newer than the group. The read finds a switch that this replica
   * has not applied yet.
   */
  private CompletableFuture<Value> ifKnown(
      Value request, Function<Value, CompletableFuture<Value>> send) {
    Value narrow = machine.agreed.narrow(request, machine.program.schema());
    return machine.agreed.unknownIn(narrow) == null
        ? send.apply(narrow)
        : settled
            .pass(WAITING_MAX, () -> log.read(Control.MARK))
            .thenCompose(current -> sendOrRefuse(request, send));
  }

  private CompletableFuture<Value> sendOrRefuse(
      Value request, Function<Value, CompletableFuture<Value>> send) {
    Value narrow = machine.agreed.narrow(request, machine.program.schema());
    String unknown = machine.agreed.unknownIn(narrow);
    return unknown == null
        ? send.apply(narrow)
        : CompletableFuture.failedFuture(
            new UpgradePendingException(unknown + " is not available yet: " + progress));
  }

  /** Reads this replica's state as it is. */
  public CompletableFuture<Value> readStale(Value query) {
    return version() < machine.program.version()
        ? sendOrRefuse(query, log::readStale)
        : log.readStale(query);
  }

  /** Reads linearizably, with a query that needs no narrowing. */
  public CompletableFuture<Value> readAsItIs(Value query) {
    return ready.pass(WAITING_MAX, () -> log.read(query));
  }

  /** Completes when this replica has applied all that was answered before this call. */
  public CompletableFuture<Value> catchUp() {
    return readAsItIs(Control.MARK);
  }

  /** The description of a {@link GroupProgram}, as of a time after this call. */
  public CompletableFuture<Value> describe() {
    return ready
        .pass(WAITING_MAX, () -> settled.pass(WAITING_MAX, this::catchUp))
        .thenApply(current -> GroupProgram.describe(machine.agreed));
  }

  /** Sends a client's commands when this member would send its own. */
  public CompletableFuture<Value> whenReady(Supplier<CompletableFuture<Value>> send) {
    return ready.pass(WAITING_MAX, () -> whenTimely(WAITING_MAX, send));
  }

  private CompletableFuture<Value> whenTimely(
      int heldMax, Supplier<CompletableFuture<Value>> send) {
    CompletableFuture<Value> answer = timely.pass(heldMax, send);
    if (!timely.isOpen()) {
      node.execute(this::checkSoon); // The report that the command waits for need not await a tick.
    }
    return answer;
  }

  /**
   * Checks the command of a client of the crash log.
   *
   * @throws IllegalArgumentException if the log must not take it
   */
  public void checkCommand(Value command) {
    Arguments.checkCommand(command, log.commandBytes());
    // That log does not record senders, so a client could vote in the name of any member.
    if (Control.is(command)) {
      throw new IllegalArgumentException("only members may give this command");
    }
    machine.check(command);
  }

  /** Not at once, because an entry may be half applied. */
  private void announceSoon() {
    if (!announcesSoon) {
      announcesSoon = true;
      node.execute(
          () -> {
            announcesSoon = false;
            eventWaits.reached(machine.frame.events.last);
          });
    }
  }

  private void tick() {
    memberFailure.get().ifPresent(this::stop);
    if (isStopped) {
      return;
    }
    if (!hasCaughtUp && !isReading) {
      isReading = true;
      after(
          log.read(Control.MARK),
          hasSucceeded -> {
            isReading = false;
            hasCaughtUp = hasSucceeded;
            comparedAt = node.clock().now();
            activeAt = node.clock().now();
            machine.failedSwitch = ""; // This program may be the corrected one.
          });
    }
    check();
    long millis =
        machine.program.usesTime()
            ? Math.min(ClockReporter.BUSY_MILLIS, machine.program.clockMillis())
            : PERIOD_MILLIS;
    node.clock().after(TimeUnit.MILLISECONDS.toNanos(millis), this::tick);
  }

  /** Continues after a request. One that has failed is repeated at the next tick. */
  private void after(CompletableFuture<?> request, Consumer<Boolean> done) {
    var unused =
        request.whenComplete(
            (result, thrown) ->
                node.execute(
                    () -> {
                      done.accept(thrown == null);
                      if (thrown == null) {
                        check();
                      } else if (thrown instanceof ClosedReplicaException) {
                        stop(String.valueOf(thrown.getMessage()));
                      } else {
                        LOG.debug(
                            "replica {} will repeat a request of its service",
                            log.process(),
                            thrown);
                      }
                    }));
  }

  /** Not at once, because an entry may be half applied. */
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
    eventWaits.reached(machine.frame.events.last); // A snapshot may have brought events.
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
    if (isStopped || !hasCaughtUp) {
      return;
    }
    hasTime |=
        !machine.program.usesTime()
            || voter == null
            || clock.isFresh()
            || (machine.frame.time.now > 0 && isGraceOver());
    if (log.commandBytes() < 2 * Control.OVERHEAD_BYTES) {
      if (machine.program.needsAgreement() || mustRestore) {
        fail(
            "this service needs a log with room for commands of "
                + 2 * Control.OVERHEAD_BYTES
                + " bytes");
      }
    } else if (voter != null && members.contains(log.process()) && mayGoOn(voter)) {
      send(voter);
      compareLater();
    } else if (voter != null && !isStopped && !log.toleratesLies() && timely.holdsAny()) {
      reportClock(); // This replica is no member, but the members of a quiet group answer it.
    }
    report();
    if (isStopped) {
      return;
    }
    holdWhileTimeLags();
    if (!ready.isOpen()) {
      waitsFor = obstacle();
      if (waitsFor.isEmpty()) {
        ready.open();
      }
    }
    if (machine.agreed.isOwn() || isGraceOver()) {
      settled.open();
    }
    if (machine.agreed.isOwn() && machine.frame.founded) {
      upgraded.complete(null);
    } else if (!machine.failedSwitch.isEmpty()) {
      upgraded.completeExceptionally(new IllegalStateException(machine.failedSwitch));
    }
  }

  private void holdWhileTimeLags() {
    heldSince = timely.holdsAny() ? heldSince : node.clock().now();
    if (node.clock().now() - heldSince >= GRACE_NANOS) {
      clock.acceptLag(); // Most clocks may have been set back.
    }
    if (voter != null && machine.program.usesTime() && clock.hasStalled()) {
      timely.shut();
    } else {
      timely.open();
    }
  }

  private boolean mayGoOn(Voter own) {
    Frame frame = machine.frame;
    wasUnfounded |= !frame.founded;
    boolean founds =
        frame.begun
            ? own.wanted() == Ballot.Kind.RESTORE || own.wanted() == Ballot.Kind.FOUND
            : !machine.isUsed;
    // A machine that began with the backup has it also if a command came before the founding.
    boolean hasBackup =
        frame.backup.isBottom()
            ? wasUnfounded && own.backup.equals(machine.backup)
            : own.backup.equals(frame.backup);
    if (founds && !machine.failedSwitch.isEmpty()) {
      fail(machine.failedSwitch);
    } else if (mustRestore && !founds && !hasBackup) {
      fail(
          "the backup was not restored, because the group has other data. Start this member without"
              + " the backup, or restore it into a new group");
    }
    return !isStopped;
  }

  private void fail(String why) {
    failure = why;
    LOG.error("replica {} stops: {}", log.process(), why);
    stop(why);
    var unused = log.close();
  }

  private void reportClock() {
    long waitNanos = TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS);
    AgreedTime.Report report =
        isReporting || !machine.frame.begun
            ? null
            : clock.next(members, !hasTime || timely.holdsAny());
    if (report != null) {
      isReporting = true;
      after(
          log.append(report.put(Control.of(Control.CLOCK, log.process())).toValue(), waitNanos),
          any -> isReporting = false);
    }
  }

  private void send(Voter own) {
    reportClock();
    Value vote = isVoting ? null : own.next(members, hasTime && machine.failedSwitch.isEmpty());
    if (vote != null) {
      isVoting = true;
      after(
          log.append(vote, TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS)),
          any -> {
            isVoting = false;
            activeAt = node.clock().now();
          });
    }
  }

  /** The crash log chooses such entries itself. */
  private void compareLater() {
    Frame frame = machine.frame;
    long now = node.clock().now();
    if (!log.toleratesLies()
        || !frame.founded
        || frame.position == frame.compared
        || frame.comparing.contains(log.process())
        || isComparing
        || !machine.trouble().isEmpty()) {
      comparedAt = now;
    } else if (now - comparedAt
        >= COMPARE_NANOS + COMPARE_NANOS_PER_BYTE * machine.snapshots.bytes) {
      isComparing = true;
      after(
          log.append(Control.of(Control.COMPARE, log.process()).toValue()),
          any -> {
            isComparing = false;
            comparedAt = node.clock().now();
          });
    }
  }

  private boolean isGraceOver() {
    return !isVoting && node.clock().now() - activeAt >= GRACE_NANOS;
  }

  /** What typed requests should still wait for; empty for nothing. */
  private String obstacle() {
    Frame frame = machine.frame;
    Ballot.Kind wanted = voter == null ? null : voter.wanted();
    boolean needsFounding = !frame.founded && machine.program.needsAgreement();
    if (machine.isRestoring()) {
      return "the group is restoring a backup. If the member that has it is down, start it or"
          + " remove it";
    }
    if (wanted == Ballot.Kind.RESTORE) {
      return "too few replicas have the same backup and program";
    }
    if (needsFounding && (wanted == Ballot.Kind.FOUND || !machine.isUsed)) {
      return "too few replicas run the same program to found the group";
    }
    // Without a shape, new commands cannot be told from old ones, and would precede the migration.
    if (!frame.hasShape() && machine.program.version() > 1) {
      return progress;
    }
    boolean isSoon =
        isVoting
            || needsFounding
            || (!frame.founded && !machine.isUsed)
            || frame.ballot.chosen(machine.replicas) != null
            || !hasTime;
    return isSoon && !isGraceOver()
        ? "the members are agreeing on their program and their time"
        : "";
  }

  private void report() {
    ProcessSet missing = voter == null ? ProcessSet.none() : voter.missing(members);
    String now = "the group runs version " + version();
    if (!machine.failedSwitch.isEmpty()) {
      now = machine.failedSwitch;
    } else if (!machine.agreed.isOwn()) {
      now +=
          ", and this member's program waits for "
              + (missing.isEmpty()
                  ? "more replicas"
                  : "the members " + missing.stream().boxed().toList());
    }
    progress = now;
    if (!now.equals(logged) && (machine.agreed.isOwn() || isGraceOver())) {
      logged = now;
      if (machine.agreed.isOwn()) {
        LOG.info("replica {}: {}", log.process(), now);
      } else {
        LOG.warn("replica {}: {}", log.process(), now);
      }
    }
  }
}
