package org.remora.log;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * One replica of a replicated log. All replicas apply the same commands in the same order to their
 * {@code StateMachine}. A service that uses only this interface runs on the log that tolerates
 * crashes and on the log that tolerates Byzantine replicas.
 *
 * <p>The methods may be called from any thread, and do not block. Futures complete on the event
 * loop of the replica's process, so callbacks on them must be short. Waiting there would deadlock.
 * So on the event loop, {@code join} and {@code get} throw an {@link IllegalStateException} if the
 * future is not complete. The same holds for futures derived from it by its own methods.
 *
 * <p>A request has no timeout: it waits for as long as the log makes no progress. Cancelling its
 * future does not withdraw it.
 */
public interface Log {
  /** The number of this replica's process, from 1. */
  int process();

  /** The most bytes that a command can have now. */
  int commandBytes();

  /** Whether the log stays correct if some replicas are Byzantine, and not only if they crash. */
  boolean toleratesLies();

  /** The origin with which every state machine gets the commands that are appended here. */
  default Origin origin() {
    return toleratesLies() ? Origin.replica(process()) : Origin.TRUSTED;
  }

  /**
   * Appends a command. While this replica runs, the command takes effect exactly once, even if the
   * leader changes. The crash log applies one thread's commands in their order. The Byzantine log
   * applies those that are unanswered at the same time in any order.
   *
   * @return the state machine's result. The future can fail with:
   *     <ul>
   *       <li>{@code OverloadedException}: too many commands of this replica are unanswered. The
   *           command was not sent, and never takes effect.
   *       <li>{@code CommandFailedException}: the command was applied, and the state machine threw.
   *           The message begins with the class of what it threw.
   *       <li>{@code ClosedReplicaException} or {@code SessionEndedException}: the command takes
   *           effect at most once, and this replica cannot tell whether it does.
   *     </ul>
   *
   * @throws IllegalArgumentException if the command is ⊥ or longer than {@link #commandBytes}
   */
  CompletableFuture<Value> append(Value command);

  /**
   * As {@link #append(Value)}, but if too many commands are unanswered, the command waits for room.
   * Waiting commands are sent in order. Their number is limited, too.
   *
   * @param waitNanosMax the longest wait for room, in nanoseconds; after it the future fails with
   *     {@code OverloadedException}. The time from sending to the answer has no bound
   * @throws IllegalArgumentException if the command is ⊥ or too long, or the time is not positive
   */
  CompletableFuture<Value> append(Value command, long waitNanosMax);

  /**
   * Queries the state machine linearizably: the answer reflects everything that a correct replica
   * had answered before this call.
   *
   * @return the answer. The future fails with whatever the state machine throws, with {@code
   *     OverloadedException} if too many reads are unanswered, or with {@code
   *     ClosedReplicaException}
   */
  CompletableFuture<Value> read(Value question);

  /**
   * Queries this replica's state machine as it is, which may lag behind the others by any time.
   *
   * @return the answer. The future fails with whatever the state machine throws, or with {@code
   *     ClosedReplicaException}
   */
  CompletableFuture<Value> readStale(Value question);

  /**
   * The status of this replica. Its health {@linkplain LogStatus.Health#serves serves} only if a
   * command could be decided through this replica. To find out, the replica asks other members, and
   * waits a bounded time for silent ones.
   *
   * @return never fails: a replica that has stopped reports {@link LogStatus.Health#ENDED}
   */
  CompletableFuture<LogStatus> summary();

  /**
   * Notifies a listener whenever this replica begins or ceases to lead, until the replica stops. If
   * the replica leads already, the listener first gets {@link LeadershipListener#began}.
   */
  void watchLeadership(LeadershipListener listener);

  /**
   * Stops this replica in good order: it rejects new requests, and waits up to a second for the
   * answers to pending ones. Those that remain fail with {@code ClosedReplicaException}. The
   * process keeps running. May be called at any time, also repeatedly and after a failure.
   *
   * @return completes when the replica has stopped; never fails
   */
  CompletableFuture<@Nullable Void> close();

  /**
   * A capability that not every log has. The Byzantine log has {@code SignedRequests}, {@link
   * FaultStatus} and {@code Backups}. The crash log has {@link LeadTransfer}, {@code
   * Reconfigurable}, {@code ClientSessions}, {@code Backups}, {@code LossRecovery} and {@code
   * DetailedStatus}.
   *
   * @param kind the interface of the capability
   * @return empty if this log lacks it
   */
  default <T> Optional<T> feature(Class<T> kind) {
    return kind.isInstance(this) ? Optional.of(kind.cast(this)) : Optional.empty();
  }
}
