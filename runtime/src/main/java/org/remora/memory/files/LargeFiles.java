package org.remora.memory.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.remora.memory.platform.Platform;

/**
 * Frees large files in small steps. A disk that frees a gigabyte at once serves nobody else for a
 * second, and appends to the log wait for that disk.
 */
public final class LargeFiles {
  private static final long STEP_BYTES = 4 << 20;
  private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

  private LargeFiles() {}

  /** Deletes a file if it exists. Its name is gone at once. */
  public static void delete(Path file) throws IOException {
    if (!hasOneName(file) || Files.size(file) <= STEP_BYTES || !Files.isWritable(file)) {
      Files.deleteIfExists(file);
      return;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      Files.delete(file);
      // Otherwise a power cut could bring back the name with part of the contents, as if damaged.
      DurableFiles.forceName(file.toAbsolutePath());
      empty(channel);
    }
  }

  /** Whether this is a file without another link, such as one of an operator's backup. */
  public static boolean hasOneName(Path file) throws IOException {
    try {
      return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
          && Files.getAttribute(file, "unix:nlink").equals(1);
    } catch (NoSuchFileException | UnsupportedOperationException unknown) {
      return false;
    }
  }

  /**
   * Cuts off the contents of a file that has no name any more. A program that still has it open,
   * such as {@code tar}, sees it shrink.
   */
  public static void empty(FileChannel channel) throws IOException {
    for (long size = channel.size() - STEP_BYTES; size > 0; size -= STEP_BYTES) {
      long began = System.nanoTime();
      channel.truncate(size);
      giveWay(began);
    }
  }

  /** Leaves the disk to others after a step of background work, for as long as the step took. */
  public static void giveWay(long beganNanos) {
    if (!Platform.current().isSimulated()) {
      LockSupport.parkNanos(Math.min(System.nanoTime() - beganNanos, PAUSE_NANOS_MAX));
    }
  }
}
