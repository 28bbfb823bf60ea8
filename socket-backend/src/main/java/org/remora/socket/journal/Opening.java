package org.remora.socket.journal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.JournalNote;
import org.remora.memory.files.OperatingSystem;
import org.remora.memory.remote.Authentication;
import org.remora.socket.Durability;
import org.remora.socket.MemoryHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Locks and reads a {@link Journal}, and then creates, continues or replaces its file. */
final class Opening {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  private final Durability durability;
  private final int number;
  private final Journal.Contents contents;
  private final Journal.Snapshot snapshot;
  private final JournalRules rules;

  Opening(
      Durability durability,
      int number,
      Journal.Contents contents,
      Journal.Snapshot snapshot,
      JournalRules rules) {
    this.durability = durability;
    this.number = number;
    this.contents = contents;
    this.snapshot = snapshot;
    this.rules = rules;
  }

  /** As {@link Journal#open}, but starts no worker. */
  Journal open() throws IOException {
    if (OperatingSystem.isWindows()) {
      throw new IOException(
          "cannot use "
              + durability.file()
              + ": memories cannot keep a journal on Windows. Use Linux, for example under WSL");
    }
    JournalLock lock = JournalLock.ofThisJvm(durability.file());
    FileChannel channel = null;
    try {
      Object key = Journal.keyOf(lock.file);
      if (key != null && !rules.mayReplace(Files.size(lock.file))) {
        channel = openExisting(lock.file);
        // Read before the lock file is created, so that nothing is left beside a file that is not
        // a journal.
        var _ = new JournalReader(channel, lock.file, number);
      }
      if (rules.locksBeside()) {
        lock.lock();
      }
      if (channel == null) {
        return empty(lock);
      }
      JournalLock.lock(channel, lock.file);
      if (key == null || !key.equals(Journal.keyOf(lock.file))) {
        // Another host has replaced the file, and uses the new one.
        throw new IOException(lock.file + " is in use by another memory host");
      }
      return recover(lock, channel, key);
    } catch (IOException | RuntimeException | Error e) {
      if (channel != null) {
        channel.close();
      }
      lock.release();
      throw e;
    }
  }

  private Journal empty(JournalLock lock) throws IOException {
    Journal journal =
        new Journal(lock, durability, number, Authentication.unique(), 0, snapshot, rules);
    journal.replace();
    return journal;
  }

  private Journal recover(JournalLock lock, FileChannel channel, Object key) throws IOException {
    Path file = lock.file;
    JournalReader reader = new JournalReader(channel, file, number, rules);
    if (reader.isOutdated()) {
      LOG.error(
          "{}: the system went down before all writes were forced to the disk, so this journal"
              + " may be incomplete and is discarded; memory {} starts empty. The file is kept as {}",
          file,
          number,
          DamagedJournals.keepOutdated(file));
      channel.close();
      return empty(lock);
    }
    long end = reader.replay(contents);
    Path copy = JournalNote.copyOf(durability.file());
    if (copy != null) {
      reader.compare(end, copy);
    }
    // A file of an earlier release may have no number. Then only the notes know the used ones.
    long noted = Math.max(fileNumberIn(JournalNote.beside(file)), fileNumberIn(copy));
    Journal journal =
        new Journal(
            lock,
            durability,
            number,
            reader.incarnation(),
            Math.max(noted, reader.fileNumber()),
            snapshot,
            rules);
    // A host that has not closed its file may have ended because a page could not be written. Then
    // the data read here may exist in the system's cache only, and the system treats it as written.
    boolean needsNewFile = !reader.isClean() || reader.fileNumber() == 0;
    if (needsNewFile && rules.writesAnew() && replaces(journal)) {
      channel.close();
      journal.upkeep.refill();
      return journal;
    }
    try {
      journal.continueIn(continued(channel, file, key, reader, end, journal.isEach()));
    } catch (IOException e) {
      throw JournalLock.explained("cannot write", file, e);
    }
    return journal;
  }

  private static long fileNumberIn(@Nullable Path path) throws IOException {
    JournalNote note = path == null ? null : JournalNote.read(path);
    return note == null ? 0 : note.file();
  }

  /**
   * Writes the contents into a new file; false if that fails, and the old one is still in place.
   */
  private boolean replaces(Journal journal) throws IOException {
    try {
      journal.replace();
      return true;
    } catch (IOException e) {
      if (journal.hasPlacedFile()) {
        throw e;
      }
      LOG.warn("memory {} continues its journal in place: {}", number, e.getMessage());
      return false;
    }
  }

  /** The file that was read, ready for further records. That needs no room. */
  private JournalFile continued(
      FileChannel channel, Path file, Object key, JournalReader reader, long end, boolean isEach)
      throws IOException {
    if (!reader.isClean()) {
      InPlace.repair(channel, reader.map, end, rules);
      // The system may have dropped a page that it could not write since the first reading.
      if (reader.replay((type, region, register, value) -> {}) != end) {
        throw new IOException("it has changed while it was read");
      }
      // The last host may have been killed between renaming the file and forcing its name.
      try (DirectorySync directory = Replacement.openDirectory(file, isEach)) {
        if (directory != null) {
          directory.force();
        }
      }
    }
    JournalFile continued =
        new JournalFile(
            channel, file, key, reader.incarnation(), reader.fileNumber(), reader.map, end);

    try {
      if (reader.isClean()) {
        continued.cutOffUnfilled();
      }
      continued.growIfPossible();
      continued.mark(false, isEach);
      return continued;
    } catch (IOException e) {
      continued.close();
      throw e;
    }
  }

  private static FileChannel openExisting(Path file) throws IOException {
    try {
      return FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw JournalLock.explained("cannot open", file, e);
    }
  }
}
