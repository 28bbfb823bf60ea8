package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.topology.bounds.Connectivity;
import org.remora.topology.core.EdgeList;
import org.remora.topology.core.SeedStream;

class ReinforcementTest {
  private static Plan audit(CompactGraph graph, @Nullable Zones zones) {
    return Planner.audit(
        PlanRequest.numbered(graph.nodes()),
        graph,
        zones,
        QueuePairs.ANY,
        Graphs.seed(1),
        Effort.standard().attack(20_000));
  }

  private static CompactGraph with(CompactGraph graph, List<int[]> links) {
    EdgeList edges = graph.edgeList();
    links.forEach(link -> edges.add(link[0], link[1]));
    return CompactGraph.of(graph.nodes(), edges);
  }

  private static List<int[]> links(Reinforcement reinforcement) {
    List<int[]> links = new ArrayList<>();
    for (PlanDiff.Link link : reinforcement.links()) {
      links.add(new int[] {Integer.parseInt(link.a()) - 1, Integer.parseInt(link.b()) - 1});
    }
    return links;
  }

  /** Whether so many new links can raise the tolerance, by trying all. */
  private static boolean canRaise(CompactGraph graph, int tolerance, int count, int from) {
    if (Graphs.tolerance(graph) > tolerance) {
      return true;
    }
    int n = graph.nodes();
    for (int pair = from; pair < n * n && count > 0; pair++) {
      if (pair / n < pair % n
          && !graph.hasEdge(pair / n, pair % n)
          && canRaise(
              with(graph, List.of(new int[] {pair / n, pair % n})),
              tolerance,
              count - 1,
              pair + 1)) {
        return true;
      }
    }
    return false;
  }

  @Test
  void theFewestLinksOfSmallGraphsAreTheFewest() {
    SeedStream chance = Graphs.chance(71);
    int found = 0;
    for (int i = 0; i < 40; i++) {
      CompactGraph graph = Graphs.random(4 + chance.below(4), 20 + chance.below(40), chance);
      int tolerance = Graphs.tolerance(graph);
      Reinforcement more = Reinforcement.of(audit(graph, null));
      if (tolerance == graph.nodes() - 1) {
        assertThat(more).isNull();
        continue;
      }
      assertThat(more).as("graph %d of seed 71", i).isNotNull();
      assertThat(Graphs.tolerance(with(graph, links(more)))).isGreaterThan(tolerance);
      assertThat(more.tolerance()).isEqualTo(tolerance + 1);
      if (more.fewest()) {
        found++;
        assertThat(canRaise(graph, tolerance, more.links().size() - 1, 0))
            .as("graph %d of seed 71", i)
            .isFalse();
      }
    }
    assertThat(found).isGreaterThan(20);
  }

  @Test
  void linksThatAreFoundGreedilyAreEnough() {
    CompactGraph graph = Graphs.regular(24, 4, 5);
    Plan plan = audit(graph, null);
    Reinforcement more = Reinforcement.of(plan);
    assertThat(more).isNotNull();
    assertThat(ExactTolerance.of(with(graph, links(more))).lower())
        .isGreaterThanOrEqualTo(more.tolerance())
        .isGreaterThan(plan.tolerance().certified());
  }

  @Test
  void aLineBecomesARingAndPartsAreJoined() {
    int n = 150;
    EdgeList line = new EdgeList(n);
    EdgeList parts = new EdgeList(n);
    List<String> zones = new ArrayList<>();
    for (int v = 0; v < n; v++) {
      if (v > 0) {
        line.add(v - 1, v);
      }
      if (v % 50 > 0) {
        parts.add(v - 1, v);
      }
      zones.add(v < 75 ? "a" : "b");
    }
    Reinforcement ring = Reinforcement.of(audit(CompactGraph.of(n, line), null));
    assertThat(ring).isNotNull();
    assertThat(ring.links()).containsExactly(new PlanDiff.Link("1", "150"));
    assertThat(ring.certifiedBy()).isEqualTo(Certificate.Kind.CONNECTIVITY);

    Zones zoned = Zones.of(zones);
    CompactGraph three = CompactGraph.of(n, parts);
    Plan plan = audit(three, zoned);
    Reinforcement joined = Reinforcement.of(plan);
    assertThat(joined).isNotNull();
    assertThat(joined.links()).hasSize(2);
    assertThat(Connectivity.tolerance(with(three, links(joined)))).isEqualTo(joined.tolerance());
    for (int[] link : links(joined)) {
      assertThat(zoned.zone(link[0])).isNotEqualTo(zoned.zone(link[1]));
    }
  }
}
