package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.remora.memory.Value;

/**
 * Maps proposer ids to the proposed values that one process of {@link HybridBenOr} has learned. A
 * vote names a value by its proposer's id. Several processes may propose the same value, so the ids
 * are grouped into equivalence classes, one for each distinct value. Two votes are equal if their
 * ids are in the same equivalence class. The equivalence classes are numbered from 1, in the order
 * in which their values arrive. The number 0 is reserved, both as an id and as an equivalence
 * class. It stands for the vote "?", which means that no value had a majority.
 */
public final class KnownValues {
  /** The class by id, up to the highest known id; 0 for an unknown one. */
  private int[] classes = new int[1];

  private final Map<Value, Integer> classOf = new LinkedHashMap<>();
  private final List<Value> values = new ArrayList<>();
  private final List<Integer> ids = new ArrayList<>();

  KnownValues() {
    values.add(Value.BOTTOM);
    ids.add(0);
  }

  /** The number of classes, without that of "?". */
  public int count() {
    return values.size() - 1;
  }

  /** Whether the bytes that an id stands for are known. */
  boolean knows(int id) {
    return id == 0 || (id < classes.length && classes[id] != 0);
  }

  /** The class of an id that is known. */
  int classOf(int id) {
    return classes[id];
  }

  /** The bytes that a class stands for. */
  public Value value(int valueClass) {
    return values.get(valueClass);
  }

  /** One id of a class. */
  int id(int valueClass) {
    return ids.get(valueClass);
  }

  /** Records the bytes that an id stands for. */
  void learn(int id, Value value) {
    if (id >= classes.length) {
      classes = Arrays.copyOf(classes, Math.max(id + 1, classes.length + classes.length / 2));
    }
    Integer known = classOf.putIfAbsent(value, values.size());
    if (known == null) {
      classes[id] = values.size();
      values.add(value);
      ids.add(id);
    } else {
      classes[id] = known;
    }
  }

  /** An id for these bytes: a known one, or else {@code own}, which stands for them from now on. */
  int name(Value value, int own) {
    Integer valueClass = classOf.get(value);
    if (valueClass != null) {
      return ids.get(valueClass);
    }
    learn(own, value);
    return own;
  }
}
