/** Measurements of disks and requests. No decision of a member depends on them. */
@NullMarked
package org.remora.memory.metrics;

import org.jspecify.annotations.NullMarked;
