package org.remora.memory.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.Set;

/**
 * An exclusive lock on a directory, against other processes and within this JVM.
 *
 * <p>A file lock of the operating system belongs to the whole process. It keeps other processes
 * out, but not other threads of this JVM. It is also released as soon as the process closes any
 * descriptor of the locked file. So the locks of this JVM are also kept in a set. The set is
 * checked before the file is opened, and no other code opens the locked file.
 */
final class DirectoryLock implements Closeable {
  static final String FILE = "lock";

  private static final Set<Path> HELD_HERE = new HashSet<>();

  private final Path directory;
  private final FileChannel channel;

  private DirectoryLock(Path directory, FileChannel channel) {
    this.directory = directory;
    this.channel = channel;
  }

  /**
   * Takes the lock of an existing directory.
   *
   * @throws IOException if the lock is taken, or the directory cannot be written
   */
  static DirectoryLock take(Path directory) throws IOException {
    Path real = directory.toRealPath();
    synchronized (HELD_HERE) {
      if (!HELD_HERE.add(real)) {
        throw inUse(directory);
      }
    }
    FileChannel channel = null;
    try {
      channel =
          FileChannel.open(real.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      FileLock lock = channel.tryLock();
      if (lock == null) {
        throw inUse(directory);
      }
      return new DirectoryLock(real, channel);
    } catch (IOException | RuntimeException e) {
      if (channel != null) {
        channel.close();
      }
      release(real);
      throw e;
    }
  }

  private static IOException inUse(Path directory) {
    return new IOException(directory + " is in use by another process");
  }

  private static void release(Path real) {
    synchronized (HELD_HERE) {
      HELD_HERE.remove(real);
    }
  }

  @Override
  public void close() throws IOException {
    try {
      channel.close();
    } finally {
      release(directory);
    }
  }
}
