/**
 * The mutations of the Byzantine algorithms and log, and ways to run their layers alone or altered.
 */
@NullMarked
package org.remora.checking.byzantine;

import org.jspecify.annotations.NullMarked;
