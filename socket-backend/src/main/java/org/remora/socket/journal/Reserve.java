package org.remora.socket.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.function.LongSupplier;
import org.remora.memory.files.DurableFiles;

/**
 * The file {@code FILE.reserve}, which holds the room for one copy of a {@link Journal}'s contents.
 * A journal can free its outdated records only by such a copy, and other files may have filled the
 * disk by then. The copy overwrites this file, so no other writer can take the room meanwhile.
 *
 * <p>The reserve exists only once the journal has enough outdated records, and only if the disk has
 * room for all of it. Its bytes have no meaning. Thread-safe; the lock is taken after the
 * journal's.
 */
public final class Reserve {
  private static final String SUFFIX = ".reserve";
  private static final int STEP_BYTES = 256 << 10;

  /** The fewest outdated bytes for which a reserve is kept. */
  private static final long OUTDATED_BYTES_MIN = 4 << 20;

  /** For the records that are no registers, and for the free room of a new file. */
  private static final long SLACK_BYTES = 2 << 20;

  private final Path path;

  /** The size that the file should have; 0 for no file. */
  private volatile long wanted;

  /** The size of the journal at which its contents are measured again. Under the journal's lock. */
  private long measureAt = OUTDATED_BYTES_MIN;

  /** The journal's contents, and the rest of its file, as last measured. */
  private volatile long contents;

  private volatile long outdated;
  private boolean closed;

  /** Keeps the file that a killed host has left. */
  Reserve(Path journal) throws IOException {
    path = journal.resolveSibling(journal.getFileName() + SUFFIX);
    wanted = size();
  }

  /** Whether a file has the name of a reserve. After a crash it may begin like a journal. */
  public static boolean hasItsName(Path file) {
    return file.toString().endsWith(SUFFIX);
  }

  private long size() throws IOException {
    return Files.isRegularFile(path) ? Files.size(path) : 0;
  }

  /** Adapts the wanted size to a journal that has grown. Called under the journal's lock. */
  void fit(long fileBytes, LongSupplier contentBytes) {
    if (fileBytes >= measureAt) {
      measureAt = fileBytes + fileBytes / 16; // Measuring visits every register.
      contents = contentBytes.getAsLong();
      outdated = fileBytes - contents;
      if (wanted > 0 || isCompactionUseful()) {
        wanted = contents + contents / 8 + SLACK_BYTES;
      }
    }
  }

  private boolean isCompactionUseful() {
    return outdated >= Math.max(OUTDATED_BYTES_MIN, contents / 2);
  }

  /**
   * Whether the journal should be compacted now, because it holds far more outdated bytes than the
   * disk has free. The log may be waiting for a store on this disk, and then writes nothing that
   * would make the journal notice the shortage.
   */
  boolean shouldFreeOutdated() throws IOException {
    if (!isCompactionUseful()) {
      return false;
    }
    long usable = usableBytes();
    return outdated / 4 > usable && usable + size() > contents;
  }

  /** The journal has a new file. Called under the journal's lock. */
  void replaced() {
    measureAt = OUTDATED_BYTES_MIN;
    outdated = 0;
  }

  /**
   * Takes one step towards the wanted size; false if there was nothing to do, or no room.
   *
   * @param forces whether to force the step, so that no forced write waits behind many of them
   */
  synchronized boolean fillSome(boolean forces) throws IOException {
    long goal = wanted;
    if (closed || goal == 0) {
      return false;
    }
    long missing = goal - size();
    if (missing <= 0 && size() <= 2 * goal) {
      return false;
    }
    // A part of a reserve is of no use, and would take the last room from other files.
    if (missing > usableBytes()) {
      return false;
    }
    try (FileChannel channel =
        FileChannel.open(
            path,
            EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            DurableFiles.ownerOnly(path))) {
      if (missing < 0) {
        channel.truncate(goal); // The contents have shrunk.
      } else {
        JournalFile.write(
            channel, ByteBuffer.allocate((int) Math.min(missing, STEP_BYTES)), channel.size());
      }
      if (forces) {
        channel.force(false);
      }
    }
    return true;
  }

  private long usableBytes() throws IOException {
    return Files.getFileStore(path.resolveSibling(".")).getUsableSpace();
  }

  /** Whether there is a file. */
  boolean exists() {
    return Files.isRegularFile(path);
  }

  /** Gives the file to a new journal file, which overwrites it. */
  synchronized void moveTo(Path target) throws IOException {
    Files.move(path, target, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Frees the room; false if there was none. */
  synchronized boolean release() throws IOException {
    wanted = 0;
    return exists() && Files.deleteIfExists(path);
  }

  /** Frees the room for good. */
  synchronized void close() throws IOException {
    if (!closed) { // Later the file may be another host's.
      closed = true;
      release();
    }
  }
}
