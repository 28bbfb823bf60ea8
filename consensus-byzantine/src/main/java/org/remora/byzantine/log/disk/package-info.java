/**
 * A replica's disk. {@code Disk} writes it and says when a signature may leave the replica, {@code
 * Records} has its format, and {@code Replay} reads it after a restart. Start at {@code Disk}.
 */
@NullMarked
package org.remora.byzantine.log.disk;

import org.jspecify.annotations.NullMarked;
