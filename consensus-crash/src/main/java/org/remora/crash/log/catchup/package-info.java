/**
 * How a replica without a term learns the decided entries. Start with {@code CatchUp}. {@code
 * Follower} reads entries from a memory, and {@code CommitTracker} says which of them are decided.
 * {@code Transfer} and {@code TransferSource} are the two ends of a state transfer between
 * replicas.
 */
@NullMarked
package org.remora.crash.log.catchup;

import org.jspecify.annotations.NullMarked;
