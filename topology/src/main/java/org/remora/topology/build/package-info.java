/**
 * The constructions of the planner's candidate graphs. Start at {@code Layers}, the random graphs.
 * {@code RackLift} builds graphs over racks, {@code PolarityGraph} and {@code SmallGraphs} explicit
 * ones. {@code TopUp} then adds the links that the nodes still have room for.
 */
@NullMarked
package org.remora.topology.build;

import org.jspecify.annotations.NullMarked;
