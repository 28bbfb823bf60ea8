/**
 * The entries that a replica holds ({@code History}), and the state that the decided ones give
 * ({@code RequestExecutor}). Nothing here sends, waits or signs.
 */
@NullMarked
package org.remora.byzantine.log.state;

import org.jspecify.annotations.NullMarked;
