/** Helpers for the parts of snapshots, which Remora's modules share. Not for applications. */
@NullMarked
package org.remora.memory.parts;

import org.jspecify.annotations.NullMarked;
