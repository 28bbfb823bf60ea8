/** The service through which a group finds the liars of {@code remora-checking}. */
@NullMarked
package org.remora.byzantine.log.spi;

import org.jspecify.annotations.NullMarked;
