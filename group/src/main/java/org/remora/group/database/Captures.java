package org.remora.group.database;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the source of each capture once. A log may abandon a capture without notice, so a source
 * is closed after its last part or a failure, when its iterator is garbage, after a long idle time,
 * or with the member. Any thread may use an iterator; all else belongs to the event loop.
 */
final class Captures {
  private static final Logger LOG = LoggerFactory.getLogger(Captures.class);
  private static final long IDLE_MINUTES_MAX = 10;

  /** The parts of a snapshot. */
  interface Source {
    /** The next part; null after the last. */
    @Nullable Value next() throws Exception;

    void close() throws Exception;
  }

  private final LongSupplier nanoTime;

  /** The oldest comes first. */
  private final List<Open> open = new ArrayList<>();

  Captures(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  Iterator<Value> of(Source source) {
    sweep();
    Reader reader = new Reader(source);
    open.add(reader.from);
    return reader;
  }

  /** Closes the abandoned sources. */
  void sweep() {
    if (open.isEmpty()) {
      return;
    }
    long now = nanoTime.getAsLong();
    long idle = Long.MAX_VALUE;
    for (Open each : open) {
      // The Byzantine log reads its captures in order, so one may wait while an older one is read.
      idle = Math.min(idle, now - each.usedAt);
      if (now - each.usedAt > idle) {
        each.usedAt = now - idle; // Its wait must not count once the older one has ended.
      }
      if (each.reader.get() == null || idle > TimeUnit.MINUTES.toNanos(IDLE_MINUTES_MAX)) {
        each.close();
      }
    }
    open.removeIf(each -> each.closed);
  }

  void close() {
    open.forEach(Open::close);
    open.clear();
  }

  private final class Open {
    final Source source;
    final WeakReference<Reader> reader;
    volatile long usedAt = nanoTime.getAsLong();
    volatile boolean closed;

    Open(Source source, Reader reader) {
      this.source = source;
      this.reader = new WeakReference<>(reader);
    }

    synchronized @Nullable Value next() {
      if (closed) { // The parts so far must not pass for the whole state.
        throw new IllegalStateException(
            "the snapshot of the database was closed: it has failed, its member has stopped, or it"
                + (" was not read for " + IDLE_MINUTES_MAX + " minutes"));
      }
      Value part = null;
      try {
        usedAt = nanoTime.getAsLong();
        part = source.next();
        return part;
      } catch (Exception e) {
        throw new IllegalStateException("cannot read a snapshot of the database: " + e, e);
      } finally {
        if (part == null) {
          close();
        }
      }
    }

    synchronized void close() {
      if (!closed) {
        closed = true;
        try {
          source.close();
        } catch (Exception e) {
          LOG.warn("cannot close a view of the database", e);
        }
      }
    }
  }

  private final class Reader implements Iterator<Value>, AutoCloseable {
    final Open from;
    private @Nullable Value next;
    private boolean ended;

    Reader(Source source) {
      from = new Open(source, this);
    }

    @Override
    public boolean hasNext() {
      if (next == null && !ended) {
        next = from.next();
        ended = next == null;
      }
      return next != null;
    }

    @Override
    public Value next() {
      Value part = hasNext() ? next : null;
      if (part == null) {
        throw new NoSuchElementException();
      }
      next = null;
      return part;
    }

    @Override
    public void close() {
      from.close();
    }
  }
}
