/**
 * Checkpoints, which bound the log, and three ways in which a replica catches up: by the decisions
 * of others ({@code CommitVotes}), by their entries ({@code HistoryFetcher}), and by their state
 * ({@code StateTransfer}). Start at {@code Checkpoints}. PBFT, Hybster and the administrator fetch
 * states with {@code ChunkFetcher}, too.
 *
 * <p>These rules keep a replica from filling a slow link:
 *
 * <ul>
 *   <li>A lost request for entries or chunks is repeated after two timeouts and four measured times
 *       ({@code AnswerTimes}). That wait doubles up to five times.
 *   <li>Entries are fetched from the signers of their certificate, and then from all others. The
 *       state is fetched when a replica refuses the entries before it. A new epoch keeps the
 *       fetched entries.
 *   <li>An older state is kept for a fetcher for 16 timeouts, and four times the interval of its
 *       requests.
 *   <li>Replicas copy 2 KiB of late requests at a time, the oldest first, and more as requests are
 *       applied. A longer one is repeated after 4 to 64 timeouts.
 *   <li>A client repeats a request after a timeout, or twice the time of the f + 1 fastest
 *       replicas. Each 8 KiB of unanswered requests add a timeout. Over HTTP a request is not
 *       repeated while its exchange lasts.
 *   <li>Reads and new epochs read a ring above 64 KiB in growing pieces, only as far as it has new
 *       entries.
 *   <li>For an absent member, about 64 KiB of proposals and requests wait for its replica, and ten
 *       full entries for its memory.
 * </ul>
 */
@NullMarked
package org.remora.byzantine.log.catchup;

import org.jspecify.annotations.NullMarked;
