package org.remora.testing.host;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;

/**
 * A single-threaded executor on simulated time. The simulator has an event only for the first task
 * of the queue. So an adversary can delay the tasks, but cannot reorder them.
 */
final class HostExecutor implements ScheduledExecutorService {
  private final ProcessContext process;
  private final Loop loop;
  private final NavigableSet<Task<?>> queue =
      new TreeSet<>(
          Comparator.<Task<?>>comparingLong(task -> task.due).thenComparingLong(task -> task.rank));
  private Clock.@Nullable Timer timer;

  /** Whether a step is running or about to run; it arms the next one. */
  private boolean busy;

  private boolean shutdown;
  private long enqueued;

  HostExecutor(ProcessContext process, Loop loop) {
    this.process = process;
    this.loop = loop;
  }

  @Override
  public void execute(Runnable task) {
    add(new Task<>(checked(task, true), null), 0);
  }

  @Override
  public Future<?> submit(Runnable task) {
    return schedule(task, 0, NANOSECONDS);
  }

  @Override
  public <T> Future<T> submit(Runnable task, T result) {
    return submit(checked(task, result));
  }

  @Override
  public <T> Future<T> submit(Callable<T> task) {
    return schedule(task, 0, NANOSECONDS);
  }

  @Override
  @SuppressWarnings("NullAway") // the future of a Runnable has the result null
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return schedule(checked(task, null), delay, unit);
  }

  @Override
  public <T> ScheduledFuture<T> schedule(Callable<T> code, long delay, TimeUnit unit) {
    Task<T> task = new Task<>(code, null);
    add(task, unit.toNanos(delay));
    return task;
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long delay, long period, TimeUnit unit) {
    return repeat(task, unit.toNanos(delay), unit.toNanos(period), due -> due);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long delay, long period, TimeUnit unit) {
    return repeat(task, unit.toNanos(delay), unit.toNanos(period), due -> now());
  }

  private Task<?> repeat(Runnable code, long delay, long period, LongUnaryOperator since) {
    if (period <= 0) {
      throw new IllegalArgumentException("the period must be positive, not " + period + " ns");
    }
    Task<?> task =
        new Task<>(Executors.callable(code), due -> later(since.applyAsLong(due), period));
    add(task, delay);
    return task;
  }

  /** A task may itself be a future, which hides its exception until somebody asks. */
  private static <T> Callable<T> checked(Runnable task, T result) {
    Objects.requireNonNull(task);
    return () -> {
      task.run();
      if (task instanceof Future<?> future && future.isDone() && !future.isCancelled()) {
        future.get();
      }
      return result;
    };
  }

  private long now() {
    return process.clock().now();
  }

  private static long later(long time, long nanos) {
    return time + Math.min(Math.max(0, nanos), Long.MAX_VALUE - time);
  }

  private void add(Task<?> task, long delay) {
    loop.checkThread();
    if (shutdown) {
      throw new RejectedExecutionException("the executor is shut down");
    }
    task.enqueue(later(now(), delay));
    arm();
  }

  private void arm() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    if (busy || queue.isEmpty() || queue.first().due == Long.MAX_VALUE) {
      return;
    }
    long delay = queue.first().due - now();
    if (delay > 0) {
      timer = process.clock().after(delay, this::step);
    } else {
      busy = true;
      process.execute(this::step);
    }
  }

  private void step() {
    busy = true;
    if (!queue.isEmpty() && queue.first().due <= now()) {
      loop.step(Objects.requireNonNull(queue.pollFirst()));
    }
    busy = false;
    arm();
  }

  @Override
  public void shutdown() {
    loop.checkThread();
    shutdown = true;
    for (Task<?> task : List.copyOf(queue)) {
      if (task.next != null) {
        task.cancel(false);
      }
    }
  }

  @Override
  public List<Runnable> shutdownNow() {
    loop.checkThread();
    shutdown = true;
    List<Runnable> waiting = new ArrayList<>(queue);
    queue.clear();
    arm();
    return waiting;
  }

  @Override
  public boolean isShutdown() {
    return shutdown;
  }

  @Override
  public boolean isTerminated() {
    return shutdown && queue.isEmpty();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    if (timeout > 0 && !isTerminated()) {
      throw loop.blocked("awaitTermination");
    }
    return isTerminated();
  }

  @Override
  public <T> List<Future<T>> invokeAll(Collection<? extends Callable<T>> tasks) {
    throw loop.blocked("invokeAll");
  }

  @Override
  public <T> List<Future<T>> invokeAll(
      Collection<? extends Callable<T>> tasks, long timeout, TimeUnit unit) {
    return invokeAll(tasks);
  }

  @Override
  public <T> T invokeAny(Collection<? extends Callable<T>> tasks) {
    throw loop.blocked("invokeAny");
  }

  @Override
  public <T> T invokeAny(Collection<? extends Callable<T>> tasks, long timeout, TimeUnit unit) {
    return invokeAny(tasks);
  }

  private final class Task<T> extends FutureTask<T> implements ScheduledFuture<T> {
    /** Computes the next due time from the last one; null if the task runs once. */
    private final @Nullable LongUnaryOperator next;

    private long due;
    private long rank;

    Task(Callable<T> code, @Nullable LongUnaryOperator next) {
      super(code);
      this.next = next;
    }

    void enqueue(long time) {
      due = time;
      rank = enqueued++;
      queue.add(this);
    }

    @Override
    public void run() {
      if (next == null) {
        super.run();
      } else if (runAndReset() && !shutdown) {
        enqueue(next.applyAsLong(due));
      } else {
        cancel(false);
      }
    }

    @Override
    protected void setException(Throwable thrown) {
      loop.fail(thrown);
      super.setException(thrown);
    }

    /** Never interrupts, because the thread belongs to the test. */
    @Override
    public boolean cancel(boolean interrupt) {
      loop.checkThread();
      if (queue.remove(this)) {
        arm();
      }
      return super.cancel(false);
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
      if (!isDone()) {
        loop.checkThread();
        throw loop.blocked("Future.get");
      }
      return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit)
        throws InterruptedException, ExecutionException, TimeoutException {
      return timeout > 0 ? get() : super.get(0, unit);
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(due - now(), NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(NANOSECONDS), other.getDelay(NANOSECONDS));
    }
  }
}
