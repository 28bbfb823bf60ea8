package org.remora.admin;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import org.remora.memory.disk.StateFile;

/** Puts a downloaded backup into a file. A download that fails leaves an earlier backup there. */
final class BackupFile {
  private BackupFile() {}

  interface Download {
    void into(FileChannel out) throws IOException, AdminException, InterruptedException;
  }

  static void write(Path file, Download download)
      throws IOException, AdminException, InterruptedException {
    if (!Files.isRegularFile(file) || Files.size(file) == 0) {
      writeInPlace(file, download);
      return;
    }
    Path target = file.toRealPath();
    Path draft =
        Files.createTempFile(target.resolveSibling(""), target.getFileName() + ".", ".part");
    try {
      writeInPlace(draft, download);
      if (Files.getFileAttributeView(target, PosixFileAttributeView.class) != null) {
        Files.setPosixFilePermissions(draft, Files.getPosixFilePermissions(target));
      }
      StateFile.open(draft).moveTo(target);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  private static void writeInPlace(Path file, Download download)
      throws IOException, AdminException, InterruptedException {
    try (FileChannel out = FileChannel.open(file, CREATE, WRITE)) {
      download.into(out);
    }
  }
}
