/** Calls the user's state machine, for both logs. */
@NullMarked
package org.remora.crash.log.machine;

import org.jspecify.annotations.NullMarked;
