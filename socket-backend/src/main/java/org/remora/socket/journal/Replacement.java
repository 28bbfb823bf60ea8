package org.remora.socket.journal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DurableFiles;
import org.remora.socket.MemoryHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that will replace a {@link Journal}'s, while the contents are copied into it. The memory
 * may change between two steps of the copying, if each change is added to this file too. Each
 * record then has what the memory held when the record was added, so the last one of each register
 * is right.
 *
 * <p>Callers must hold the journal's lock, except to force the file.
 */
final class Replacement {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);
  private static final long STEP_BYTES = 256 << 10;

  /**
   * A file that was replaced; null if the journal is new.
   *
   * @param isGone whether it has no name any more
   */
  record Former(@Nullable JournalFile file, boolean isGone) {
    void release() {
      try {
        if (file != null && isGone) {
          file.discard();
        } else if (file != null) {
          file.close();
        }
      } catch (IOException e) {
        LOG.debug("closing a replaced journal failed", e); // the system frees it all the same
      }
    }
  }

  final Path path;
  final JournalFile file;
  private final Journal.Rest rest;
  private long copied;

  private Replacement(Path path, JournalFile file, Journal.Rest rest) {
    this.path = path;
    this.file = file;
    this.rest = rest;
  }

  /**
   * Creates the file beside the journal, with the contents that must be copied at once.
   *
   * @param room the reserve to overwrite; null to take free room
   */
  static Replacement begin(
      Path journal,
      int number,
      long incarnation,
      long fileNumber,
      boolean forced,
      Journal.Snapshot snapshot,
      @Nullable Reserve room)
      throws IOException {
    Path path = journal.resolveSibling(journal.getFileName() + ".new");
    FileChannel channel = null;
    JournalFile file = null;
    try {
      Files.deleteIfExists(path);
      if (room != null) {
        room.moveTo(path);
      }
      channel =
          FileChannel.open(
              path,
              EnumSet.of(
                  room == null ? StandardOpenOption.CREATE_NEW : StandardOpenOption.CREATE,
                  StandardOpenOption.READ,
                  StandardOpenOption.WRITE),
              DurableFiles.ownerOnly(path));
      JournalLock.lock(channel, path);
      Object key = Objects.requireNonNull(Journal.keyOf(path));
      file = JournalFile.begin(channel, path, key, number, incarnation, fileNumber, forced);
      snapshot.writeTo(file);
      return new Replacement(path, file, snapshot.rest());
    } catch (IOException | RuntimeException | Error e) {
      if (file != null) {
        file.close();
      }
      if (channel != null) {
        channel.close();
        Files.deleteIfExists(path);
      }
      throw JournalLock.explained("cannot write", journal, e);
    }
  }

  /** Copies a little more; false if the file is complete. */
  boolean copySome() throws IOException {
    long from = file.position();
    boolean more = true;
    while (more && file.position() < from + STEP_BYTES) {
      more = rest.writeNext(file);
    }
    copied += file.position() - from;
    return more;
  }

  /** The bytes that {@link #copySome} has written so far. */
  long copied() {
    return copied;
  }

  /** A file's directory, to be forced. Null if access is denied and it is not required. */
  static @Nullable DirectorySync openDirectory(Path path, boolean isRequired) throws IOException {
    try {
      return new DirectorySync(Objects.requireNonNull(path.getParent()));
    } catch (AccessDeniedException e) {
      if (isRequired) {
        throw e;
      }
      return null;
    }
  }

  /** Closes and deletes the file. */
  void abandon() throws IOException {
    file.close();
    Files.deleteIfExists(path);
  }
}
