package org.remora.memory.files;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Changes of files that survive a power failure once the method has returned. */
public final class DurableFiles {
  private DurableFiles() {}

  /** Writes the contents of a file. */
  public interface Content {
    /** Writes to a buffered stream, and leaves it open. */
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Creates or replaces a file in one step. Only its owner may read it. Several processes may do so
   * at once, because each gets its own draft.
   */
  public static void replace(Path file, Content content) throws IOException {
    replace(file, newDraft(file), content);
  }

  /**
   * Creates or replaces a file in one step: after a failure it has the old contents or the new.
   *
   * @param draft a name in the same directory that only this caller uses
   */
  public static void replace(Path file, Path draft, Content content) throws IOException {
    try {
      try (FileChannel channel =
          FileChannel.open(
              draft,
              StandardOpenOption.CREATE,
              StandardOpenOption.WRITE,
              StandardOpenOption.TRUNCATE_EXISTING)) {
        OutputStream out = new BufferedOutputStream(Channels.newOutputStream(channel), 1 << 16);
        content.writeTo(out);
        out.flush();
        channel.force(true); // or the name could reach the disk before the contents
      }
      Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException | RuntimeException e) {
      // Only after a failure: once the draft is renamed, its name may be another writer's.
      try {
        Files.deleteIfExists(draft);
      } catch (IOException stays) {
        e.addSuppressed(stays);
      }
      throw e;
    }
    forceName(file);
  }

  private static Path newDraft(Path file) throws IOException {
    boolean isPosix = file.getFileSystem().supportedFileAttributeViews().contains("posix");
    var ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
    int number = 0;
    while (true) {
      Path draft = file.resolveSibling("." + file.getFileName() + "." + number + ".partial");
      try {
        return isPosix ? Files.createFile(draft, ownerOnly) : Files.createFile(draft);
      } catch (FileAlreadyExistsException taken) {
        number++;
      }
    }
  }

  /** Forces the directory that holds a file or another directory. */
  public static void forceName(Path file) throws IOException {
    DirectorySync.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }
}
