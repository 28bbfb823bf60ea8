package org.remora.topology;

import java.io.Reader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import org.remora.topology.io.JsonTree;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultPrettyPrinter;

/**
 * Reads and writes a {@link Plan} as JSON, with the schema {@value #SCHEMA}. A plan is a graph of
 * shared-memory links, with proofs of how many crashes consensus survives on that graph. Nodes are
 * numbered from 1; the links are stored in one flat list, with two node numbers per link. The
 * fields are described in docs/topology/plan-files.md.
 */
public final class PlanJson {
  /** The version of the schema that is written and read. */
  public static final String SCHEMA = "remora-plan/1";

  private static final JsonFactory JSON = new JsonFactory();

  private static final ObjectWriteContext PRETTY =
      new ObjectWriteContext.Base() {
        @Override
        public PrettyPrinter getPrettyPrinter() {
          return new DefaultPrettyPrinter();
        }
      };

  private PlanJson() {}

  /**
   * Writes a plan, links and all, and closes the writer.
   *
   * @throws UncheckedIOException if writing fails
   */
  public static void write(Plan plan, Writer out) {
    try (JsonGenerator json = JSON.createGenerator(PRETTY, out)) {
      json.writeStartObject();
      writeSummary(plan, json);
      writeGraph(plan, json);
      json.writeEndObject();
    } catch (JacksonIOException e) {
      throw new UncheckedIOException(e.getCause());
    }
  }

