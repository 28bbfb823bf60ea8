package org.remora.memory;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/** Buffers the parts of a snapshot on the heap. Iterating over the parts frees them. */
final class StagedInMemory implements Archive.Staging {
  private final List<Value> parts = new ArrayList<>();
  private int taken;

  @Override
  public void add(Value part) {
    parts.add(part);
  }

  @Override
  public Iterator<Value> parts() {
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return taken < parts.size();
      }

      @Override
      public Value next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return parts.set(taken++, Value.EMPTY);
      }
    };
  }

  @Override
  public Value part(int number) {
    return parts.get(number);
  }

  @Override
  public void close() {
    parts.clear();
  }
}
