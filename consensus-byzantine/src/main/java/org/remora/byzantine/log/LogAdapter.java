package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Report;
import org.remora.byzantine.log.context.Memories;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.request.RequestPool;
import org.remora.crash.log.Backups;
import org.remora.crash.log.CapturedState;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.OverloadedException;
import org.remora.log.FaultStatus;
import org.remora.log.LeadershipListener;
import org.remora.log.LeadershipListener.Reason;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.internal.Arguments;
import org.remora.log.internal.LogEnd;
import org.remora.log.internal.Meters;
import org.remora.log.internal.ReleaseExchange;
import org.remora.log.internal.SignedRequests;
import org.remora.log.internal.Thrown;
import org.remora.log.internal.WaitingCommands;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;

/**
 * A Byzantine replica as a {@link Log}. This class translates the exceptions, holds the commands
 * that wait for room, and closes the replica. {@link HealthMonitor} provides status and leadership.
 */
final class LogAdapter implements Log, FinalParts, SignedRequests, FaultStatus, Backups {
  /** The most commands that wait for room, and the most unanswered reads; as in the crash log. */
  private static final int QUEUE_MAX = 64 * 1024;

  private static final long DRAIN_NANOS = 1_000_000_000L;

  private final Core core;
  private final ProcessContext process;
  private final HealthMonitor monitor;
  private final Captures captures;
  private final Calls calls;
  private final Meters meters;

  /** The commands that wait for room, in their order. */
  private final WaitingCommands waiting = new WaitingCommands();

  /** The callers of {@link #close}. While there are any, new requests are refused. */
  private final List<CompletableFuture<@Nullable Void>> closing = new ArrayList<>();

  /** The copies of the state that may be unfinished. */
  private final List<CompletableFuture<?>> copies = new ArrayList<>();

  /** The requests that the replica has accepted and not answered, and the reads among them. */
  private int pending;

  private int reading;

  /** Whether {@link #advance} is scheduled. */
  private boolean advances;

  private boolean processEnded;

  /** The feature that answers clients. A {@code Liar} replaces it. */
  volatile SignedRequests signedRequests = this;

  LogAdapter(Core core) {
    this.core = core;
    meters = core.executor.machine.meters;
    process = core.context.process();
    monitor = new HealthMonitor(core);
    captures = new Captures(core);
    core.observe(this::changed);
    calls = new Calls(process, this::processEnded, why -> closed(Status.stopped(why)));
  }

