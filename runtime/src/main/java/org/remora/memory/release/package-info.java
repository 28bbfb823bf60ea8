/** The number and the features of a release of Remora. */
@NullMarked
package org.remora.memory.release;

import org.jspecify.annotations.NullMarked;
