package org.remora.memory.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Forces the names in a directory to the disk. A file that was created, renamed or deleted stays so
 * after a power failure only once its directory has been forced.
 */
public final class DirectorySync implements Closeable {
  private final FileChannel channel;

  /** Opens a directory ahead of a change, so that a lack of permission shows before the change. */
  public DirectorySync(Path directory) throws IOException {
    channel = FileChannel.open(directory, StandardOpenOption.READ);
  }

  /** Opens a directory, forces it, and closes it. */
  public static void force(Path directory) throws IOException {
    try (DirectorySync sync = new DirectorySync(directory)) {
      sync.force();
    }
  }

  /** Returns when all changes of names so far are on the disk. */
  public void force() throws IOException {
    channel.force(true);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
