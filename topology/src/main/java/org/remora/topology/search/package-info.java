/**
 * Heuristic searches for counterexamples, which bound the crash tolerance from above. Start at
 * {@code AdversarySearch}, which looks for crashes that stop Hybrid Ben-Or. {@code SplitSearch}
 * continues from its result, and looks for a partition that stops every algorithm.
 */
@NullMarked
package org.remora.topology.search;

import org.jspecify.annotations.NullMarked;