  /**
   * Writes the fields that describe a plan, without its links and sets of nodes, into an object
   * that is open already.
   */
  public static void writeSummary(Plan plan, JsonGenerator json) {
    Tolerance tolerance = plan.tolerance();
    Spectrum spectrum = plan.assessment().spectrum();
    json.writeStringProperty("schema", SCHEMA);
    json.writeNumberProperty("nodes", plan.graph().nodes());
    json.writeNumberProperty("degree", plan.degree());
    json.writeNumberProperty("edges", plan.graph().edges());
    json.writeNumberProperty("lambda", spectrum.lambda());
    json.writeObjectPropertyStart("spectrum");
    json.writeNumberProperty("low", spectrum.low());
    json.writeNumberProperty("high", spectrum.high());
    json.writeStringProperty("method", spectrum.method());
    writeLog2(json, spectrum.failureLog2());
    json.writeEndObject();
    json.writeObjectPropertyStart("tolerance");
    json.writeNumberProperty("certified", tolerance.certified());
    json.writeStringProperty("certifiedBy", tolerance.certifiedBy().text());
    json.writeNumberProperty("refuted", tolerance.refuted());
    json.writeNumberProperty("impossible", tolerance.impossible());
    json.writeNumberProperty("universal", tolerance.universal());
    if (tolerance.exact().isPresent()) {
      json.writeNumberProperty("exact", tolerance.exact().getAsInt());
    } else {
      json.writeNullProperty("exact");
    }
    json.writeEndObject();
    json.writeArrayPropertyStart("certificates");
    for (Certificate certificate : plan.assessment().certificates()) {
      json.writeStartObject();
      json.writeStringProperty("kind", certificate.kind().text());
      json.writeNumberProperty("tolerance", certificate.tolerance());
      writeLog2(json, certificate.failureLog2());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeObjectPropertyStart("construction");
    writeConstruction(plan.construction(), json);
    json.writeEndObject();
    json.writeObjectPropertyStart("queuePairs");
    json.writeNumberProperty("perLink", plan.queuePairs().perLink());
    json.writeNumberProperty("budget", plan.queuePairs().budget());
    json.writeNumberProperty("needed", plan.queuePairs().needed(plan.graph()));
    json.writeBooleanProperty("linksOnly", plan.queuePairs().linksOnly());
    json.writeEndObject();
    json.writeNumberProperty("messageConnections", plan.messageConnections());
    ZoneReport report = plan.zoneReport();
    if (report != null) {
      json.writeObjectPropertyStart("zoneReport");
      json.writeNumberProperty("innerEdges", report.innerEdges());
      json.writeNumberProperty("neighboursInOneZoneMax", report.neighboursInOneZoneMax());
      json.writeNumberProperty("neighboursInOneZoneIdeal", report.neighboursInOneZoneIdeal());
      json.writeNumberProperty("lossesSurvived", report.lossesSurvived());
      json.writeNumberProperty("lossesFatal", report.lossesFatal());
      json.writeEndObject();
    }
    LossReport losses = plan.losses();
    if (losses != null) {
      writeLosses(losses, json);
    }
  }

  /** Writes the field {@code losses} into an object that is open already. */
  public static void writeLosses(LossReport losses, JsonGenerator json) {
    json.writeObjectPropertyStart("losses");
    json.writeNumberProperty("machines", losses.machines());
    json.writeNumberProperty("zones", losses.zones());
    json.writeArrayPropertyStart("rows");
    for (LossReport.Row row : losses.rows()) {
      json.writeStartObject();
      json.writeNumberProperty("zones", row.zones());
      json.writeNumberProperty("machines", row.machines());
      json.writeNumberProperty("moreCrashes", row.crashes().tolerance());
      json.writeStringProperty("certifiedBy", row.crashes().kind().text());
      writeLog2(json, row.crashes().failureLog2());
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static void writeLog2(JsonGenerator json, double log2) {
    if (log2 == Double.NEGATIVE_INFINITY) {
      json.writeNullProperty("failureLog2");
    } else {
      json.writeNumberProperty("failureLog2", log2);
    }
  }

  private static void writeConstruction(Construction construction, JsonGenerator json) {
    if (construction instanceof Construction.RandomLayers layers) {
      json.writeStringProperty("family", "random-layers");
      json.writeStringProperty("generator", Construction.RandomLayers.GENERATOR);
      json.writeStringProperty("seed", layers.seed().hex());
      json.writeNumberProperty("initialNodes", layers.initialNodes());
      json.writeNumberProperty("permutations", layers.permutations());
      json.writeNumberProperty("matchings", layers.matchings());
      writeNumbers(json, "choices", layers.choices().stream().mapToInt(c -> c).toArray(), 0);
      json.writeArrayPropertyStart("changes");
      for (Construction.Change change : layers.changes()) {
        json.writeStartObject();
        if (change instanceof Construction.Grow grow) {
          json.writeNumberProperty("grow", grow.count());
          json.writeStringProperty("seed", grow.seed().hex());
        } else if (change instanceof Construction.Shrink shrink) {
          writeNumbers(json, "shrink", shrink.nodes().stream().mapToInt(v -> v).toArray(), 1);
        }
        json.writeEndObject();
      }
      json.writeEndArray();
    } else if (construction instanceof Construction.Polarity polarity) {
      json.writeStringProperty("family", "polarity");
      json.writeNumberProperty("order", polarity.order());
    } else {
      json.writeStringProperty("family", "other");
      json.writeStringProperty("name", construction.name());
    }
  }

  private static void writeGraph(Plan plan, JsonGenerator json) {
    if (!plan.labels().equals(PlanRequest.numbered(plan.graph().nodes()))) {
      writeTexts(json, "labels", plan.labels());
    }
    Zones zones = plan.zones();
    if (zones != null) {
      writeTexts(json, "zones", zones.perNode());
    }
    writeNumbers(json, "witness", plan.assessment().witness().survivors(), 1);
    json.writeObjectPropertyStart("split");
    writeNumbers(json, "left", plan.assessment().split().left(), 1);
    writeNumbers(json, "right", plan.assessment().split().right(), 1);
    json.writeEndObject();
    CompactGraph graph = plan.graph();
    json.writeArrayPropertyStart("links");
    for (int v = 0; v < graph.nodes(); v++) {
      for (int i = 0; i < graph.degree(v); i++) {
        int u = graph.neighbour(v, i);
        if (v < u) {
          json.writeNumber(v + 1);
          json.writeNumber(u + 1);
        }
      }
    }
    json.writeEndArray();
  }

  private static void writeTexts(JsonGenerator json, String name, List<String> texts) {
    json.writeName(name);
    json.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }

  private static void writeNumbers(JsonGenerator json, String name, int[] numbers, int base) {
    json.writeArrayPropertyStart(name);
    for (int number : numbers) {
      json.writeNumber(number + base);
    }
    json.writeEndArray();
  }

  /**
   * Reads a plan. Its claims are not checked here: see {@link PlanVerifier}.
   *
   * @throws BadGraphException with a one-line message if it is not a plan
   * @throws UncheckedIOException if reading fails
   */
  public static Plan read(Reader in) {
    return plan(tree(in));
  }

  /** Reads one JSON object of any kind. */
  static JsonTree tree(Reader in) {
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), in)) {
      return JsonTree.read(parser);
    } catch (JacksonIOException e) {
      throw new UncheckedIOException(e.getCause());
    } catch (JacksonException e) {
      String line = e.getLocation() == null ? "" : "line " + e.getLocation().getLineNr() + ": ";
      throw new BadGraphException(line + e.getOriginalMessage(), e);
    }
  }

