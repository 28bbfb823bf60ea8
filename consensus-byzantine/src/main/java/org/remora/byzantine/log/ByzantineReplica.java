package org.remora.byzantine.log;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.request.Failures;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.log.Log;
import org.remora.log.internal.Arguments;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;

/**
 * One replica of a Byzantine log. An application trusts its own replica and no other.
 *
 * <p>All methods may be called from any thread. Futures complete on the process's event loop.
 * Callbacks on them must be short. On the event loop, waiting for a future throws an {@link
 * IllegalStateException}, because it would deadlock.
 */
public final class ByzantineReplica {
  static final Failures FAILURES =
      new Failures() {
        @Override
        public RuntimeException ended(Successor successor) {
          return new LogEndedException(successor);
        }

        @Override
        public RuntimeException threw(String type) {
          return type.equals(RequestExecutor.DISCARDED)
              ? new ResultDiscardedException()
              : new FailedCommandException(type);
        }
      };

  private final ProcessContext process;
  final Core core;
  private final Calls calls;
  private final LogAdapter log;

  ByzantineReplica(ProcessContext process, Core core) {
    this.process = process;
    this.core = core;
    log = new LogAdapter(core);
    calls = new Calls(process, log::processEnded, Status::stopped);
    core.context.memories().compareRegions(); // before the first operation
    process.execute(core::begin);
  }

  /**
   * This replica behind the interface that both logs share; the same object at every call. It adds
   * status, leadership events, waiting for room, and closing. Its futures fail with the exceptions
   * that {@link Log} names. {@link Log#feature} lists its features.
   */
  public Log asLog() {
    return log;
  }

  /** The number of the process. */
  public int process() {
    return process.self();
  }

  /**
   * Appends a command. It is applied exactly once at every correct replica.
   *
   * @return the result of this replica's state machine. It completes exceptionally with the
   *     exception that the state machine threw, or with an {@link IllegalStateException} if too
   *     many commands are unanswered or if the replica has stopped. After a stop the command may or
   *     may not take effect
   * @throws IllegalArgumentException if the command is ⊥ or too large
   */
  public CompletableFuture<Value> append(Value command) {
    Arguments.checkCommand(command, log.commandBytes());
    return calls.ask(answer -> core.requests.append(command, answer));
  }

  /**
   * Queries the state machine, linearizably: the answer reflects every command and read that any
   * correct replica had answered before this call. Usually this takes one round of reads at the
   * memories and no signature. If the state machine throws, the future completes with that
   * exception.
   */
  public CompletableFuture<Value> read(Value question) {
    Objects.requireNonNull(question);
    return calls.ask(answer -> core.reads.read(question, answer));
  }

  /** Queries this replica's current state, which may lag behind other replicas by any time. */
  public CompletableFuture<Value> readStale(Value question) {
    Objects.requireNonNull(question);
    return calls.ask(answer -> core.lifecycle.readStale(question, answer));
  }

  /**
   * Answers a request of a {@link ByzantineClient}. Any input is safe. The connection to the client
   * passes on both, and lets the client check that the answer is from this replica.
   *
   * @return the answer. It may take until the request is decided. If the same request arrives again
   *     before that, this future completes with the advice to ask later. It fails only if the
   *     replica has stopped
   */
  public CompletableFuture<Value> answer(Value request) {
    Objects.requireNonNull(request);
    return calls.ask(answer -> core.clients.received(request, answer));
  }

  /** The reason why this replica has stopped; empty while it runs, and if it was closed. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(core.status.failure()).filter(why -> !LogAdapter.isClosing(why));
  }

  /**
   * Whether this replica is one of the f for now: it has started without a complete disk, and may
   * have signed entries that it no longer has. That ends when it has {@linkplain #hasRejoined
   * rejoined}.
   */
  public boolean countsAsFaulty() {
    return core.status.countsAsFaulty();
  }

  /**
   * Whether this replica has stored the history of a certificate from a later epoch than any in
   * which an earlier run may have signed. Wait for this before you restart the next replica: it
   * also covers an old copy of a disk, which the replica cannot notice.
   */
  public boolean hasRejoined() {
    return core.status.hasRejoined();
  }

  /**
   * Why the archive cannot be written now; empty if it can. The replica signs nothing that it
   * cannot store, and continues by itself once the cause is gone.
   */
  public String diskTrouble() {
    return core.disk.trouble();
  }

  /**
   * The processes that this replica has proven to be Byzantine, each with the kind of violation.
   */
  public CompletableFuture<List<Finding>> findings() {
    return calls.ask(answer -> answer.complete(core.peers.findings()));
  }

  /** For {@code remora-checking}: the parts of this replica, for use on the event loop only. */
  @SuppressWarnings("exports") // for remora-checking alone
  public Core core() {
    return core;
  }

  /** For {@code remora-checking}: a liar's answers replace those of {@link #asLog} to clients. */
  public void answerClientsWith(Function<Value, CompletableFuture<Value>> answers) {
    log.signedRequests = answers::apply;
  }
}
