package org.remora.byzantine.log.catchup;

import java.util.function.LongSupplier;

/**
 * Measures how long each replica takes to send entries or chunks, and derives the deadlines of a
 * fetcher. The times of a replica only decide when that same replica is asked. So a liar cannot
 * postpone a request to a correct replica by answering slowly.
 */
public final class AnswerTimes {
  private static final int DOUBLINGS_MAX = 5;

  private final LongSupplier timeout;

  // By replica.
  private final long[] took;
  private final int[] doublings;

  /** No measurements yet. {@code timeout} supplies the timeout of the log. */
  public AnswerTimes(int replicas, LongSupplier timeout) {
    this.timeout = timeout;
    took = new long[replicas + 1];
    doublings = new int[took.length];
  }

  /** A replica has answered after so many nanoseconds. Late answers count, too. */
  public void answered(int replica, long nanos) {
    // Neither one long pause nor one short answer says much about the link.
    long sample = Math.min(nanos, timeout.getAsLong() << DOUBLINGS_MAX);
    took[replica] = Math.max(sample, took[replica] - took[replica] / 4);
    doublings[replica] = 0;
  }

  /** A replica has not answered within {@link #lostNanos}, which doubles. */
  public void missed(int replica) {
    doublings[replica] = Math.min(DOUBLINGS_MAX, doublings[replica] + 1);
  }

  /** The time after which a request to a replica counts as lost. */
  public long lostNanos(int replica) {
    return (2 * timeout.getAsLong() + 4 * took[replica]) << doublings[replica];
  }

  /** The time after which this replica is asked for data that another one has not delivered. */
  public long takeOverNanos(int replica) {
    return Math.max(1 + timeout.getAsLong() / 8, 2 * took[replica]);
  }
}
