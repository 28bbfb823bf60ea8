package org.remora.apps.plan;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.JsonArrays;
import org.remora.group.sparse.SparseCluster;
import org.remora.topology.Certificate;
import org.remora.topology.LossReport;
import org.remora.topology.Plan;
import org.remora.topology.PlanDiff;
import org.remora.topology.Reinforcement;
import org.remora.topology.Spectrum;
import org.remora.topology.Tolerance;
import org.remora.topology.ZoneReport;
import org.remora.topology.Zones;
import org.remora.topology.network.OutageReport;
import tools.jackson.core.JsonGenerator;

/**
 * Writes the report of the command {@code remora plan}, as text and as JSON. The report says how
 * many nodes may crash without stopping consensus, if nodes share memory as planned.
 */
final class PlanText {
  /** The number of names that are printed. Further ones are only counted. */
  private static final int NAMES_MAX = 12;

  /** The JSON report names the survivors of plans up to this size; a plan file has them always. */
  private static final int NAMED_NODES_MAX = 1_000;

  private PlanText() {}

  /** Extra content that a command adds to the report on a plan. */
  interface Extra {
    /** Prints lines of text before the report. */
    default void print(PrintWriter out) {}

    /** Prints lines of text after those on zones. */
    default void printAfterZones(PrintWriter out) {}

    /** Writes fields into the open object. */
    void write(JsonGenerator json) throws IOException;
  }

  static void print(
      PrintWriter out,
      Plan plan,
      @Nullable Reinforcement reinforcement,
      @Nullable Extra extra,
      double seconds) {
    Tolerance t = plan.tolerance();
    int n = plan.graph().nodes();
    line(
        out,
        "%d nodes and %s; the most links at one node: %d",
        n,
        count(plan.graph().edges(), "link"),
        plan.graph().maxDegree());
    line(out, "built as   %s", plan.construction().name());
    if (t.exact().isPresent()) {
      line(
          out,
          "survives   any %s of processes whose memories live, exactly",
          crashes(t.exact().getAsInt()));
    } else {
      line(
          out,
          "survives   any %s of processes whose memories live (%.1f%% of the nodes), as proved by"
              + " the method '%s'%s",
          crashes(t.certified()),
          100.0 * t.certified() / n,
          t.certifiedBy().text(),
          chance(plan, t.certifiedBy()));
    }
    LossReport losses = plan.losses();
    if (losses != null) {
      printLosses(out, plan, losses);
    }
    worst(out, plan);
    if (reinforcement != null) {
      more(out, reinforcement);
    }
    if (t.impossible() < n) {
      line(
          out,
          "no algorithm can always survive %s: there are two groups of %s with no shared memory"
              + " between them, so neither group can tell whether the other has crashed",
          crashes(t.impossible()),
          count(n - t.impossible(), "node"));
    }
    line(out, "no graph of this degree survives more than %d crashes", t.universal());
    List<String> all = new ArrayList<>();
    for (Certificate c : plan.assessment().certificates()) {
      all.add(c.kind().text() + ' ' + c.tolerance());
    }
    line(out, "certificates: %s", String.join(", ", all));
    Spectrum s = plan.assessment().spectrum();
    line(
        out,
        "Laplacian eigenvalues between %.6f and %.6f (method '%s'); second largest absolute"
            + " adjacency eigenvalue (lambda) at most %.6f",
        s.low(),
        s.high(),
        s.method(),
        s.lambda());
    printZones(out, plan, extra);
    line(
        out,
        "queue pairs at the busiest node: %d%s",
        plan.queuePairs().needed(plan.graph()),
        plan.queuePairs().budget() > 0 ? " of " + plan.queuePairs().budget() : "");
    line(
        out,
        "TCP connections for messages at each node: %d at most%s",
        plan.messageConnections(),
        plan.graph().nodes() > 20 ? "; about 34 at a relay of a calm cluster" : "");
    printNotes(out, plan);
    line(out, "%.2f seconds", seconds);
  }

