/** The interface through which the {@code remora} command loads an optional service. */
@NullMarked
package org.remora.admin.spi;

import org.jspecify.annotations.NullMarked;
