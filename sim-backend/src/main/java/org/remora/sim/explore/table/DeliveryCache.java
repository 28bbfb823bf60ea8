package org.remora.sim.explore.table;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Caches what a process can receive next, so that the explorer (the model checker) computes that
 * only once. A process receives messages from other processes, and answers to the requests that it
 * has sent to memories.
 *
 * <p>One object of this class is one cache, and each local state of a process has two. The first
 * holds the orders in which answers and messages can arrive, each with the process state that it
 * leads to (see {@code Arrivals}). The second holds the possible results of a read that waits for
 * the answers of a majority of the memories.
 *
 * <p>Each cache is a map. Its key lists the items in flight that the cached result depends on, as
 * an {@code int} array with one pair of numbers per item:
 *
 * <ul>
 *   <li>A request that a memory has not executed yet is the pair (id of the request, id of the set
 *       of answers that the memory could give now). The second number is needed because the answers
 *       depend on the memory's current content. There can be several answers, for example if a
 *       Byzantine process can choose the value that a read sees.
 *   <li>An answer or a message on its way to the process is the pair (its id, a constant). Its
 *       content is already fixed, so the constant only fills the pair.
 * </ul>
 *
 * <p>Thread-safe. Look-ups take no lock.
 */
public final class DeliveryCache<T> extends ProbingTable<DeliveryCache.Entry<T>> {
  @SuppressWarnings("ArrayRecordComponent") // compared element by element
  record Entry<T>(int hash, int[] pairs, T all) {
    boolean is(int otherHash, int[] row, int length) {
      return hash == otherHash && Arrays.equals(pairs, 0, pairs.length, row, 0, length);
    }
  }

  /** The result for the first {@code length} numbers of {@code row}; null if it is not known. */
  public @Nullable T find(int[] row, int length) {
    AtomicReferenceArray<@Nullable Entry<T>> entries = table;
    int hash = hash(row, length);
    int last = entries.length() - 1;
    for (int slot = hash & last; ; slot = (slot + 1) & last) {
      Entry<T> entry = entries.get(slot);
      if (entry == null) {
        return null;
      }
      if (entry.is(hash, row, length)) {
        return entry.all;
      }
    }
  }

  /** Stores the result for a key, unless the key already has one. */
  public synchronized void put(int[] pairs, T all) {
    if (find(pairs, pairs.length) != null) {
      return; // two workers computed it at the same time
    }
    insert(new Entry<>(hash(pairs, pairs.length), pairs, all));
  }

  @Override
  int hashOf(Entry<T> entry) {
    return entry.hash;
  }

  private static int hash(int[] row, int length) {
    int hash = length;
    for (int i = 0; i < length; i++) {
      hash = (hash ^ row[i]) * 0x9E3779B9;
      hash ^= hash >>> 15;
    }
    return hash;
  }
}
