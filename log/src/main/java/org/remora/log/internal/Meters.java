package org.remora.log.internal;

import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.metrics.Histogram;
import org.remora.memory.metrics.RequestTimer;

/**
 * The measurements of a replica or learner, on either log. Until {@link #start}, nothing is
 * measured and no clock is read. The log never reads the results, so they cannot change a run.
 * Thread-safe.
 */
public final class Meters {
  private volatile @Nullable Results results;

  /** Meters that have not started. */
  public Meters() {}

  /**
   * The {@linkplain org.remora.log.Log#feature feature} of being measured.
   *
   * @param meters the log's meters
   * @param lag asks for the number of entries that are known to be decided, and not applied yet
   */
  public record Feature(Meters meters, Supplier<CompletableFuture<Long>> lag) {}

  /** The measurements since the start. */
  public static final class Results {
    /** The commands that were submitted to this member. */
    public final RequestTimer commands;

    /** The linearizable reads at this member. */
    public final RequestTimer reads;

    /** The times for which the state machine held the event loop to capture its state. */
    public final Histogram captures = new Histogram();

    private final LongSupplier clock;
    private long term;
    private volatile long terms;

    private Results(LongSupplier clock) {
      this.clock = clock;
      commands = new RequestTimer(clock);
      reads = new RequestTimer(clock);
    }

    /** The number of different terms that were passed to {@link Meters#inTerm}. */
    public long terms() {
      return terms;
    }
  }

  /**
   * Starts to measure, unless an earlier call did. Calls must not overlap.
   *
   * @param clock gives nanoseconds, on any thread
   */
  public Results start(LongSupplier clock) {
    Results started = results;
    if (started == null) {
      started = new Results(clock);
      results = started;
    }
    return started;
  }

  /** Times a command, as {@link RequestTimer#time} does. */
  public Consumer<CompletableFuture<Value>> command(Consumer<CompletableFuture<Value>> task) {
    Results started = results;
    return started == null ? task : started.commands.time(task);
  }

  /** Times a read, as {@link RequestTimer#time} does. */
  public Consumer<CompletableFuture<Value>> read(Consumer<CompletableFuture<Value>> task) {
    Results started = results;
    return started == null ? task : started.reads.time(task);
  }

  /** Runs and times a capture of the state. */
  public Iterator<Value> capture(Supplier<Iterator<Value>> capture) {
    Results started = results;
    if (started == null) {
      return capture.get();
    }
    long start = started.clock.getAsLong();
    Iterator<Value> parts = capture.get();
    started.captures.record(started.clock.getAsLong() - start, 1);
    return parts;
  }

  /** Records that the leader of this term is known to lead. Called on the event loop. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
  public void inTerm(long term) {
    Results started = results;
    if (started != null && started.term != term) {
      started.term = term;
      started.terms++;
    }
  }
}
