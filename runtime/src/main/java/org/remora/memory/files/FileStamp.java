package org.remora.memory.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The identity and the size of a file. They show whether somebody else has deleted, replaced or
 * shortened it. No method opens the file.
 *
 * @param file the file's name
 * @param key null on a file system without such keys
 * @param bytes the size that it must have at least
 */
public record FileStamp(Path file, @Nullable Object key, long bytes) {
  /** The stamp of a file as it is now. */
  public static FileStamp of(Path file) throws IOException {
    BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
    return new FileStamp(file, now.fileKey(), now.size());
  }

  /** The same file, with another size. */
  public FileStamp withBytes(long size) {
    return new FileStamp(file, key, size);
  }

  /** How the file differs from this stamp, as text for users; empty if it has at most grown. */
  public String loss() throws IOException {
    FileStamp now;
    try {
      now = of(file);
    } catch (NoSuchFileException missing) {
      return file + " is missing";
    }
    if (!Objects.equals(key, now.key)) {
      return file + " was replaced by another file";
    }
    return now.bytes < bytes ? file + " was shortened" : "";
  }
}
