/**
 * Checkpoints, which bound the log, and three ways in which a replica catches up: by the decisions
 * of others ({@code CommitVotes}), by their entries ({@code HistoryFetcher}), and by their state
 * ({@code StateTransfer}). Start at {@code Checkpoints}. PBFT, Hybster and the administrator fetch
 * states with {@code ChunkFetcher}, too.
 */
@NullMarked
package org.remora.byzantine.log.catchup;

import org.jspecify.annotations.NullMarked;
