package org.remora.crash.log.internal;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.Replica;
import org.remora.crash.log.SessionEndedException;
import org.remora.log.Log;
import org.remora.memory.Value;

/**
 * The {@linkplain Log#feature feature} of applying the commands of a client once, whichever
 * replicas it asks.
 */
public interface ClientSessions {
  /** Opens a session for a client of this replica. */
  CompletableFuture<Replica.Session> openSession();

  /**
   * Appends a command on behalf of a client that may have sent it to other replicas, too, and sends
   * it again until one of them answers.
   *
   * @param session the id of a session opened at any replica
   * @param sequence the number of the command in the session, from 1
   * @param answeredBelow the client has the results of all commands with a lower number
   * @return as {@link Log#append(Value)}
   */
  CompletableFuture<Value> append(long session, long sequence, long answeredBelow, Value command);

  /**
   * Opens a session for {@link #appendInOrder}.
   *
   * @return its key. That is random, so it fits no session of another client or another log
   */
  default CompletableFuture<Long> openOrderedSession() {
    throw new UnsupportedOperationException("this log has no ordered sessions");
  }

  /**
   * Appends the next commands of a client, which are applied once and in this order. The client may
   * send them to other replicas, too. While a mebibyte of results is unconfirmed, further commands
   * are not applied and fail with an {@link OverloadedException}. The client then sends them again.
   *
   * @param first the number of the first command in the session, from 1. The client must have the
   *     results of all earlier ones
   * @return the results, as of {@link Log#append(Value)}, for as many of the first commands as the
   *     session has room for. Fails with {@link SessionEndedException} if this replica does not
   *     know the session. Unless a read has come first, the replica may only be behind
   * @throws IllegalArgumentException if {@code first} is below 1, or as {@link Log#append(Value)}
   */
  default CompletableFuture<List<CompletableFuture<Value>>> appendInOrder(
      long key, long first, List<Value> commands) {
    throw new UnsupportedOperationException("this log has no ordered sessions");
  }
}
