package org.remora.ordering.chain;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.remora.memory.Clock;

/** Virtual time. All tasks run on the test's thread, while it advances the clock. */
final class TestClock implements ChainClock {
  private static final long AWAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private record Task(long at, long number, Runnable work) {}

  private final Queue<Task> tasks =
      new PriorityQueue<>(Comparator.comparingLong(Task::at).thenComparingLong(Task::number));
  private long nanos;
  private long added;

  /** Runs all tasks that are due within this time. */
  void advance(long byNanos) {
    long end = nanos + byNanos;
    while (!tasks.isEmpty() && tasks.element().at() <= end) {
      step();
    }
    nanos = end;
  }

  /** Runs tasks until a future is done, and returns its result. */
  <T> T await(CompletableFuture<T> future) {
    long end = nanos + AWAIT_NANOS_MAX;
    while (!future.isDone()) {
      assertThat(tasks.element().at()).as("virtual time without an answer").isLessThan(end);
      step();
    }
    return future.join();
  }

  private void step() {
    Task next = tasks.remove();
    nanos = next.at();
    next.work().run();
  }

  @Override
  public long nanos() {
    return nanos;
  }

  @Override
  public long millis() {
    return Samples.NOW.plusNanos(nanos).toEpochMilli();
  }

  @Override
  public void execute(Runnable task) {
    after(0, task);
  }

  @Override
  public void after(long delayNanos, Runnable task) {
    tasks.add(new Task(nanos + delayNanos, added++, task));
  }

  @Override
  public Clock.Timer repeat(long delayNanos, long pauseNanos, Runnable task) {
    Runnable repeated =
        new Runnable() {
          @Override
          public void run() {
            after(pauseNanos, this);
            task.run();
          }
        };
    after(delayNanos, repeated);
    return () -> tasks.removeIf(each -> each.work().equals(repeated));
  }

  @Override
  public void close() {
    advance(0);
    tasks.clear();
  }
}
