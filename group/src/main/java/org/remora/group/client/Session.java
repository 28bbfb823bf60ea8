package org.remora.group.client;

import java.util.concurrent.CompletableFuture;
import org.remora.memory.Value;

/**
 * A client's part in one of the logs. It repeats each request until that is answered, and applies
 * the commands once and in their order. Used on the client's event loop, but closed from any.
 */
interface Session extends AutoCloseable {
  /** The connections to the present replicas. */
  Replicas replicas();

  /** Whether the next command, or the next query, may be passed in. */
  boolean hasRoom(boolean forCommand);

  CompletableFuture<Value> append(Value command);

  /** Cancelling the future says that the answer is no longer needed. */
  CompletableFuture<Value> read(Value query);

  @Override
  void close();
}
