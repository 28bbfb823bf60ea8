package org.remora.memory.remote;

import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A queue that reuses its element objects, called slots. Adding a slot allocates nothing, unless
 * the queue gets longer than ever before. The caller may still read a removed slot until it adds
 * the next one, which may reuse that object.
 */
public final class Ring<T> {
  private final Supplier<T> maker;

  /** The length is a power of 2. */
  private Object[] slots;

  private int first;
  private int size;

  /** Creates an empty queue, whose slots {@code maker} makes. */
  public Ring(Supplier<T> maker) {
    this.maker = maker;
    slots = newSlots(16);
  }

  /** The number of slots in use. */
  public int size() {
    return size;
  }

  /** The slot at {@code index}, 0 for the oldest. */
  @SuppressWarnings("unchecked") // only the maker fills them
  public T get(int index) {
    return (T) slots[first + index & slots.length - 1];
  }

  /** Adds a slot after the newest. */
  public T addLast() {
    makeRoom();
    return get(size++);
  }

  /** Adds a slot before the oldest. */
  public T addFirst() {
    makeRoom();
    first = first - 1 & slots.length - 1;
    size++;
    return get(0);
  }

  /** Removes the oldest slot. */
  public T removeFirst() {
    T slot = get(0);
    first = first + 1 & slots.length - 1;
    size--;
    return slot;
  }

  /**
   * Removes those of the oldest {@code count} slots that {@code unused} accepts, and returns how
   * many. The others keep their order.
   */
  public int removeIf(int count, Predicate<T> unused) {
    int removed = count;
    for (int i = count - 1; i >= 0; i--) {
      if (!unused.test(get(i))) {
        int from = first + i & slots.length - 1;
        exchange(from, slots, first + --removed & slots.length - 1);
      }
    }
    first = first + removed & slots.length - 1;
    size -= removed;
    return removed;
  }

  /**
   * Moves the slots that {@code moved} accepts to the end of another queue. All slots keep their
   * order.
   */
  public void moveTo(Ring<T> other, Predicate<T> moved) {
    int kept = 0;
    for (int i = 0; i < size; i++) {
      int from = first + i & slots.length - 1;
      if (moved.test(get(i))) {
        other.makeRoom();
        exchange(from, other.slots, other.first + other.size++ & other.slots.length - 1);
      } else {
        exchange(from, slots, first + kept++ & slots.length - 1);
      }
    }
    size = kept;
  }

  private void exchange(int index, Object[] others, int otherIndex) {
    Object slot = slots[index];
    slots[index] = others[otherIndex];
    others[otherIndex] = slot;
  }

  private void makeRoom() {
    if (size == slots.length) {
      Object[] grown = newSlots(2 * slots.length);
      for (int i = 0; i < size; i++) {
        grown[i] = get(i);
      }
      slots = grown;
      first = 0;
    }
  }

  private Object[] newSlots(int count) {
    Object[] made = new Object[count];
    for (int i = 0; i < count; i++) {
      made[i] = maker.get();
    }
    return made;
  }
}
