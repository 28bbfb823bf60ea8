package org.remora.group.codec.compact;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A number for each object, by identity. */
public final class ObjectNumbers {
  /** Stands for an object without a number. */
  public static final int NONE = Integer.MIN_VALUE;

  private @Nullable Object[] objects = new Object[4];
  private int[] numbers = new int[objects.length];
  private int size;

  @SuppressWarnings("ReferenceEquality") // Identity is the point.
  private int placeOf(Object object) {
    int mask = objects.length - 1;
    int place =
        (System.identityHashCode(object) * 0x9e3779b9) >>> Integer.numberOfLeadingZeros(mask);
    while (objects[place] != null && objects[place] != object) {
      place = (place + 1) & mask;
    }
    return place;
  }

  /** The number of an object, or {@link #NONE}. */
  public int get(Object object) {
    int place = placeOf(object);
    return objects[place] == null ? NONE : numbers[place];
  }

  /** Sets the number of an object. */
  public void put(Object object, int number) {
    int place = placeOf(object);
    size += objects[place] == null ? 1 : 0;
    objects[place] = object;
    numbers[place] = number;
    if (3L * size > 2L * objects.length) {
      grow();
    }
  }

  private void grow() {
    @Nullable Object[] former = objects;
    int[] formerNumbers = numbers;
    objects = new Object[2 * former.length];
    numbers = new int[objects.length];
    size = 0;
    for (int i = 0; i < former.length; i++) {
      Object object = former[i];
      if (object != null) {
        put(object, formerNumbers[i]);
      }
    }
  }

  /** Whether no object has a number. */
  public boolean isEmpty() {
    return size == 0;
  }

  /** All objects, in no order. */
  public List<Object> objects() {
    return Arrays.stream(objects).filter(Objects::nonNull).map(Objects::requireNonNull).toList();
  }
}
