package org.remora.testing.host;

import org.jspecify.annotations.Nullable;
import org.remora.sim.disk.SimDisk;

/** The state of a process that survives its restarts. */
final class Storage {
  @Nullable SimDisk disk;
  @Nullable Object kept;
  private int runs;

  /** Hands the storage to a new run, after a power cut. Returns the number of that run. */
  int open() {
    if (disk != null) {
      disk.powerCut();
    }
    return ++runs;
  }

  /** Whether the storage is in use, and belongs to a later run than this one. */
  boolean wasTakenFrom(int run) {
    return run < runs && (disk != null || kept != null);
  }
}
