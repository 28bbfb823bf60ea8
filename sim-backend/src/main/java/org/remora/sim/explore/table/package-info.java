/**
 * The tables in which the explorer stores states and cached results. They know nothing of the
 * explored world. Not exported.
 *
 * <p>Start with {@code Fingerprints}, the set of visited states, which stays within a {@code
 * Budget}. {@code HeapDigest} identifies the state of a process, and {@code Interner} turns objects
 * into numbers. {@code Memo}, {@code RowTable} and {@code DeliveryCache} are caches whose look-ups
 * take no lock.
 */
@NullMarked
package org.remora.sim.explore.table;

import org.jspecify.annotations.NullMarked;
