package org.remora.sim.explore.table;

import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A growing table of {@code long[]} rows, indexed from 0. The model checker's symmetry reduction
 * ({@code Symmetry}) caches its results here. Thread-safe; look-ups take no lock.
 */
public final class RowTable {
  private volatile AtomicReferenceArray<long @Nullable []> rows = new AtomicReferenceArray<>(64);

  /** The row at an index; null if there is none yet. Callers must not change it. */
  public long @Nullable [] get(int number) {
    AtomicReferenceArray<long @Nullable []> all = rows;
    return number < all.length() ? all.get(number) : null;
  }

  /** Stores a row at an index, and returns that row. */
  public synchronized long[] put(int number, long[] row) {
    AtomicReferenceArray<long @Nullable []> all = rows;
    if (number >= all.length()) {
      AtomicReferenceArray<long @Nullable []> more =
          new AtomicReferenceArray<>(Math.max(number + 1, 2 * all.length()));
      for (int i = 0; i < all.length(); i++) {
        more.setPlain(i, all.get(i));
      }
      all = more;
      rows = more;
    }
    all.set(number, row);
    return row;
  }
}
