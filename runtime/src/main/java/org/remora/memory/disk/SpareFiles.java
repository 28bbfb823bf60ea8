package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Queue;
import org.remora.memory.files.LargeFiles;

/**
 * Recycles the segment files in which an archive stores its log records. When a snapshot makes such
 * a file obsolete, the file is kept as a spare, and is later overwritten with new records. Reusing
 * a file is faster than creating one. For a new file the operating system has to allocate, account
 * for and later free each page, which takes as long as copying the records into the file.
 *
 * <p>Spare files have the suffix {@code .part}, like unfinished snapshots. All files with that
 * suffix are deleted at the next start. After a failure of the disk no spare file is kept: a full
 * disk needs the room, and a damaged disk may accept only new files.
 */
final class SpareFiles {
  /** One, and one more if a snapshot is complete before the next file has begun. */
  private static final int FILES_MAX = 2;

  /** A little more than what is usually written until a snapshot replaces it. */
  private static final long BYTES_MAX = FileArchive.RECORD_BYTES_MIN + (16L << 20);

  private final Queue<Path> files = new ArrayDeque<>();
  private boolean refuses;
  private boolean isShortOfRoom;

  /**
   * Keeps a file whose records are no longer needed, or deletes it. Freeing a large file takes
   * long, so that happens without the lock, which the writer of records needs.
   */
  void offer(Path replaced) throws IOException {
    if (!keep(replaced)) {
      LargeFiles.delete(replaced);
    }
  }

  private synchronized boolean keep(Path replaced) throws IOException {
    if (refuses || isShortOfRoom || files.size() == FILES_MAX || Files.size(replaced) > BYTES_MAX) {
      return false;
    }
    Path spare = ArchiveFiles.unfinished(replaced);
    Files.move(replaced, spare, StandardCopyOption.ATOMIC_MOVE);
    files.add(spare);
    return true;
  }

  /**
   * Gives a file a new name, under which the caller overwrites it from the beginning.
   *
   * @return false if there is no file
   */
  synchronized boolean moveTo(Path path) throws IOException {
    Path spare = files.peek();
    if (spare == null) {
      return false;
    }
    try {
      Files.move(spare, path, StandardCopyOption.ATOMIC_MOVE);
    } catch (NoSuchFileException deleted) {
      files.remove();
      return false;
    }
    files.remove();
    return true;
  }

  /** Deletes the files, and keeps no others. */
  synchronized void refuse() {
    refuses = true;
    deleteAll();
  }

  /** Deletes the files, and keeps no others, while the disk is short of room. */
  synchronized void setShortOfRoom(boolean isShort) {
    isShortOfRoom = isShort;
    if (isShort) {
      deleteAll();
    }
  }

  private void deleteAll() {
    for (Path spare = files.poll(); spare != null; spare = files.poll()) {
      try {
        Files.deleteIfExists(spare);
      } catch (IOException stillThere) {
        // The next run deletes it.
      }
    }
  }
}
