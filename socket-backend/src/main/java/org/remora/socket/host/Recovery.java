package org.remora.socket.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.files.JournalNote;
import org.remora.memory.internal.LogIdentity;
import org.remora.socket.Durability;
import org.remora.socket.MemoryHost;
import org.remora.socket.journal.DamagedJournalException;
import org.remora.socket.journal.DamagedJournals;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the journal of a memory, for hosts behind sockets and behind RDMA cards alike. */
public final class Recovery {
  private static final Logger LOG = LoggerFactory.getLogger(MemoryHost.class);

  private Recovery() {}

  /**
   * The memory with the contents of its journal.
   *
   * @param replacesDamaged whether a damaged journal is moved aside; else it is an error
   * @param group the id of the group that the journal must belong to; null for any
   */
  public static HostMemory load(
      Supplier<HostMemory> empty,
      Durability durability,
      int number,
      boolean replacesDamaged,
      @Nullable Integer group)
      throws IOException {
    Path file = durability.file();
    if (Files.notExists(file) && JournalNote.read(JournalNote.beside(file)) != null) {
      LOG.warn("memory {} starts empty: its journal {} was deleted or moved away", number, file);
    }
    HostMemory loaded = empty.get();
    try {
      loaded.recover(durability, number);
      if (group != null && loaded.log() != 0 && LogIdentity.group(loaded.log()) != group) {
        loaded.close();
        throw new IOException(
            "the store %s belongs to %s, but memory %d to %s. Name another store, or move this one to a safe place"
                .formatted(
                    durability.file(),
                    LogIdentity.describe(loaded.log()),
                    number,
                    group == 0
                        ? "a group without an id"
                        : LogIdentity.describe(LogIdentity.ofGroup(group))));
      }
      if (!loaded.isIncomplete()) {
        return loaded;
      }
      loaded.close();
      LOG.error(
          "memory {} starts empty: it answered from RAM, and was not stopped in good order. Its"
              + " journal lacks writes, and is kept as {}",
          number,
          DamagedJournals.keepOutdated(durability.file().toRealPath()));
    } catch (DamagedJournalException damaged) {
      if (!replacesDamaged) {
        throw damaged;
      }
      LOG.error(
          "memory {} starts empty, to be filled again: {}. The file is kept as {}",
          number,
          damaged.finding(),
          DamagedJournals.moveAside(durability.file()));
    }
    // The intact records are not used: they would be a past state under the same incarnation.
    HostMemory emptied = empty.get();
    emptied.recover(durability, number);
    return emptied;
  }
}
