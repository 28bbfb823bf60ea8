package org.remora.crash.log.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.memory.Archive;
import org.remora.memory.Value;

/**
 * Keeps the newest decided batches of commands, up to a limit in bytes, for replicas that are
 * behind.
 */
public final class EntryCache {
  /** The approximate overhead of an entry in memory. */
  private static final int OVERHEAD_BYTES = 64;

  /** So many bytes beyond the usual bound stay on the heap. Older ones are spilled. */
  private static final long MORE_HEAP_BYTES = 16 << 20;

  private final SpilledEntries spilled;
  private final long bytesUsual;
  private long bytesMax;

  /** The two reasons to keep more: a transfer, and the pause of another replica. */
  private long forTransfer;

  private long forPause;

  /** The bytes of the {@link UncomparedEntries}. */
  private long uncompared;

  /** By index, modulo the length, which is a power of 2. */
  private @Nullable Value[] batches = new Value[16];

  /** The batches on the heap. The spilled ones come directly before them. */
  private long first = 1;

  private long next = 1;
  private long bytes;

  /** An empty cache of at most {@link LogSettings#tailBytes} bytes. */
  public EntryCache(LogSettings settings) {
    this(settings.tailBytes());
  }

  EntryCache(long bytesUsual) {
    this(bytesUsual, Archive.Staging::inMemory);
  }

  EntryCache(long bytesUsual, Supplier<Archive.Staging> room) {
    spilled = new SpilledEntries(room);
    this.bytesUsual = bytesUsual;
    bytesMax = bytesUsual;
  }

  static int sizeOf(Value batch) {
    return batch.length() + OVERHEAD_BYTES;
  }

  /** Keeps the next decided batch. */
  void add(Value batch) {
    if (next - first == batches.length) {
      grow();
    }
    batches[at(next++)] = batch;
    bytes += sizeOf(batch);
    trim();
  }

  /** About how many bytes the batches on the heap take. */
  public long bytes() {
    return bytes;
  }

  /** Keeps up to {@code more} bytes beyond the usual bound from now on. */
  public void keepMore(long more) {
    forTransfer = more;
    keepForPause(forPause);
  }

  /** As {@link #keepMore}. The larger of the two numbers counts. */
  void keepForPause(long more) {
    forPause = more;
    bytesMax = Math.max(uncompared, bytesUsual + Math.max(forTransfer, forPause));
    trim();
  }

  /** Keeps at least so many bytes in all from now on. */
  void keepUncompared(long least) {
    uncompared = least;
    keepForPause(forPause);
  }

  private void trim() {
    long heapMax = Math.min(bytesMax, bytesUsual + MORE_HEAP_BYTES);
    // The event loop waits for the disk only if the heap has stood in for it long enough.
    long slack = Math.min(bytesMax - heapMax, MORE_HEAP_BYTES);
    while (first < next && bytes > heapMax + (spilled.isBacklogged() ? slack : 0)) {
      Value batch = Objects.requireNonNull(batches[at(first)]);
      bytes -= sizeOf(batch);
      if (heapMax < bytesMax) {
        spilled.add(first, batch, sizeOf(batch));
      } else {
        spilled.trim(0); // The kept batches must have no gap.
      }
      batches[at(first++)] = null;
    }
    spilled.trim(spilled.hasFailed() ? 0 : bytesMax - bytes);
  }

  /** Begins anew after a snapshot. */
  void restart(long firstIndex) {
    spilled.trim(0);
    batches = new Value[16];
    bytes = 0;
    first = firstIndex;
    next = firstIndex;
  }

  /** The index of the batch that will be added next. */
  public long next() {
    return next;
  }

  /** The first index that is kept, or will be. */
  public long first() {
    return spilled.first(first);
  }

  /**
   * The batches from {@code index} on, which must be kept: at least one, up to {@code bytesUpTo}
   * bytes. None if the disk fails.
   */
  public List<Value> from(long index, int bytesUpTo) {
    List<Value> found = new ArrayList<>();
    long left = bytesUpTo;
    for (long i = index; i < next; i++) {
      Value batch = i < first ? spilled.get(i) : Objects.requireNonNull(batches[at(i)]);
      if (batch == null) {
        break;
      }
      left -= batch.length() + Integer.BYTES;
      if (left < 0 && !found.isEmpty()) {
        break;
      }
      found.add(batch);
    }
    return found;
  }

  /** Whether all batches from {@code index} on, which must be kept, have at most so many bytes. */
  public boolean fits(long index, int bytesUpTo) {
    List<Value> found = index < first ? List.of() : from(index, bytesUpTo);
    return index + found.size() == next && (found.isEmpty() || found.get(0).length() <= bytesUpTo);
  }

  private int at(long index) {
    return (int) index & batches.length - 1;
  }

  private void grow() {
    @Nullable Value[] old = batches;
    batches = new Value[2 * old.length];
    for (long i = first; i < next; i++) {
      batches[at(i)] = old[(int) i & old.length - 1];
    }
  }
}
