/**
 * The state of one simulated run. Not exported.
 *
 * <p>{@code AgreementProgram} runs an algorithm of agreement in the testing kit. {@code LogEvents}
 * counts the events in a run of the replicated log.
 */
@NullMarked
package org.remora.checking.program;

import org.jspecify.annotations.NullMarked;
