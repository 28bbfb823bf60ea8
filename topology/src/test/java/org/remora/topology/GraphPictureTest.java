package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.topology.build.SmallGraphs;
import org.remora.topology.picture.GraphPicture;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;

class GraphPictureTest {
  /** A ring that survives ⌈n/2⌉ + 1 crashes, without the work of an assessment. */
  private static Plan ring(int n, IntFunction<String> name, @Nullable IntFunction<String> zone) {
    CompactGraph graph = new CompactGraph(SmallGraphs.ring(n, 1));
    int f = (n + 1) / 2 + 1;
    Assessment assessment =
        new Assessment(
            new Tolerance(f, Certificate.Kind.CONNECTIVITY, f + 1, n, n, OptionalInt.empty()),
            Assessment.simple(graph, Construction.GIVEN),
            new Witness(IntStream.range(0, n - f - 1).toArray()),
            new Split(new int[0], new int[0]),
            new Spectrum(0, 4, "degree", Double.NEGATIVE_INFINITY, 2));
    Zones zones = zone == null ? null : Zones.of(IntStream.range(0, n).mapToObj(zone).toList());
    List<String> labels = IntStream.range(0, n).mapToObj(name).toList();
    return new Plan(labels, graph, 2, Construction.GIVEN, assessment, zones, null, QueuePairs.ANY);
  }

  private static Document parse(String svg) throws Exception {
    return DocumentBuilderFactory.newInstance()
        .newDocumentBuilder()
        .parse(new ByteArrayInputStream(svg.getBytes(StandardCharsets.UTF_8)));
  }

  private static List<String> texts(String svg) throws Exception {
    NodeList texts = parse(svg).getElementsByTagName("text");
    return IntStream.range(0, texts.getLength())
        .mapToObj(i -> texts.item(i).getTextContent())
        .toList();
  }

  @Test
  void theMatrixCountsTheLinksBetweenRacksBelowBothNumbers() throws Exception {
    Plan plan = ring(500, v -> "n" + v, v -> v < 200 ? "a" : v < 400 ? "b" : "c");
    Reinforcement more =
        new Reinforcement(
            List.of(new PlanDiff.Link("n1", "n300")), 252, Certificate.Kind.EXACT, false);
    assertThat(texts(GraphPicture.svg(plan, more)))
        .startsWith(
            "Any 251 of 500 processes may crash while their memories live",
            "Any 249 of 500 machines may be lost whole, or any 1 of 3 zones",
            "1 machine lost: any 249 more processes may crash")
        .contains("1 zone (up to 200 machines) lost: any 49 more processes may crash", "n1 – n300")
        .containsSequence("Links between zones", "199", "1", "1", "1", "199", "1", "1", "1", "99")
        .contains(
            "surviving nodes: 248 (they cannot reach consensus)",
            "crashed nodes with a surviving neighbour: 2");
  }

  @Test
  void largePlansHaveRowsOfSeveralNodesOrZones() throws Exception {
    assertThat(texts(GraphPicture.svg(ring(5_000, v -> "n" + v, null))))
        .contains("Links between groups of 250 nodes", "n0 – n249", "n4750 – n4999")
        .hasSizeLessThan(500);
    assertThat(texts(GraphPicture.svg(ring(5_000, v -> "n" + v, v -> "r" + v / 5))))
        .contains("Links between groups of 50 zones", "r0 – r49")
        .hasSizeLessThan(500);
  }

  @ParameterizedTest
  @ValueSource(ints = {12, 101})
  void namesStayText(int n) throws Exception {
    List<String> zones = List.of("<script>&]]>", "a\u0000\u202E\uD800b", "😀".repeat(40) + "7");
    String svg = GraphPicture.svg(ring(n, v -> "</text>\"" + v, v -> zones.get(v % 3)));
    assertThat(parse(svg).getElementsByTagName("script").getLength()).isZero();
    assertThat(texts(svg))
        .contains(
            "<script>&]]>", "a\uFFFD\uFFFD\uFFFDb", "😀".repeat(12) + "…" + "😀".repeat(10) + "7");
  }
}
