package org.remora.coordination.server;

import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Maps each path in the coordination service's tree to the clients that watch it. Adding a watch
 * again has no effect.
 *
 * @param <W> the receiver of the events
 */
final class WatchTable<W> {
  /** The heap of a watch besides its path. A recursive watch takes that twice. */
  private static final int WATCH_BYTES = 336;

  private final Map<String, Map<W, EnumSet<WatchKind>>> byPath = new HashMap<>();
  private final Map<W, Set<String>> byWatcher = new HashMap<>();

  /** The watchers with a recursive watch, by its path. */
  private final Map<String, Set<W>> recursive = new HashMap<>();

  private final ObjLongConsumer<W> sizes;

  /** {@code sizes} gets each change of the heap that a watcher's watches take. */
  WatchTable(ObjLongConsumer<W> sizes) {
    this.sizes = sizes;
  }

  private static long sizeOf(String path) {
    return WATCH_BYTES + 2L * path.length();
  }

  void add(W watcher, String path, WatchKind kind) {
    EnumSet<WatchKind> kinds =
        byPath
            .computeIfAbsent(path, none -> new LinkedHashMap<>())
            .computeIfAbsent(watcher, none -> EnumSet.noneOf(WatchKind.class));
    if (kinds.add(kind)) {
      if (byWatcher.computeIfAbsent(watcher, none -> new HashSet<>()).add(path)) {
        sizes.accept(watcher, sizeOf(path));
      }
      if (kind == WatchKind.RECURSIVE) {
        sizes.accept(watcher, sizeOf(path));
        recursive.computeIfAbsent(path, none -> new LinkedHashSet<>()).add(watcher);
      }
    }
  }

  /** Whether there is a watch of this kind, or of any kind if it is null. */
  boolean contains(W watcher, String path, @Nullable WatchKind kind) {
    EnumSet<WatchKind> kinds = byPath.getOrDefault(path, Map.of()).get(watcher);
    return kinds != null && (kind == null || kinds.contains(kind));
  }

  /**
   * Removes a watch of this kind, or of all kinds if it is null. Returns false if there was none.
   */
  boolean remove(W watcher, String path, @Nullable WatchKind kind) {
    if (!contains(watcher, path, kind)) {
      return false;
    }
    Map<W, EnumSet<WatchKind>> watchers = Objects.requireNonNull(byPath.get(path));
    EnumSet<WatchKind> kinds = Objects.requireNonNull(watchers.get(watcher));
    if (kinds.contains(WatchKind.RECURSIVE) && (kind == null || kind == WatchKind.RECURSIVE)) {
      sizes.accept(watcher, -sizeOf(path));
      forget(recursive, path, watcher);
    }
    kinds.removeIf(each -> kind == null || each == kind);
    if (kinds.isEmpty()) {
      watchers.remove(watcher);
      sizes.accept(watcher, -sizeOf(path));
      forget(byWatcher, watcher, path);
    }
    if (watchers.isEmpty()) {
      byPath.remove(path);
    }
    return true;
  }

  /** Removes an element from the set of a key, and the key with its last element. */
  private static <K, E> void forget(Map<K, Set<E>> sets, K key, E element) {
    Set<E> set = sets.get(key);
    if (set != null && set.remove(element) && set.isEmpty()) {
      sets.remove(key);
    }
  }

  /** Removes all watches of a watcher. */
  void removeAll(W watcher) {
    for (String path : Set.copyOf(byWatcher.getOrDefault(watcher, Set.of()))) {
      remove(watcher, path, null);
    }
  }

  /** Returns the watchers of a path, each once, and removes their one-time watches. */
  Set<W> trigger(String path) {
    Set<W> triggered = new LinkedHashSet<>(byPath.getOrDefault(path, Map.of()).keySet());
    for (W watcher : triggered) {
      remove(watcher, path, WatchKind.ONCE);
    }
    for (String above = path; !recursive.isEmpty() && above.length() > 1; ) {
      int slash = above.lastIndexOf('/');
      above = slash <= 0 ? "/" : above.substring(0, slash);
      triggered.addAll(recursive.getOrDefault(above, Set.of()));
    }
    return triggered;
  }

  /** How many watches there are, counting each path of each watcher once. */
  int size() {
    return byWatcher.values().stream().mapToInt(Set::size).sum();
  }

  /** All paths that are watched. */
  Set<String> paths() {
    return byPath.keySet();
  }

  /** The paths of each watcher. */
  Map<W, Set<String>> allByWatcher() {
    return byWatcher;
  }
}
