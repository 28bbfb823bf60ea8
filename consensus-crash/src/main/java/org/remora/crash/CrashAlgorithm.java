package org.remora.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.remora.crash.internal.Bounds;
import org.remora.crash.paxos.AlgorithmType;
import org.remora.crash.paxos.AlignedPaxos;
import org.remora.crash.paxos.DiskPaxos;
import org.remora.crash.paxos.Paxos;
import org.remora.crash.paxos.PaxosRules;
import org.remora.crash.paxos.ProtectedMemoryPaxos;
import org.remora.crash.paxos.SingleDecree;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.instances.JoinedInstances;
import org.remora.memory.internal.Names;

/**
 * The consensus algorithms for crash faults, with their requirements and the methods that install
 * them on a backend.
 *
 * <p><b>Restarted processes</b> take part again under their old process number, although they have
 * lost their state. They learn the decision or reach it themselves, and never decide another value.
 * {@link ProcessContext#earlierRuns} says whether a process may have run before.
 *
 * <ul>
 *   <li>{@link #DISK_PAXOS} and {@link #PROTECTED_MEMORY_PAXOS} recover all that they need from the
 *       memories. If a process may have run before, its first decision takes longer: it first reads
 *       its old state from the memories, and never skips phase 1.
 *   <li>In {@link #PAXOS} and {@link #ALIGNED_PAXOS}, a majority of agents decides. The agents are
 *       the processes and, in Aligned Paxos, also the memories. A restarted process has forgotten
 *       its promises, so it proposes and learns, but no longer votes: it counts as a crashed agent.
 * </ul>
 *
 * <p><b>Give each process of Paxos or Aligned Paxos a {@link org.remora.memory.disk.StartFile}</b>
 * if it runs in its own JVM and may be restarted. Safety then never depends on timing. Without the
 * file, {@code earlierRuns} is {@link EarlierRuns#UNKNOWN}, and a process asks the other agents
 * whether it has taken part before. It waits without a time limit until a majority, itself
 * included, has answered. It waits for further answers only during the first 3 seconds after it
 * asked. Then it votes only if none of the answers shows an earlier run.
 *
 * <p>Without the file, a process may fail to detect that it has restarted. An agent <em>knows</em>
 * a process if it has recorded that this process took part. A restart goes undetected only if every
 * agent that knew the process before the restart has restarted too or does not answer in time.
 * After an undetected restart, two values may be decided. This needs a majority of the agents,
 * counting that process, to be restarted or silent, because a process votes only after it is known
 * to a majority of the agents. In Aligned Paxos it writes to the memories for that, if too few
 * processes answer.
 *
 * <p>The process cannot avoid this risk by refusing to vote whenever some agents are silent. It may
 * really be starting for the first time, and the silent agents may have crashed. To the process,
 * the two situations look the same. But after a real first start, the live agents may need its vote
 * to form a majority.
 *
 * <p>A memory that restarts without its contents counts as crashed for good. A process that is
 * started afterwards cannot detect the loss, and must not join a consensus instance that used the
 * memory. If the memory's host keeps its incarnation in a file, the host refuses to start a memory
 * that has lost its contents.
 */
public enum CrashAlgorithm {
  /** Paxos over messages: n ≥ 2·f_P + 1. */
  PAXOS(Paxos.TYPE),

  /** Disk Paxos [GL03]: n ≥ f_P + 1, m ≥ 2·f_M + 1, static permissions. */
  DISK_PAXOS(DiskPaxos.TYPE),

  /** Protected Memory Paxos [ABGMZ19]: n ≥ f_P + 1, m ≥ 2·f_M + 1, two delays. */
  PROTECTED_MEMORY_PAXOS(ProtectedMemoryPaxos.TYPE),

  /** Aligned Paxos [ABGMZ19]: a majority of the n + m agents alive, two delays. */
  ALIGNED_PAXOS(AlignedPaxos.TYPE);

  @SuppressWarnings("ImmutableEnumChecker") // the functions in it have no state
  private final AlgorithmType type;

  CrashAlgorithm(AlgorithmType type) {
    this.type = type;
  }

  /** The name that the command uses: {@code protected-memory-paxos}. */
  public String commandName() {
    return Names.of(this);
  }

  /** Whether memories are among the agents whose majority decides. */
  public boolean usesMemories() {
    return type.bounds().memoryFactor() > 0;
  }

  /**
   * Whether processes are among the agents whose majority decides; if so, Ω must not depend on
   * memories alone, and if not, one live process is enough.
   */
  public boolean countsProcesses() {
    return type.bounds().processFactor() > 1;
  }

  /** The region that every memory must hold for an instance, if there is one. */
  public Optional<Region> region(Instance instance, int processes) {
    return type.layout().region(instance, processes);
  }

  /** The faults that the algorithm tolerates, and the delays until it decides. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public Bounds bounds() {
    return type.bounds();
  }

  /**
   * Lets one process take part in an instance. Its {@link #region} must be defined at every memory,
   * and every process must take part with an equal {@code instance}. If too many memories refuse to
   * define the region, for example because they are full, the futures fail with an {@link
   * IllegalStateException} that gives their reason.
   *
   * @throws IllegalStateException if this process has joined an instance of this number before
   */
  public Consensus join(ProcessContext process, Omega omega, Instance instance) {
    // A part does nothing before its start, so a failure to create it leaves the number unused.
    SingleDecree part = type.maker().create(process, omega, instance, PaxosRules.KEPT);
    JoinedInstances.CRASH.add(process, instance.number());
    part.start(type);
    return part;
  }

  /**
   * Defines an instance's region at every memory of a machine and lets every process take part.
   *
   * @param omegas Ω at processes 1, 2, …
   * @return the consensus at processes 1, 2, …
   */
  public List<Consensus> install(Machine machine, List<? extends Omega> omegas, Instance instance) {
    region(instance, machine.processes()).ifPresent(machine::defineEverywhere);
    List<Consensus> parts = new ArrayList<>();
    for (int p = 1; p <= machine.processes(); p++) {
      parts.add(join(machine.process(p), omegas.get(p - 1), instance));
    }
    return parts;
  }

  /** For {@code remora-checking}: as {@link #join}, under other rules, and any number of times. */
  @SuppressWarnings("exports") // for remora-checking alone
  public Consensus joinUnder(
      PaxosRules rules, ProcessContext process, Omega omega, Instance instance) {
    SingleDecree part = type.maker().create(process, omega, instance, rules);
    part.start(type);
    return part;
  }
}
