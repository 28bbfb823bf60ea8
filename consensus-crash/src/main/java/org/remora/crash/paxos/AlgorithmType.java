package org.remora.crash.paxos;

import java.util.Optional;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

/**
 * Describes an algorithm for crash faults: its properties and its factory. The class of each
 * algorithm declares one such record. To add an algorithm, write its class and add a line to {@link
 * CrashAlgorithm}, and list its mutations in {@code remora-checking}.
 *
 * @param bounds the faults that the algorithm tolerates
 * @param layout the region that every memory must hold, if the algorithm needs a region
 * @param maker creates the {@link Consensus} object of one process
 */
public record AlgorithmType(Bounds bounds, Layout layout, Maker maker) {
  /** The region for an instance. */
  public interface Layout {
    /** Returns the region at each memory; empty for an algorithm without memories. */
    Optional<Region> region(Instance instance, int processes);
  }

  /** A constructor of the algorithm. */
  public interface Maker {
    /** Creates the part of one process, which follows these safety rules. */
    SingleDecree create(ProcessContext process, Omega omega, Instance instance, PaxosRules rules);
  }
}
