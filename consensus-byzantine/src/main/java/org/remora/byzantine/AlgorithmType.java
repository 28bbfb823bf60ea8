package org.remora.byzantine;

import java.util.List;
import org.remora.crash.Bounds;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;

/**
 * Describes an algorithm for Byzantine faults: its properties and its factory. Each algorithm
 * declares this record in its own class, so adding an algorithm takes only that class and a line in
 * {@link ByzantineAlgorithm}.
 *
 * @param bounds the faults that the algorithm tolerates
 * @param fast whether the algorithm can decide in two message delays. If so, it needs the registers
 *     of Cheap Quorum
 * @param decidesAlways whether all correct processes eventually decide. If so, the algorithm needs
 *     the registers of {@link Broadcast}
 * @param prefersPriority whether the algorithm decides one of the f + 1 inputs of highest priority
 * @param maker creates the participant that runs the algorithm at one process
 * @param mutations the deliberately wrong variants of the algorithm. Each breaks one of its safety
 *     rules
 */
record AlgorithmType(
    Bounds bounds,
    boolean fast,
    boolean decidesAlways,
    boolean prefersPriority,
    Maker maker,
    List<Mutation> mutations) {
  /** A constructor of the algorithm. */
  interface Maker {
    Part create(ProcessContext process, Omega omega, ByzantineInstance instance, SafetyRules rules);
  }
}