  /** The reason for the stop of a replica that was closed. */
  private static final class ClosingException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    ClosingException() {
      super("it was closed");
    }
  }

  /** Whether a replica that has stopped for this reason was closed. */
  static boolean isClosing(Throwable why) {
    return why instanceof ClosingException;
  }

  @Override
  public int process() {
    return process.self();
  }

  @Override
  public int commandBytes() {
    return core.context.config().commandBytes();
  }

  @Override
  public boolean toleratesLies() {
    return true;
  }

  @Override
  public <T> Optional<T> feature(Class<T> kind) {
    if (kind == Meters.Feature.class) {
      return Optional.of(kind.cast(new Meters.Feature(meters, () -> calls.ask(this::lag))));
    }
    if (kind == LogEnd.class) {
      return Optional.of(kind.cast(new End()));
    }
    if (kind == ReleaseExchange.class) {
      return Optional.of(kind.cast(core.releases));
    }
    return kind == SignedRequests.class
        ? Optional.of(kind.cast(signedRequests))
        : Log.super.feature(kind);
  }

  private final class End implements LogEnd {
    @Override
    public Optional<Value> note() {
      return Optional.ofNullable(core.executor.successor()).map(Successor::note);
    }

    @Override
    public boolean mayBeMissed() {
      return core.status.failure() instanceof Memories.RefusedException;
    }
  }

  private void lag(CompletableFuture<Long> entries) {
    long proven = Math.max(core.status.certified(), core.checkpoints.index());
    long decided = Math.max(proven, core.history.decided().index);
    entries.complete(Math.max(0, decided - core.executor.lastApplied()));
  }

  // ---- Requests.

  @Override
  public CompletableFuture<Value> append(Value command) {
    Arguments.checkCommand(command, commandBytes());
    return ask(meters.command(result -> send(command, result)));
  }

  @Override
  public CompletableFuture<Value> append(Value command, long waitNanosMax) {
    Arguments.checkCommand(command, commandBytes());
    Arguments.checkWait(waitNanosMax);
    return ask(
        meters.command(result -> {
          if (waiting.isEmpty() && !core.requests.isFull()) {
            send(command, result);
          } else if (waiting.size() >= QUEUE_MAX) {
            overloaded(result, "command rejected: " + QUEUE_MAX + " commands wait for room");
          } else {
            hold(command, result, waitNanosMax);
          }
        }));
  }

  private void hold(Value command, CompletableFuture<Value> result, long nanos) {
    waiting.add(
        command,
        result,
        expiry -> process.clock().after(nanos, expiry),
        () -> {
          overloaded(result, "too many commands were unanswered for " + nanos + " ns");
          changed();
        });
  }

  private void send(Value command, CompletableFuture<Value> result) {
    if (core.checkpoints.isBlocked()) {
      overloaded(result, "command rejected: " + monitor.missingCheckpoint());
    } else {
      core.requests.append(command, relay(result, LogAdapter::ofCommand));
    }
  }

  @Override
  public CompletableFuture<Value> read(Value question) {
    Objects.requireNonNull(question);
    return ask(
        meters.read(answer -> {
          if (reading >= QUEUE_MAX) {
            overloaded(answer, QUEUE_MAX + " reads are unanswered");
            return;
          }
          reading++;
          CompletableFuture<Value> relay = relay(answer, LogAdapter::ofReplica);
          var _ = relay.whenComplete((result, thrown) -> reading--);
          core.reads.read(question, relay);
        }));
  }

  @Override
  public CompletableFuture<Value> readStale(Value question) {
    Objects.requireNonNull(question);
    return calls.ask(answer -> {
      if (!failsAsStopped(answer)) {
        core.lifecycle.readStale(question, answer);
      }
    });
  }

  private void query(Value question, CompletableFuture<Value> answer) {
    if (!failsAsStopped(answer)) {
      core.executor.query(question, answer);
    }
  }

  @Override
  public CompletableFuture<Value> answer(Value request) {
    Objects.requireNonNull(request);
    if (Poll.isPoll(request)) {
      return ask(reply -> core.clients.received(request, reply)); // Closing waits for no learner.
    }
    return ask(reply -> core.clients.received(request, relay(reply, LogAdapter::ofReplica)));
  }

  @Override
  public CompletableFuture<Value> finalPart(int number) {
    return ask(part -> part.complete(core.checkpoints.finalPart(number)));
  }

  @Override
  public CompletableFuture<CapturedState> capture() {
    return ask(copy -> captures.now(copying(copy)));
  }

  @Override
  public CompletableFuture<Optional<CapturedState>> captureAt(long index) {
    return ask(copy -> captures.at(index, copying(copy)));
  }

  /** As {@link #relay}. A copy can wait outside the replica's parts, which then cannot fail it. */
  private <T> CompletableFuture<T> copying(CompletableFuture<T> copy) {
    CompletableFuture<T> relay = relay(copy, LogAdapter::ofReplica);
    copies.removeIf(CompletableFuture::isDone);
    copies.add(relay);
    return relay;
  }

  /** Runs a request on the event loop, unless the replica is closing or has stopped. */
  private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> request) {
    return calls.ask(result -> {
      if (failsAsStopped(result)) {
        return;
      }
      if (closing.isEmpty()) {
        request.accept(result);
      } else {
        result.completeExceptionally(new ClosedReplicaException("the replica is closing"));
      }
    });
  }

  private boolean failsAsStopped(CompletableFuture<?> result) {
    Throwable why = core.status.failure();
    if (why != null) {
      result.completeExceptionally(closed(Status.stopped(why)));
    }
    return why != null;
  }

  /** A future for the replica's parts. It passes its outcome on to the caller's future. */
  private <T> CompletableFuture<T> relay(
      CompletableFuture<T> result, UnaryOperator<Throwable> translation) {
    pending++;
    CompletableFuture<T> relay = new CompletableFuture<>();
    var _ =
        relay.handle((value, thrown) -> {
          if (--pending == 0 && !closing.isEmpty() && !core.status.isStopped()) {
            changed();
          }
          return thrown == null
              ? result.complete(value)
              : result.completeExceptionally(translation.apply(thrown));
        });
    return relay;
  }

  // ---- Exceptions.

  private static Throwable ofCommand(Throwable thrown) {
    if (isOfReplica(thrown)) {
      return ofReplica(thrown);
    }
    return new CommandFailedException(
        thrown instanceof FailedCommandException failed ? failed.type : Thrown.text(thrown));
  }

  private static boolean isOfReplica(Throwable thrown) {
    return thrown instanceof RequestPool.FullException
        || thrown instanceof Status.StoppedException
        || thrown instanceof LogEndedException;
  }

  /** Translates the replica's own exceptions, and leaves those of the state machine as they are. */
  private static Throwable ofReplica(Throwable thrown) {
    if (thrown instanceof RequestPool.FullException) {
      return new OverloadedException(String.valueOf(thrown.getMessage()));
    }
    return isOfReplica(thrown) ? closed(thrown) : thrown;
  }

  private static RuntimeException closed(Throwable why) {
    RuntimeException closed = new ClosedReplicaException(String.valueOf(why.getMessage()));
    closed.initCause(why);
    return closed;
  }

  private static void overloaded(CompletableFuture<Value> result, String why) {
    result.completeExceptionally(new OverloadedException(why));
  }

  // ---- Status.

  @Override
  public CompletableFuture<LogStatus> summary() {
    return report().thenApply(Report::summary);
  }

  @Override
  public CompletableFuture<Report> report() {
    return calls.<Report>ask(monitor::ask).exceptionally(monitor::ended);
  }

  @Override
  public <T> CompletableFuture<T> report(Value question, BiFunction<Report, Value, T> both) {
    Objects.requireNonNull(question);
    Objects.requireNonNull(both);
    return calls.ask(result -> {
      CompletableFuture<Report> checked = new CompletableFuture<>();
      CompletableFuture<Value> answer = new CompletableFuture<>();
      var _ = checked.thenRun(() -> query(question, answer));
      var unusedToo =
          checked
              .thenCombine(answer, both)
              .handle((value, thrown) ->
                  thrown == null ? result.complete(value) : result.completeExceptionally(thrown));
      monitor.ask(checked);
    });
  }

  @Override
  public void watchLeadership(LeadershipListener listener) {
    Objects.requireNonNull(listener);
    process.execute(() -> monitor.watch(listener));
  }

  // ---- Progress and closing.

  private void changed() {
    Throwable why = core.status.failure();
    if (why != null) {
      stopped(why);
      return;
    }
    monitor.changed();
    if (core.status.hasBegun()) {
      meters.inTerm(core.status.epoch());
    }
    if (!advances && !(waiting.isEmpty() && closing.isEmpty())) {
      advances = true; // not at once, because an entry may be half applied
      process.execute(this::advance);
    }
  }

  /** Sends the commands that have room now, and stops a closing replica that has answered all. */
  private void advance() {
    advances = false;
    while (!waiting.isEmpty() && !core.requests.isFull()) {
      waiting.sendFirst(this::send);
    }
    if (!closing.isEmpty() && pending == 0 && waiting.isEmpty()) {
      stop();
    }
  }

  @Override
  public CompletableFuture<@Nullable Void> close() {
    // The call fails only if the process has ended, and then the replica has stopped too.
    return calls.<@Nullable Void>ask(this::drain).exceptionally(ended -> null);
  }

  private void drain(CompletableFuture<@Nullable Void> done) {
    if (closing.isEmpty()) {
      process.clock().after(DRAIN_NANOS, this::stop);
    }
    closing.add(done);
    changed();
  }

  private void stop() {
    core.lifecycle.close(new ClosingException());
  }

  /** The process has ended. May be called on any thread, and does not use the process. */
  void processEnded(Throwable why) {
    processEnded = true;
    core.status.stop(why);
  }

  private void stopped(Throwable why) {
    monitor.stopped(
        why, isClosing(why) ? Reason.CLOSED : processEnded ? Reason.PROCESS_ENDED : Reason.FAILED);
    waiting.failAll(this::failsAsStopped);
    copies.forEach(this::failsAsStopped);
    copies.clear();
    closing.forEach(done -> done.complete(null));
    closing.clear();
  }
}
