package org.remora.byzantine;

import java.util.ArrayList;
import java.util.List;
import org.remora.byzantine.broadcast.BroadcastRegisters;
import org.remora.byzantine.cheapquorum.CheapQuorumRegisters;
import org.remora.byzantine.common.ByzantineRules;
import org.remora.byzantine.common.Statement;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.instances.JoinedInstances;
import org.remora.memory.internal.Names;

/**
 * The algorithms for Byzantine faults, with the regions that each needs and the methods to run it.
 *
 * <p><b>A restarted process must not rejoin an instance of agreement</b>, because it has forgotten
 * what it signed there. A process that stays out for this reason writes nothing, its futures fail
 * with a {@link RestartedException}, and it counts as one of the f faulty processes. {@link
 * ProcessContext#earlierRuns} says whether a process has restarted:
 *
 * <ul>
 *   <li>{@code NONE}: this is the first run of the process, and it takes part at once.
 *   <li>{@code SOME}: the process has restarted, and takes part in no instance.
 *   <li>{@code UNKNOWN}, the default when processes run in separate JVMs: the process first reads
 *       its own registers, which takes one round trip, and takes part if they are empty. A
 *       restarted process can therefore join new instances, but stays out of an instance in which
 *       it finds its own earlier writes. A process that decided before the restart always finds its
 *       writes. An undecided process can miss its first write in the instance, if that write
 *       reached only a minority of the memories. The restarted process may then contradict that
 *       write, like a Byzantine process, and its decision may differ from the decision of the
 *       correct processes.
 * </ul>
 *
 * <p>A memory that restarts without its contents counts as crashed for good. A process that is
 * started after such a restart cannot detect the loss, even in its first run. The caller must
 * therefore ensure that such a process does not join the instance.
 */
public enum ByzantineAlgorithm {
  /** Robust Backup [ABGMZ19]: n ≥ 2·f + 1, m ≥ 2·f_M + 1. */
  ROBUST_BACKUP(RobustBackup.TYPE),

  /** Preferential Paxos [ABGMZ19]: decides one of the f + 1 inputs of highest priority. */
  PREFERENTIAL_PAXOS(PreferentialPaxos.TYPE),

  /**
   * Cheap Quorum [ABGMZ19]: decides after two delays, or its future fails with an {@link
   * AbortedException}. It does not solve consensus by itself: some processes may decide while
   * others abort.
   */
  CHEAP_QUORUM(FastAndRobust.CHEAP_QUORUM),

  /** Fast &amp; Robust [ABGMZ19]: n ≥ 2·f + 1, m ≥ 2·f_M + 1, two delays in the common case. */
  FAST_AND_ROBUST(FastAndRobust.TYPE);

  @SuppressWarnings("ImmutableEnumChecker") // the function in it has no state
  private final AlgorithmType type;

  ByzantineAlgorithm(AlgorithmType type) {
    this.type = type;
  }

  /** The name on the command line, such as {@code fast-and-robust}. */
  public String commandName() {
    return Names.of(this);
  }

  /** Whether the algorithm decides after 2 delays in the common case. */
  public boolean isFast() {
    return type.fast();
  }

  /** Whether all correct processes eventually decide. If not, they may abort. */
  public boolean decidesAlways() {
    return type.decidesAlways();
  }

  /** Whether the decision is one of the f + 1 inputs of highest priority. */
  public boolean prefersPriority() {
    return type.prefersPriority();
  }

  /** The faults that the algorithm tolerates, and the delays until it decides. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public Bounds bounds() {
    return type.bounds();
  }

  /** The regions that every memory must hold for an instance. */
  public List<Region> regions(ByzantineInstance instance) {
    List<Region> regions = new ArrayList<>();
    if (type.fast()) {
      regions.add(CheapQuorumRegisters.leaderRegion(instance));
    }
    for (int p = 1; p <= instance.processes(); p++) {
      if (type.fast()) {
        regions.add(CheapQuorumRegisters.region(instance, p));
      }
      if (type.decidesAlways()) {
        regions.add(BroadcastRegisters.region(instance, p));
      }
    }
    return regions;
  }

  /**
   * The domain that a process signs with each statement of an instance: a digest of the group's
   * keys, of this algorithm, and of the run. It invalidates signatures from elsewhere or from
   * earlier runs. Empty if the signer names no group and the instance no run.
   */
  public Value domain(ByzantineInstance instance, Signer signer) {
    return Statement.domain(instance.run(), commandName(), signer.group());
  }

  /**
   * Starts one process's participant in an instance. Every process must join with an equal {@code
   * instance}.
   *
   * <p>The memory's host must define the {@link #regions} at every memory. If Byzantine processes
   * may define regions, one of them can define another process's region first, with itself as a
   * writer. If too many memories refuse this process's definition of a region, for example because
   * they are full, the futures fail with an {@link IllegalStateException} that gives their reason.
   *
   * @throws IllegalArgumentException unless n ≥ 2·f + 1, or if {@code process} belongs to a group
   *     of another size
   * @throws IllegalStateException if the process has no signer, or has joined an instance of this
   *     number before
   */
  public ByzantineConsensus join(ProcessContext process, Omega omega, ByzantineInstance instance) {
    Participant participant = create(process, omega, instance, ByzantineRules.KEPT);
    JoinedInstances.BYZANTINE.add(process, instance.number());
    process.execute(participant::begin);
    return participant;
  }

  /**
   * Defines an instance's regions at every memory of a machine, and starts a participant at every
   * process.
   *
   * @param omegas Ω at processes 1, 2, …
   * @return the consensus at processes 1, 2, …
   * @throws IllegalArgumentException as {@link #join}; no region is defined then
   */
  public List<ByzantineConsensus> install(
      Machine machine, List<? extends Omega> omegas, ByzantineInstance instance) {
    ByzantineRules.KEPT.checkBound(instance);
    regions(instance).forEach(machine::defineEverywhere);
    List<ByzantineConsensus> participants = new ArrayList<>();
    for (int p = 1; p <= machine.processes(); p++) {
      participants.add(join(machine.process(p), omegas.get(p - 1), instance));
    }
    return participants;
  }

  /** For {@code remora-checking}: as {@link #join}, under other rules, and any number of times. */
  @SuppressWarnings("exports") // for remora-checking alone
  public ByzantineConsensus joinUnder(
      ByzantineRules rules, ProcessContext process, Omega omega, ByzantineInstance instance) {
    Participant participant = create(process, omega, instance, rules);
    process.execute(participant::begin);
    return participant;
  }

  private Participant create(
      ProcessContext process, Omega omega, ByzantineInstance instance, ByzantineRules rules) {
    rules.checkBound(instance);
    if (process.processes() != instance.processes()) {
      throw new IllegalArgumentException(
          "the consensus instance is configured for "
              + instance.processes()
              + " processes, but the group has "
              + process.processes());
    }
    return type.maker().create(process, omega, instance, rules);
  }
}
