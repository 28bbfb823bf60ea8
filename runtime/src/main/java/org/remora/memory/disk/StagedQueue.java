package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Queue;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.parts.Parts;
import org.remora.memory.parts.Rereadable;

/**
 * Passes parts to a {@link StagedFile} in background jobs, so that an event loop does not wait for
 * the disk. The heap is bounded: a caller that is too far ahead of the jobs writes by itself.
 */
final class StagedQueue implements Archive.Staging {
  private static final long BYTES_MAX = 4 << 20;

  private final Supplier<StagedFile> creator;
  private final Jobs jobs;

  /** Its lock is held during each write, and taken before this object's. */
  private final DiskWatch.Lane disk;

  private volatile @Nullable StagedFile file;
  private volatile long spilled;
  private volatile boolean closed;
  private volatile boolean freed;

  // Guarded by this object's lock, which is never held during a write.
  private final Queue<Value> waiting = new ArrayDeque<>();
  private long bytes;
  private int written;
  private boolean hasJob;
  private boolean isHeld;

  StagedQueue(Supplier<StagedFile> creator, Jobs jobs, DiskWatch.Lane disk) {
    this.creator = creator;
    this.jobs = jobs;
    this.disk = disk;
  }

  @Override
  public void add(Value part) {
    synchronized (this) {
      if (closed) {
        return;
      }
      waiting.add(part);
      bytes += part.length();
      writeLater();
    }
    while (exceeds(BYTES_MAX)) {
      write();
    }
  }

  @Override
  public boolean isBacklogged() {
    return exceeds(BYTES_MAX / 2);
  }

  private synchronized boolean exceeds(long most) {
    return !waiting.isEmpty() && bytes > most;
  }

  private synchronized void writeLater() {
    if (!hasJob && !waiting.isEmpty()) {
      hasJob = true;
      jobs.add(() -> {
        write();
        synchronized (this) {
          hasJob = false;
          writeLater();
        }
      });
    }
  }

  /** Creates the file, or writes one part. */
  private void write() {
    synchronized (disk) {
      Value part;
      synchronized (this) {
        part = waiting.peek();
      }
      if (part == null) {
        return;
      }
      disk.begin();
      try {
        StagedFile to = file;
        if (to == null) {
          file = creator.get();
          return;
        }
        to.add(part);
        spilled = to.spilledBytes();
      } finally {
        disk.end();
      }
      synchronized (this) {
        waiting.poll();
        bytes -= part.length();
        written++;
      }
    }
  }

  @Override
  public synchronized long spilledBytes() {
    return spilled == 0 ? 0 : spilled + bytes; // After a failure no further part is stored.
  }

  @Override
  public Value part(int number) {
    synchronized (this) {
      requireOpen();
      if (number >= written) {
        return waiting.stream().skip(number - written).findFirst().orElseThrow();
      }
    }
    return Objects.requireNonNull(file).part(number);
  }

  @Override
  public Iterator<Value> parts() {
    List<Value> rest;
    int stored;
    synchronized (this) {
      rest = List.copyOf(waiting);
      waiting.clear();
      stored = written;
    }
    Iterator<Value> first = stored == 0 ? Collections.emptyIterator() : storedParts();
    Rereadable all =
        new Rereadable() {
          private int taken;

          @Override
          public boolean hasNext() {
            requireOpen(); // The parts so far must not pass for the whole state.
            return taken < stored + rest.size();
          }

          @Override
          public Value next() {
            if (!hasNext()) {
              throw new NoSuchElementException();
            }
            return taken++ < stored ? first.next() : rest.get(taken - 1 - stored);
          }

          @Override
          public IntFunction<Value> fromHere() {
            int from = taken;
            return number ->
                from + number < stored ? part(from + number) : rest.get(from + number - stored);
          }
        };
    // Parts that the disk has refused are freed as they are taken.
    return spilled == 0 ? all : Parts.of(all::hasNext, all::next);
  }

  private Iterator<Value> storedParts() {
    synchronized (disk) { // A last write may be under way.
      return Objects.requireNonNull(file).parts();
    }
  }

  /** As {@link StagedFile#moveTo}, after writing the parts that wait. */
  boolean moveTo(Path target) {
    while (exceeds(-1)) {
      write();
    }
    StagedFile whole = file;
    return whole != null && whole.moveTo(target);
  }

  private void requireOpen() {
    if (closed) {
      throw StagedFile.unreadable(new IOException("the file is closed"));
    }
  }

  @Override
  public synchronized void hold() {
    isHeld = true;
  }

  synchronized void closeUnlessHeld() {
    if (!isHeld) {
      close();
    }
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      waiting.clear();
      jobs.add(this::free);
    }
  }

  /** Closes the file on the calling thread. */
  void free() {
    synchronized (disk) {
      synchronized (this) {
        closed = true;
        waiting.clear();
      }
      StagedFile open = file;
      if (open != null) {
        open.close();
      }
      freed = true;
    }
  }

  boolean isFreed() {
    return freed;
  }
}
