package org.remora.memory.remote;

import java.util.Comparator;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.remora.memory.Clock;

/**
 * The timers of one event loop. They expire in the order of their deadlines. Timers with the same
 * deadline expire in the order in which they were set. Used only by the thread that currently runs
 * the loop.
 */
public final class Timers {
  /** {@link #next}: no timer is set. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final Comparator<Task> BY_DEADLINE =
      Comparator.<Task>comparingLong(t -> t.deadline).thenComparingLong(t -> t.order);

  private final Clock clock;
  private final Runnable check;
  private final BooleanSupplier stopped;
  private final TreeSet<Task> tasks = new TreeSet<>(BY_DEADLINE);
  private long tasksSet;

  /**
   * Creates an empty set of timers.
   *
   * @param clock gives the time; its {@link Clock#after} is not used
   * @param check throws unless the calling thread owns the loop
   * @param stopped whether the loop runs nothing more
   */
  public Timers(Clock clock, Runnable check, BooleanSupplier stopped) {
    this.clock = clock;
    this.check = check;
    this.stopped = stopped;
  }

  /** Sets a timer, as {@link Clock#after} does. */
  public Clock.Timer after(long delayNanos, Runnable expiry) {
    check.run();
    long now = clock.now();
    long deadline = delayNanos > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + delayNanos;
    Task task = new Task(deadline, tasksSet++, expiry);
    tasks.add(task);
    return task;
  }

  /** The earliest deadline; {@link #NEVER} if no timer is set. */
  public long next() {
    return tasks.isEmpty() ? NEVER : tasks.first().deadline;
  }

  /**
   * Runs the timers that are due, until the loop is stopped. A timer that they set waits for the
   * next call if as many have run as there were, so that a round ends.
   *
   * @return whether any was due
   */
  public boolean runDue() {
    if (tasks.isEmpty()) {
      return false; // without a look at the clock
    }
    boolean worked = false;
    long now = clock.now();
    for (int left = tasks.size(); left > 0 && !tasks.isEmpty() && !stopped.getAsBoolean(); left--) {
      Task first = tasks.first();
      if (first.deadline > now) {
        break;
      }
      tasks.remove(first);
      worked = true;
      first.expiry.run();
    }
    return worked;
  }

  /** Removes all timers. */
  public void clear() {
    tasks.clear();
  }

  private final class Task implements Clock.Timer {
    private final long deadline;
    private final long order;
    private final Runnable expiry;

    Task(long deadline, long order, Runnable expiry) {
      this.deadline = deadline;
      this.order = order;
      this.expiry = expiry;
    }

    @Override
    public void cancel() {
      check.run();
      tasks.remove(this);
    }
  }
}
