package org.remora.group.codec.compact;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** Collects the encoded keys of a hash table in one array, and sorts the table by them. */
public final class KeyOrder extends ByteArrayOutputStream {
  /** The key with the number i is from {@code bounds[i]} to before {@code bounds[i + 1]}. */
  private final int[] bounds;

  private int keys;

  private boolean hasTie;

  /** Room for so many keys. */
  public KeyOrder(int size) {
    bounds = new int[size + 1];
  }

  /** The bytes since the last call are a key. */
  public void endKey() {
    bounds[++keys] = count;
  }

  /** Returns the items, which are given in the order of the keys. Equal keys keep their order. */
  public List<?> sort(Object[] items) {
    int[] order = IntStream.range(0, keys).toArray();
    sort(order.clone(), order, 0, keys);
    Object[] sorted = new Object[keys];
    Arrays.setAll(sorted, place -> items[order[place]]);
    return Arrays.asList(sorted);
  }

  /** Whether the sort has found equal keys. */
  public boolean hasTie() {
    return hasTie;
  }

  /** A merge sort into {@code target}. Both ranges begin with the same contents. */
  private void sort(int[] spare, int[] target, int from, int to) {
    if (to - from < 2) {
      return;
    }
    int middle = (from + to) >>> 1;
    sort(target, spare, from, middle);
    sort(target, spare, middle, to);
    for (int at = from, left = from, right = middle; at < to; at++) {
      boolean takesLeft = right == to || (left < middle && !isAfter(spare[left], spare[right]));
      target[at] = spare[takesLeft ? left++ : right++];
    }
  }

  /** A sort compares all neighbours of its result, so it meets a tie if there is one. */
  private boolean isAfter(int one, int other) {
    int sign =
        Arrays.compareUnsigned(
            buf, bounds[one], bounds[one + 1], buf, bounds[other], bounds[other + 1]);
    hasTie |= sign == 0;
    return sign > 0;
  }
}
