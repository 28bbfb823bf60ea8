/** Simulated machines that run whole members, with their stores and connections, in one thread. */
@NullMarked
package org.remora.sim.cluster;

import org.jspecify.annotations.NullMarked;
