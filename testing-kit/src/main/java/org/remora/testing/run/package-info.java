/**
 * The records and guards of runs: their commits, their repetition, their time scale, and what a
 * whole test has seen. Internal.
 */
@NullMarked
package org.remora.testing.run;

import org.jspecify.annotations.NullMarked;
