package org.remora.sim.explore;

import java.util.List;
import java.util.function.Consumer;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.sim.explore.event.Runs;

/** The model and the limits of a search. Only {@link Explorer} changes them; see its methods. */
final class Settings {
  final int processes;
  final int memories;
  final Program program;
  List<Region> regions = List.of();
  RegionTable.Enforcement enforcement = RegionTable.Enforcement.ENFORCED;
  List<Property> properties = List.of();
  final int[] expiriesMax;
  Adversary adversary = Adversary.NONE;
  int decisionsMax = 1;

  /** The process that restarts; 0 if there is none. */
  int restarting;

  /** Whether its earlier run goes on beside the new one. */
  boolean staysActive;

  boolean fenced = true;
  int processCrashesMax;
  int memoryCrashesMax;
  boolean memoriesAlike;
  boolean readsMajorities;
  int switchesMax = Integer.MAX_VALUE;
  int depthMax = Integer.MAX_VALUE;
  long statesMax = Long.MAX_VALUE;
  long bytesMax = 1L << 30;
  int workers = Runtime.getRuntime().availableProcessors();
  Consumer<Progress> progress = seen -> {};
  String beginning = "";

  Settings(int processes, int memories, Program program) {
    this.processes = processes;
    this.memories = memories;
    this.program = program;
    expiriesMax = new int[processes];
  }

  /** Refuses the combinations that the explorer does not support. */
  void check() {
    if (!adversary.processes.isEmpty() && processCrashesMax + memoryCrashesMax > 0) {
      throw new IllegalStateException(
          "the explorer cannot combine Byzantine processes (an adversary) with crash events");
    }
    if (restarting > 0
        && (!adversary.moves.isEmpty()
            || adversary.isByzantine(restarting)
            || processCrashesMax + memoryCrashesMax > 0
            || readsMajorities)) {
      throw new IllegalStateException(
          "the model checker cannot combine restarts() or replaces() with adversary(),"
              + " crashesMax() or readsMajorities()");
    }
  }

  /** The runs that are active at the same time. */
  Runs runs() {
    return staysActive ? new Runs(restarting, processes + 1, fenced) : new Runs(0, 0, fenced);
  }
}
