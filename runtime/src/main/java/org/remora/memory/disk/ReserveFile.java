package org.remora.memory.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.remora.memory.files.LargeFiles;

/**
 * The file {@code .reserve} of a store: room for a snapshot on a disk that others have filled. The
 * snapshot overwrites the file. If it were deleted first, any writer could take its room.
 *
 * <p>Its contents mean nothing. Thread-safe.
 */
final class ReserveFile {
  private static final int PIECE_BYTES = 256 << 10;
  private static final int STEP_BYTES = 1 << 20;

  private final Path file;

  /** The size of the file while a snapshot has it; otherwise 0. */
  private long lent;

  ReserveFile(Path directory) {
    file = directory.resolve(".reserve");
  }

  /** The reserved room. */
  synchronized long bytes() throws IOException {
    try {
      return lent > 0 ? lent : Files.size(file);
    } catch (NoSuchFileException none) {
      return 0;
    }
  }

  /** Adds a piece if the file is smaller than wanted, and returns whether it has. */
  synchronized boolean growTowards(long wanted) throws IOException {
    long at = bytes();
    if (lent > 0 || at >= wanted) {
      return false;
    }
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      long end = at + STEP_BYTES;
      while (at < end) {
        at += out.write(ByteBuffer.allocate(PIECE_BYTES), at);
      }
      out.force(false);
    }
    return true;
  }

  /** Renames the file to the draft of a snapshot; false if there is none to overwrite. */
  synchronized boolean lendTo(Path draft) throws IOException {
    long bytes = bytes();
    // With another link, the snapshot would also appear in an operator's copy of the store.
    if (bytes == 0 || !LargeFiles.hasOneName(file)) {
      Files.deleteIfExists(file);
      return false;
    }
    Files.move(file, draft, StandardCopyOption.ATOMIC_MOVE);
    lent = bytes;
    return true;
  }

  /** Ends a loan. A draft that has not become a snapshot is the reserve again. */
  synchronized void takeBack(Path draft) throws IOException {
    long bytes = lent;
    lent = 0;
    if (bytes > 0 && Files.exists(draft)) {
      try (FileChannel out = FileChannel.open(draft, StandardOpenOption.WRITE)) {
        out.truncate(bytes);
      }
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    }
  }
}
