package org.remora.admin.metrics;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.TreeMap;

/** The bytes that some files take, and the free and total bytes of their file system. */
record DiskSpace(long used, long free, long total) {
  /** The metrics of files and directories, by their names. It waits for their disks. */
  static String text(Map<String, Path> paths) {
    Map<String, DiskSpace> all = new TreeMap<>();
    paths.forEach((name, path) -> all.put(name, of(path)));
    return new Samples()
        .gauges(
            "disk_used_bytes",
            "Size of the files that the label names",
            "files",
            all,
            DiskSpace::used)
        .gauges(
            "disk_free_bytes",
            "Usable space on the file system of the files",
            "files",
            all,
            DiskSpace::free)
        .gauges(
            "disk_capacity_bytes",
            "Size of the file system of the files",
            "files",
            all,
            DiskSpace::total)
        .toString();
  }

  private static DiskSpace of(Path path) {
    try {
      Sum sum = new Sum();
      Files.walkFileTree(path.toRealPath(), sum);
      FileStore disk = Files.getFileStore(path);
      return new DiskSpace(sum.bytes, disk.getUsableSpace(), disk.getTotalSpace());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Opens no file, because closing it would release this process's lock on it. */
  private static final class Sum extends SimpleFileVisitor<Path> {
    long bytes;

    @Override
    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
      bytes += attributes.size();
      return FileVisitResult.CONTINUE;
    }

    @Override
    public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
      // The member deletes files meanwhile, and a mount point has the unreadable lost+found.
      if (e instanceof NoSuchFileException || file.endsWith("lost+found")) {
        return FileVisitResult.CONTINUE;
      }
      throw e;
    }
  }
}
