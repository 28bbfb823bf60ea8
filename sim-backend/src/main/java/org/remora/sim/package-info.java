/**
 * A deterministic discrete-event simulator: virtual time, seeded latencies, adversarial event
 * orders, crashes at any point, and traces.
 *
 * <p>{@link org.remora.sim.SimWorld} is the simulated machine. Its seed and settings determine a
 * run completely: the same seed gives the same trace, byte for byte, on every JDK. A world and all
 * programs in it belong to one thread.
 *
 * <p>Start with {@code SimWorld}, then read {@code Schedule}, which selects the next event. A
 * {@code SimProcess} reaches others through {@code SimLinks} and {@code SimMemoryClient}. {@code
 * Fault}, {@code Latency} and {@code WildBehaviour} disturb a run. The subpackage {@code diagram}
 * shows it.
 */
@NullMarked
package org.remora.sim;

import org.jspecify.annotations.NullMarked;
