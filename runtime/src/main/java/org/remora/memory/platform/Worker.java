package org.remora.memory.platform;

import java.util.concurrent.atomic.AtomicBoolean;

/** Background work in steps: a thread in production, and events in the simulator. Thread-safe. */
public interface Worker {
  /** The result of a step after which the worker waits for {@link #wake}. */
  long IDLE = Long.MAX_VALUE;

  /** The result of the last step. */
  long END = -1;

  /** The code of a worker. Its steps never overlap. */
  interface Steps {
    /**
     * Does some work. It may be called earlier than it has asked for. In the simulator a blocking
     * call on a socket or selector returns 0 at once, and the wait follows the step.
     *
     * <p>If a step throws, its thread's handler reports that, and another step follows after a
     * pause. In the simulator the run fails instead.
     *
     * @return the nanoseconds until the next step, {@link #IDLE} or {@link #END}
     */
    long step();

    /** Called in place of further steps when a simulated machine has crashed. */
    default void crashed() {}
  }

  /** The code of a worker that does one job. The job is not repeated if it throws. */
  static Steps once(Runnable work) {
    AtomicBoolean begun = new AtomicBoolean();
    return () -> {
      if (!begun.getAndSet(true)) {
        work.run();
      }
      return END;
    };
  }

  /** Makes another step begin soon. A call during a step is not lost. */
  void wake();

  /**
   * Waits for the last step; false if it has not ended after {@code nanosMax} nanoseconds. An
   * interrupt is kept, and does not end the wait.
   */
  boolean awaitEnd(long nanosMax);
}
