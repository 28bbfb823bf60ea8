package org.remora.memory.parts;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Produces and joins the parts of a state. The iterators take each part from its source only when
 * it is asked for, so the parts need not be on the heap together. A stream's iterator would fetch
 * ahead.
 */
public final class Parts {
  private Parts() {}

  /** An iterator with these two methods. After the last part, {@code next} must throw. */
  public static Iterator<Value> of(BooleanSupplier hasNext, Supplier<Value> next) {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return hasNext.getAsBoolean();
      }

      @Override
      public Value next() {
        return next.get();
      }
    };
  }

  /** The result of {@code change} for each part. */
  public static Iterator<Value> map(Iterator<Value> parts, UnaryOperator<Value> change) {
    return of(parts::hasNext, () -> change.apply(parts.next()));
  }

  /** The parts {@code first}, and then the rest. */
  public static Iterator<Value> prepend(List<Value> first, Iterator<Value> rest) {
    // The explorer can compare states that hold a queue, but none that hold a list's iterator.
    Queue<Value> left = new ArrayDeque<>(first);
    return of(
        () -> !left.isEmpty() || rest.hasNext(),
        () -> left.isEmpty() ? rest.next() : left.remove());
  }

  /** The parts of all sources, in order. */
  public static Iterator<Value> concat(List<Iterator<Value>> sources) {
    Queue<Iterator<Value>> left = new ArrayDeque<>(sources);
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        while (!left.isEmpty() && !left.element().hasNext()) {
          left.remove();
        }
        return !left.isEmpty();
      }

      @Override
      public Value next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return left.element().next();
      }
    };
  }

  /** A copy of the bytes of all parts, as one value. */
  public static Value join(List<Value> parts) {
    int length = 0;
    for (Value part : parts) {
      length = Math.addExact(length, part.length());
    }
    ValueWriter whole = new ValueWriter(length); // at its full size, to avoid further copies
    parts.forEach(whole::putBytes);
    return whole.toValue();
  }

  /** As {@link #join}, but returns a single part without a copy. */
  public static Value joinIfSeveral(List<Value> parts) {
    return parts.size() == 1 ? parts.get(0) : join(parts);
  }
}
