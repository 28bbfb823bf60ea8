package org.remora.memory.remote;

import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reports and awaits the end of a process that runs on an {@link EventLoop}; from any thread. */
public final class ProcessEnd {
  private ProcessEnd() {}

  /**
   * Implements {@link org.remora.memory.ProcessContext#onEnd} for process {@code self}.
   *
   * @param error logs an exception of the listener
   */
  public static void listen(
      int self, EventLoop loop, Consumer<Throwable> listener, BiConsumer<String, Throwable> error) {
    Objects.requireNonNull(listener);
    loop.onEnd(
        () -> listener.accept(loop.failure().orElseGet(() -> closed(self))),
        bug -> error.accept("process " + self + ": an onEnd listener threw an exception", bug));
  }

  private static Throwable closed(int self) {
    return new IllegalStateException("process " + self + " was closed or crashed");
  }

  /** Waits for the end of a stopped loop. After {@code nanosMax}, warns and interrupts it. */
  public static void await(int self, EventLoop loop, long nanosMax, Consumer<String> warn) {
    if (!loop.awaitEnd(nanosMax)) {
      warn.accept(
          "process "
              + self
              + " is still in a callback at shutdown; interrupting the process's thread");
      loop.interrupt();
    }
  }
}
