package org.remora.memory.files;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;

/**
 * An empty file that serves as an exclusive lock, against other processes and within this JVM. To
 * take the lock, {@link #claim} the file, and call {@link #tryLock()}.
 *
 * <p>A file lock of the operating system belongs to the whole process. It keeps other processes
 * out, but not other threads of this JVM. It is also released as soon as the process closes any
 * descriptor of the locked file. So the locks of this JVM are also kept in a map. The map is
 * checked before the file is opened, and no other code opens the locked file.
 */
public final class LockFile implements Closeable {
  private final Map<Path, Object> claims = Platform.current().lockedFiles();
  private final Path file;
  private volatile @Nullable FileChannel channel;
  private volatile @Nullable FileStamp stamp;

  private LockFile(Path file) {
    this.file = file;
  }

  /**
   * Excludes the rest of this JVM, without touching the disk. Returns null if the file is claimed
   * already.
   *
   * @param file an absolute path without symbolic links
   */
  public static @Nullable LockFile claim(Path file) {
    LockFile made = new LockFile(file);
    return made.claims.putIfAbsent(file, made) == null ? made : null;
  }

  /** Opens the file until {@link #close}, and creates it if necessary. Called at most once. */
  public FileChannel open() throws IOException {
    FileChannel opened =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    channel = opened;
    stamp = FileStamp.of(file).withBytes(0);
    return opened;
  }

  /**
   * Takes the lock again if its file was deleted, which would let a second process in. Only for the
   * holder of the lock, and not after {@link #close}.
   *
   * @return false if another process was faster
   */
  public boolean renew() throws IOException {
    FileStamp held = stamp;
    if (held != null && held.loss().isEmpty()) {
      return true;
    }
    boolean isLocked = false;
    try {
      if (channel != null) {
        channel.close();
      }
      isLocked = tryLock(open(), file);
      return isLocked;
    } finally {
      stamp = isLocked ? stamp : null;
    }
  }

  /** As {@link #renew}, but throws with a message for users if another process was faster. */
  public void keep() throws IOException {
    if (!renew()) {
      throw new IOException(file + " was deleted, and another process holds that lock now");
    }
  }

  /** Opens the file, and locks it; false if any process holds the lock. Called at most once. */
  public boolean tryLock() throws IOException {
    return tryLock(open(), file);
  }

  /** Locks the file of a channel until that is closed; false if any process holds the lock. */
  public static boolean tryLock(FileChannel channel, Path file) throws IOException {
    try {
      return channel.tryLock() != null;
    } catch (OverlappingFileLockException heldByThisJvm) {
      return false;
    } catch (IOException e) {
      throw cannotLock(file, e);
    }
  }

  private static IOException cannotLock(Path file, IOException e) {
    return IoErrors.naming("cannot lock " + file, e, "Its file system must support locks");
  }

  /**
   * Whether any process holds the lock now. Creates nothing, and needs no permission to write.
   *
   * @param file an absolute path without symbolic links
   */
  public static boolean isHeld(Path file) throws IOException {
    LockFile claimed = claim(file);
    if (claimed == null) {
      return true;
    }
    try (claimed;
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      return channel.tryLock(0, Long.MAX_VALUE, true) == null;
    } catch (NoSuchFileException neverLocked) {
      return false;
    } catch (IOException e) {
      throw cannotLock(file, e);
    }
  }

  /** Releases the lock and the claim. The file stays. */
  @Override
  public void close() throws IOException {
    try {
      if (channel != null) {
        channel.close();
      }
    } finally {
      claims.remove(file, this);
    }
  }
}
