package org.remora.testing.run;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.testing.Plan;
import org.remora.testing.Trial;

/**
 * Notices a step of a run that does not return. It logs the plan, and then interrupts the thread.
 * If that does not help, it stops the thread's work, which Java permits up to version 19.
 *
 * <p>The run stays on the caller's thread, because programs may depend on its thread-local values.
 */
public final class Watchdog implements AutoCloseable {
  private static final long TICK_MILLIS = 100;
  private static final long TICKS_UNTIL_STOP = 20;
  private static final ScheduledThreadPoolExecutor TIMER = timer();

  /** A breakpoint looks like a step that does not return. */
  private static final boolean DEBUGGED =
      ProcessHandle.current().info().commandLine().orElse("").contains("jdwp");

  /** The failure of a run whose step did not return. Its stack trace is that of the step. */
  public static final class StuckStep extends AssertionError {
    private static final long serialVersionUID = 1;

    private StuckStep(String message, StackTraceElement[] stack) {
      super(message);
      setStackTrace(stack);
    }
  }

  private final Thread thread = Thread.currentThread();
  private final AtomicLong steps = new AtomicLong();
  private final Plan plan;
  private final long ticksMax;
  private final Future<?> ticking;
  private volatile @Nullable StuckStep stuck;
  private long lastSteps;

  /** Ticks count in place of time, so that a pause of the whole JVM raises no alarm. */
  private long ticks;

  private boolean closed;

  /** Watches the current thread until {@link #close}. */
  public Watchdog(Plan plan, Duration timeout) {
    this.plan = plan;
    ticksMax = 1 + TimeUnit.MILLISECONDS.convert(timeout) / TICK_MILLIS;
    ticking =
        TIMER.scheduleWithFixedDelay(this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static ScheduledThreadPoolExecutor timer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread daemon = new Thread(task, "remora-trial-watchdog");
              daemon.setDaemon(true);
              return daemon;
            });
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(1, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  /** Notes that a step has returned. Throws if it returned only after the alarm. */
  public void stepped() {
    steps.lazySet(steps.get() + 1);
    StuckStep known = stuck;
    if (known != null) {
      throw known;
    }
  }

  /** The failure, once the alarm was raised; otherwise null. */
  public @Nullable StuckStep stuck() {
    return stuck;
  }

  private synchronized void tick() {
    long now = steps.get();
    ticks = now == lastSteps ? ticks + 1 : 0;
    lastSteps = now;
    if (closed || DEBUGGED) {
      return;
    }
    if (ticks == ticksMax) {
      StuckStep found =
          new StuckStep(
              "event "
                  + now
                  + " did not return within "
                  + (ticksMax - 1) * TICK_MILLIS
                  + " ms (Trial.stepTimeout)",
              thread.getStackTrace());
      stuck = found;
      System.getLogger(Trial.class.getName())
          .log(System.Logger.Level.ERROR, "a step does not return under " + plan, found);
      thread.interrupt();
    } else if (ticks == ticksMax + TICKS_UNTIL_STOP) {
      try {
        Thread.class.getMethod("stop").invoke(thread);
      } catch (ReflectiveOperationException refused) {
        System.getLogger(Trial.class.getName())
            .log(
                System.Logger.Level.ERROR,
                "the step ignores interrupts, and this JVM cannot stop it");
      }
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    ticking.cancel(false);
    if (stuck != null) {
      Thread.interrupted(); // the interrupt was meant for the step alone
    }
  }
}
