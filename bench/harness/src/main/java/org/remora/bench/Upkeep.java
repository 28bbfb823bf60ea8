package org.remora.bench;

/**
 * Counts the work by which durable logs free their disks, for all members together.
 *
 * @param compactions completed compactions of journals; negative if the subject does not count
 * @param snapshots completed snapshots; negative if the subject does not count
 */
public record Upkeep(long compactions, long snapshots) {
  /** The counts of a subject that does not count. */
  public static final Upkeep UNKNOWN = new Upkeep(-1, -1);

  /** Whether the subject counts. */
  public boolean known() {
    return compactions >= 0;
  }

  Upkeep since(Upkeep before) {
    return known()
        ? new Upkeep(compactions - before.compactions, snapshots - before.snapshots)
        : this;
  }
}
