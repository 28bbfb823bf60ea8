package org.remora.sim.cluster;

import java.util.ArrayDeque;
import java.util.Queue;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * A simulated thread. A step runs at once, and the thread is busy afterwards for the time that the
 * step has spent. The step's packets and wake-ups leave at their own times.
 */
final class Task implements Worker {
  /**
   * The scheduler's usual delay before a step. One in so many steps waits that many times longer.
   */
  private static final long DELAY_NANOS = 20_000;

  private static final int RARE = 100;

  long busyUntil;

  /** The longest wait of the blocking call that the running step has made. */
  long blocksNanos;

  /** The actions that wait for the end of the running step. */
  final Queue<Runnable> afterStep = new ArrayDeque<>(0);

  private final SimPlatform process;
  private final SimCluster cluster;
  private final String name;
  private final Steps steps;
  private long dueAt = IDLE;
  private boolean isInStep;
  private boolean woken;
  private boolean ended;

  Task(SimPlatform process, String name, Steps steps) {
    this.process = process;
    this.name = name;
    this.steps = steps;
    cluster = process.cluster;
  }

  @Override
  public void wake() {
    cluster.checkThread();
    woken = true;
    if (!isInStep) {
      schedule(cluster.time());
    }
  }

  private void schedule(long earliest) {
    long delay = cluster.random.nextInt(RARE) == 0 ? RARE * DELAY_NANOS : DELAY_NANOS;
    long time = Math.max(earliest, busyUntil) + 1 + cluster.random.nextLong(delay);
    if (time < dueAt) {
      dueAt = time;
      cluster.at(time, () -> run(time));
    }
  }

  private void run(long time) {
    if (time != dueAt || ended) {
      return;
    }
    dueAt = IDLE;
    if (time < process.machine.pausedUntil) {
      schedule(process.machine.pausedUntil);
      return;
    }
    cluster.note(process.machine, () -> name);
    Platform previous = SimPlatform.switchTo(process);
    cluster.running = this;
    isInStep = true;
    woken = false;
    blocksNanos = 0;
    long nanos = END;
    try {
      nanos = steps.step();
    } finally {
      isInStep = false;
      cluster.running = null;
      SimPlatform.switchTo(previous);
      busyUntil = Math.max(busyUntil, cluster.now);
      ended = nanos == END;
      while (!afterStep.isEmpty()) {
        afterStep.remove().run();
      }
    }
    nanos = woken ? 0 : Math.max(nanos, blocksNanos);
    if (ended) {
      process.tasks.remove(this);
    } else if (process.hasCrashed) {
      crash();
    } else if (nanos < IDLE / 2) {
      schedule(busyUntil + nanos);
    }
  }

  void crash() {
    if (!isInStep && !ended) {
      ended = true;
      steps.crashed();
    }
  }

  @Override
  public boolean awaitEnd(long nanosMax) {
    boolean hasEnded = process.await(() -> ended, nanosMax);
    if (hasEnded) {
      process.await(() -> false, busyUntil - cluster.time());
    }
    return hasEnded;
  }
}
