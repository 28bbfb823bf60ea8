package org.remora.byzantine.replica;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.Finding;
import org.remora.memory.Calls;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * One replica of a Byzantine log whose entries are ordered by a view-based protocol such as PBFT
 * ({@link ViewProtocol}).
 *
 * <p>All methods may be called from any thread. The futures that the methods return complete on the
 * process's event loop. So a callback on such a future must be short. It must not block on another
 * future of this replica: that deadlocks.
 */
public final class ViewReplica {
  private final ProcessContext process;
  private final ViewProtocol protocol;
  private final Calls calls;

  /** Starts a replica at its process. */
  public ViewReplica(ProcessContext process, ViewProtocol protocol) {
    this.process = process;
    this.protocol = protocol;
    calls = new Calls(process, protocol::stop, ViewProtocol::endOf);
    process.execute(protocol::begin);
  }

  /** The number of the process. */
  public int process() {
    return process.self();
  }

  /**
   * Answers a request of a client of this log. Any input is safe. The connection to the client
   * passes on both, and lets the client check that the answer is from this replica.
   *
   * @return the answer. It may take until the request is executed. If the same request arrives
   *     again before that, this future completes with the advice to ask later. It fails only if the
   *     replica has stopped
   */
  public CompletableFuture<Value> answer(Value request) {
    Objects.requireNonNull(request);
    return calls.ask(answer -> protocol.request(request, answer));
  }

  /** The protocol of this replica. Use it on the process's event loop only. */
  public ViewProtocol protocol() {
    return protocol;
  }

  /** The reason why this replica has stopped; empty while it runs. */
  public Optional<Throwable> failure() {
    return Optional.ofNullable(protocol.end());
  }

  /** The processes that have sent what no correct one sends, each with the kind of violation. */
  public CompletableFuture<List<Finding>> findings() {
    return calls.ask(answer -> answer.complete(protocol.findings()));
  }
}
