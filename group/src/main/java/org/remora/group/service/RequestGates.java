package org.remora.group.service;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.UpgradePendingException;
import org.remora.log.Log;
import org.remora.log.internal.Arguments;
import org.remora.memory.Node;
import org.remora.memory.Value;

/**
 * Passes a member's typed requests to the log, and holds them until the group can take them. {@link
 * ServiceDriver} opens the gates. Thread-safe.
 */
public final class RequestGates {
  /** The limits of both logs for commands, and for reads and commands that wait for room. */
  private static final int COMMANDS_MAX = 1024;

  private static final int WAITING_MAX = 65_536;

  /** Opens when the member is ready. */
  final Gate ready;

  /** Holds newer requests while an upgrade may be about to end. */
  final Gate settled;

  /** Holds commands while the agreed time lags. */
  final Gate timely;

  /** The version, and what an upgrade waits for, as text for users. */
  volatile String progress = "this member has not caught up";

  private final ServiceCore core;
  private final Log log;
  private final Runnable waitsForTime;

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
    this.log = log;
    this.waitsForTime = waitsForTime;
    ready = new Gate(node);
    settled = new Gate(node);
    timely = new Gate(node);
    timely.open();
  }

  /** Fails the requests that are held, and all later ones. */
  void fail(String why) {
    ClosedReplicaException notSent = new ClosedReplicaException(why);
    notSent.initCause(new NotSentException());
    ready.fail(notSent);
    settled.fail(notSent);
    timely.fail(notSent);
  }

  /** Appends a command; {@code waitNanosMax} is the longest wait for room, or 0 for none. */
  public CompletableFuture<Value> submit(Value command, long waitNanosMax) {
    if (timely.isOpen() && ready.isOpen() && core.agreed.isOwn()) {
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
    return ready.pass(WAITING_MAX, () -> isNewer() ? ifKnown(query, log::read) : log.read(query));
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
    return isNewer() ? sendOrRefuse(query, log::readStale) : log.readStale(query);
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

  private CompletableFuture<Value> whenTimely(
      int heldMax, Supplier<CompletableFuture<Value>> send) {
    CompletableFuture<Value> answer = timely.pass(heldMax, send);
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
