package org.remora.group.service;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.UpgradePendingException;
import org.remora.group.codec.Schema;
import org.remora.log.Log;
import org.remora.log.internal.Arguments;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/**
 * Passes a member's typed requests to the log, and holds them until the group can take them. {@link
 * ServiceDriver} opens the gates. Thread-safe.
 */
public final class RequestGates {
  /** The limits of both logs for commands, and for reads and commands that wait for room. */
  private static final int COMMANDS_MAX = 1024;

  private static final int WAITING_MAX = 65_536;

  private static final long CHEAP_UNDO_BYTES = 64 << 10;

  /** An open gate says nothing about the time after the event loop was paused for so long. */
  private static final long CHECKED_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  /** Opens when the member is ready. */
  final Gate ready;

  /** Holds newer requests while an upgrade may be about to end. */
  final Gate settled;

  /** Holds commands while the agreed time lags. */
  final Gate timely;

  /** Holds commands while a subscriber that keeps up is far behind. */
  final Gate paced;

  /** The version, and what an upgrade waits for, as text for users. */
  volatile String progress = "this member has not caught up";

  private final ServiceCore core;
  private final Node node;
  private final Log log;
  private final Runnable waitsForTime;
  private final Platform platform = Platform.current();
  private volatile long checkedAt;

  /** The newest answer of {@link #permit}. */
  private CompletableFuture<Value> permit = CompletableFuture.completedFuture(Value.EMPTY);

  /** Whether that one still waits for the one before it, and so may answer further calls. */
  private boolean isPermitQueued;

  /** The cause of the failure of a request that never reached the log. */
  public static final class NotSentException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private NotSentException() {
      super("the request was not sent", null, false, false);
    }
  }

  /** {@code waitsForTime} runs on any thread, after a command was held for the agreed time. */
  RequestGates(ServiceCore core, Node node, Log log, Runnable waitsForTime) {
    this.core = core;
    this.node = node;
    this.log = log;
    this.waitsForTime = waitsForTime;
    ready = new Gate(node);
    settled = new Gate(node);
    timely = new Gate(node);
    timely.open();
    paced = new Gate(node);
    paced.open();
    checked();
  }

  /** The driver is about to set the gates. */
  void checked() {
    checkedAt = platform.nanoTime();
  }

  /** Fails the requests that are held, and all later ones. */
  void fail(String why) {
    ClosedReplicaException notSent = new ClosedReplicaException(why);
    notSent.initCause(new NotSentException());
    ready.fail(notSent);
    settled.fail(notSent);
    timely.fail(notSent);
    paced.fail(notSent);
    core.undoBudget.releaseAll();
  }

  /** Appends a command; {@code waitNanosMax} is the longest wait for room, or 0 for none. */
  public CompletableFuture<Value> submit(Value command, long waitNanosMax) {
    if (isTimely() && paced.isOpen() && ready.isOpen() && core.agreed.isOwn()) {
      return append(withoutRemoved(command), waitNanosMax);
    }
    Arguments.checkCommand(command, log.commandBytes());
    int heldMax = waitNanosMax > 0 ? WAITING_MAX : COMMANDS_MAX;
    return ready.pass(
        heldMax,
        () -> whenTimely(heldMax, () -> ifKnown(command, known -> append(known, waitNanosMax))));
  }

  private CompletableFuture<Value> append(Value command, long waitNanosMax) {
    CompletableFuture<Value> answer =
        waitNanosMax > 0 ? log.append(command, waitNanosMax) : log.append(command);
    return withinUndoBudget(List.of(command), answer);
  }

  /** As {@link UndoBudget#delayed}. A small state is undone about as fast as a command arrives. */
  public CompletableFuture<Value> withinUndoBudget(
      List<Value> commands, CompletableFuture<Value> answer) {
    return core.state.snapshotBytes() > CHEAP_UNDO_BYTES
        ? core.undoBudget.delayed(node, commands, answer)
        : answer;
  }

  /** Reads linearizably. */
  public CompletableFuture<Value> read(Value query) {
    return ready.pass(
        WAITING_MAX, () -> isNewer() ? ifKnown(query, log::read) : log.read(withoutRemoved(query)));
  }

  private Value withoutRemoved(Value request) {
    Schema own = core.program.schema();
    return own.hasRemovals() ? core.agreed.narrow(request, own) : request;
  }

  private boolean isNewer() {
    return core.agreed.version() < core.program.version();
  }

  /**
   * Sends a request unless it is newer than the group. The read finds a switch that this replica
   * has not applied yet.
   */
  private CompletableFuture<Value> ifKnown(
      Value request, Function<Value, CompletableFuture<Value>> send) {
    Value narrow = core.agreed.narrow(request, core.program.schema());
    return core.agreed.unknownIn(narrow) == null
        ? send.apply(narrow)
        : settled
            .pass(WAITING_MAX, () -> log.read(Control.MARK))
            .thenCompose(current -> sendOrRefuse(request, send));
  }

  private CompletableFuture<Value> sendOrRefuse(
      Value request, Function<Value, CompletableFuture<Value>> send) {
    Value narrow = core.agreed.narrow(request, core.program.schema());
    String unknown = core.agreed.unknownIn(narrow);
    return unknown == null
        ? send.apply(narrow)
        : CompletableFuture.failedFuture(
            new UpgradePendingException(unknown + " is not available yet: " + progress));
  }

  /** Reads this replica's state as it is. */
  public CompletableFuture<Value> readStale(Value query) {
    return isNewer() ? sendOrRefuse(query, log::readStale) : log.readStale(withoutRemoved(query));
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
        .thenApply(current -> GroupProgram.describe(core.agreed));
  }

  /** Sends a client's commands when this member would send its own. */
  public CompletableFuture<Value> whenReady(Supplier<CompletableFuture<Value>> send) {
    return ready.pass(WAITING_MAX, () -> whenTimely(WAITING_MAX, send));
  }

  /**
   * The description of a {@link GroupProgram}, when this member would send a command. The clients
   * of a Byzantine log wait for that, because a lying leader would take their commands at once.
   */
  public CompletableFuture<Value> permit() {
    CompletableFuture<Value> fresh = new CompletableFuture<>();
    CompletableFuture<Value> before;
    synchronized (this) {
      // Clients repeat their calls, which would fill the gates in an outage. A permit that is in
      // the gates is for an earlier time than this call.
      if (isPermitQueued) {
        return permit;
      }
      before = permit;
      permit = fresh;
      isPermitQueued = true;
    }
    var _ = before.whenComplete((description, thrown) -> askPermit(fresh));
    return fresh;
  }

  private void askPermit(CompletableFuture<Value> answer) {
    synchronized (this) {
      isPermitQueued = false;
    }
    Futures.forward(
        whenReady(() -> CompletableFuture.completedFuture(GroupProgram.describe(core.agreed))),
        answer);
  }

  private boolean isTimely() {
    return timely.isOpen()
        && (!core.program.usesTime() || platform.nanoTime() - checkedAt < CHECKED_NANOS_MAX);
  }

  private CompletableFuture<Value> whenTimely(
      int heldMax, Supplier<CompletableFuture<Value>> send) {
    if (!isTimely()) {
      timely.shut();
    }
    CompletableFuture<Value> answer = timely.pass(heldMax, () -> paced.pass(heldMax, send));
    if (!timely.isOpen()) {
      waitsForTime.run();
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
    if (Control.isForMembers(command)) {
      throw new IllegalArgumentException("only members may give this command");
    }
    core.commands.check(command);
  }
}
