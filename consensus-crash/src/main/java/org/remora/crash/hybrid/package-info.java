/**
 * Hybrid Ben-Or: randomised consensus in which a process also votes on behalf of its neighbours.
 * Start with {@code HybridBenOr}; {@code HybridRules} has the safety rules with their reasons.
 * {@code AgreedWords} are the consensus objects in one memory.
 */
@NullMarked
package org.remora.crash.hybrid;

import org.jspecify.annotations.NullMarked;