  private static void printZones(PrintWriter out, Plan plan, @Nullable Extra extra) {
    ZoneReport zones = plan.zoneReport();
    if (zones != null) {
      line(out, "zones      links with both ends in one zone: %d", zones.innerEdges());
      line(
          out,
          "           the most neighbours that a node has in a single other zone: %d; with"
              + " neighbours spread evenly over the zones, that number would be %d",
          zones.neighboursInOneZoneMax(),
          zones.neighboursInOneZoneIdeal());
      line(
          out,
          "           consensus survives if up to %d of the zones lose all their processes and"
              + " keep their memories%s",
          zones.lossesSurvived(),
          zones.lossesFatal() > 0
              ? ", but the crash of all processes in "
                  + count(zones.lossesFatal(), "zone")
                  + " can stop consensus"
              : "");
      if (extra != null) {
        extra.printAfterZones(out);
      }
    }
  }

  /** Prints the plan's remarks, and a warning if it is too large to run. */
  static void printNotes(PrintWriter out, Plan plan) {
    for (String note : plan.notes()) {
      line(out, "note: %s", note);
    }
    if (!isDeployable(plan)) {
      line(
          out,
          "warning: this plan cannot be deployed: it has %,d nodes, and a running cluster has at"
              + " most %,d",
          plan.graph().nodes(),
          SparseCluster.NODES_MAX);
    }
  }

  /** Writes {@code deployable} and {@code deployableNodesMax}. */
  static void writeDeployable(Plan plan, JsonGenerator json) throws IOException {
    json.writeBooleanProperty("deployable", isDeployable(plan));
    json.writeNumberProperty("deployableNodesMax", SparseCluster.NODES_MAX);
  }

  private static boolean isDeployable(Plan plan) {
    return plan.graph().nodes() <= SparseCluster.NODES_MAX;
  }

  /** Prints how many machines and zones may be lost, and how many crashes in addition. */
  static void printLosses(PrintWriter out, Plan plan, LossReport losses) {
    line(
        out,
        "survives   the loss of any %s, with process and memory, exactly",
        count(losses.machines(), "whole machine"));
    Zones zones = plan.zones();
    if (zones != null) {
      line(
          out,
          losses.zones() == 0
              ? "           but not of every single zone: the largest has half of the machines or more"
              : "survives   the loss of any %d of %d zones, with all their machines, exactly",
          losses.zones(),
          zones.names().size());
    }
    for (LossReport.Row row : losses.rows()) {
      line(out, "           %s (method '%s')", row.text(), row.crashes().kind().text());
    }
  }

  /** Prints the worst known combination of crashes: the crashed nodes, and the stuck survivors. */
  private static void worst(PrintWriter out, Plan plan) {
    int n = plan.graph().nodes();
    boolean[] stuck = stuck(plan);
    List<String> survivors = names(plan, stuck, true);
    if (survivors.isEmpty()) {
      line(
          out,
          "no set of crashes is known that stops consensus, other than the crash of all"
              + " nodes");
      return;
    }
    line(
        out,
        "in the worst known case, %s can stop consensus. The surviving nodes and their neighbours"
            + " (crashed or not) must together be a majority, but are then only %d of %d nodes"
            + " (survivors: %d)",
        crashes(plan.tolerance().refuted()),
        reached(plan, stuck),
        n,
        survivors.size());
    line(out, "           stuck:   %s", some(survivors));
    line(out, "           crashed: %s", some(names(plan, stuck, false)));
  }

  private static void more(PrintWriter out, Reinforcement reinforcement) {
    List<String> links = new ArrayList<>();
    for (PlanDiff.Link link : reinforcement.links()) {
      links.add(link.a() + " - " + link.b());
    }
    line(
        out,
        "to raise the proved crash tolerance to %d, link these nodes: %s (new links: %d); the"
            + " method '%s' proves that this is enough; %s",
        reinforcement.tolerance(),
        String.join(", ", links),
        links.size(),
        reinforcement.certifiedBy().text(),
        reinforcement.fewest()
            ? "this is the smallest number of new links that raises the crash tolerance"
            : "fewer new links might give the same crash tolerance");
  }

  private static boolean[] stuck(Plan plan) {
    boolean[] stuck = new boolean[plan.graph().nodes()];
    for (int v : plan.assessment().witness().survivors()) {
      stuck[v] = true;
    }
    return stuck;
  }

