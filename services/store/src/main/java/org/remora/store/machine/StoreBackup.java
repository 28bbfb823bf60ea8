package org.remora.store.machine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.disk.StateFile;

/**
 * Reads and checks a backup file of the whole key-value store, as written by {@code remora client
 * backup}. Every exception that this class throws has a human-readable message. Thread-safe; the
 * file must not change while this object is in use.
 */
public final class StoreBackup {
  private final StateFile file;

  private StoreBackup(StateFile file) {
    this.file = file;
  }

  /**
   * The contents of a backup.
   *
   * @param keys the number of keys
   * @param entryBytesMax the largest size of a key with its value, as they are encoded
   */
  public record Contents(long keys, int entryBytesMax) {}

  /**
   * Checks whether a file is a backup, without reading all of it. {@link #check} does that.
   *
   * @throws IOException if it cannot be read, or is not a backup
   */
  public static StoreBackup open(Path file) throws IOException {
    return new StoreBackup(StateFile.open(file));
  }

  /**
   * Reads the whole file, part by part.
   *
   * @throws IOException if it is damaged, or not a complete store
   */
  public Contents check() throws IOException {
    file.check();
    long keys = 0;
    int most = 0;
    try (StateFile.Parts parts = file.parts()) {
      if (KeyValueStore.Summary.decode(next(parts)).restoring()) {
        throw new IOException(
            file.path()
                + " is incomplete: the store was still being restored when the backup was made");
      }
      while (parts.hasNext()) {
        Map<String, Value> entries = KeyValueStore.entries(parts.next());
        keys += entries.size();
        for (Map.Entry<String, Value> entry : entries.entrySet()) {
          most = Math.max(most, bytes(entry));
        }
      }
    } catch (MalformedValueException notOurs) {
      throw new IOException(file.path() + " is not a backup of a key-value store", notOurs);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return new Contents(keys, most);
  }

  private static Value next(StateFile.Parts parts) {
    if (!parts.hasNext()) {
      throw new MalformedValueException("the backup ends too early");
    }
    return parts.next();
  }

  /** The encoded size of a key and its value. */
  public static int bytes(Map.Entry<String, Value> entry) {
    return ValueWriter.sizeOf(Value.of(entry.getKey())) + ValueWriter.sizeOf(entry.getValue());
  }

  /** The file. */
  public StateFile file() {
    return file;
  }

  /** Identifies the backup. */
  public Value id() {
    return new ValueWriter()
        .putLong(file.number())
        .putLong(file.bytes())
        .putInt(file.checksum())
        .toValue();
  }
}
