package org.remora.crash.log.state;

import org.remora.memory.Value;

/**
 * Keeps the newest entries in the cache until another replica has reported their results. If that
 * replica lags, it then gets the entries, and checks this one's results. With a snapshot it would
 * copy a wrong state unnoticed.
 *
 * <p>At most a ring of entries is kept, because a leader that needs a majority of the stores gets
 * no further ahead.
 */
final class UncomparedEntries {
  private final EntryCache cache;

  /** The sizes of the entries from {@link #first} to before {@link #next}, modulo the length. */
  private int[] sizes = {};

  private long first;
  private long next;
  private long bytes;

  UncomparedEntries(EntryCache cache) {
    this.cache = cache;
  }

  /** An entry is about to be added to the cache. At most {@code ring} entries are kept. */
  void add(long index, Value batch, int ring) {
    dropUpTo(index == next ? index - ring : index);
    if (ring != sizes.length) {
      int[] resized = new int[ring];
      for (long i = first; i < next; i++) {
        resized[(int) (i % ring)] = sizes[at(i)];
      }
      sizes = resized;
    }
    first = first == next ? index : first;
    next = index + 1;
    sizes[at(index)] = EntryCache.sizeOf(batch);
    bytes += sizes[at(index)];
    cache.keepUncompared(bytes);
  }

  /** No replica needs the entries up to this one for a comparison any more. */
  void compared(long index) {
    dropUpTo(index);
    cache.keepUncompared(bytes);
  }

  private void dropUpTo(long index) {
    while (first < next && first <= index) {
      bytes -= sizes[at(first++)];
    }
  }

  private int at(long index) {
    return (int) (index % sizes.length);
  }
}
