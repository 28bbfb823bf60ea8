package org.remora.byzantine.replica;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.remora.byzantine.Finding;
import org.remora.byzantine.view.ViewProtocol;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.Calls;

/**
 * One replica of a Byzantine log whose entries are ordered by a view-based protocol, PBFT or
 * Hybster.
 *
 * <p>All methods may be called from any thread. The futures that the methods return complete on the
 * process's event loop. So a callback on such a future must be short. Waiting there for another
 * future of this replica throws an {@link IllegalStateException}.
 */
@SuppressWarnings("exports") // only Remora's own modules name the protocol and SignedRequests
public final class ViewReplica implements SignedRequests {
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

  @Override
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
