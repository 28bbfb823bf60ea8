package org.remora.crash.paxos;

import java.util.List;
import java.util.Optional;
import org.remora.crash.Bounds;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Mutation;
import org.remora.crash.Omega;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

/**
 * Describes an algorithm for crash faults: its properties and its factory. The class of each
 * algorithm declares one such record. To add an algorithm, write its class and add a line to {@link
 * CrashAlgorithm}.
 *
 * @param bounds the faults that the algorithm tolerates
 * @param layout the region that every memory must hold, if the algorithm needs a region
 * @param maker creates the {@link Consensus} object of one process
 * @param mutations the deliberately wrong variants of the algorithm; each breaks one of its safety
 *     rules
 */
public record AlgorithmType(Bounds bounds, Layout layout, Maker maker, List<Mutation> mutations) {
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
