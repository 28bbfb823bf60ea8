package org.remora.crash.log.state;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consecutive batches in temporary files. The entries that are decided while a large state is
 * written or sent may not fit on the heap.
 */
final class SpilledEntries {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);
  private static final int FILE_BYTES = 16 << 20;

  private static final class File {
    final Archive.Staging batches;
    long bytes;
    long last;

    File(Archive.Staging batches) {
      this.batches = batches;
    }
  }

  private final Supplier<Archive.Staging> room;

  /** By the index of their first batch. */
  private final NavigableMap<Long, File> files = new TreeMap<>();

  private long bytes;

  SpilledEntries(Supplier<Archive.Staging> room) {
    this.room = room;
  }

  /** The first index that is kept; {@code otherwise} if there is none. */
  long first(long otherwise) {
    return files.isEmpty() ? otherwise : files.firstKey();
  }

  /** Whether {@link #add} might wait for the disk. */
  boolean isBacklogged() {
    return !files.isEmpty() && files.lastEntry().getValue().batches.isBacklogged();
  }

  /** Whether the heap stands in for the disk. */
  boolean hasFailed() {
    return !files.isEmpty() && files.lastEntry().getValue().batches.spilledBytes() > 0;
  }

  /** Adds the batch after the last one; it counts as so many bytes. */
  void add(long index, Value batch, long size) {
    if (files.isEmpty() || files.lastEntry().getValue().bytes >= FILE_BYTES) {
      files.put(index, new File(room.get()));
    }
    File last = files.lastEntry().getValue();
    last.batches.add(batch);
    last.bytes += size;
    last.last = index;
    bytes += size;
  }

  /** A batch that is kept. Null if it cannot be read; all are dropped then. */
  @Nullable Value get(long index) {
    Map.Entry<Long, File> file = Objects.requireNonNull(files.floorEntry(index));
    try {
      return file.getValue().batches.part((int) (index - file.getKey()));
    } catch (RuntimeException e) { // the disk
      LOG.warn("entry {} cannot be read from its temporary file", index, e);
      trim(0);
      return null;
    }
  }

  /** Drops the oldest files, until the newest batch of the first one is within so many bytes. */
  void trim(long bytesMax) {
    while (!files.isEmpty() && bytes - files.firstEntry().getValue().bytes >= bytesMax) {
      dropOldest();
    }
  }

  /** Drops the files that end before an index. */
  void dropBefore(long index) {
    while (!files.isEmpty() && files.firstEntry().getValue().last < index) {
      dropOldest();
    }
  }

  private void dropOldest() {
    File oldest = files.pollFirstEntry().getValue();
    bytes -= oldest.bytes;
    oldest.batches.close();
  }
}
