package org.remora.memory.files;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/**
 * Notices that a disk does not answer. A thread that waits for the disk cannot report that, so it
 * marks its operations in a {@link Lane}, and a worker checks the marks. Long work consists of many
 * operations, so it is no hang while it makes progress. Thread-safe.
 */
public final class DiskWatch {
  private static final long LOOK_NANOS = 100_000_000;

  /** An operation hangs after this time, or after twice the time of a recent slow one. */
  private static final long LIMIT_NANOS_MIN = 1_000_000_000;

  private static final long LIMIT_NANOS_MAX = 4 * LIMIT_NANOS_MIN;

  /** The limit falls back after this time without a slow operation. */
  private static final long CALM_NANOS = 10 * LIMIT_NANOS_MIN;

  private final Platform platform = Platform.current();
  private final Path path;
  private final List<Lane> lanes = new CopyOnWriteArrayList<>();
  private volatile Consumer<String> listener = why -> {};
  private volatile String hang = "";
  private volatile boolean closed;
  private final AtomicBoolean alerted = new AtomicBoolean();
  private volatile @Nullable Worker worker;

  // Used by the worker only.
  private long limit = LIMIT_NANOS_MIN;
  private long lookedAt = platform.nanoTime();
  private long slowAt = lookedAt;

  /** A watch of the disk of a file or directory. It is idle until {@link #start}. */
  public DiskWatch(Path path) {
    this.path = path;
  }

  /** The operations of one thread, or of those that hold one lock. */
  public final class Lane {
    private volatile boolean busy;
    private volatile long began;

    /** The last long operation. A simulated one returns at once, and ends in the future. */
    private volatile long longFrom = platform.nanoTime();

    private volatile long longUntil = longFrom;

    /** The time for which the worker has seen the present operation. */
    private long waited;

    private Lane() {}

    /** An operation begins. The previous one has ended. */
    public void begin() {
      end();
      began = platform.nanoTime();
      busy = true;
    }

    /** No operation is pending any more. */
    public void end() {
      if (busy && platform.isSimulated() && platform.nanoTime() - began >= LOOK_NANOS) {
        longFrom = began;
        longUntil = platform.nanoTime();
      }
      busy = false;
    }

    private long pending(long now) {
      return Math.max(0, busy ? now - began : now - longUntil < 0 ? now - longFrom : 0);
    }
  }

  /** Adds a lane. */
  public Lane lane() {
    Lane lane = new Lane();
    lanes.add(lane);
    return lane;
  }

  /** Starts the worker. */
  public void start() {
    worker = platform.start("remora-disk-watch", this::look);
  }

  /** As {@link org.remora.memory.Archive#onSlow}. */
  public void onSlow(Consumer<String> newListener) {
    listener = newListener;
  }

  /** Makes the listener run once more, although no operation may be slow. */
  public void alert() {
    alerted.set(true);
  }

  /** Names the disk while it hangs, as text for users; otherwise empty. */
  public String hang() {
    return closed ? "" : hang;
  }

  private long look() {
    if (closed) {
      return Worker.END;
    }
    long now = platform.nanoTime();
    long elapsed = now - lookedAt;
    lookedAt = now;
    long longest = 0;
    for (Lane lane : lanes) {
      long pending = lane.pending(now);
      if (pending < elapsed) {
        ended(lane.waited, now);
        lane.waited = 0;
      }
      // A late check counts little: a pause of this JVM has also stopped the writing thread.
      lane.waited = Math.min(pending, lane.waited + Math.min(elapsed, 2 * LOOK_NANOS));
      longest = Math.max(longest, lane.waited);
    }
    boolean hung = !hang.isEmpty();
    boolean hangs = longest >= (hung ? LIMIT_NANOS_MIN : limit);
    hang = hangs ? "the disk of " + path + " does not answer" : "";
    if (alerted.getAndSet(false) || hung || longest >= LOOK_NANOS) {
      listener.accept(hang);
    }
    return LOOK_NANOS;
  }

  /** Fits the limit to a disk that is slow but works, so that it does not fail at each write. */
  private void ended(long nanos, long now) {
    if (2 * nanos > LIMIT_NANOS_MIN && nanos < LIMIT_NANOS_MAX) {
      slowAt = now;
      limit = Math.max(limit, Math.min(2 * nanos, LIMIT_NANOS_MAX));
    } else if (now - slowAt > CALM_NANOS) {
      limit = LIMIT_NANOS_MIN;
    }
  }

  /** Ends the worker. */
  public void close() {
    closed = true;
    Worker started = worker;
    if (started != null) {
      started.wake();
    }
  }
}
