package org.remora.memory.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessContext;

/**
 * A future that a process's event loop completes. Waiting for it on that loop would deadlock, so
 * there {@code join} and {@code get} throw an {@link IllegalStateException} unless the future is
 * complete. The futures that its methods return behave in the same way. In a simulated group,
 * waiting runs the simulation.
 *
 * @param <T> the type of the result
 */
public final class LoopFuture<T extends @Nullable Object> extends CompletableFuture<T> {
  private final ProcessContext process;

  /** An incomplete future that {@code process} will complete. */
  public LoopFuture(ProcessContext process) {
    this.process = process;
  }

  /**
   * Checks that the calling thread may wait for a process.
   *
   * @throws IllegalStateException on the event loop of that process
   */
  public static void checkMayWait(ProcessContext process) {
    if (process.isEventLoop()) {
      throw new IllegalStateException(
          "this call would wait for the event loop of process "
              + process.self()
              + ", but was made on that event loop (in a listener, a state machine or a callback"
              + " of a future): use thenAccept, or wait on another thread");
    }
  }

  private void check() {
    if (!isDone()) {
      checkMayWait(process);
      process.pollUntil(this::isDone, Long.MAX_VALUE);
      if (process.simulateUntil(this::isDone, TimeUnit.MINUTES.toNanos(2)) && !isDone()) {
        throw new IllegalStateException(
            "process " + process.self() + " has not answered in two simulated minutes");
      }
    }
  }

  @Override
  public T join() {
    check();
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    check();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (!isDone()) {
      checkMayWait(process);
      process.pollUntil(this::isDone, unit.toNanos(timeout));
    }
    boolean hasWaited = process.simulateUntil(this::isDone, unit.toNanos(timeout));
    return super.get(hasWaited ? 0 : timeout, unit);
  }

  @Override
  public <U extends @Nullable Object> CompletableFuture<U> newIncompleteFuture() {
    return new LoopFuture<>(process);
  }
}
