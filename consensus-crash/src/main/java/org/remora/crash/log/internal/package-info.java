/**
 * The capabilities of a replica that only Remora's own modules ask for, and its default listener.
 */
@NullMarked
package org.remora.crash.log.internal;

import org.jspecify.annotations.NullMarked;
