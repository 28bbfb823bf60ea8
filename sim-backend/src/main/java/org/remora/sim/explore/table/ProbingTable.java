package org.remora.sim.explore.table;

import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * A hash table with linear probing that only grows. A subclass looks entries up without a lock, and
 * inserts them while it holds the object's lock.
 */
abstract class ProbingTable<E> {
  /** The length is a power of two. More than half of the slots are empty, so each look-up ends. */
  volatile AtomicReferenceArray<@Nullable E> table = new AtomicReferenceArray<>(4);

  int size;

  abstract int hashOf(E entry);

  /** Adds an entry that is absent. A larger table is filled before readers can see it. */
  final void insert(E entry) {
    AtomicReferenceArray<@Nullable E> entries = table;
    if (2 * (size + 1) >= entries.length()) {
      AtomicReferenceArray<@Nullable E> more = new AtomicReferenceArray<>(2 * entries.length());
      for (int i = 0; i < entries.length(); i++) {
        E old = entries.get(i);
        if (old != null) {
          place(more, old);
        }
      }
      table = more;
    }
    place(table, entry);
    size++;
  }

  private void place(AtomicReferenceArray<@Nullable E> entries, E entry) {
    int last = entries.length() - 1;
    int slot = hashOf(entry) & last;
    while (entries.get(slot) != null) {
      slot = (slot + 1) & last;
    }
    entries.set(slot, entry);
  }
}
