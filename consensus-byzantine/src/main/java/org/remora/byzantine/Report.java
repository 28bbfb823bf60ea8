package org.remora.byzantine;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Describes how an instance of Byzantine agreement went at one process.
 *
 * @param path whether the fast path (Cheap Quorum) or the backup algorithm decided
 * @param panic the reason why the process gave up on Cheap Quorum; null if it did not, or if the
 *     algorithm has no Cheap Quorum
 * @param abort the value that Cheap Quorum passed to the backup algorithm when it aborted; null if
 *     it did not abort, or had no value
 * @param fastDecision the decision of Cheap Quorum; {@link Value#BOTTOM} if there is none
 * @param backupDecision the decision of the backup algorithm; {@link Value#BOTTOM} if there is
 *     none, or if that algorithm did not run
 * @param findings the protocol violations that this process has detected in other processes
 * @param exhausted whether the process has reached the instance's limit on messages, {@link
 *     ByzantineInstance#broadcastsMax}
 */
public record Report(
    Path path,
    @Nullable PanicReason panic,
    @Nullable Abort abort,
    Value fastDecision,
    Value backupDecision,
    List<Finding> findings,
    boolean exhausted) {
  /** The path that decided. */
  public enum Path {
    /** None so far. */
    NONE,
    /** Cheap Quorum. */
    FAST,
    /** Paxos over trusted links. */
    BACKUP
  }
}
