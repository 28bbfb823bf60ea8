/** {@code CheapQuorum}, the fast path of Byzantine agreement. Not exported. */
@NullMarked
package org.remora.byzantine.cheapquorum;

import org.jspecify.annotations.NullMarked;
