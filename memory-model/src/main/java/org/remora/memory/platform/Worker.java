package org.remora.memory.platform;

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
     * @return the nanoseconds until the next step, {@link #IDLE} or {@link #END}
     */
    long step();

    /** Called in place of further steps when a simulated machine has crashed. */
    default void crashed() {}
  }

  /** The code of a worker that has a single step. */
  static Steps once(Runnable work) {
    return () -> {
      work.run();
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
