package org.remora.byzantine.common;

import org.remora.memory.ProcessContext;

/** The checks of a group's size that several algorithms share. */
public final class GroupChecks {
  private GroupChecks() {}

  /** Refuses a group of fewer than 2f + 1 processes. */
  public static void requireCorrectMajority(int processes, int faults) {
    if (processes < 2 * faults + 1) {
      throw new IllegalArgumentException(
          "tolerating f = "
              + faults
              + " Byzantine processes needs at least "
              + (2 * faults + 1)
              + " processes (2f + 1), but the group has only "
              + processes);
    }
  }

  /** Refuses a process whose group has another size than the log's settings say. */
  public static void requireReplicas(int replicas, ProcessContext process) {
    if (process.processes() != replicas) {
      throw new IllegalArgumentException(
          "the log is configured for "
              + replicas
              + " replicas, but the group has "
              + process.processes()
              + " processes");
    }
  }
}
