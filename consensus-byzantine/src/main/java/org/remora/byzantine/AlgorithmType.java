package org.remora.byzantine;

import org.remora.byzantine.common.ByzantineRules;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;

/**
 * Describes an algorithm for Byzantine faults: its properties and its factory. The class of each
 * algorithm holds one such record as a constant. So a new algorithm needs only its own class, one
 * line in {@link ByzantineAlgorithm}, and the list of its mutations in {@code remora-checking}.
 *
 * @param bounds the faults that the algorithm tolerates
 * @param fast whether the algorithm can decide in two message delays. If so, it runs the fast-path
 *     protocol {@code CheapQuorum}, and needs shared registers for that protocol
 * @param decidesAlways whether all correct processes eventually decide. If so, the algorithm sends
 *     its messages by reliable broadcast ({@code Broadcast}), and needs shared registers for that
 *     broadcast
 * @param prefersPriority whether each input has a priority, and the decision is one of the f + 1
 *     inputs of highest priority. Here f is the number of Byzantine processes to tolerate
 * @param maker creates the participant that runs the algorithm at one process
 */
record AlgorithmType(
    Bounds bounds, boolean fast, boolean decidesAlways, boolean prefersPriority, Maker maker) {
  /** A constructor of the algorithm. */
  interface Maker {
    Participant create(
        ProcessContext process, Omega omega, ByzantineInstance instance, ByzantineRules rules);
  }
}
