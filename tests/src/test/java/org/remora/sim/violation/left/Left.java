package org.remora.sim.violation.left;

import org.remora.sim.violation.Facade;
import org.remora.sim.violation.right.Right;

/** Deliberately forms one cycle with its parent package and one with a sibling. */
public interface Left {
  Facade facade();

  Right right();
}
