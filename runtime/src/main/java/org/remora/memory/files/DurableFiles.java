package org.remora.memory.files;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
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
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(draft), 1 << 16)) {
        content.writeTo(out);
      }
      rename(draft, file);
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

  static Path newDraft(Path file) throws IOException {
    int number = 0;
    while (true) {
      Path draft = file.resolveSibling("." + file.getFileName() + "." + number + ".partial");
      try {
        return Files.createFile(draft, ownerOnly(draft));
      } catch (FileAlreadyExistsException taken) {
        number++;
      }
    }
  }

  /**
   * The attributes of a new file that only its owner may use; none if its file system has no modes.
   */
  public static FileAttribute<?>[] ownerOnly(Path file) {
    return mode(file, "rw-------");
  }

  private static FileAttribute<?>[] mode(Path path, String mode) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        }
        : new FileAttribute<?>[0];
  }

  /** Forces the directory that holds a file or another directory. */
  public static void forceName(Path file) throws IOException {
    DirectorySync.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /** Gives a complete file another name in its directory, in place of any file of that name. */
  public static void move(Path draft, Path file) throws IOException {
    rename(draft, file);
    forceName(file);
  }

  private static void rename(Path draft, Path file) throws IOException {
    forceContents(draft); // or the name could reach the disk before the contents
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Forces the contents of a file, but not its name. */
  public static void forceContents(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  /** Forces a file that was written in place, and its name. Until then it may be left as zeros. */
  public static void force(Path file) throws IOException {
    forceContents(file);
    forceName(file);
  }

  /** Creates a directory and its parents, as far as they are missing. */
  public static void createDirectories(Path directory) throws IOException {
    create(directory);
  }

  /**
   * As {@link #createDirectories}, for data: only the owner may enter the new ones. One that exists
   * keeps its mode.
   */
  public static void createPrivateDirectories(Path directory) throws IOException {
    create(directory, mode(directory, "rwx------"));
  }

  private static void create(Path directory, FileAttribute<?>... mode) throws IOException {
    Path parent = directory.toAbsolutePath().getParent();
    if (parent == null) {
      return;
    }
    if (!Files.isDirectory(directory)) {
      create(parent, mode);
      try {
        Files.createDirectories(directory, mode); // another process may be faster
      } catch (FileAlreadyExistsException e) {
        throw new FileAlreadyExistsException(e.getFile(), null, "it exists and is no directory");
      }
    } else if (!Files.isWritable(parent) || !isEmpty(directory)) {
      return; // An empty one may be left by a process that was killed before the next step.
    }
    if (Files.isReadable(parent)) { // Without that permission it cannot be forced.
      forceName(directory);
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      return !files.iterator().hasNext();
    } catch (AccessDeniedException notMadeByUs) {
      return false;
    }
  }
}
