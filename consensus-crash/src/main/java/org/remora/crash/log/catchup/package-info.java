/**
 * How a replica without a term learns the decided entries. Start with {@code CatchUp}. {@code
 * Follower} reads entries from a memory, and {@code CommitTracker} says which of them are decided.
 * {@code Transfer} and {@code TransferSource} are the two ends of a state transfer between
 * replicas.
 *
 * <p>A replica sends a snapshot while it encodes it, and holds at most four messages of {@code
 * chunkBytes} (256 KiB) for each receiver, and one part. The receiver collects the parts in its
 * store, or in memory if it has none, and then calls {@code restore}. A transfer ends at any speed
 * of link and state machine:
 *
 * <ul>
 *   <li>One replica serves it, and the leader only if no follower offers to. {@code capture} pauses
 *       that replica alone. With a store, it takes the parts on another thread, and keeps the
 *       entries that are decided meanwhile in temporary files, up to twice the size of the state,
 *       and 1 GiB for a large typed one.
 *   <li>The receiver turns to another replica if the connection breaks, or after a silence of 200
 *       {@code silenceNanos} (10 s; 1 s for entries). That time doubles after each failure, and
 *       late chunks still count.
 *   <li>A request or a forwarded command is sent again only after a loss or a change of the leader.
 *   <li>Entries that are still in the ring arrive through the member's own memory. If the leader
 *       needs more than a second to reach that, the replica fetches them as well.
 * </ul>
 */
@NullMarked
package org.remora.crash.log.catchup;

import org.jspecify.annotations.NullMarked;
