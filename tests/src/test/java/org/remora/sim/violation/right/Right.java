package org.remora.sim.violation.right;

import org.remora.sim.violation.left.Left;

/** Deliberately forms a cycle with a sibling package. */
public interface Right {
  Left left();
}
