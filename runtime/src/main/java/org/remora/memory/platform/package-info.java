/** The seam between members and the system, at which the simulator takes over. No public API. */
@NullMarked
package org.remora.memory.platform;

import org.jspecify.annotations.NullMarked;
