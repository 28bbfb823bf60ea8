package org.remora.crash.log;

import java.util.Objects;

/**
 * Receives the events of a replica, such as a change of leader. The methods are called on the event
 * loop, and must return soon. An exception from a method is logged, and has no other effect.
 */
public interface ReplicaListener {
  /** A listener that notifies this one and then another. */
  default ReplicaListener and(ReplicaListener other) {
    return new BothListeners(this, Objects.requireNonNull(other));
  }

  /**
   * The leader has changed, as far as this replica knows.
   *
   * @param leader the process that has acquired the permission of a majority of the memories. It is
   *     0 if this replica has led and no longer does, for any {@linkplain
   *     org.remora.log.LeadershipListener.Reason reason}. If the reason is the end of the process,
   *     the call may come on any thread
   * @param proposal the number of its term. To run a task only at the leader, use {@link
   *     Replica#watchLeadership}, whose terms are fencing tokens
   */
  default void leaderChanged(int leader, long proposal) {}

  /** The membership has changed. */
  default void configurationChanged(Configuration configuration) {}

  /**
   * The settings of the log have changed ({@link Replica#resize}).
   *
   * @param settings with the ring, the window and the size of entries that the log has now
   */
  default void resized(LogSettings settings) {}

  /**
   * This replica misses entries that may be gone from the memories, and fetches them from another.
   *
   * @param applied the last entry that it has applied
   */
  default void behind(long applied) {}

  /**
   * A snapshot of another replica was installed.
   *
   * @param index the last entry that the snapshot includes
   */
  default void restored(long index) {}

  /**
   * This replica leads, and no longer waits for another one that has not reported progress. That
   * one may need a snapshot.
   *
   * @param replica the number of the other replica
   * @param applied the last entry that it has reported as applied
   */
  default void leftBehind(int replica, long applied) {}

  /**
   * A memory has not answered this replica, as the leader, for long: it crashed, or the connection
   * to it is broken.
   */
  default void memorySilent(int memory) {}

  /**
   * A new log cannot begin, because a memory has not answered for long. The first entry needs all
   * memories, not only a majority. By default this method calls {@link #memorySilent}.
   */
  default void memoryAwaited(int memory) {
    memorySilent(memory);
  }

  /** A memory that was silent answers again. */
  default void memoryAnswers(int memory) {}

  /**
   * Commands or reads were refused because too many wait. Reported at most once a second.
   *
   * @param refused how many, since the last report
   * @param why the reason for the last one
   */
  default void overloaded(long refused, String why) {}

  /**
   * This replica cannot write to its own disk, or can again. While it cannot, it yields the
   * leadership. If no other replica can lead, it still leads, but appends nothing more once the
   * memories are full.
   *
   * @param why the problem, for an operator; empty if all is well again
   */
  default void diskFails(String why) {}

  /**
   * This replica has stopped by itself, for example because its state is unknown or differs from
   * the others'. It answers nothing any more; the others go on. After a restart it gets its state
   * from them. The reason is also logged as an error.
   *
   * @param why the reason, for an operator
   */
  default void ended(String why) {}

  /**
   * This replica differs from another one, and answers nothing until a majority agrees with it.
   *
   * @param why the difference and the votes so far; empty when a majority agrees
   */
  default void disputed(String why) {}
}
