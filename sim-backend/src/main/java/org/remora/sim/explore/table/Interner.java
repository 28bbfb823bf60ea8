package org.remora.sim.explore.table;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * Numbers objects from 0, so that the explorer (the model checker) can store a number in place of
 * an object. Equal objects get the same number. Thread-safe.
 */
public final class Interner<T> {
  private final Map<T, Integer> numbers = new HashMap<>();
  private volatile Object[] objects = new Object[64];

  /** The number of an object. A new object gets the next free number. */
  public synchronized int number(T object) {
    Integer known = numbers.get(object);
    if (known != null) {
      return known;
    }
    int number = numbers.size();
    if (number == objects.length) {
      objects = Arrays.copyOf(objects, 2 * number);
    }
    objects[number] = object;
    numbers.put(object, number);
    return number;
  }

  /**
   * The object with this number. The calling thread must have the number from {@link #number}, or
   * from a thread that published it safely.
   */
  @SuppressWarnings("unchecked") // only number() stores
  public T get(int number) {
    return (T) objects[number];
  }
}
