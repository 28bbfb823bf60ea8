package org.remora.sim.explore.table;

import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Caches the results of a function of an int, so that the explorer (the model checker) computes
 * each result at most once. A cache hit takes no lock. After a miss, the thread takes a lock, looks
 * again, and computes the result if it is still absent. A thread that finds an entry also sees
 * everything that was done before the entry was added.
 */
public final class Memo<T> extends ProbingTable<Memo.Entry<T>> {
  record Entry<T>(int key, T value) {}

  /** The value for {@code key}, computed if it is absent. */
  public T get(int key, IntFunction<T> compute) {
    T known = find(key);
    return known != null ? known : add(key, compute);
  }

  /** The value for {@code key}; null if it has not been computed. */
  public @Nullable T find(int key) {
    AtomicReferenceArray<@Nullable Entry<T>> entries = table;
    int last = entries.length() - 1;
    for (int slot = start(key) & last; ; slot = (slot + 1) & last) {
      Entry<T> entry = entries.get(slot);
      if (entry == null) {
        return null;
      }
      if (entry.key == key) {
        return entry.value;
      }
    }
  }

  /** The arguments with a computed value. */
  public synchronized int[] keys() {
    int[] known = new int[size];
    int found = 0;
    for (int i = 0; i < table.length(); i++) {
      Entry<T> entry = table.get(i);
      if (entry != null) {
        known[found++] = entry.key;
      }
    }
    return known;
  }

  private synchronized T add(int key, IntFunction<T> compute) {
    T known = find(key);
    if (known == null) {
      known = compute.apply(key);
      // The computation may have added other entries.
      insert(new Entry<>(key, known));
    }
    return known;
  }

  @Override
  int hashOf(Entry<T> entry) {
    return start(entry.key);
  }

  private static int start(int key) {
    int mixed = key * 0x9E3779B9;
    return mixed ^ (mixed >>> 15);
  }
}
