package org.remora.memory.files;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.Run;
import org.remora.memory.Value;
import org.remora.memory.metrics.DiskMetrics;

/**
 * A copy on disk of a memory whose registers change without its host, as those behind an RDMA card
 * do. The host copies the changes here, and fills the memory from here when it starts.
 *
 * <p>A change survives a failure once {@link #force} has returned. A change that throws has no
 * effect, and one that sets what the store has already writes nothing. Permissions are recorded,
 * not checked. Used by one thread at a time.
 */
public interface MemoryStore extends AutoCloseable {
  /** The incarnation of the contents: the recorded one, or a new one if they were lost. */
  long incarnation();

  /** Gives the contents a new incarnation, and returns it. */
  long renew();

  /**
   * The {@linkplain org.remora.memory.internal.LogIdentity identity} of the memory's log; 0 for
   * none.
   */
  long log();

  /** Records the identity of the memory's log. */
  void setLog(long log) throws IOException;

  /** The newest admitted run of a process; {@link Run#NONE} for none. */
  Run run(int process);

  /** Records the newest admitted run of a process. */
  void setRun(int process, Run run) throws IOException;

  /** The regions, as they were defined. */
  List<Region> regions();

  /**
   * Adds a region.
   *
   * @throws IllegalArgumentException if another region has its id, or it cannot be recorded
   */
  void define(Region region) throws IOException;

  /** The permission of a region. */
  Permission permission(int region);

  /** Records the permission of a region. */
  void setPermission(int region, Permission permission) throws IOException;

  /** The highest epoch that a process has wished for in a region with a fence. */
  long wished(int process, int region);

  /** Records a wish for an epoch. */
  void wish(int process, int region, long epoch) throws IOException;

  /** The content of a register. */
  Value value(int region, int register);

  /** Records the content of a register; ⊥ for one that is torn. */
  void setValue(int region, int register, Value value) throws IOException;

  /**
   * Records whether the store has every write that the memory acknowledges. An incomplete store is
   * not loaded again: its past state would pass for the present one.
   */
  void setComplete(boolean complete) throws IOException;

  /**
   * Makes all changes durable.
   *
   * @throws IOException if the disk has failed, now or before. The host must answer nothing then
   */
  void force() throws IOException;

  /** Whether {@link #force} protects against a power failure too; by default not. */
  default boolean forcesEachWrite() {
    return false;
  }

  /** Checks the store, and tries to repair it after a failure. To be called regularly. */
  void inspect();

  /** Names the disk of the journal while it does not answer; otherwise empty. For any thread. */
  default String hang() {
    return "";
  }

  /**
   * Replaces all registers in one step, marks the store as complete, and closes it. It needs no
   * room in the heap for them.
   *
   * @param contents gives the value for a region and a register
   * @throws IOException if that has failed. The store is closed all the same
   */
  void closeWith(BiFunction<Integer, Integer, Value> contents) throws IOException;

  /** Forces all changes, and releases the store. A failure is logged. */
  @Override
  void close();

  /** The measurements of this store; empty if it takes none. */
  default Optional<DiskMetrics> diskMetrics() {
    return Optional.empty();
  }
}
