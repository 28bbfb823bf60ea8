package org.remora.testing.host;

import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs the steps of one host. It remembers the first failure and throws it at the end of the step,
 * because libraries and futures often catch every exception.
 */
final class Loop {
  private final Thread thread = Thread.currentThread();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  private final Storage storage;
  private final int run;

  Loop(Storage storage) {
    this.storage = storage;
    run = storage.open();
  }

  void step(Runnable code) {
    if (storage.wasTakenFrom(run)) {
      throw misuse(
          "two runs of a process share its disk or kept object: use Worlds.restartsWithoutOverlap()");
    }
    try {
      code.run();
    } catch (RuntimeException e) {
      fail(e);
    }
    Throwable first = failure.get();
    if (first instanceof Error error) {
      throw error;
    }
    if (first != null) {
      throw first instanceof RuntimeException e ? e : new CompletionException(first);
    }
  }

  void fail(Throwable cause) {
    failure.compareAndSet(null, cause);
  }

  IllegalStateException misuse(String message) {
    IllegalStateException e = new IllegalStateException(message);
    fail(e);
    return e;
  }

  IllegalStateException blocked(String method) {
    return misuse(method + " would block the only thread of the simulation: use a callback");
  }

  void checkThread() {
    if (!Thread.currentThread().equals(thread)) {
      throw misuse(
          "a thread outside the simulation called the host: give the code under test"
              + " Host.executor() in place of its own threads");
    }
  }
}
