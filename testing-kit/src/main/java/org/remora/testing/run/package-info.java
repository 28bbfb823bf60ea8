/** The records and guards of runs: their commits, repetition, time scale and watchdog. Internal. */
@NullMarked
package org.remora.testing.run;

import org.jspecify.annotations.NullMarked;