  private static int reached(Plan plan, boolean[] survives) {
    int reached = 0;
    for (int v = 0; v < survives.length; v++) {
      boolean hit = survives[v];
      for (int i = 0; i < plan.graph().degree(v) && !hit; i++) {
        hit = survives[plan.graph().neighbour(v, i)];
      }
      reached += hit ? 1 : 0;
    }
    return reached;
  }

  private static List<String> names(Plan plan, boolean[] in, boolean which) {
    List<String> names = new ArrayList<>();
    for (int v = 0; v < in.length; v++) {
      if (in[v] == which) {
        names.add(plan.labels().get(v));
      }
    }
    return names;
  }

  /** The first names, and the number of further ones. */
  static String some(List<String> names) {
    return names.size() <= NAMES_MAX + 1
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, NAMES_MAX))
            + " and "
            + (names.size() - NAMES_MAX)
            + " more";
  }

  /** Writes {@code zoneOutages}: the loss of zones with their memories. */
  static void writeZones(Plan plan, JsonGenerator json) throws IOException {
    if (plan.zones() != null) {
      writeOutages(json, "zoneOutages", OutageReport.ofZones(plan.graph(), plan.zones()));
    }
  }

  /** Writes {@code worstCrash}: {@code stuck}, {@code crashed} and {@code reached}. */
  static void writeWorst(Plan plan, JsonGenerator json) throws IOException {
    boolean[] stuck = stuck(plan);
    json.writeObjectPropertyStart("worstCrash");
    json.writeNumberProperty("reached", reached(plan, stuck));
    if (stuck.length <= NAMED_NODES_MAX) {
      JsonArrays.strings(json, "stuck", names(plan, stuck, true));
      JsonArrays.strings(json, "crashed", names(plan, stuck, false));
    }
    json.writeEndObject();
  }

  /** Writes {@code reinforcement}, null if there is none. */
  static void writeReinforcement(@Nullable Reinforcement reinforcement, JsonGenerator json)
      throws IOException {
    if (reinforcement == null) {
      json.writeNullProperty("reinforcement");
      return;
    }
    json.writeObjectPropertyStart("reinforcement");
    json.writeNumberProperty("tolerance", reinforcement.tolerance());
    json.writeStringProperty("certifiedBy", reinforcement.certifiedBy().text());
    json.writeBooleanProperty("fewest", reinforcement.fewest());
    writeLinks(json, "links", reinforcement.links());
    json.writeEndObject();
  }

  static void writeLinks(JsonGenerator json, String name, List<PlanDiff.Link> links)
      throws IOException {
    List<List<String>> pairs = links.stream().map(link -> List.of(link.a(), link.b())).toList();
    JsonText.write(Map.of(name, pairs), json);
  }

  static void writeOutages(JsonGenerator json, String name, OutageReport outages)
      throws IOException {
    json.writeObjectPropertyStart(name);
    json.writeNumberProperty("count", outages.devices());
    json.writeNumberProperty("lossesSurvived", outages.survived());
    json.writeBooleanProperty("exact", outages.isExact());
    json.writeNumberProperty("tried", outages.tried());
    JsonArrays.strings(json, "fatal", outages.fatal());
    json.writeEndObject();
  }

  private static String chance(Plan plan, Certificate.Kind kind) {
    // With zones, the drawn graph decides which of up to ⌈n/2⌉ bounds is used (theorem 6b).
    boolean chosen = kind == Certificate.Kind.SEED && plan.zones() != null;
    int bitsLost =
        chosen ? Integer.SIZE - Integer.numberOfLeadingZeros(plan.labels().size() / 2) : 0;
    for (Certificate c : plan.assessment().certificates()) {
      if (c.kind() == kind && c.failureLog2() != Double.NEGATIVE_INFINITY) {
        return String.format(
            Locale.ROOT,
            "; this proof is randomised, with an error probability of at most 2^%.0f",
            c.failureLog2() + bitsLost);
      }
    }
    return "";
  }

  static String crashes(int number) {
    return number == 1 ? "1 crash" : number + " crashes";
  }

  /** A number with its noun: {@code 1 link}, {@code 2 links}. */
  static String count(int number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  @SuppressWarnings("AnnotateFormatMethod") // This module does not depend on that annotation.
  static void line(PrintWriter out, String pattern, Object... values) {
    out.println(String.format(Locale.ROOT, pattern, values));
  }
}
