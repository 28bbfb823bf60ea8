package org.remora.socket;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Locks a {@link Journal}, the file in which a memory host keeps its contents, so that only one
 * host uses it.
 *
 * <p>On POSIX systems a process loses its lock on a file when it closes <em>any</em> descriptor of
 * that file. So a lock on the journal would be lost if somebody copied the journal within the
 * host's JVM. Therefore the lock is on a separate file beside the journal, which nothing else
 * opens. Within one JVM, a static set holds the paths of the journals in use. That set keeps a
 * second host out before it opens either file. Hosts of earlier releases do not know the lock file,
 * so the journal itself is locked as well.
 */
final class JournalLock {
  /** The journals that hosts of this JVM use. */
  private static final Set<Path> USED = new HashSet<>();

  /** The path of the journal, without symbolic links. */
  final Path file;

  private @Nullable FileChannel beside;

  private JournalLock(Path file) {
    this.file = file;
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
    synchronized (USED) {
      if (!USED.add(real)) {
        throw inUse(file);
      }
    }
    return new JournalLock(real);
  }

  /** Excludes the hosts of other JVMs. */
  void lock() throws IOException {
    Path path = file.resolveSibling(file.getFileName() + ".lock");
    FileChannel channel;
    try {
      channel = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      throw explained("cannot open", path, e);
    }
    beside = channel;
    lock(channel, file);
  }

  /** Locks a channel until it is closed. */
  static void lock(FileChannel channel, Path file) throws IOException {
    try {
      if (channel.tryLock() != null) {
        return;
      }
    } catch (OverlappingFileLockException here) {
      // this JVM holds the lock: the same error
    }
    throw inUse(file);
  }

  void release() throws IOException {
    FileChannel held = beside;
    if (held != null) {
      held.close();
    }
    synchronized (USED) {
      USED.remove(file);
    }
  }

  private static IOException inUse(Path file) {
    return new IOException(file + " is in use by another memory host");
  }

  /** An error whose message names the cause. Messages of the system mostly name the file only. */
  static IOException explained(String what, Path file, Throwable e) {
    Path directory = file.toAbsolutePath().getParent();
    String why = String.valueOf(e.getMessage());
    if (directory != null && !Files.isDirectory(directory)) {
      why = "there is no directory " + directory;
    } else if (e instanceof AccessDeniedException) {
      why = "permission denied";
    } else if (e instanceof FileSystemException reasoned && reasoned.getReason() != null) {
      why = reasoned.getReason();
    }
    return new IOException(what + " " + file + ": " + why, e);
  }
}
