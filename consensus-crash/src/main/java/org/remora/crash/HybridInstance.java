package org.remora.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.remora.crash.hybrid.AgreedWords;
import org.remora.crash.hybrid.HybridBenOr;
import org.remora.crash.hybrid.HybridRules;
import org.remora.crash.hybrid.HybridSetup;
import org.remora.crash.hybrid.KnownValues;
import org.remora.crash.hybrid.PlainWords;
import org.remora.crash.hybrid.RegisterWords;
import org.remora.crash.hybrid.SwappedWords;
import org.remora.crash.internal.Bounds;
import org.remora.crash.internal.Instances;
import org.remora.memory.Coin;
import org.remora.memory.LegalChange;
import org.remora.memory.Machine;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.instances.JoinedInstances;

/**
 * Holds the parameters that all processes of one Hybrid Ben-Or instance share. This class is
 * immutable. It can define the instance's regions on a backend ({@link Machine}), and start the
 * algorithm at each process. There is one memory per process: memory q belongs to process q.
 *
 * <p>Every memory holds two regions, open only to its process and that process's neighbours. One
 * region has a register per process, for the bytes of that process's proposal. The other region
 * holds the {@link ConsensusObjects}.
 */
public final class HybridInstance {
  /** The default number of rounds for which the memories hold consensus objects. */
  public static final int ROUNDS_DEFAULT = 4_096;

  private final Instance instance;
  private final Neighbourhoods neighbourhoods;
  private final ConsensusObjects objects;
  private final HybridCoin coin;
  private final int rounds;
  private final boolean resends;

  private HybridInstance(
      Instance instance,
      Neighbourhoods neighbourhoods,
      ConsensusObjects objects,
      HybridCoin coin,
      int rounds,
      boolean resends) {
    this.instance = Objects.requireNonNull(instance);
    this.neighbourhoods = Objects.requireNonNull(neighbourhoods);
    this.objects = Objects.requireNonNull(objects);
    this.coin = Objects.requireNonNull(coin);
    this.rounds = rounds;
    this.resends = resends;
    for (int q = 1; q <= neighbourhoods.processes(); q++) {
      int members = neighbourhoods.size(q);
      long registers = 2L * rounds * objects.registers(members);
      if (rounds < 1 || registers > Integer.MAX_VALUE) {
        throw new IllegalArgumentException(
            "the number of rounds must be positive, and small enough that the registers for all"
                + " rounds fit in one region; got "
                + rounds
                + " rounds, for a memory that "
                + members
                + " processes share");
      }
    }
  }

  /** An instance over a graph, with compare-and-swap and a separate coin per process. */
  public static HybridInstance of(Instance instance, Neighbourhoods neighbourhoods) {
    return new HybridInstance(
        instance,
        neighbourhoods,
        ConsensusObjects.COMPARE_AND_SWAP,
        HybridCoin.LOCAL,
        ROUNDS_DEFAULT,
        false);
  }

  /** The faults that Hybrid Ben-Or tolerates on a complete graph, and its delays. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public static Bounds bounds() {
    return HybridBenOr.BOUNDS;
  }

  /** The number of this instance, its limit on proposals, and its timing. */
  public Instance instance() {
    return instance;
  }

  /**
   * This instance with other consensus objects.
   *
   * @throws IllegalArgumentException if no region has room for so many
   */
  public HybridInstance with(ConsensusObjects other) {
    return new HybridInstance(instance, neighbourhoods, other, coin, rounds, resends);
  }

  /** This instance with another coin. */
  public HybridInstance with(HybridCoin other) {
    return new HybridInstance(instance, neighbourhoods, objects, other, rounds, resends);
  }

  /**
   * This instance with consensus objects for {@code other} rounds; the default is {@value
   * #ROUNDS_DEFAULT}. A process without a decision after these rounds fails: its futures complete
   * exceptionally.
   *
   * @throws IllegalArgumentException if it is not positive, or no region has room for so many
   */
  public HybridInstance withRounds(int other) {
    return new HybridInstance(instance, neighbourhoods, objects, coin, other, resends);
  }

  /**
   * This instance for processes that may restart before they join it. The earlier run of such a
   * process may have taken messages of the instance. So every process asks the others when it
   * joins, and they repeat their votes or the decision. That costs one more broadcast per process,
   * and the answers. A process that then hears of a second decision throws on its event loop.
   */
  public HybridInstance withResending() {
    return new HybridInstance(instance, neighbourhoods, objects, coin, rounds, true);
  }

  /**
   * Defines the regions at every memory of a machine.
   *
   * @throws IllegalArgumentException unless it has as many processes and memories as the graph
   */
  public void define(Machine machine) {
    fits(machine.processes(), machine.memories());
    for (int q = 1; q <= machine.memories(); q++) {
      for (Region region : regions(q)) {
        machine.define(q, region);
      }
    }
  }

