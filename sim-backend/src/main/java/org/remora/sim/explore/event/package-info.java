/**
 * The events of the explorer, and the requests, answers and messages that they move. Not exported.
 *
 * <p>Start with {@code InFlight}. A request carries a {@code MemoryOperation}, and {@code Traits}
 * says which requests commute. {@code Events} packs an event into an {@code int}. {@code Runs}
 * describes the two runs of a restarted process.
 */
@NullMarked
package org.remora.sim.explore.event;

import org.jspecify.annotations.NullMarked;
