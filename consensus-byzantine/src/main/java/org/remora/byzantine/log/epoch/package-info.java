/**
 * The roles in an epoch, and the change to the next one. Start at {@code Epoch}.
 *
 * <p>{@code Leader} proposes entries, {@code Proposals} accepts them, {@code Cosigner} signs them,
 * and {@code SignatureCollector} makes certificates. {@code EpochTimer} and {@code LeaderSpeed}
 * vote to leave. {@code EpochChange} then reports to the new leader, and {@code NewEpoch} computes
 * from the reports where it must begin.
 */
@NullMarked
package org.remora.byzantine.log.epoch;

import org.jspecify.annotations.NullMarked;
