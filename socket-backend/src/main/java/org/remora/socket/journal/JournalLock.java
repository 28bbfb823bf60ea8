package org.remora.socket.journal;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LockFile;

/**
 * Locks a {@link Journal}, the file in which a memory host keeps its contents, so that only one
 * host uses it.
 *
 * <p>The lock is a {@link LockFile} beside the journal. A lock on the journal would be lost if
 * somebody copied the journal within the host's JVM, because that closes a descriptor of the file.
 * The journal itself is locked as well, against a host that uses it under another name.
 */
public final class JournalLock {
  /** The path of the journal, without symbolic links. */
  final Path file;

  private final LockFile beside;

  private JournalLock(Path file, LockFile beside) {
    this.file = file;
    this.beside = beside;
  }

  /**
   * Excludes other hosts of this JVM.
   *
   * @throws IOException if one of them uses the journal, or the file's directory does not exist
   */
  static JournalLock ofThisJvm(Path file) throws IOException {
    Path real;
    try {
      Path directory =
          Objects.requireNonNull(
              file.toAbsolutePath().getParent(), "the journal's path has no parent directory");
      real =
          Files.exists(file)
              ? file.toRealPath()
              : directory.toRealPath().resolve(Objects.requireNonNull(file.getFileName()));
    } catch (IOException e) {
      throw explained("cannot open", file, e);
    }
    LockFile beside = LockFile.claim(lockFileOf(real));
    if (beside == null) {
      throw inUse(file);
    }
    return new JournalLock(real, beside);
  }

  /** Whether a host uses a journal now. Creates nothing. */
  public static boolean isHeld(Path file) throws IOException {
    return LockFile.isHeld(lockFileOf(file.toRealPath()));
  }

  /** Whether a host has ever locked a file of this name. A journal of release 0.1 has no sign. */
  public static boolean wasUsed(Path file) throws IOException {
    Path beside = lockFileOf(file.toRealPath());
    return Files.isRegularFile(beside) && Files.size(beside) == 0;
  }

  private static Path lockFileOf(Path file) {
    return file.resolveSibling(file.getFileName() + ".lock");
  }

  /** Excludes the hosts of other JVMs. */
  void lock() throws IOException {
    FileChannel channel;
    try {
      channel = beside.open();
    } catch (IOException e) {
      throw explained("cannot open", lockFileOf(file), e);
    }
    lock(channel, file);
  }

  /** Locks a channel until it is closed. */
  static void lock(FileChannel channel, Path file) throws IOException {
    if (!LockFile.tryLock(channel, file)) {
      throw inUse(file);
    }
  }

  void release() throws IOException {
    beside.close();
  }

  private static IOException inUse(Path file) {
    return new IOException(file + " is in use by another memory host");
  }

  /** An error whose message names the cause. Messages of the system mostly name the file only. */
  static IOException explained(String what, Path file, Throwable e) {
    Path directory = file.toAbsolutePath().getParent();
    String why =
        directory != null && !Files.isDirectory(directory)
            ? "there is no directory " + directory
            : IoErrors.cause(e, "no such file");
    return new IOException(what + " " + file + ": " + why, e);
  }
}
