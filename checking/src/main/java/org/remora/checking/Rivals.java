package org.remora.checking;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.checking.crash.Mutation;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.memory.EarlierRuns;
import org.remora.memory.LegalChange;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.explore.Adversary;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Property;

/**
 * Small models (worlds) in which the explorer, a model checker, tries all executions of a consensus
 * algorithm. Every proposer considers itself the leader for ever, which is the worst case that the
 * leader detector (Ω) can cause. Process 1 proposes {@code v1}, process 2 proposes {@code v2}, and
 * so on. The processes that are not proposers only answer messages.
 */
public final class Rivals {
  /** The time-outs do not grow, since the explorer lets any timer expire at any time. */
  private static final Instance INSTANCE = new Instance(1, 64, new Instance.Timing(1, 1, 1, 1));

  private Rivals() {}

  /**
   * A world with two proposers, or with one if there is only one process.
   *
   * @param mutation a safety rule to break; null for none
   */
  public static Explorer explorer(
      CrashAlgorithm algorithm, int processes, int memories, @Nullable Mutation mutation) {
    return explorer(algorithm, processes, memories, Collections.emptySet(), mutation);
  }

  /**
   * A world in which some processes have crashed before the start. The two lowest live processes
   * propose. If process 1 has crashed, no process may skip phase 1.
   *
   * @param mutation a safety rule to break; null for none
   */
  @SuppressWarnings("FutureReturnValueIgnored") // its exceptions reach the program
  public static Explorer explorer(
      CrashAlgorithm algorithm,
      int processes,
      int memories,
      Set<Integer> crashed,
      @Nullable Mutation mutation) {
    List<Integer> proposers =
        IntStream.rangeClosed(1, processes)
            .filter(p -> !crashed.contains(p))
            .limit(2)
            .boxed()
            .toList();
    List<Region> regions = algorithm.region(INSTANCE, processes).stream().toList();
    List<Value> values = proposers.stream().map(Rivals::value).toList();
    List<Property> properties = new ArrayList<>();
    properties.add(Property.agreement());
    properties.add(Property.validity(values));
    values.forEach(value -> properties.add(Property.sometimesDecided(value)));
    for (Region region : regions) {
      if (region.legalChange() instanceof LegalChange.SoleWriterForOneself) {
        properties.add(Property.soleWriter(region, processes));
        if (memories > 0 && proposers.contains(2)) {
          properties.add(
              Property.sometimesAtMemory(
                  "process 2 acquired the write permission",
                  table -> table.permission(region.id()).mayWrite(2)));
        }
      }
    }
    return Explorer.of(
            processes,
            memories,
            (process, decide) -> {
              Consensus part = join(algorithm, process, proposers, mutation);
              if (proposers.contains(process.self())) {
                part.propose(proposal(process, proposers)).thenAccept(decide);
              }
            })
        .regions(regions)
        .adversary(Adversary.of(crashed.toArray(Integer[]::new)))
        .properties(properties)
        .memoriesAlike(memories > 1);
  }

  /** A restarted process proposes the value of its rival. */
  private static Value proposal(ProcessContext process, List<Integer> proposers) {
    int rival = proposers.get(proposers.size() - 1 - proposers.indexOf(process.self()));
    return value(process.earlierRuns() == EarlierRuns.NONE ? process.self() : rival);
  }

  private static Value value(int process) {
    return Value.of("v" + process);
  }

  private static Consensus join(
      CrashAlgorithm algorithm,
      ProcessContext process,
      List<Integer> proposers,
      @Nullable Mutation mutation) {
    Omega omega = new OwnLeader(proposers.contains(process.self()) ? process.self() : 0);
    return mutation == null
        ? algorithm.join(process, omega, INSTANCE)
        : mutation.join(algorithm, process, omega, INSTANCE);
  }

  /** An Ω that always names the same leader. */
  private record OwnLeader(int leader) implements Omega {
    @Override
    public void onChange(Runnable listener) {}
  }
}
