package org.remora.byzantine.log.disk;

import org.remora.byzantine.log.format.Snapshot;

/**
 * A replica's state after any entry. It is only for the replica's own disk, and spares the next run
 * a replay. The two numbers let that run make its checkpoints at the same entries as the others.
 *
 * <p>It is stored after the first command, after a replay, when the machine asks for it, and at a
 * clean stop. The stable state and the entries after it stay beside it, for other replicas and for
 * backups. So do the states of all unstable checkpoints before it: nobody could sign those again,
 * and the log would stay at its limit.
 *
 * <p>If an own state cannot be captured, or the disk hangs or fails at a clean stop, the replica
 * only warns, and its next start replays. A failed capture for a checkpoint or a resolution stops
 * the replica.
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
