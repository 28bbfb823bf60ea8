package org.remora.memory.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A directory, and the file system that it was on. Immutable. */
public final class Volume {
  private final Path directory;
  private final @Nullable Object device;

  private Volume(Path directory) throws IOException {
    this.directory = directory;
    device = deviceOf(directory);
  }

  /** The directory of a file, as it is now. */
  public static Volume around(Path file) throws IOException {
    return new Volume(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  private static @Nullable Object deviceOf(Path path) throws IOException {
    return path.getFileSystem().supportedFileAttributeViews().contains("unix")
        ? Files.getAttribute(path, "unix:dev")
        : null;
  }

  /**
   * Makes the directory again if it was deleted.
   *
   * @throws IOException also as {@link #checkMounted}
   */
  public void restoreDirectory() throws IOException {
    checkMounted();
    DurableFiles.createPrivateDirectories(directory);
  }

  /**
   * Throws if the directory's path now leads to another file system. Files that are written there
   * would be hidden by older ones, once the volume is mounted again.
   */
  public void checkMounted() throws IOException {
    Path existing = directory;
    while (Files.notExists(existing)) {
      existing = Objects.requireNonNull(existing.getParent());
    }
    if (!Objects.equals(device, deviceOf(existing))) {
      throw new IOException("the volume of " + directory + " is no longer mounted there");
    }
  }
}
