/**
 * Shows a trace: {@code TraceWriter} as lines of JSON, {@code SpaceTimeDiagram} as a picture, and
 * {@code RunPage} as a page to step through. For the testing kit and the command.
 */
@NullMarked
package org.remora.sim.diagram;

import org.jspecify.annotations.NullMarked;
