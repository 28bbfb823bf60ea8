package org.remora.group.member;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.remora.group.LeaderTask;
import org.remora.group.Member;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.remora.log.internal.Thrown;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link LeaderTask} in each term that a replica leads. All runs use this one thread, so
 * they cannot overlap. A term that ends before the previous run has returned gets no run.
 */
public final class LeaderThread extends Thread implements LeadershipListener, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final long CLOSE_SECONDS_MAX = 5;

  private final Log log;
  private final LeaderTask task;
  private final Object lock = new Object();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // Guarded by the lock.

  /** The term that has begun and has had no run yet; 0 for none. */
  private long due;

  /** Whether the task runs, and its term has not ended. */
  private boolean leading;

  private boolean closed;

  /** Why the task has ended in the present term; else empty. */
  private String trouble = "";

  /** A thread that is not started yet. */
  public LeaderThread(Log log, LeaderTask task) {
    super("remora-leader-" + log.process());
    this.log = log;
    this.task = task;
    setDaemon(true);
  }

  /** Whether the calling thread runs a task of this replica. */
  public static boolean isCurrent(Log log) {
    return Thread.currentThread() instanceof LeaderThread thread && thread.log.equals(log);
  }

  @Override
  public void began(long term) {
    synchronized (lock) {
      due = term;
      lock.notifyAll();
    }
  }

  @Override
  public void ended(long term, Reason why) {
    stopRun();
  }

  private void stopRun() {
    synchronized (lock) {
      due = 0;
      trouble = "";
      if (leading) {
        leading = false;
        interrupt();
      }
    }
  }

  @Override
  public void run() {
    try {
      for (long term = nextTerm(); term != 0; term = nextTerm()) {
        runTask(term);
      }
    } finally {
      ended.complete(true);
    }
  }

  /** Waits for a term, and returns it; 0 once this thread is closed. */
  private long nextTerm() {
    synchronized (lock) {
      leading = false;
      while (due == 0 && !closed) {
        try {
          lock.wait();
        } catch (InterruptedException e) {
          LOG.trace("the interrupt was meant for the previous run", e);
        }
      }
      // Under the lock, so this clears the interrupt of the previous term, never that of the next.
      Thread.interrupted();
      long term = closed ? 0 : due;
      due = 0;
      leading = term != 0;
      return term;
    }
  }

  private void runTask(long term) {
    try {
      task.run(term);
    } catch (Throwable thrown) { // the user's code, on which nothing here depends
      boolean over;
      synchronized (lock) {
        over = !leading;
        trouble =
            over
                ? ""
                : "the leader's task has failed, and runs again at the next leader: "
                    + Thrown.text(thrown);
      }
      if (!(over && thrown instanceof InterruptedException)) {
        LOG.error(
            "replica {}: the leader's task failed in term {}, and runs again in its next term",
            log.process(),
            term,
            thrown);
      }
    }
  }

  /** Why the task does not run although its term lasts; empty unless it has thrown. */
  public String trouble() {
    synchronized (lock) {
      return trouble;
    }
  }

  /** Ends the current run and this thread. Waits a bounded time for the task to return. */
  @Override
  public void close() {
    synchronized (lock) {
      closed = true;
      stopRun();
      lock.notifyAll();
    }
    if (!ended.completeOnTimeout(false, CLOSE_SECONDS_MAX, TimeUnit.SECONDS).join()) {
      LOG.warn(
          "replica {}: the leader's task is still running {} s after its interrupt. The member"
              + " stops without it",
          log.process(),
          CLOSE_SECONDS_MAX);
    }
  }
}
