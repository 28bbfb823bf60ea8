/**
 * Byzantine processes that know the protocols they attack, for tests and for the command line. Each
 * is a program on a {@link org.remora.memory.ProcessContext}, like any other, so it runs on every
 * machine. {@link org.remora.checking.adversary.Behaviour} lists those against single decisions,
 * and {@link org.remora.checking.adversary.Liar} those against the log.
 *
 * <p>To add one to Remora, run the algorithm on a {@code TamperedProcess}, or with a {@code
 * Deviation}, or twice, or not at all.
 */
@NullMarked
package org.remora.checking.adversary;

import org.jspecify.annotations.NullMarked;
