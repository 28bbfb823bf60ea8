package org.remora.apps.init;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.memory.files.DurableFiles;

/**
 * Creates files below a directory, and overwrites none. Closing it before {@link #keep} deletes
 * what it has created, so a command that fails leaves nothing behind.
 */
final class NewFiles implements AutoCloseable {
  private final Path directory;
  private final List<String> names = new ArrayList<>();

  /** Files and directories, the newest first. */
  private final Deque<Path> created = new ArrayDeque<>();

  NewFiles(Path directory) {
    this.directory = directory;
  }

  void write(String name, String text) throws IOException {
    write(name, text.getBytes(UTF_8));
  }

  void write(String name, byte[] content) throws IOException {
    fill(Files.createFile(place(name)), content);
  }

  /** The file has its permissions from the start, so others can read it at no time. */
  void writeSecret(String name, String text) throws IOException {
    fill(
        Files.createFile(
            place(name),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))),
        text.getBytes(UTF_8));
  }

  void write(String name, PrivateKey key) throws IOException {
    Path file = place(name);
    KeyFiles.save(key, file);
    created.push(file);
  }

  void write(String name, Membership members) throws IOException {
    write(name, "");
    members.save(directory.resolve(name));
  }

  /**
   * Keeps the files, also through a power failure. Returns their names, in the order of their
   * creation.
   */
  List<String> keep() throws IOException {
    for (Path path : created) {
      if (Files.isDirectory(path)) {
        DurableFiles.forceName(path);
      } else {
        DurableFiles.force(path);
      }
    }
    created.clear();
    return List.copyOf(names);
  }

  private void fill(Path file, byte[] content) throws IOException {
    created.push(file);
    Files.write(file, content, WRITE);
  }

  private Path place(String name) throws IOException {
    Path file = directory.resolve(name);
    createDirectory(file.getParent());
    names.add(name);
    return file;
  }

  private void createDirectory(@Nullable Path path) throws IOException {
    if (path == null || Files.isDirectory(path)) {
      return;
    } else if (Files.exists(path, NOFOLLOW_LINKS)) {
      throw new FileAlreadyExistsException(path.toString(), null, path + " is not a directory");
    }
    createDirectory(path.getParent());
    created.push(Files.createDirectory(path));
  }

  @Override
  public void close() throws IOException {
    while (!created.isEmpty()) {
      Files.deleteIfExists(created.pop());
    }
  }
}
