package org.remora.bench;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads from Linux how much a disk has written, and how much memory this JVM takes.
 *
 * @param counters the counters of the block device; null if there are none
 */
record Usage(boolean isDurable, @Nullable Path counters) {
  private static final int SECTOR_BYTES = 512;
  private static final int SECTORS_WRITTEN_COLUMN = 6;

  /** Watches the disk that holds a directory, or no disk if that is null. */
  static Usage of(@Nullable String directory) throws IOException {
    Path devices = Path.of("/sys/dev/block");
    if (directory == null || !Files.isDirectory(devices)) {
      return new Usage(directory != null, null);
    }
    long device = (Long) Files.getAttribute(Path.of(directory), "unix:dev");
    long major = (device >>> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >>> 12) & 0xffffff00L);
    Path counters = devices.resolve(major + ":" + minor).resolve("stat");
    return new Usage(true, Files.isReadable(counters) ? counters : null);
  }

  /**
   * The bytes that the disk has written so far, for all processes. The system's counter for a
   * single process is of no use: it counts a whole block of the cache for each changed byte.
   */
  long diskBytes() throws IOException {
    return counters == null
        ? 0
        : SECTOR_BYTES * column(Files.readString(counters), SECTORS_WRITTEN_COLUMN);
  }

  /**
   * The resident memory of this JVM, without the free part of its heap. That part is the same
   * gigabyte for every system, whatever it needs. Collects garbage first.
   */
  long residentBytes() throws IOException {
    Path status = Path.of("/proc/self/status");
    if (!isDurable || !Files.isReadable(status)) {
      return 0;
    }
    MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    MemoryUsage heap = memory.getHeapMemoryUsage();
    return heap.getUsed()
        - heap.getCommitted()
        + Files.readAllLines(status).stream()
            .filter(line -> line.startsWith("VmRSS:"))
            .mapToLong(line -> column(line, 1) << 10)
            .sum();
  }

  private static long column(String line, int number) {
    return Long.parseLong(line.strip().split("\\s+", -1)[number]);
  }
}
