package org.remora.memory.remote;

import java.util.concurrent.Executor;

/**
 * The interface through which message channels ({@link LinkChannels}) use the process that owns
 * them. The process runs the callbacks of the channels one at a time, in order, usually on its
 * event loop.
 */
public interface LinkOwner extends Executor {
  /** Throws an {@link IllegalStateException} if the calling thread may not use the links. */
  default void check() {}

  /** Whether the process takes no more steps, so that it neither sends nor receives. */
  default boolean isStopped() {
    return false;
  }

  /** Counts a message to another process. */
  default void count(int bytes) {}

  /** The executor itself if it is an owner; otherwise an owner that only runs tasks on it. */
  static LinkOwner of(Executor executor) {
    return executor instanceof LinkOwner owner ? owner : executor::execute;
  }

  /** The process of an event loop. */
  static LinkOwner of(EventLoop loop, CostCounter costs) {
    return new LinkOwner() {
      @Override
      public void execute(Runnable task) {
        loop.put(task);
      }

      @Override
      public void check() {
        loop.check();
      }

      @Override
      public boolean isStopped() {
        return loop.isStopped();
      }

      @Override
      public void count(int bytes) {
        costs.messages(1, bytes);
      }
    };
  }
}
