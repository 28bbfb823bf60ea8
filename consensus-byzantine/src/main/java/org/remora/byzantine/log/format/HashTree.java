package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * A binary hash tree over a list of leaves. A single leaf can be checked against the root, given
 * the number of leaves and the sibling hashes on its path. If a level has an odd number of hashes,
 * the last one is copied to the level above.
 */
public final class HashTree {
  private final List<List<Value>> levels = new ArrayList<>();

  /** The tree over at least one leaf hash. */
  public HashTree(List<Value> leaves) {
    List<Value> level = List.copyOf(leaves);
    levels.add(level);
    while (level.size() > 1) {
      List<Value> above = new ArrayList<>((level.size() + 1) / 2);
      for (int i = 0; i < level.size(); i += 2) {
        above.add(i + 1 < level.size() ? join(level.get(i), level.get(i + 1)) : level.get(i));
      }
      levels.add(above);
      level = above;
    }
  }

  /**
   * The hash of a leaf. Its input starts with another byte than that of an inner node, so that
   * neither can pass for the other.
   */
  public static Value leaf(Value content) {
    return Statement.digest(
        new ValueWriter(1 + content.length()).putByte(0).putBytes(content).toValue());
  }

  /** The hash of an inner node. */
  private static Value join(Value left, Value right) {
    return Statement.digest(
        new ValueWriter(1 + 2 * Statement.DIGEST_BYTES)
            .putByte(1)
            .putBytes(left)
            .putBytes(right)
            .toValue());
  }

  /** The hash that covers all leaves. */
  public Value root() {
    return levels.get(levels.size() - 1).get(0);
  }

  /** The sibling hashes on the path from a leaf to the root, from the bottom up. */
  public Value path(int leaf) {
    List<Value> beside = new ArrayList<>();
    int at = leaf;
    for (List<Value> level : levels) {
      if ((at ^ 1) < level.size()) {
        beside.add(level.get(at ^ 1));
      }
      at /= 2;
    }
    ValueWriter path = new ValueWriter(beside.size() * Statement.DIGEST_BYTES);
    beside.forEach(path::putBytes);
    return path.toValue();
  }

  /**
   * Computes the root of a tree with {@code leaves} leaves from one leaf's hash and its path; null
   * if the path has the wrong length.
   */
  static @Nullable Value root(Value hash, int leaf, int leaves, Value path) {
    Value found = hash;
    int used = 0;
    int at = leaf;
    for (int size = leaves; size > 1; size = size / 2 + size % 2) {
      if ((at ^ 1) < size) {
        if (path.length() < used + Statement.DIGEST_BYTES) {
          return null;
        }
        Value beside = path.slice(used, Statement.DIGEST_BYTES);
        used += Statement.DIGEST_BYTES;
        found = at % 2 == 0 ? join(found, beside) : join(beside, found);
      }
      at /= 2;
    }
    return used == path.length() ? found : null;
  }
}
