/** {@link org.remora.sim.disk.SimDisk}, a seeded file system that loses unforced writes. */
@NullMarked
package org.remora.sim.disk;

import org.jspecify.annotations.NullMarked;
