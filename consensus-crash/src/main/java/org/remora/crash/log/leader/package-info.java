/**
 * The leader's side of the protocol. {@code Leadership} begins and ends terms. Start with {@code
 * LeaderTerm}, which has the pseudocode and the proof of safety. It runs a {@code Takeover} and
 * then a {@code MemoryReplicator} at each memory; {@code ReadBarrier} makes reads linearizable.
 */
@NullMarked
package org.remora.crash.log.leader;

import org.jspecify.annotations.NullMarked;
