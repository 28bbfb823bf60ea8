package org.remora.memory.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Forces the names in a directory to the disk. A file that was created, renamed or deleted stays so
 * after a power failure only once its directory has been forced. On Windows, Java cannot open a
 * directory, so this class does nothing there.
 */
public final class DirectorySync implements Closeable {
  private final Path directory;
  private final @Nullable FileChannel channel;

  /** Opens a directory ahead of a change, so that a lack of permission shows before the change. */
  public DirectorySync(Path directory) throws IOException {
    this.directory = directory;
    boolean isReal = directory.getFileSystem().equals(FileSystems.getDefault());
    channel =
        isReal && OperatingSystem.isWindows()
            ? null
            : FileChannel.open(directory, StandardOpenOption.READ);
  }

  /** Opens a directory, forces it, and closes it. */
  public static void force(Path directory) throws IOException {
    try (DirectorySync sync = new DirectorySync(directory)) {
      sync.force();
    }
  }

  /** Returns when all changes of names so far are on the disk. */
  public void force() throws IOException {
    try {
      if (channel != null) {
        channel.force(true);
      }
    } catch (IOException e) {
      throw IoErrors.naming(
          "cannot force the directory " + directory + " to the disk",
          e,
          "Its file system must work, and support fsync of directories");
    }
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
