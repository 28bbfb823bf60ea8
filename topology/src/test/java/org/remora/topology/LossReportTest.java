package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.StringReader;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;
import org.remora.topology.bounds.SeedCertificate;
import org.remora.topology.bounds.SpectrumBounds;
import org.remora.topology.build.PolarityGraph;
import org.remora.topology.build.SmallGraphs;
import org.remora.topology.core.EdgeList;
import org.remora.topology.core.SeedStream;
import org.remora.topology.network.OutageReport;

/** The claims about lost machines, against trying every loss and every crash. */
@Slow
class LossReportTest {
  private static final Effort QUICK = Effort.standard().attack(1_000);

  private final Set<Certificate.Kind> useful = EnumSet.noneOf(Certificate.Kind.class);

  private static BitSet bits(long set) {
    return BitSet.valueOf(new long[] {set});
  }

  @Test
  void aNodeVotesWithALiveMemoryAndALiveProcessNearby() {
    CompactGraph ring = new CompactGraph(SmallGraphs.ring(5, 1));
    assertThat(LossReport.decides(ring, bits(0b10100), bits(0))).isTrue();
    assertThat(LossReport.decides(ring, bits(0b10101), bits(0))).isFalse();
    assertThat(LossReport.decides(ring, bits(0), bits(0b11110))).isTrue();
    assertThat(LossReport.decides(ring, bits(0b00010), bits(0b11100))).isFalse();
    assertThat(LossReport.decides(ring, bits(0b00100), bits(0b11110))).isTrue();
  }

  /** By the definition, for each number of lost machines: the further crashes, or −1. */
  private static int[] truth(CompactGraph graph) {
    int n = graph.nodes();
    int all = (1 << n) - 1;
    int[] reach = Graphs.reach(graph);
    int[] more = new int[n + 1];
    Arrays.fill(more, n);
    for (int lost = 0; lost <= all; lost++) {
      int m = Integer.bitCount(lost);
      int rest = all & ~lost;
      int live = rest;
      do {
        if (Integer.bitCount(reach[live] & rest) <= n / 2) {
          more[m] = Math.min(more[m], Integer.bitCount(rest & ~live) - 1);
        }
        live = (live - 1) & rest;
      } while (live != rest);
    }
    return more;
  }

  /** A plan that has only this certificate, so that no better one can hide a wrong bound. */
  private static Plan only(
      CompactGraph graph, Construction origin, SpectrumBounds bounds, Certificate one) {
    int n = graph.nodes();
    Assessment assessment =
        new Assessment(
            new Tolerance(one.tolerance(), one.kind(), n, n, n, OptionalInt.empty()),
            List.of(one),
            new Witness(),
            new Split(new int[0], new int[0]),
            Spectrum.of(graph, bounds));
    return new Plan(
        PlanRequest.numbered(n), graph, n, origin, assessment, null, null, QueuePairs.ANY);
  }

  private void assertSound(CompactGraph graph, Construction origin, boolean weights) {
    int[] truth = truth(graph);
    int most = LossReport.machinesSurvived(graph.nodes());
    assertThat(truth[most]).isNotNegative();
    assertThat(truth[most + 1]).isNegative();
    SpectrumBounds bounds = Assessment.spectrum(graph, Graphs.seed(1), 1);
    List<Certificate> certificates = new ArrayList<>(Assessment.simple(graph, origin));
    certificates.addAll(Assessment.spectral(graph, bounds));
    certificates.add(Certificate.sure(Certificate.Kind.EXACT, truth[0]));
    // Nothing but its tolerance is used of this kind, so the truth tests the bounds from that.
    certificates.add(Certificate.sure(Certificate.Kind.PAPER, truth[0]));
    if (weights && graph.isConnected()) {
      certificates.add(Assessment.weighted(graph));
    }
    List<Integer> losses = IntStream.rangeClosed(0, most).boxed().toList();
    for (Certificate one : certificates) {
      for (LossReport.Row row :
          LossReport.of(only(graph, origin, bounds, one), losses, List.of()).rows()) {
        int least =
            one.kind() == Certificate.Kind.EXACT ? truth[row.machines()] : most - row.machines();
        assertThat(row.crashes().tolerance())
            .as(() -> row + " of " + graph.toGraph())
            .isBetween(least, truth[row.machines()]);
        if (row.machines() > 0) {
          useful.add(row.crashes().kind());
        }
      }
    }
  }

