package org.remora.tests.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.plan.GraphOption;
import org.remora.checking.Execution;
import org.remora.crash.ConsensusObjects;
import org.remora.crash.HybridCoin;
import org.remora.crash.HybridInstance;
import org.remora.crash.Instance;
import org.remora.crash.Neighbourhoods;
import org.remora.group.sparse.Deployment;
import org.remora.memory.Clock;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;
import org.remora.topology.CompactGraph;
import org.remora.topology.LossReport;

/**
 * Hybrid Ben-Or ends exactly when the planner says so, if machines are lost and processes crash.
 */
@Slow
class HybridBenOrLossesTest {
  private final SplittableRandom random = new SplittableRandom(Seeds.SEED);

  /**
   * Every graph, connected or not, with every way to lose machines and to crash processes. The
   * numbers are pinned, so that a loss of coverage fails the test.
   */
  @ParameterizedTest
  @CsvSource({"1, 1, 1", "2, 2, 4", "3, 4, 48", "4, 11, 309"})
  void smallGraphs(int nodes, int graphs, int deciding) {
    List<SmallGraph> all = SmallGraph.all(nodes);
    assertThat(all).hasSize(graphs);
    int decided = 0;
    for (SmallGraph small : all) {
      CompactGraph graph = small.compact();
      for (int lost = 0; lost < 1 << nodes; lost++) {
        for (int crashed = 0; crashed < 1 << nodes; crashed++) {
          if ((lost & crashed) == 0) {
            decided += endsAsPlanned(graph, bits(lost), bits(crashed)) ? 1 : 0;
          }
        }
      }
    }
    assertThat(decided).isEqualTo(deciding);
  }

  @Search
  @Test
  void graphsOfFive() {
    smallGraphs(5, 34, 4433);
  }

  @Search
  @Nightly
  @Test
  void graphsOfSix() {
    smallGraphs(6, 156, 52318);
  }

  private static BitSet bits(int set) {
    return BitSet.valueOf(new long[] {set});
  }

  private boolean endsAsPlanned(CompactGraph graph, BitSet lost, BitSet crashed) {
    boolean planned = LossReport.decides(graph, lost, crashed);
    List<String> proposals = new ArrayList<>();
    IntStream.range(0, graph.nodes()).forEach(node -> proposals.add("v" + random.nextInt(3)));
    Execution atOnce = run(graph, lost, crashed, proposals, ConsensusObjects.COMPARE_AND_SWAP, 1);
    assertThat(atOnce.decisions().isEmpty())
        .as("%s %s %s", graph, lost, crashed)
        .isNotEqualTo(planned);
    if (!planned) {
      boolean nobody = lost.cardinality() + crashed.cardinality() == graph.nodes();
      assertThat(atOnce.end()).isEqualTo(nobody ? SimWorld.End.DONE : SimWorld.End.QUIESCENT);
      return false;
    }
    assertThat(atOnce.violation()).as("%s %s %s", graph, lost, crashed).isEmpty();
    // The same faults in the middle of the rounds.
    ConsensusObjects objects = List.of(ConsensusObjects.values()).get(random.nextInt(2));
    Execution later = run(graph, lost, crashed, proposals, objects, 20 * Clock.DELAY_NANOS);
    assertThat(later.violation()).as("%s %s %s", graph, lost, crashed).isEmpty();
    return true;
  }

  /** A planned graph of 1,000 nodes at degree 16. Half of the machines are one too many. */
  @Search
  @ParameterizedTest
  @CsvSource({"499, 0, true", "0, 900, true", "300, 550, true", "500, 0, false"})
  void aThousandNodes(int machines, int processes, boolean decides) {
    CompactGraph graph = GraphOption.planned(1_000, 16).graph();
    List<Integer> order = new ArrayList<>(IntStream.range(0, 1_000).boxed().toList());
    Collections.shuffle(order, new Random(Seeds.SEED));
    BitSet lost = new BitSet();
    BitSet crashed = new BitSet();
    order.subList(0, machines).forEach(lost::set);
    order.subList(machines, machines + processes).forEach(crashed::set);
    assertThat(LossReport.decides(graph, lost, crashed)).isEqualTo(decides);

    List<String> proposals = order.stream().map(node -> "v" + node % 2).toList();
    Execution run = run(graph, lost, crashed, proposals, ConsensusObjects.COMPARE_AND_SWAP, 1);
    assertThat(run.agreement() && run.validity()).isTrue();
    assertThat(run.decisions()).hasSize(decides ? 1_000 - machines - processes : 0);
  }

  /** Each fault happens at a random time below {@code nanos}. */
  private Execution run(
      CompactGraph compact,
      BitSet lost,
      BitSet crashed,
      List<String> proposals,
      ConsensusObjects objects,
      long nanos) {
    List<Fault> faults = new ArrayList<>();
    for (int node = 0; node < compact.nodes(); node++) {
      if (lost.get(node)) {
        faults.add(new Fault.MemoryCrash(node + 1, random.nextLong(nanos)));
      }
      if (lost.get(node) || crashed.get(node)) {
        faults.add(new Fault.ProcessCrash(node + 1, random.nextLong(nanos)));
      }
    }
    Neighbourhoods graph = Deployment.neighbourhoods(compact);
    return HybridRuns.of(
        graph,
        HybridInstance.of(Instance.of(1), graph)
            .with(objects)
            .with(HybridCoin.shared(random.nextLong())),
        Plan.of(graph.processes(), graph.processes(), random.nextInt(1_000_000))
            .withFlights(nanos == 1 ? Flights.ONE_DELAY : Flights.UNIFORM)
            .withFaults(faults),
        proposals,
        100_000_000);
  }
}
