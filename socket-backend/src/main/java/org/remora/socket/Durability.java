package org.remora.socket;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.MemoryStore;
import org.remora.socket.host.JournalStore;

/**
 * The settings with which a memory host keeps its contents across restarts: the journal file, and
 * when writes are forced to the disk.
 *
 * @param file the journal; created if it does not exist
 * @param policy when writes are forced to the disk
 */
public record Durability(Path file, Policy policy) {
  /**
   * When writes are forced to the disk. Under every policy the contents survive the end of the
   * host's process, on Linux and macOS. On other systems an unclean end of the process counts as a
   * failure of the system. On Windows a host refuses to keep a journal.
   */
  public enum Policy {
    /**
     * Whenever the operating system does so. If the system goes down while the host runs, the
     * contents count as lost.
     */
    NONE,
    /** Every 10 ms. If the system goes down while the host runs, the contents count as lost. */
    INTERVAL,
    /**
     * Before an answer is sent that depends on them. The contents survive a failure of the system,
     * and the loss of its disk's cache.
     */
    EACH
  }

  /** Checks that neither is null. */
  public Durability {
    Objects.requireNonNull(file);
    Objects.requireNonNull(policy);
  }

  /**
   * Opens the journal as the store of a memory behind an RDMA card. Both kinds of host use the same
   * format.
   *
   * @param memory the number of the memory
   * @param replacesDamaged as {@link MemoryHost.Settings#replacesDamagedJournal}
   * @param group as {@link MemoryHost.Settings#group}; null to accept the journal of any group
   * @throws IOException if the file is in use, foreign, damaged, or cannot be read or created. The
   *     message says which
   */
  @SuppressWarnings("exports") // only the group calls it
  public MemoryStore open(int memory, boolean replacesDamaged, @Nullable Integer group)
      throws IOException {
    return new JournalStore(this, memory, replacesDamaged, group);
  }
}
