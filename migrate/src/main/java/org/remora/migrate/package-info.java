/**
 * Turns the files of earlier releases into today's. A member calls it when it reads them.
 *
 * <p>Signed bytes, journals and the entries of a log cannot be rewritten by one machine alone, so
 * their readers are in the modules that write them.
 */
@NullMarked
package org.remora.migrate;

import org.jspecify.annotations.NullMarked;
