package org.remora.sim.violation;

import org.remora.sim.violation.left.Left;

/** Deliberately forms a cycle with a subpackage, which {@code ArchitectureTest} must detect. */
public interface Facade {
  Left left();
}
