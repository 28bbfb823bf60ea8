package org.remora.crash;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence.Entry;

/** The decisions of a simulated process. */
final class HeapStore implements HybridSequence.Store {
  final TreeMap<Long, Entry> entries = new TreeMap<>();
  Consumer<Entry> listener = entry -> {};

  HeapStore copy() {
    HeapStore copy = new HeapStore();
    copy.entries.putAll(entries);
    return copy;
  }

  @Override
  public @Nullable Entry get(long index) {
    return entries.get(index);
  }

  @Override
  public <T> Queue<T> newQueue() {
    return new ArrayDeque<>();
  }

  @Override
  public long last() {
    return entries.isEmpty() ? 0 : entries.lastKey();
  }

  @Override
  public long complete() {
    long index = 0;
    while (entries.containsKey(index + 1)) {
      index++;
    }
    return index;
  }

  @Override
  public void add(List<Entry> added) {
    added.forEach(entry -> entries.put(entry.index(), entry));
    added.forEach(listener);
  }
}
