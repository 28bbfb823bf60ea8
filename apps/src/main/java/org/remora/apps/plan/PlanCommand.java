package org.remora.apps.plan;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.ExitCode;
import org.remora.topology.BadGraphException;
import org.remora.topology.GraphFiles;
import org.remora.topology.Plan;
import org.remora.topology.PlanRequest;
import org.remora.topology.Planner;
import org.remora.topology.QueuePairs;
import org.remora.topology.Reinforcement;
import org.remora.topology.Zones;
import org.remora.topology.io.ZoneFile;
import org.remora.topology.network.Network;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code remora plan}: plans shared-memory links, or audits an existing graph. */
@Command(
    name = "plan",
    description = {
      "Plans which pairs of nodes in a cluster share memory. Each such pair is a link. Also proves"
          + " how many crashed processes and lost machines the consensus algorithm tolerates with"
          + " these links. Such a proof is called a certificate.",
      "With --graph, audits an existing graph. With --network, plans for the hosts of a network."
    },
    footer = {
      "",
      "Exit code: 0 if a plan is made; 1 if the plan is not proved to survive as many crashes as",
      "--failures asks for, or exceeds --queue-pair-budget; 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  Plan the links of 1000 nodes, and save the plan with its proofs of crash tolerance:",
      "    remora plan --nodes 1000 --degree 16 --output plan.json",
      "  The smallest degree that is certified to survive any 900 crashes:",
      "    remora plan --nodes 1000 --failures 900",
      "  How many processes may still crash when 50 machines are lost with their memories:",
      "    remora plan --nodes 1000 --degree 16 --lost-machines 50",
      "  Compute how many crashes an existing graph survives:",
      "    remora plan --graph cables.csv",
      "  Plan which hosts of a physical network share memory, and over which physical ports:",
      "    remora plan --network cables.dot --degree 8 --connections links.csv",
      "  Recompute all that a plan claims:",
      "    remora plan verify plan.json",
      "  Write the addresses and the key for 'remora node', which runs the plan:",
      "    remora plan deploy plan.json --listen 'tcp:{name}:7400'",
      "  Add three nodes to a plan, and list the links to change:",
      "    remora plan grow plan.json --add a,b,c --output next.json",
      "    remora plan diff plan.json next.json",
    },
    subcommands = {
      PlanVerifyCommand.class,
      PlanDeployCommand.class,
      PlanDiffCommand.class,
      PlanGrowCommand.class,
      PlanShrinkCommand.class,
      PlanChartCommand.class
    })
public final class PlanCommand extends PlanTask {
  /** A comma, unless it is inside the brackets of a host list. */
  static final String BETWEEN_NAMES = ",(?![0-9,-]*\\])";

  private static final int DEGREE_MAX = 512;

  @Mixin private PlanOutput output;

  @Mixin private PlanNetwork network;

  @Option(names = "--nodes", paramLabel = "N", description = "How many nodes, 3 to 1000000.")
  private @Nullable Integer nodes;

  @Option(names = "--degree", paramLabel = "D", description = "How many links a node may have.")
  private @Nullable Integer degree;

  @Option(
      names = "--failures",
      paramLabel = "F",
      description =
          "The number of process crashes to survive while all memories live. Without --degree, the"
              + " smallest sufficient degree is used.")
  private @Nullable Integer failures;

  @Option(
      names = "--zones",
      paramLabel = "FILE",
      description =
          "The nodes and their zones, as a CSV file with the header node,zone[,degree]. Links"
              + " join different zones; degree that is left over is used inside a zone. The column"
              + " degree limits the links of each node.")
  private @Nullable Path zoneFile;

  @Option(
      names = "--even-spread",
      description =
          "Spreads each node's neighbours evenly over all zones except its own, even if that"
              + " lowers the number of crashes that the plan is proved to survive. All zones"
              + " must have the same size.")
  private boolean evenSpread;

  @Option(names = "--graph", paramLabel = "FILE", description = "The graph to audit.")
  private @Nullable Path graphFile;

  @Option(
      names = "--queue-pairs-per-link",
      paramLabel = "Q",
      defaultValue = "" + QueuePairs.PER_LINK,
      description =
          "How many RDMA queue pairs one link needs at each end, for a program that opens more than"
              + " the 4 of 'remora node'. A node with D links counts Q * D, and at least"
              + " 4 * (D + 1).")
  private int queuePairsPerLink;

  @Option(
      names = "--queue-pair-budget",
      paramLabel = "B",
      defaultValue = "0",
      description =
          "Limits the RDMA queue pairs per network card, or with --network per port. A node with D"
              + " links holds 4 * (D + 1). By default there is no limit.")
  private int queuePairBudget;

