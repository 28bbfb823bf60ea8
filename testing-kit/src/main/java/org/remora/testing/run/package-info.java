/**
 * The parts of a trial around its runs: commits, counts, repetition, time scale, watchdog and
 * exploration. Internal.
 */
@NullMarked
package org.remora.testing.run;

import org.jspecify.annotations.NullMarked;
