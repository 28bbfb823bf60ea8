package org.remora.byzantine.log.disk;

import org.remora.byzantine.log.format.Snapshot;

/**
 * A replica's state after any entry. It is only for the replica's own disk, and spares the next run
 * a replay. The two numbers let that run make its checkpoints at the same entries as the others.
 *
 * @param appliedBytes the bytes of the entries since the last checkpoint
 * @param interval the bytes after which the next checkpoint is due
 */
public record OwnState(Snapshot state, long appliedBytes, long interval) {
  /** The last entry that the state includes. */
  public long index() {
    return state.checkpoint.index();
  }
}
