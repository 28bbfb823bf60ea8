package org.remora.bench;

import java.util.Arrays;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop client: it keeps a fixed number of commands outstanding, and submits a new command
 * whenever an outstanding command completes. Latency is measured from just before the submission to
 * the call of {@link Subject.Done}.
 *
 * <p>With a rate, the loop is open: commands are due at fixed times, whether or not earlier ones
 * have completed, and latency is measured from those times. So a pause of the subject counts for
 * every command that it delays, also for those that wait here because too many are outstanding.
 */
public final class ClosedLoop {
  /** By default, a subject has stalled if it completes no command for this long. */
  private static final long STALL_SECONDS = 20;

  private static final long LATENCY_NANOS_MAX = TimeUnit.SECONDS.toNanos(60);

  private final Subject subject;
  private final Step step;
  private final int outstanding;
  private final int bytes;
  private final long stallSeconds;
  private final Recorder latencies = new Recorder(LATENCY_NANOS_MAX, 3);
  private final AtomicLong done = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  /** Commands are copied from here. Computing each byte would take longer than a fast append. */
  private final byte[] pattern;

  /** The number of submitted commands. It makes each command of a run different. */
  private long submitted;

  ClosedLoop(Subject subject, Step step) {
    this(subject, step, STALL_SECONDS);
  }

  /** A client that gives up if the subject completes no command for {@code stallSeconds}. */
  public ClosedLoop(Subject subject, int outstanding, int bytes, long stallSeconds) {
    this(subject, new Step(Operation.WRITE, outstanding, bytes, 0), stallSeconds);
  }

  private ClosedLoop(Subject subject, Step step, long stallSeconds) {
    this.stallSeconds = stallSeconds;
    this.subject = subject;
    this.step = step;
    outstanding = step.outstanding();
    bytes = step.bytes();
    pattern = new byte[bytes + 256];
    for (int i = 0; i < pattern.length; i++) {
      pattern[i] = (byte) i;
    }
  }

  /**
   * Warms up for half of {@code nanos}, then measures for all of them, and at least one command.
   *
   * @throws IllegalStateException if a command fails, or the subject stalls
   */
  public Measurement measure(long nanos) throws Exception {
    Usage none = Usage.of(null);
    run(nanos / 2, none);
    Measurement measured = run(nanos, none);
    if (failure() != null) {
      throw new IllegalStateException("a command failed: " + failure(), failure());
    }
    return measured;
  }

  /**
   * Runs the loop for {@code nanos} nanoseconds.
   *
   * @throws IllegalStateException if the subject stalls
   */
  Measurement run(long nanos, Usage usage) throws Exception {
    long before = usage.diskBytes();
    Upkeep upkeep = subject.upkeep();
    long start = System.nanoTime();
    if (step.rate() > 0) {
      pace(start, nanos);
    } else if (subject.isPolled()) {
      poll(start + nanos);
    } else {
      await(start + nanos);
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    Histogram seen = latencies.getIntervalHistogram();
    long written = usage.diskBytes() - before;
    Upkeep meanwhile = subject.upkeep().since(upkeep);
    return new Measurement(
        step,
        seen.getTotalCount() / seconds,
        micros(seen.getValueAtPercentile(50)),
        micros(seen.getValueAtPercentile(99)),
        micros(seen.getValueAtPercentile(99.9)),
        micros(seen.getMaxValue()),
        failed.get(),
        (double) written / Math.max(1, seen.getTotalCount()),
        usage.residentBytes(),
        meanwhile);
  }

  private static double micros(long nanos) {
    return nanos / 1e3;
  }

  /** The number of commands that succeeded. */
  public long done() {
    return done.get() - failed.get();
  }

  /** The first failure of a command, if there was one. */
  @Nullable Throwable failure() {
    return failure.get();
  }

  private void await(long end) throws Exception {
    Semaphore free = new Semaphore(outstanding);
    do {
      acquire(free);
      submit(free::release);
    } while (System.nanoTime() - end < 0);
    for (int i = 0; i < outstanding; i++) {
      acquire(free);
    }
  }

  private void poll(long end) throws Exception {
    submit(() -> {});
    while (System.nanoTime() - end < 0) {
      if (submitted - done.get() < outstanding) {
        submit(() -> {});
      } else {
        subject.poll();
      }
    }
    pollUntilOutstanding(0);
  }

  /** Submits the commands that are due within {@code nanos}, but gives up after twice that time. */
  private void pace(long start, long nanos) throws Exception {
    Semaphore free = new Semaphore(outstanding);
    long commands = (long) Math.ceil(step.rate() * (nanos / 1e9));
    for (long i = 0; i < commands && System.nanoTime() - start < 2 * nanos; i++) {
      long due = start + (long) (i * 1e9 / step.rate());
      waitUntil(due);
      if (subject.isPolled()) {
        pollUntilOutstanding(outstanding - 1);
      }
      acquire(free);
      submit(command(submitted++), due, free::release);
    }
    if (subject.isPolled()) {
      pollUntilOutstanding(0);
    }
    for (int i = 0; i < outstanding; i++) {
      acquire(free);
    }
    waitUntil(start + nanos);
  }

  /** Sleeps rather than spins, because the subject needs the processors. */
  private void waitUntil(long time) {
    for (long left = time - System.nanoTime(); left > 0; left = time - System.nanoTime()) {
      if (subject.isPolled() && done.get() < submitted) {
        subject.poll();
      } else {
        LockSupport.parkNanos(left);
      }
    }
  }

  private void pollUntilOutstanding(int most) {
    for (long seen = done.get(); submitted - seen > most; seen = done.get()) {
      long stalled = System.nanoTime() + TimeUnit.SECONDS.toNanos(stallSeconds);
      while (done.get() == seen) {
        if (System.nanoTime() - stalled > 0) {
          throw stall();
        }
        subject.poll();
      }
    }
  }

  private void acquire(Semaphore free) throws InterruptedException {
    if (!free.tryAcquire(stallSeconds, TimeUnit.SECONDS)) {
      throw stall();
    }
  }

  private IllegalStateException stall() {
    return new IllegalStateException(
        (submitted - done.get())
            + " commands are still unanswered after "
            + stallSeconds
            + " seconds");
  }

  private void submit(Runnable then) throws Exception {
    submit(command(submitted++), System.nanoTime(), then);
  }

  private void submit(byte[] command, long start, Runnable then) throws Exception {
    subject.submit(
        command,
        bad -> {
          if (bad == null) {
            latencies.recordValue(Math.min(System.nanoTime() - start, LATENCY_NANOS_MAX));
          } else {
            failed.incrementAndGet();
            failure.compareAndSet(null, bad);
          }
          done.incrementAndGet();
          then.run();
        });
  }

  private byte[] command(long number) {
    int from = (int) (31 * number) & 0xff;
    byte[] command = Arrays.copyOfRange(pattern, from, from + bytes);
    for (int i = 0; i < Math.min(bytes, Long.BYTES); i++) {
      command[i] = (byte) (number >>> (Byte.SIZE * i));
    }
    return command;
  }
}
