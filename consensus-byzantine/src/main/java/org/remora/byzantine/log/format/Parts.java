package org.remora.byzantine.log.format;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import org.remora.memory.Value;

/** Joins the parts of a state without holding them on the heap together. */
public final class Parts {
  private Parts() {}

  /**
   * The parts of all sources, in order. Each part is taken from its source when it is asked for.
   */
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
}