  private void assertSoundOnAllGraphs(int n) {
    for (int edges = 0; edges < 1 << (n * (n - 1) / 2); edges++) {
      EdgeList list = new EdgeList(8);
      int bit = 0;
      for (int a = 0; a < n; a++) {
        for (int b = 0; b < a; b++) {
          if ((edges >> bit++ & 1) != 0) {
            list.add(a, b);
          }
        }
      }
      CompactGraph graph = CompactGraph.of(n, list);
      // Every graph can be numbered by ascending degree, so the others add nothing.
      if (IntStream.range(1, n).allMatch(v -> graph.degree(v - 1) <= graph.degree(v))) {
        assertSound(graph, Construction.GIVEN, false);
      }
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5, 6})
  void everyCertificateIsSoundOnAllSmallGraphs(int n) {
    assertSoundOnAllGraphs(n);
  }

  @Search
  @Test
  void everyCertificateIsSoundOnAllGraphsOfSevenNodes() {
    assertSoundOnAllGraphs(7);
  }

  @Search
  @Test
  void everyCertificateIsSoundAndUsefulOnLargerGraphs() {
    SeedStream chance = Graphs.chance(Seeds.SEED);
    for (int i = 0; i < 150; i++) {
      assertSound(
          Graphs.random(7 + chance.below(6), 20 + chance.below(70), chance),
          Construction.GIVEN,
          true);
    }
    for (int n = 10; n <= 13; n++) {
      assertSound(new CompactGraph(PolarityGraph.of(3, n)), new Construction.Polarity(3), true);
    }
    // These two need more nodes, and have tests of their own below.
    assertThat(EnumSet.complementOf(EnumSet.copyOf(useful)))
        .isSubsetOf(Certificate.Kind.SEED, Certificate.Kind.PAPER);
  }

  /** The bound by averaging needs more nodes than brute force allows; the exact search judges. */
  @Search
  @Nightly
  @Test
  void aToleranceAloneGivesSoundRows() {
    CompactGraph graph = new CompactGraph(PolarityGraph.of(7, 57));
    Certificate bare = Certificate.sure(Certificate.Kind.PAPER, 52);
    Plan plan = only(graph, Construction.GIVEN, SpectrumBounds.ofDegree(8), bare);
    List<LossReport.Row> rows = LossReport.of(plan, List.of(0, 1, 2), List.of()).rows();
    for (LossReport.Row row : rows) {
      assertThat(row.machines() + row.crashes().tolerance())
          .isLessThanOrEqualTo(
              ExactTolerance.lowerBound(graph, 29 - row.machines(), Long.MAX_VALUE));
    }
    // 7 survivors leave 22 nodes between the sets, and 7·14/22 > 4: so 50 may be down.
    assertThat(rows.get(1).crashes().tolerance()).isEqualTo(49);
  }

  /** Small graphs have no useful seed certificate, so the exact search judges it here. */
  @Search
  @Test
  void theSeedCertificateIsSoundBesideLostMachines() {
    int n = 48;
    Construction.RandomLayers origin = Graphs.layers(n, 8, 0, Seeds.SEED);
    CompactGraph graph = Graphs.regular(n, 16, Seeds.SEED);
    for (int k = 1; k <= n / 2; k++) {
      assertThat(Assessment.seedTolerance(graph, origin).applyAsInt(k))
          .isLessThanOrEqualTo(ExactTolerance.lowerBound(graph, k, Long.MAX_VALUE));
    }
    assertThat(new SeedCertificate(n, 8, 0).tolerance(n / 2 - 4, 0, 0)).isGreaterThan(n / 2);
  }

  @Search
  @Test
  void aSearchThatIsStoppedClaimsNoMoreThanAFinishedOne() {
    CompactGraph graph = Graphs.regular(56, 6, 1);
    assertThat(ExactTolerance.lowerBound(graph, 24, 1))
        .isLessThan(ExactTolerance.lowerBound(graph, 24, Long.MAX_VALUE));
  }

