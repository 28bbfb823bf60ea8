package org.remora.memory.files;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * A growing list of values that keeps all but its first MiB in a file without a name. {@link
 * #clear} frees that file. A failure of the disk is an {@link UncheckedIOException}. Thread-safe.
 */
public final class TemporaryParts extends AbstractList<Value> {
  private static final long HEAP_BYTES_MAX = 1 << 20;

  private record Place(long start, int bytes) {}

  private final Path beside;
  private final List<Value> first = new ArrayList<>();
  private final List<Place> later = new ArrayList<>();
  private @Nullable UninterruptibleFile file;
  private long heapBytes;
  private long fileBytes;

  /** An empty list whose file will be in the directory of {@code beside}. */
  public TemporaryParts(Path beside) {
    this.beside = beside.toAbsolutePath();
  }

  @Override
  public synchronized boolean add(Value part) {
    if (heapBytes < HEAP_BYTES_MAX) {
      heapBytes += part.length();
      return first.add(part);
    }
    try {
      file().write(part.toBytes(), fileBytes);
    } catch (IOException e) {
      throw failed(e);
    }
    later.add(new Place(fileBytes, part.length()));
    fileBytes += part.length();
    return true;
  }

  private UninterruptibleFile file() throws IOException {
    if (file == null) {
      DurableFiles.createPrivateDirectories(beside.resolveSibling(""));
      Path draft = DurableFiles.newDraft(beside);
      try {
        file = UninterruptibleFile.writing(draft);
      } finally {
        Files.delete(draft);
      }
    }
    return file;
  }

  @Override
  public synchronized Value get(int number) {
    if (number < first.size()) {
      return first.get(number);
    }
    Place place = later.get(number - first.size());
    byte[] bytes = new byte[place.bytes];
    try {
      file().from(place.start).readFully(bytes);
    } catch (IOException e) {
      throw failed(e);
    }
    return Value.of(bytes);
  }

  @Override
  public synchronized int size() {
    return first.size() + later.size();
  }

  @Override
  public synchronized void clear() {
    first.clear();
    later.clear();
    heapBytes = 0;
    fileBytes = 0;
    UninterruptibleFile open = file;
    try (open) {
      file = null;
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private UncheckedIOException failed(IOException why) {
    return new UncheckedIOException(
        "cannot use a temporary file beside " + beside + ": " + IoErrors.reason(why), why);
  }
}
