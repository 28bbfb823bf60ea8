/**
 * Proved bounds on the crash tolerance of a graph; docs/THEOREMS.md has the proofs. Start at {@code
 * SpectrumBounds}: {@code DefiniteCheck} and {@code GrowthCheck} prove such an interval for a
 * {@code Laplacian}, and {@code HaemersBound} and {@code QuotientBound} derive a tolerance from it.
 * {@code Connectivity} and {@code SeedCertificate} need no eigenvalues. {@code UniversalBound} is
 * the upper bound for all graphs of a size and degree.
 */
@NullMarked
package org.remora.topology.bounds;

import org.jspecify.annotations.NullMarked;
