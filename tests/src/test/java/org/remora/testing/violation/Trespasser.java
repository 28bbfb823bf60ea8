package org.remora.testing.violation;

import org.remora.memory.remote.RemoteMemory;
import org.remora.sim.SimWorld;
import org.remora.sim.explore.table.Budget;

/** Deliberately uses hidden packages, which {@code ArchitectureTest} must detect. */
interface Trespasser {
  void useUnexported(Budget budget);

  void useExportedToOthers(RemoteMemory memory);

  void allowed(SimWorld world);
}