  @Test
  void zonesAgreeWithTryingThem() {
    SeedStream chance = Graphs.chance(Seeds.SEED);
    for (int i = 0; i < 30; i++) {
      int n = 6 + chance.below(4);
      CompactGraph graph = Graphs.random(n, 50, chance);
      Zones zones = Zones.of(IntStream.range(0, n).mapToObj(v -> "z" + chance.below(7)).toList());
      Effort effort = new Effort(n, (visited, below) -> true, 100, 0, line -> {});
      LossReport report =
          LossReport.of(
              Planner.audit(
                  PlanRequest.numbered(n), graph, zones, QueuePairs.ANY, Graphs.seed(1), effort));
      int fewestFatal = n;
      for (int set = 0; set < 1 << zones.names().size(); set++) {
        BitSet lost = new BitSet();
        for (int v = 0; v < n; v++) {
          lost.set(v, (set >> zones.zone(v) & 1) != 0);
        }
        if (!LossReport.decides(graph, lost, new BitSet())) {
          fewestFatal = Math.min(fewestFatal, Integer.bitCount(set));
        }
        for (LossReport.Row row : report.rows()) {
          for (int crashed = 0;
              row.zones() == Integer.bitCount(set) && set > 0 && crashed < 1 << n;
              crashed++) {
            if (Integer.bitCount(crashed) == row.crashes().tolerance()) {
              assertThat(LossReport.decides(graph, lost, bits(crashed))).as("%s", row).isTrue();
            }
          }
        }
      }
      assertThat(report.zones()).isEqualTo(fewestFatal - 1);
      OutageReport outages = OutageReport.ofZones(graph, zones);
      assertThat(outages.survived()).isEqualTo(Math.min(2, fewestFatal - 1));
      assertThat(outages.fatal()).hasSize(fewestFatal <= 2 ? fewestFatal : 0);
    }
  }

  @Search
  @Test
  void theVerifierRefutesEachNumberThatIsTooLarge() {
    Zones zones = Zones.of(IntStream.range(0, 20).mapToObj(v -> "z" + v % 5).toList());
    Plan bare =
        Planner.plan(
            PlanRequest.of(20, 6).withZones(zones).withSeed(Graphs.seed(1)).withEffort(QUICK));
    LossReport report = LossReport.of(bare, List.of(), List.of(1));
    Plan plan = bare.withLosses(report);
    StringWriter text = new StringWriter();
    PlanJson.write(plan, text);
    assertThat(PlanJson.read(new StringReader(text.toString()))).isEqualTo(plan);
    assertThat(refuted(plan)).isEmpty();

    Certificate proof = report.rows().get(0).crashes();
    Certificate more = Certificate.sure(proof.kind(), proof.tolerance() + 1);
    for (LossReport wrong :
        List.of(
            new LossReport(10, 2, List.of()),
            new LossReport(9, 3, List.of()),
            new LossReport(9, 2, List.of(new LossReport.Row(1, 4, more))),
            new LossReport(9, 2, List.of(new LossReport.Row(2, 4, proof))),
            new LossReport(9, 2, List.of(new LossReport.Row(9, 4, proof))),
            new LossReport(9, 2, List.of(new LossReport.Row(0, 10, proof))))) {
      assertThat(refuted(bare.withLosses(wrong))).as("%s", wrong).hasSize(1);
    }
    String forged = text.toString().replaceFirst("\"low\" : [^,]+", "\"low\" : 5.9");
    assertThat(refuted(PlanJson.read(new StringReader(forged))))
        .anyMatch(claim -> claim.startsWith("beside 1 lost zone"));
    assertThatThrownBy(() -> LossReport.of(bare, List.of(), List.of(3)))
        .hasMessageStartingWith("no plan survives the loss of any 3 of 5 zones");
  }

  private static List<String> refuted(Plan plan) {
    return PlanVerifier.verify(plan, Graphs.seed(2), QUICK).stream()
        .filter(check -> !check.confirmed())
        .map(PlanVerifier.Check::claim)
        .toList();
  }
}
