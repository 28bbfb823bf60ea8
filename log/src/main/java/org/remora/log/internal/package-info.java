/** The code that both logs share to behave alike. Not for applications. */
@NullMarked
package org.remora.log.internal;

import org.jspecify.annotations.NullMarked;
