/**
 * A replica's disk. {@code Disk} writes it and says when a signature may leave the replica, {@code
 * Records} has its format, and {@code Replay} reads it after a restart. Start at {@code Disk}.
 *
 * <p>The actives force an entry at the same time: the leader sends the entry first, and its
 * signature later. Requests that arrive meanwhile share the next entry ({@code EntryGatherer}). No
 * force runs on the event loop, and no command waits for the disk of a passive replica.
 *
 * <p>Checkpoints are hashed on another thread, into temporary files in the store. Fetched chunks go
 * there too, so the heap holds the state once, beside the entries. During the hashing the replica
 * applies up to {@code checkpointBytes} of entries.
 *
 * <p>A restarted replica checks its snapshot, applies the decided entries, and asks for the next
 * epoch if it is an active. After a kill it writes a new snapshot before it signs, because its last
 * records may not have been forced.
 */
@NullMarked
package org.remora.byzantine.log.disk;

import org.jspecify.annotations.NullMarked;
