package org.remora.sim.explore;

import java.util.List;
import org.remora.sim.TraceEvent;

/**
 * A minimal execution that violates a property, as the explorer (the model checker) reports it. If
 * any one of its events is removed, the property is no longer violated.
 *
 * @param property the name of the broken property
 * @param schedule the events in one line, for {@link Explorer#replay}
 * @param trace the events, for diagrams
 */
public record Counterexample(String property, String schedule, List<TraceEvent> trace) {}
