package org.remora.topology;

import static org.remora.topology.io.Names.count;

import java.util.ArrayList;
import java.util.List;
import org.remora.topology.bounds.DefiniteCheck;
import org.remora.topology.bounds.SpectrumBounds;
import org.remora.topology.bounds.UniversalBound;

/**
 * Checks every claim of a {@link Plan}, such as how many crashes its graph tolerates, by
 * recomputing the claim from the graph's edges. Nothing else in the plan is trusted.
 *
 * <p>Some claims have a probabilistic proof, of one of two kinds. The first kind relies on the
 * graph being generated from a random seed. The verifier generates the edges from that seed again,
 * and compares them with the plan. It cannot tell whether the seed was really random or was
 * selected among many seeds. It assumes a random seed, and reports this assumption.
 *
 * <p>The second kind is a randomised, iterative computation. The verifier repeats it with new
 * random numbers, and with more iterations than the planner used.
 */
public final class PlanVerifier {
  /**
   * One claim and the result of its check.
   *
   * @param claim the claim of the plan
   * @param confirmed whether the recomputation confirms it
   * @param finding the recomputed result, as text for users
   */
  public record Check(String claim, boolean confirmed, String finding) {}

  private final Plan plan;
  private final Seed coins;
  private final Effort effort;
  private final List<Check> checks = new ArrayList<>();

  private PlanVerifier(Plan plan, Seed coins, Effort effort) {
    this.plan = plan;
    this.coins = coins;
    this.effort = effort;
  }

  /** Checks every claim; the plan stands if all are confirmed. */
  public static List<Check> verify(Plan plan, Seed coins, Effort effort) {
    PlanVerifier verifier = new PlanVerifier(plan, coins, effort);
    verifier.run();
    return List.copyOf(verifier.checks);
  }

  /** Whether every check is confirmed. */
  public static boolean allConfirmed(List<Check> checks) {
    return checks.stream().allMatch(Check::confirmed);
  }

  private void run() {
    CompactGraph graph = plan.graph();
    int n = graph.nodes();
    Tolerance tolerance = plan.tolerance();
    check(
        "no node has more than " + plan.degree() + " links",
        graph.maxDegree() <= plan.degree(),
        "recomputed: the node with the most links has " + graph.maxDegree());
    Witness witness = plan.assessment().witness();
    check(
        tolerance.refuted() + " crashes can stop consensus",
        witness.refutes(graph) && witness.crashes(n) == tolerance.refuted(),
        "as an example of what stops consensus, the plan gives a set of crashes after which "
            + count(witness.size(), "node is", "nodes are")
            + " still alive");
    Split split = plan.assessment().split();
    check(
        "on this graph, no consensus algorithm can tolerate " + tolerance.impossible() + " crashes",
        split.separates(graph) && split.crashes(n) == tolerance.impossible(),
        "the plan names two groups of "
            + count(split.size(), "node", "nodes")
            + " each that can access no common memory; if all other nodes crash,"
            + " the two groups may decide different values");
    int universal = UniversalBound.tolerance(n, graph.maxDegree());
    check(
        "no graph of this degree tolerates more than " + tolerance.universal() + " crashes",
        universal == tolerance.universal(),
        "recomputed: " + universal);
    int before = checks.size();
    certificates();
    losses(allConfirmed(checks.subList(before, checks.size())));
    zones();
    QueuePairs cards = plan.queuePairs();
    if (cards.budget() > 0) {
      check(
          cards.linksOnly()
              ? "the links alone, at "
                  + count(cards.perLink(), "queue pair", "queue pairs")
                  + " each, keep to the budget of "
                  + cards.budget()
              : "no network card needs more than " + cards.budget() + " queue pairs",
          cards.allows(graph),
          "the busiest card needs " + cards.needed(graph) + " queue pairs in all");
    }
  }

  private void certificates() {
    CompactGraph graph = plan.graph();
    List<Certificate> claimed = plan.assessment().certificates();
    List<Certificate> found = new ArrayList<>();
    try {
      found.addAll(Assessment.simple(graph, plan.construction()));
    } catch (BadGraphException e) {
      check(
          "the graph matches its stated construction: " + plan.construction().name(),
          false,
          String.valueOf(e.getMessage()));
    }
    Spectrum spectrum = plan.assessment().spectrum();
    SpectrumBounds bounds = SpectrumBounds.ofDegree(graph.maxDegree());
    if (claimed.stream().anyMatch(c -> c.kind().isSpectral())
        || spectrum.low() > bounds.low()
        || spectrum.high() < bounds.high()) {
      effort.listener().accept("rechecking the bounds on the eigenvalues");
      bounds = Assessment.spectrum(graph, coins, 1.5);
      found.addAll(Assessment.spectral(graph, bounds));
    }
    check(
        "eigenvalues within " + spectrum.low() + " to " + spectrum.high(),
        spectrum.low() <= bounds.low() && bounds.high() <= spectrum.high(),
        "recomputed: within " + bounds.low() + " to " + bounds.high());
    double lambda = Spectrum.of(graph, bounds).lambda();
    check(
        "the second largest absolute eigenvalue (lambda) is at most " + spectrum.lambda(),
        lambda <= spectrum.lambda(),
        "recomputed: " + lambda);
    for (Certificate claim : claimed) {
      certificate(claim, found);
    }
    Tolerance tolerance = plan.tolerance();
    if (tolerance.exact().isPresent()
        && claimed.stream().noneMatch(c -> c.kind() == Certificate.Kind.EXACT)) {
      check(
          "the crash tolerance is exact, not only a lower bound",
          false,
          "the plan claims an exact tolerance, but has no certificate of the kind 'exact'");
    }
    boolean held =
        claimed.stream()
            .anyMatch(
                c -> c.kind() == tolerance.certifiedBy() && c.tolerance() >= tolerance.certified());
    check(
        "consensus survives any " + tolerance.certified() + " crashes while all memories live",
        held,
        "by the certificate '" + tolerance.certifiedBy().text() + "'");
  }

