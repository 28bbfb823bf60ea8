package org.remora.memory.platform;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Requests and answers between simulated machines, with the delays and faults of their links. */
public interface Calls {
  /** A request or an answer, and its size on the link. */
  record Message(Object content, int bytes) {}

  /** Answers the calls to an address of this machine, until the result is run. */
  Runnable listen(InetSocketAddress address, Function<Message, CompletableFuture<Message>> handler)
      throws IOException;

  /**
   * Calls an address. The future fails with an {@link IOException} if nobody listens, or the port
   * closes. It has no time limit.
   */
  CompletableFuture<Message> call(InetSocketAddress address, Message request);
}
