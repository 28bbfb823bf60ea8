/**
 * The mutations of the algorithms and the log for crash faults, a liar that breaks them, and a
 * state machine for tests of the log.
 */
@NullMarked
package org.remora.checking.crash;

import org.jspecify.annotations.NullMarked;
