package org.remora.group.config;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Run;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.platform.Platform;

/**
 * The epoch with which a replica's {@link Run} begins.
 *
 * @param isGuessed whether the store may have been lost, so that only the memories know the epoch
 *     of the previous run
 * @param store has the {@link RunFile}; null if there is no such directory
 */
record FirstEpoch(long number, boolean isGuessed, @Nullable Path store) {
  /**
   * About a year of milliseconds. A run of the former log can reach a memory of the successor,
   * whose new store has no {@link RunFile}. If the clock of that run was ahead, that one memory
   * would refuse all later runs, and they would take it for a liar.
   */
  private static final long EPOCHS_OF_A_LOG = 1L << 35;

  /** Chooses the epoch of a replica, and records it in its open store. */
  static FirstEpoch of(GroupFile file, int self, Archive store) {
    // An empty store's file may be from a start that no memory has admitted, so it proves nothing.
    return store instanceof FileArchive files
        ? recorded(file, self, files.directory(), files.isEmpty())
        : new FirstEpoch(byClock(file, self), false, null);
  }

  /**
   * Chooses the epoch of a {@link MemoryProbe}. The replica's next run must be newer, whatever the
   * clock does: a single memory that knew a newer probe would refuse that run for good. So the
   * probe is recorded in the store, whose directory is made for that.
   */
  static FirstEpoch ofProbe(GroupFile file, int self) throws IOException {
    Path configured = file.storeOf(self);
    if (configured == null) {
      return of(file, self, Archive.NONE);
    }
    return recorded(file, self, ByzantineGroup.of(file).storeAt(configured), false);
  }

  private static FirstEpoch recorded(GroupFile file, int self, Path store, boolean isGuessed) {
    int since = file.machineList().seat(self).map(Seat::since).orElse(0);
    return new FirstEpoch(RunFile.next(store, byClock(file, self), since), isGuessed, store);
  }

  private static long byClock(GroupFile file, int self) {
    long successions = file.byzantine() == null ? 0 : ByzantineGroup.of(file).log().number();
    return Run.firstEpochOf(generation(file, self))
        + successions * EPOCHS_OF_A_LOG
        + Platform.current().currentTimeMillis();
  }

  /**
   * A replaced machine must have a lower one, or it could outbid its successor. In a Byzantine
   * group it is the number of the log that has brought this replica or the group file. A count of
   * the replacements would begin anew with a hand-over.
   */
  private static int generation(GroupFile file, int self) {
    if (file.byzantine() == null) {
      return file.machineList().seat(self).map(Seat::generation).orElse(0);
    }
    GroupFile since = file;
    for (var step = since.step();
        step != null && step.replacement().replica() != self;
        step = since.step()) {
      since = step.before();
    }
    return Math.min(Seat.GENERATION_MAX, ByzantineGroup.of(since).log().number());
  }

  /** Records that the run has outbid an earlier one. The next start must be above both. */
  void raised(long epoch) {
    if (store != null) {
      RunFile.next(store, epoch, 0);
    }
  }
}
