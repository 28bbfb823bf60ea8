package org.remora.memory.platform;

import java.util.concurrent.locks.LockSupport;

/** A worker with a thread of its own. */
final class ThreadWorker implements Worker {
  private final Thread thread;

  /** The permit of the thread is not enough, because a step that blocks may use it up. */
  private volatile boolean woken;

  ThreadWorker(String name, boolean isDaemon, Steps steps) {
    thread = new Thread(() -> run(steps), name);
    thread.setDaemon(isDaemon);
    thread.start();
  }

  private void run(Steps steps) {
    for (long nanos = steps.step(); nanos != END; nanos = steps.step()) {
      if (!woken) {
        LockSupport.parkNanos(this, nanos);
      }
      woken = false;
      Thread.interrupted(); // Left set, the flag would close the next file that a step uses.
    }
  }

  @Override
  public void wake() {
    woken = true;
    LockSupport.unpark(thread);
  }

  @Override
  public boolean awaitEnd(long nanosMax) {
    return Threads.awaitEnd(thread, nanosMax);
  }
}