  static Plan plan(JsonTree tree) {
    if (!tree.text("schema").equals(SCHEMA)) {
      throw new BadGraphException("plan file: 'schema' must be " + SCHEMA);
    }
    int nodes = tree.whole("nodes");
    if (nodes < 3 || nodes > PlanRequest.NODES_MAX) {
      throw new BadGraphException("plan file: 'nodes' must be 3 to " + PlanRequest.NODES_MAX);
    }
    CompactGraph graph = graph(tree, nodes);
    if (tree.whole("edges") != graph.edges()) {
      throw new BadGraphException(
          "plan file: the count in 'edges' differs from the number of links listed");
    }
    List<String> labels = tree.has("labels") ? tree.texts("labels") : PlanRequest.numbered(nodes);
    Zones zones = tree.has("zones") ? Zones.of(tree.texts("zones")) : null;
    JsonTree queuePairs = tree.object("queuePairs");
    // Plan files of earlier releases lack the field. Users keep them anywhere, out of a migration's
    // reach.
    boolean linksOnly = !"false".equals(queuePairs.scalar("linksOnly"));
    return new Plan(
        labels,
        graph,
        tree.whole("degree"),
        construction(tree.object("construction")),
        assessment(tree),
        zones,
        zones == null ? null : zoneReport(tree.object("zoneReport")),
        new QueuePairs(queuePairs.whole("perLink"), queuePairs.whole("budget"), linksOnly),
        tree.has("losses") ? losses(tree.object("losses")) : null);
  }

  private static LossReport losses(JsonTree tree) {
    List<LossReport.Row> rows = new ArrayList<>();
    for (JsonTree row : tree.objects("rows")) {
      Certificate crashes = certificate(row, "certifiedBy", "moreCrashes");
      rows.add(new LossReport.Row(row.whole("zones"), row.whole("machines"), crashes));
    }
    return new LossReport(tree.whole("machines"), tree.whole("zones"), rows);
  }

  private static Certificate certificate(JsonTree tree, String kind, String tolerance) {
    return new Certificate(
        Certificate.Kind.of(tree.text(kind)), tree.whole(tolerance), tree.log2("failureLog2"));
  }

  private static CompactGraph graph(JsonTree tree, int nodes) {
    int[] ends = tree.wholes("links", 1);
    if (ends.length % 2 != 0) {
      throw new BadGraphException("plan file: 'links' must have two node numbers for each link");
    }
    int[] from = new int[ends.length / 2];
    int[] to = new int[ends.length / 2];
    for (int i = 0; i < from.length; i++) {
      from[i] = ends[2 * i];
      to[i] = ends[2 * i + 1];
    }
    return CompactGraph.ofEdges(nodes, from, to);
  }

  private static Assessment assessment(JsonTree tree) {
    JsonTree tolerance = tree.object("tolerance");
    JsonTree spectrum = tree.object("spectrum");
    JsonTree split = tree.object("split");
    List<Certificate> certificates = new ArrayList<>();
    for (JsonTree certificate : tree.objects("certificates")) {
      certificates.add(certificate(certificate, "kind", "tolerance"));
    }
    return new Assessment(
        new Tolerance(
            tolerance.whole("certified"),
            Certificate.Kind.of(tolerance.text("certifiedBy")),
            tolerance.whole("refuted"),
            tolerance.whole("impossible"),
            tolerance.whole("universal"),
            tolerance.has("exact")
                ? OptionalInt.of(tolerance.whole("exact"))
                : OptionalInt.empty()),
        certificates,
        new Witness(tree.wholes("witness", 1)),
        new Split(split.wholes("left", 1), split.wholes("right", 1)),
        new Spectrum(
            spectrum.real("low"),
            spectrum.real("high"),
            spectrum.text("method"),
            spectrum.log2("failureLog2"),
            tree.real("lambda")));
  }

  private static Construction construction(JsonTree tree) {
    String family = tree.text("family");
    if (family.equals("polarity")) {
      return new Construction.Polarity(tree.whole("order"));
    }
    if (!family.equals("random-layers")) {
      return new Construction.Other(tree.text("name"));
    }
    if (!tree.text("generator").equals(Construction.RandomLayers.GENERATOR)) {
      throw new BadGraphException("plan file: unknown generator " + tree.text("generator"));
    }
    List<Construction.Change> changes =
        tree.objects("changes").stream().map(PlanJson::change).toList();
    return new Construction.RandomLayers(
        new Seed(tree.text("seed")),
        tree.whole("initialNodes"),
        tree.whole("permutations"),
        tree.whole("matchings"),
        boxed(tree.wholes("choices", 0)),
        changes);
  }

  private static Construction.Change change(JsonTree tree) {
    return tree.has("grow")
        ? new Construction.Grow(tree.whole("grow"), new Seed(tree.text("seed")))
        : new Construction.Shrink(boxed(tree.wholes("shrink", 1)));
  }

  private static List<Integer> boxed(int[] numbers) {
    return Arrays.stream(numbers).boxed().toList();
  }

  private static @Nullable ZoneReport zoneReport(JsonTree tree) {
    return new ZoneReport(
        tree.whole("innerEdges"),
        tree.whole("neighboursInOneZoneMax"),
        tree.whole("neighboursInOneZoneIdeal"),
        tree.whole("lossesSurvived"),
        tree.whole("lossesFatal"));
  }
}