  /** The regions at one memory: the values, and the words of the consensus objects. */
  public List<Region> regions(int memory) {
    Permission permission =
        new Permission(ProcessSet.none(), ProcessSet.none(), neighbourhoods.set(memory));
    int registers = (int) (2L * rounds * objects.registers(neighbourhoods.size(memory)));
    return List.of(
        Region.of(
            Instances.region(instance),
            "values",
            neighbourhoods.processes(),
            instance.valueBytes(),
            permission,
            LegalChange.NEVER),
        Region.ofWords(
            Instances.secondRegion(instance), "objects", registers, permission, LegalChange.NEVER));
  }

  /**
   * Lets one process take part. The regions must be defined, and every process must take part with
   * an equal instance. A process that has {@linkplain ProcessContext#earlierRuns run before} only
   * learns the decision from the others.
   *
   * @throws IllegalArgumentException unless the machine has as many processes and memories as the
   *     graph
   * @throws IllegalStateException if this process has joined an instance of this number before
   */
  public Consensus join(ProcessContext process) {
    fits(process.processes(), process.memories());
    JoinedInstances.CRASH.add(process, instance.number());
    return joinUnder(HybridRules.KEPT, process);
  }

  /**
   * As {@link #join(ProcessContext)}, for a restarted process that has kept the decision of its
   * earlier run. The process tells the others, which may all have restarted too.
   *
   * @param decided must be the decision of this instance; another value breaks agreement
   */
  public Consensus rejoin(ProcessContext process, Value decided) {
    Instances.check(instance, decided);
    fits(process.processes(), process.memories());
    HybridBenOr part = new HybridBenOr(process, new Setup(), HybridRules.KEPT);
    part.recall(decided);
    part.start();
    return part;
  }

  /**
   * Defines the regions and lets every process take part.
   *
   * @return the consensus at processes 1, 2, …
   */
  public List<Consensus> install(Machine machine) {
    define(machine);
    List<Consensus> parts = new ArrayList<>();
    for (int p = 1; p <= machine.processes(); p++) {
      parts.add(join(machine.process(p)));
    }
    return parts;
  }

  /** For {@code remora-checking}: as {@link #join}, under other rules, and any number of times. */
  @SuppressWarnings("exports") // for remora-checking alone
  public Consensus joinUnder(HybridRules rules, ProcessContext process) {
    fits(process.processes(), process.memories());
    HybridBenOr part = new HybridBenOr(process, new Setup(), rules);
    part.start();
    return part;
  }

  private void fits(int processes, int memories) {
    int expected = neighbourhoods.processes();
    if (processes != expected || memories != expected) {
      throw new IllegalArgumentException(
          String.format(
              "the graph has %d nodes and needs one process and one memory for each,"
                  + " but there are %d processes and %d memories",
              expected, processes, memories));
    }
  }

  /** This instance, as the algorithm sees it. */
  private final class Setup implements HybridSetup {
    @Override
    public Instance instance() {
      return instance;
    }

    @Override
    public Neighbourhoods neighbourhoods() {
      return neighbourhoods;
    }

    @Override
    public int rounds() {
      return rounds;
    }

    @Override
    public boolean resends() {
      return resends;
    }

    @Override
    public int pick(KnownValues known, int round, Coin random) {
      return coin.pick(known, round, random);
    }

    @Override
    public Region values(int neighbour) {
      return regions(neighbour).get(0);
    }

    @Override
    public AgreedWords objects(
        ProcessContext process, Memory memory, HybridRules rules, Consumer<String> failed) {
      int neighbour = memory.number();
      Region region = regions(neighbour).get(1);
      Runnable refused =
          () ->
              failed.accept(
                  "memory "
                      + neighbour
                      + " refused an operation of process "
                      + process.self()
                      + ", although the graph gives that process access to it");
      if (!rules.usesConsensusObjects()) {
        return new PlainWords(memory, region);
      }
      return switch (objects) {
        case COMPARE_AND_SWAP ->
            new SwappedWords(
                memory,
                region,
                refused,
                () ->
                    failed.accept(
                        "memory "
                            + neighbour
                            + " has no compare-and-swap; use ConsensusObjects.REGISTERS"));
        case REGISTERS ->
            new RegisterWords(
                memory,
                region,
                neighbourhoods.size(neighbour),
                neighbourhoods.memberOf(neighbour, process.self()),
                process.coin(),
                refused,
                () ->
                    failed.accept(
                        "the processes that share a memory did not agree within the attempt limit"
                            + " of randomised consensus; use ConsensusObjects.COMPARE_AND_SWAP,"
                            + " which has no such limit"));
      };
    }
  }
}