  private void certificate(Certificate claim, List<Certificate> found) {
    int recomputed = -1;
    double failure = Double.NEGATIVE_INFINITY;
    if (claim.kind() == Certificate.Kind.EXACT) {
      exact(claim);
      return;
    }
    if (claim.kind() == Certificate.Kind.WEIGHTED
        && plan.graph().nodes() <= DefiniteCheck.NODES_MAX) {
      effort.listener().accept("rechecking the crash tolerance that was proved with edge weights");
      recomputed = Assessment.weighted(plan.graph()).tolerance();
    }
    for (Certificate other : found) {
      if (other.kind() == claim.kind()) {
        recomputed = other.tolerance();
        failure = other.failureLog2();
      }
    }
    check(
        "certificate " + claim.kind().text() + ": " + claim.tolerance(),
        recomputed >= claim.tolerance() && failure <= claim.failureLog2(),
        recomputed < 0
            ? "this proof of crash tolerance does not apply to this graph"
            : "recomputed: " + recomputed);
  }

  private void exact(Certificate claim) {
    if (plan.graph().nodes() > ExactTolerance.NODES_MAX) {
      check(
          "certificate exact: " + claim.tolerance(),
          false,
          "the graph is too large to compute its exact crash tolerance");
      return;
    }
    effort.listener().accept("rechecking the exact crash tolerance");
    ExactTolerance.Result result = ExactTolerance.of(plan.graph(), effort.exact());
    check(
        "certificate exact: " + claim.tolerance(),
        result.lower() >= claim.tolerance(),
        "recomputed: " + result.lower() + " to " + result.upper());
    if (plan.tolerance().exact().isPresent()) {
      int exact = plan.tolerance().exact().getAsInt();
      check(
          "the crash tolerance is exactly " + exact,
          result.isExact() && result.lower() == exact,
          "recomputed: " + result.lower() + " to " + result.upper());
    }
  }

  /** Checks the claims about lost machines. Their rows follow from the certificates. */
  private void losses(boolean certificatesHold) {
    LossReport claimed = plan.losses();
    if (claimed == null) {
      return;
    }
    int machines = LossReport.machinesSurvived(plan.graph().nodes());
    check(
        "consensus survives the loss of any "
            + count(claimed.machines(), "whole machine", "whole machines"),
        claimed.machines() == machines,
        "recomputed: exactly " + machines);
    int zones = LossReport.zonesSurvived(plan.zones());
    if (plan.zones() != null || claimed.zones() != 0) {
      check(
          "consensus survives the loss of any "
              + count(claimed.zones(), "whole zone", "whole zones"),
          claimed.zones() == zones,
          "recomputed: exactly " + zones);
    }
    LossBounds bounds = certificatesHold ? new LossBounds(plan) : null;
    for (LossReport.Row row : claimed.rows()) {
      String claim =
          "beside "
              + (row.zones() == 0
                  ? count(row.machines(), "lost machine", "lost machines")
                  : count(row.zones(), "lost zone", "lost zones"))
              + ", "
              + count(row.crashes().tolerance(), "more process", "more processes")
              + " may crash";
      if (bounds == null) {
        check(claim, false, "this follows from the certificates, which are not all confirmed");
      } else if (row.machines() < 0
          || row.machines() > machines
          || row.zones() < 0
          || row.zones() > zones) {
        check(claim, false, "consensus does not survive this loss");
      } else if (row.zones() > 0
          && row.machines() != LossReport.machinesIn(plan.zones())[row.zones()]) {
        check(claim, false, "the largest zones do not have " + row.machines() + " machines");
      } else {
        Certificate found = bounds.crashesBeside(row.machines());
        check(
            claim,
            found.tolerance() >= row.crashes().tolerance()
                && found.failureLog2() <= row.crashes().failureLog2(),
            "recomputed: "
                + found.tolerance()
                + ", by the certificate '"
                + found.kind().text()
                + "'");
      }
    }
  }

  private void zones() {
    Zones zones = plan.zones();
    ZoneReport claimed = plan.zoneReport();
    if (zones == null || claimed == null) {
      return;
    }
    ZoneReport found = ZoneReport.of(plan.graph(), zones, plan.tolerance().certified());
    check(
        "consensus survives the crash of all processes in any " + describe(claimed),
        found.implies(claimed) && claimed.lossesFatal() <= zones.names().size(),
        "recomputed: any " + describe(found));
  }

  private static String describe(ZoneReport report) {
    String links = count(report.innerEdges(), "link has", "links have");
    String zones = count(report.lossesSurvived(), "zone", "zones");
    return zones + "; " + links + " both ends in the same zone";
  }

  private void check(String claim, boolean confirmed, String finding) {
    checks.add(new Check(claim, confirmed, finding));
  }
}
