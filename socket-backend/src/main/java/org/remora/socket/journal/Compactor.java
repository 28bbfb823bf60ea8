package org.remora.socket.journal;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.LargeFiles;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;
import org.remora.socket.MemoryHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the file of a {@link Journal} when it has grown large. A thread copies the contents in
 * short steps, so the memory goes on answering whatever their size. Callers must hold the journal's
 * lock.
 */
final class Compactor {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  private static final long COMPACTION_BYTES = 64L << 20;

  /** Up to this size a file may hold eight times its contents, and beyond it four times. */
  private static final long LARGE_BYTES = 1L << 30;

  /** How far a file may grow during a compaction that has copied nothing yet. */
  private static final long OVERRUN_BYTES = 64L << 20;

  /** How much further it may grow for each byte that is copied. */
  private static final long OVERRUN_FACTOR = 4;

  /** On a full disk, a compaction must free this much, and an eighth of the contents. */
  private static final long FULL_GAIN_BYTES_MIN = 1L << 20;

  /** The pause after an attempt to make room has failed. It may have written much. */
  private static final long FULL_RETRY_NANOS = 5_000_000_000L;

  private final Platform platform = Platform.current();
  private final Journal journal;
  private final Path file;
  private final int number;

  /** Random, because all memories of a group get the same writes and should not be slow at once. */
  private double share = randomShare();

  /** The position at which to look whether a compaction is due. */
  private long compactAt = compactionAfter(0);

  private long fullRetryAt = platform.nanoTime();

  /** The file that is being filled; null between two compactions. */
  private @Nullable Replacement running;

  Compactor(Journal journal, Path file, int number) {
    this.journal = journal;
    this.file = file;
    this.number = number;
  }

  /**
   * The position at which to compact a file whose contents have {@code bytes}. A compaction halves
   * the throughput while it runs, so it is rare where that takes little room.
   */
  private long compactionAfter(long bytes) {
    long most = Math.max(Math.min(Math.max(COMPACTION_BYTES, 8 * bytes), LARGE_BYTES), 4 * bytes);
    return (long) (most * share);
  }

  /** The journal has a new file. */
  void replaced() {
    share = randomShare();
    compactAt = compactionAfter(0);
  }

  private static double randomShare() {
    return Platform.current().random().nextDouble(2.0 / 3, 1);
  }

  boolean isRunning() {
    return running != null;
  }

  void beginIfDue() {
    if (running != null || journal.bytes() <= compactAt) {
      return;
    }
    // The contents may have grown. Copying them would then free little.
    compactAt = compactionAfter(journal.contentBytes());
    if (journal.bytes() <= compactAt) {
      return;
    }
    try {
      Replacement next = journal.beginReplacement();
      running = next;
      // The overrun counts from here. After a restart the file may be far beyond the first limit.
      compactAt = journal.bytes();
      platform.start("remora-memory-" + number + "-compact", () -> step(next));
    } catch (IOException | RuntimeException | Error e) {
      // Also if no thread can start. Writers would otherwise wait for a compaction without one.
      failed(e);
    }
  }

  /**
   * Compacts at once, because the disk is full. If that would free little, the journal gets the
   * room of the reserve instead. Returns whether there may be more room now.
   */
  boolean makeRoom(Reserve reserve) {
    if (platform.nanoTime() - fullRetryAt < 0) {
      return false;
    }
    fullRetryAt = platform.nanoTime() + FULL_RETRY_NANOS;
    try {
      long contents = journal.contentBytes();
      if (journal.bytes() - contents < Math.max(FULL_GAIN_BYTES_MIN, contents / 8)) {
        abandon();
        return reserve.release();
      }
      journal.replace();
      journal.metrics.countCompaction();
      fullRetryAt = platform.nanoTime();
      return true;
    } catch (IOException e) {
      LOG.debug("compacting {} on a full disk failed", file, e); // the caller reports the full disk
      fullRetryAt = platform.nanoTime() + FULL_RETRY_NANOS;
      return false;
    }
  }

  /**
   * Waits if writers are so much faster than the compaction that the file would grow without bound.
   * The journal's lock is released meanwhile, so the caller must not have changed anything yet.
   */
  void awaitIfLate() throws FullException {
    try {
      if (platform.isSimulated() && !platform.await(() -> !isLate(), Long.MAX_VALUE)) {
        throw new FullException("the machine has crashed");
      }
      while (isLate()) {
        journal.wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new FullException("interrupted while " + file + " was compacted");
    }
  }

  private boolean isLate() {
    // The size of the new file is no measure of progress, because it gets the changes too.
    return running != null
        && journal.bytes() > compactAt + OVERRUN_BYTES + OVERRUN_FACTOR * running.copied();
  }

  /** Adds a change to the new file, which may have got the old value already. */
  void add(int type, int region, int register, Value value) {
    try {
      if (running != null) {
        running.file.append(type, region, register, value);
      }
    } catch (IOException | RuntimeException | Error e) {
      failed(JournalLock.explained("cannot write", file, e));
    }
  }

  /** Copies a part of the contents, and installs the new file after the last one. */
  private long step(Replacement next) {
    try {
      long began = System.nanoTime();
      boolean more;
      synchronized (journal) {
        if (running != next) {
          return Worker.END;
        }
        more = next.copySome();
        journal.notifyAll(); // Writers wait for one step, not for the whole compaction.
      }
      // Each step is forced by itself, so that no forced write of the memory waits behind much
      // data.
      next.file.force();
      if (more) {
        LargeFiles.giveWay(began);
        return 0;
      }
      Replacement.Former former = install(next);
      if (former != null) {
        former.release();
      }
    } catch (IOException | RuntimeException | Error e) {
      synchronized (journal) {
        if (running == next) {
          failed(e);
        }
      }
    }
    return Worker.END;
  }

  private Replacement.@Nullable Former install(Replacement next) {
    synchronized (journal) {
      if (running != next) {
        return null;
      }
      running = null;
      journal.notifyAll();
      try {
        Replacement.Former former = journal.install(next);
        journal.metrics.countCompaction();
        return former;
      } catch (IOException e) {
        failed(e);
        return null;
      }
    }
  }

  /** The old file stays in use. The next attempt follows when it has doubled in size. */
  private void failed(Throwable cause) {
    abandon();
    compactAt = 2 * journal.bytes();
    LOG.warn(
        "memory {}: {} keeps growing because it cannot be compacted: {}",
        number,
        file,
        cause.getMessage());
  }

  /** Ends a running compaction, and deletes its file. */
  void abandon() {
    Replacement next = running;
    running = null;
    journal.notifyAll();
    try {
      if (next != null) {
        next.abandon();
      }
    } catch (IOException e) {
      LOG.debug("removing the copy of {} failed", file, e); // the next copy replaces it
    }
  }
}
