package org.remora.memory.parts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.remora.memory.Value;

/**
 * The parts of a state as a list that reads them from their file, so the state may be larger than
 * the heap. The list never changes: {@link #get} throws an {@link UncheckedIOException} if the file
 * has. Only the first part may differ, because members that share a folder write one final state
 * there, each with its own signatures. Thread-safe.
 */
public final class StoredParts extends AbstractList<Value> {
  /** Reads a file from its start. */
  public interface Source {
    /** Passes on each part, and returns a function that reads one again by its number. */
    IntFunction<Value> scan(Consumer<Value> each) throws IOException;
  }

  private final Source source;
  private final List<Long> checksums = new ArrayList<>();
  private Value head = Value.EMPTY;
  private volatile IntFunction<Value> file;

  /** Reads the whole source once. */
  public StoredParts(Source source) throws IOException {
    this.source = source;
    file =
        source.scan(part -> {
          head = checksums.isEmpty() ? part : head;
          checksums.add(checksum(part));
        });
  }

  private static long checksum(Value part) {
    CRC32C crc = new CRC32C();
    if (!part.isBottom()) {
      part.addTo(crc);
    }
    return crc.getValue();
  }

  @Override
  public Value get(int number) {
    long expected = checksums.get(number);
    try {
      return number == 0 ? head : read(number, expected);
    } catch (UncheckedIOException moved) {
      try {
        file = source.scan(part -> {});
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return read(number, expected);
    }
  }

  private Value read(int number, long expected) {
    Value part = file.apply(number);
    // Safety: the caller has checked signatures over the bytes that it read first.
    if (checksum(part) != expected) {
      throw new UncheckedIOException(
          new IOException("the file of a state has changed while it was in use"));
    }
    return part;
  }

  @Override
  public int size() {
    return checksums.size();
  }
}