  @Override
  int run() {
    long start = System.nanoTime();
    output.check();
    network.check();
    if (failures != null && failures < 0) {
      throw new BadGraphException("--failures must not be negative: " + failures);
    }
    Plan plan;
    PlanText.Extra extra = null;
    if (network.isGiven()) {
      plan = connect();
      extra = network;
    } else if (graphFile != null) {
      plan = audit(graphFile);
    } else {
      PlanRequest request = requested();
      plan = make(request);
      extra = ZoneCost.of(request, plan);
    }
    Reinforcement reinforcement = null;
    if (graphFile != null) {
      output.progress("looking for links that make the graph survive one more crash");
      reinforcement = Reinforcement.of(plan);
    }
    double seconds = (System.nanoTime() - start) / 1e9;
    output.tell(plan, reinforcement, extra, seconds);
    if (network.isGiven()) {
      network.writeFiles();
    }
    boolean enough = failures == null || plan.tolerance().certified() >= failures;
    boolean fits = plan.queuePairs().allows(plan.graph()) && network.fits();
    return enough && fits ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private QueuePairs queuePairs() {
    return new QueuePairs(queuePairsPerLink, queuePairBudget);
  }

  private Plan audit(Path file) {
    if (nodes != null || degree != null) {
      throw new BadGraphException("--graph cannot be combined with --nodes or --degree");
    }
    GraphFiles.GraphFile read = GraphFiles.read(file);
    output.note(file, read.notes());
    Zones zones = read.zones();
    if (zoneFile != null) {
      zones = zones(zoneFile).zonesFor(read.labels());
    }
    output.check(read.labels().size(), zones);
    return Planner.audit(
        read.labels(), read.graph(), zones, queuePairs(), output.seed(), output.effort());
  }

  private ZoneFile zones(Path file) {
    ZoneFile read = ZoneFile.read(file);
    output.note(file, read.notes());
    return read;
  }

  /** Plans for the hosts of a physical network; the budget of queue pairs is that of one port. */
  private Plan connect() {
    if (nodes != null || graphFile != null || zoneFile != null || evenSpread) {
      throw new BadGraphException(
          "--network cannot be combined with --nodes, --graph, --zones or --even-spread");
    }
    if (degree == null && queuePairBudget == 0) {
      throw new BadGraphException("--network needs --degree or --queue-pair-budget");
    }
    Network read = network.read(output);
    long budget = (long) queuePairBudget * read.portsOfEach();
    QueuePairs each = new QueuePairs(queuePairsPerLink, (int) Math.min(budget, 1_000_000));
    List<String> hosts = read.hosts();
    long byPorts = (long) queuePairs().degreeMax() * read.portsOfEach();
    int most = degree != null ? degree : within(Math.min(each.degreeMax(), byPorts), hosts.size());
    PlanRequest request = request(hosts, most, each);
    output.check(hosts.size(), read.zones());
    return network.plan(read, request, queuePairs());
  }

  /** The degree for a budget. It is at least 2, so that the error for less names the budget. */
  private static int within(long degreeMax, int nodes) {
    return (int) Math.max(2, Math.min(degreeMax, nodes - 1));
  }

  private PlanRequest request(List<String> labels, int most, QueuePairs cards) {
    return new PlanRequest(
        labels, most, List.of(), null, false, output.seed(), cards, output.effort());
  }

  private PlanRequest requested() {
    if (evenSpread && zoneFile == null) {
      throw new BadGraphException("--even-spread needs --zones");
    }
    List<String> labels;
    @Nullable ZoneFile file = zoneFile == null ? null : zones(zoneFile);
    if (file != null) {
      labels = file.labels();
      if (nodes != null && nodes != labels.size()) {
        throw new BadGraphException(
            "--nodes " + nodes + ", but the zones file names " + labels.size() + " nodes");
      }
    } else if (nodes != null) {
      labels = PlanRequest.numbered(Math.min(nodes, PlanRequest.NODES_MAX + 1));
    } else {
      throw new BadGraphException("one of --nodes, --zones, --graph and --network is needed");
    }
    PlanRequest request = request(labels, degree(file, labels.size()), queuePairs());
    if (file != null) {
      if (file.hasZones()) {
        request = request.withZones(file.zonesFor(labels));
        request = evenSpread ? request.withEvenSpread() : request;
      }
      List<Integer> budgets = file.budgets(request.degree());
      if (!Set.copyOf(budgets).equals(Set.of(request.degree()))) {
        request = request.withBudgets(budgets);
      }
    }
    output.check(labels.size(), request.zones());
    return request;
  }

  private Plan make(PlanRequest request) {
    if (failures != null && degree == null) {
      int most = Math.min(DEGREE_MAX, queuePairs().degreeMax());
      return Planner.planFor(request, failures, most);
    }
    return Planner.plan(request);
  }

  private int degree(@Nullable ZoneFile file, int count) {
    if (degree != null) {
      return degree;
    }
    if (file != null && file.largestBudget() > 0) {
      return file.largestBudget();
    }
    if (failures != null) {
      return Math.min(2, count - 1);
    }
    if (queuePairBudget > 0) {
      return within(queuePairs().degreeMax(), count);
    }
    throw new BadGraphException(
        "--degree is needed; or give --failures to find the smallest sufficient degree");
  }
}
