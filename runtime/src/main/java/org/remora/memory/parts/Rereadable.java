package org.remora.memory.parts;

import java.util.Iterator;
import java.util.function.IntFunction;
import org.remora.memory.Value;

/** Parts of a state that stay in their file, so a reader with several passes needs no copy. */
public interface Rereadable extends Iterator<Value> {

  /**
   * Returns a function that reads a part again after this iterator has given it. Its number 0 is
   * the part that is next at this call.
   */
  IntFunction<Value> fromHere();

  /** Makes an observer rereadable if its source is. It must pass on each part unchanged. */
  static Iterator<Value> like(Iterator<Value> source, Iterator<Value> observer) {
    if (!(source instanceof Rereadable stored)) {
      return observer;
    }
    return new Rereadable() {
      @Override
      public boolean hasNext() {
        return observer.hasNext();
      }

      @Override
      public Value next() {
        return observer.next();
      }

      @Override
      public IntFunction<Value> fromHere() {
        return stored.fromHere();
      }
    };
  }
}
