package org.remora.memory.internal;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessContext;

/**
 * Lets any thread submit a task to a process's event loop, and get the result as a future. If the
 * process ends first, the future fails, so that no caller waits forever. Thread-safe.
 */
public final class Calls {
  private final ProcessContext process;
  private final Function<Throwable, RuntimeException> failure;

  /**
   * Calls that the event loop has not taken up yet; it may end before it does. The queue is empty
   * whenever the process has nothing to run, so the next step does not depend on its past contents.
   */
  @Forgettable private final Queue<Call<?>> waiting = new ConcurrentLinkedQueue<>();

  /** The reason why the process has ended; null while it runs. */
  private volatile @Nullable Throwable end;

  /** A task for the event loop, and the future that it completes. */
  private record Call<T>(CompletableFuture<T> answer, Consumer<CompletableFuture<T>> task) {
    void run() {
      task.accept(answer);
    }
  }

  /**
   * Calls into a process.
   *
   * @param ended gets the reason why the process ended, before the calls that were not taken up
   *     fail
   * @param failure makes the exception with which those calls fail
   */
  public Calls(
      ProcessContext process,
      Consumer<Throwable> ended,
      Function<Throwable, RuntimeException> failure) {
    this.process = process;
    this.failure = failure;
    process.onEnd(why -> {
      end = why;
      ended.accept(why);
      drop(why);
    });
  }

  /** Runs a task on the event loop, which completes the {@link LoopFuture} that is returned. */
  public <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> task) {
    CompletableFuture<T> answer = new LoopFuture<>(process);
    waiting.add(new Call<>(answer, task));
    process.execute(this::takeFirst);
    // Check after adding the call: either this check sees the end, or the end's listener sees the
    // call.
    Throwable why = end;
    if (why != null) {
      drop(why);
    }
    return answer;
  }

  private void takeFirst() {
    Call<?> first = waiting.poll();
    if (first != null) {
      first.run();
    }
  }

  private void drop(Throwable why) {
    for (Call<?> call = waiting.poll(); call != null; call = waiting.poll()) {
      call.answer.completeExceptionally(failure.apply(why));
    }
  }
}
