package org.remora.sim.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * A disk in memory for code that uses {@link java.nio.file.Files} and file channels. It keeps only
 * what POSIX promises: a file's contents survive a power cut once the file was forced, and its name
 * once its directory was forced. A sector of 512 bytes and a rename are atomic.
 *
 * <p>The same seed and the same calls give the same results. There are no links, permissions, times
 * or mapped files. The file {@code /proc/sys/kernel/random/boot_id} changes with each power cut.
 * Thread-safe.
 */
public final class SimDisk {
  /** The kinds of access that a {@link Hook} sees. A synchronous write is a write, then a force. */
  public enum Operation {
    /** Creates a file or directory. */
    CREATE,
    /** Reads from a file. */
    READ,
    /** Writes to a file. */
    WRITE,
    /** Shortens a file. */
    TRUNCATE,
    /** Forces a file or directory. */
    FORCE,
    /** Changes a name. */
    RENAME,
    /** Removes a name. */
    DELETE
  }

  /** Runs before each operation, on the caller's thread and without a lock of the disk. */
  public interface Hook {
    /**
     * May block, cut the power, or throw to make the operation fail. A failed force may drop the
     * unforced data, as Linux does: reads still show it, but no later force writes it.
     *
     * @param path the name under which the file was opened; for a rename, the new name
     */
    void before(Operation operation, Path path) throws IOException;
  }

  final SplittableRandom random;
  Names names = new Names();
  long bootId;
  long writtenBytes;
  volatile long capacity = Long.MAX_VALUE;
  volatile Hook hook = (operation, path) -> {};
  volatile List<Operation> failing = List.of();
  volatile BooleanSupplier ignoresForce = () -> false;
  private Mount mount;

  /** An empty disk without a limit. */
  public SimDisk(long seed) {
    random = new SplittableRandom(seed);
    bootId = random.nextLong();
    mount = new Mount(this, random.nextInt());
  }

  /**
   * A path that works until the next {@link #kill} or {@link #powerCut}. The working directory is
   * the root.
   */
  public synchronized Path path(String name) {
    return mount.getPath(name);
  }

  /**
   * Ends the process: its paths and channels fail from now on, and its locks are free. Unforced
   * changes stay unforced.
   */
  public synchronized void kill() {
    mount.close();
    mount = new Mount(this, random.nextInt());
  }

  /** Like {@link #kill}, and keeps a random part of the unforced sectors, sizes and names. */
  public synchronized void powerCut() {
    names = names.afterPowerCut(random);
    bootId = random.nextLong();
    kill();
  }

  /** A new, healthy disk with the files that a power cut could leave now. This disk goes on. */
  public synchronized SimDisk copyAfterPowerCut() {
    SimDisk copy = new SimDisk(random.nextLong());
    copy.names = names.afterPowerCut(copy.random);
    return copy;
  }

  /** Forces all files and directories, like the command {@code sync}. */
  public synchronized void sync() {
    names.forceAll();
  }

  /** The sum of the sizes of all files that have a name or are open. */
  public synchronized long usedBytes() {
    return Stream.concat(names.root.tree(), mount.channels.stream().map(open -> open.file))
        .distinct()
        .mapToLong(file -> file.data.size())
        .sum();
  }

  /** The bytes of all writes so far, forced or not. */
  public synchronized long writtenBytes() {
    return writtenBytes;
  }

  /** Limits {@link #usedBytes}. A write stores the bytes that fit, and the next one fails. */
  public void capacity(long bytes) {
    if (bytes < 0) {
      throw new IllegalArgumentException("the capacity must not be negative: " + bytes);
    }
    capacity = bytes;
  }

  /** Makes exactly these operations fail from now on. Without arguments it repairs the disk. */
  public void fail(Operation... operations) {
    failing = List.of(operations);
  }

  /** Replaces the hook. */
  public void hook(Hook hook) {
    this.hook = Objects.requireNonNull(hook);
  }

  /**
   * Makes forces succeed without effect. The condition is tested at each force or synchronous
   * write, and when a file is opened for synchronous writes.
   */
  public void ignoreForces(BooleanSupplier condition) {
    ignoresForce = Objects.requireNonNull(condition);
  }
}
