/** The hash function that Remora's modules share. Not for applications. */
@NullMarked
package org.remora.memory.hash;

import org.jspecify.annotations.NullMarked;
