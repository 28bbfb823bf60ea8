package org.remora.socket.host;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.files.JournalNote;
import org.remora.socket.MemoryHost;
import org.remora.socket.journal.DamagedJournalException;
import org.remora.socket.journal.DamagedJournals;
import org.remora.socket.journal.Journal;
import org.remora.socket.journal.JournalLock;
import org.remora.socket.journal.JournalReader;
import org.remora.socket.journal.Reserve;
import org.remora.socket.wire.Wire;

/** The result of reading the whole journal of a {@link MemoryHost} that does not run. Immutable. */
public final class JournalCheck {
  /** Receives the writes in a journal, in their order, up to any damage. */
  public interface Writes {
    /** A register of this region was set to this value. */
    void written(Region region, Value value);
  }

  private final Map<Integer, Region> regions = new HashMap<>();
  private final List<Path> keptAside;
  private int memory;
  private long log;
  private boolean closed;
  private boolean outdated;
  private boolean incomplete;
  private boolean torn;
  private @Nullable String damage;

  private JournalCheck(Path file, Writes writes) throws IOException {
    keptAside = DamagedJournals.of(file);
    if (isMissing(file)) {
      damage = file + " is missing: its memory would start empty";
      return;
    }
    try (FileChannel channel = FileChannel.open(file)) {
      JournalReader reader = new JournalReader(channel, file, 0);
      memory = reader.number();
      closed = reader.isClean();
      outdated = reader.isOutdated();
      long end = reader.replay((type, id, at, value) -> take(type, id, value, writes));
      for (Path copy : notesInStoresBeside(file)) {
        reader.compare(end, copy);
      }
      torn = reader.isTornAt(end);
    } catch (DamagedJournalException e) {
      damage = e.finding();
    } catch (MalformedValueException e) {
      throw new IOException(file + " has a record that this release cannot read", e);
    }
  }

  private static boolean isMissing(Path file) throws IOException {
    return Files.notExists(file) && JournalNote.read(JournalNote.beside(file)) != null;
  }

  /** The notes of other journals do no harm, because they name other incarnations. */
  private static List<Path> notesInStoresBeside(Path file) throws IOException {
    try (Stream<Path> beside = Files.list(file.toAbsolutePath().resolveSibling(""))) {
      return beside.map(JournalNote::in).filter(Files::isReadable).sorted().toList();
    }
  }

  /**
   * Reads and verifies a journal, and compares it with the notes of its end: the one beside it, and
   * those in replicas' stores in its directory. Changes nothing, and needs no permission to write.
   *
   * @throws IOException if the file is in use, is no journal, has a format of a later release or
   *     cannot be read; the message is meant for users
   */
  public static JournalCheck of(Path file, Writes writes) throws IOException {
    if (!isMissing(file) && JournalLock.isHeld(file)) {
      throw new IOException(file + " is in use: stop its memory first");
    }
    return new JournalCheck(file, writes);
  }

  /** Whether a file is a journal, but not a damaged one that a host has moved aside. */
  public static boolean isJournal(Path file) throws IOException {
    if (!Files.isRegularFile(file) || DamagedJournals.isAside(file)) {
      return false;
    }
    if (JournalLock.wasUsed(file)) {
      return true; // whatever has happened to it since
    }
    // Closing a lock file would release the lock of a member in this JVM.
    if (!Files.isReadable(file) || Files.size(file) == 0) {
      return false;
    }
    try (FileChannel channel = FileChannel.open(file)) {
      return JournalReader.isJournal(channel)
          && !file.toString().endsWith(".new")
          && !Reserve.hasItsName(file);
    }
  }

  private void take(int type, int id, Value value, Writes writes) {
    if (type == Journal.DEFINE || type == Journal.DEFINE_FENCED) {
      regions.put(id, Wire.decodeStoredRegion(value));
    } else if (type == Journal.RUN && id == 0) {
      log = Run.decode(value).session();
    } else if (type == Journal.INCOMPLETE || type == Journal.COMPLETE) {
      incomplete = type == Journal.INCOMPLETE;
    } else if (type == Journal.WRITE) {
      Region region = regions.get(id);
      if (region != null) {
        writes.written(region, value);
      }
    }
  }

  /** The number of the memory; 0 if the header is damaged. */
  public int memory() {
    return memory;
  }

  /** The identity of the log that the memory belongs to; 0 if the journal names none. */
  public long log() {
    return log;
  }

  /** Whether the last host has closed the journal. */
  public boolean isClosed() {
    return closed;
  }

  /**
   * Whether a host on this machine would discard the contents: the journal was not closed, its
   * writes were not forced, and the system has been restarted since or is another one. Or the
   * memory has answered from RAM, and was not stopped in good order.
   */
  public boolean isOutdated() {
    return outdated || incomplete;
  }

  /** Whether a crash has interrupted the last write, which was not acknowledged. No damage. */
  public boolean isTorn() {
    return torn;
  }

  /** The damage as a line for users, which names the file; empty if the journal is intact. */
  public Optional<String> damage() {
    return Optional.ofNullable(damage);
  }

  /** The damaged files that earlier starts have moved aside, and that are still there. */
  public List<Path> keptAside() {
    return keptAside;
  }
}
