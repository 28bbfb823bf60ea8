package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;
import org.remora.topology.core.SeedStream;

/** Degree that the other zones cannot take is used inside a zone. */
class UnevenZonesTest {
  private static final Effort QUICK =
      new Effort(40, (visited, below) -> true, 5_000, 0, line -> {});

  private static PlanRequest request(int n, int degree) {
    return PlanRequest.of(n, degree).withSeed(Graphs.seed(n)).withEffort(QUICK);
  }

  private static Plan plan(int degree, int... sizes) {
    List<String> zones = new ArrayList<>();
    for (int z = 0; z < sizes.length; z++) {
      zones.addAll(Collections.nCopies(sizes[z], "z" + z));
    }
    return verified(Planner.plan(request(zones.size(), degree).withZones(Zones.of(zones))));
  }

  private static Plan verified(Plan plan) {
    assertThat(PlanVerifier.verify(plan, Graphs.seed(99), QUICK))
        .allMatch(PlanVerifier.Check::confirmed);
    return plan;
  }

  private static ZoneReport report(Plan plan) {
    return Objects.requireNonNull(plan.zoneReport());
  }

  @Search
  @ParameterizedTest
  @CsvSource({"18, 2, 4", "36, 3, 4", "290, 10, 8"})
  @Slow
  void oneLargeZoneCostsNoCrash(int large, int small, int degree) {
    Plan plan = plan(degree, large, small);
    int without = Planner.plan(request(large + small, degree)).tolerance().certified();
    assertThat(plan.tolerance().certified()).isGreaterThanOrEqualTo(without);
    assertThat(report(plan).innerEdges()).isPositive();
  }

  @Test
  void theSmallZoneSpendsItsLinksOnTheLargeOne() {
    Plan plan = plan(4, 20, 4);
    assertThat(plan.graph().edges() - report(plan).innerEdges()).isEqualTo(4 * 4);
    assertThat(report(plan).lossesSurvived()).isOne();
  }

  @Search
  @Test
  void noLinkStaysInsideAZoneWhileTheOthersCanTakeIt() {
    Plan plan = plan(6, 70, 65, 65);
    assertThat(plan.graph().edges()).isEqualTo(200 * 6 / 2);
    assertThat(report(plan).innerEdges()).isZero();
  }

  @Search
  @ParameterizedTest
  @CsvSource({"18, 2, 4", "290, 10, 8", "170, 130, 8"})
  @Slow
  void theLargeZoneGrowsAndShrinks(int large, int small, int degree) {
    Plan before = plan(degree, large, small);
    List<String> added = List.of("x", "y");
    Plan grown =
        verified(PlanChange.grow(before, added, List.of("z0", "z0"), Graphs.seed(3), QUICK));
    assertThat(grown.graph().degree(large + small)).isEqualTo(degree);
    assertThat(grown.tolerance().certified()).isGreaterThan(before.tolerance().certified() - 3);
    assertThat(PlanDiff.between(before, grown).linksRemoved()).hasSizeLessThanOrEqualTo(2 * degree);
    verified(PlanChange.shrink(grown, List.of("1", "x"), Graphs.seed(4), QUICK));
  }

  @Search
  @Test
  @Slow
  void anyZonesUseTheirDegreeAndClaimOnlyWhatHolds() {
    SeedStream chance = Graphs.chance(57);
    for (int i = 0; i < 25; i++) {
      int degree = 2 + chance.below(3);
      Plan plan = plan(degree, 3 + chance.below(7), 1 + chance.below(3), 1 + chance.below(2));
      CompactGraph graph = plan.graph();
      for (Certificate certificate : plan.assessment().certificates()) {
        assertThat(certificate.tolerance()).isLessThanOrEqualTo(Graphs.tolerance(graph));
      }
      // A dense graph survives all crashes but one with fewer links.
      for (int a = 0; a < graph.nodes() && degree < graph.nodes() / 2; a++) {
        for (int b = 0; b < a; b++) {
          boolean room = graph.degree(a) < degree && graph.degree(b) < degree;
          assertThat(room && !graph.hasEdge(a, b))
              .as("plan %d, nodes %d and %d", i, a, b)
              .isFalse();
        }
      }
    }
  }
}
