package org.remora.topology;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.jgrapht.Graph;
import org.jgrapht.graph.DefaultEdge;
import org.jgrapht.graph.SimpleGraph;
import org.jspecify.annotations.Nullable;
import org.remora.topology.bounds.SpectrumBounds;
import org.remora.topology.io.Names;

/**
 * The planner's result: a graph that says which nodes share memory, with proofs of how many crashes
 * the graph tolerates. Immutable.
 *
 * @param labels the nodes' names; node i of {@code graph} is called {@code labels.get(i)}
 * @param graph the links
 * @param degree the maximum number of links per node that was allowed
 * @param construction how the graph was constructed
 * @param assessment how many crashes the graph tolerates, with the proofs
 * @param zones the zone (such as the rack) of each node, or null
 * @param zoneReport how the graph is spread over its zones, null without zones
 * @param queuePairs how many RDMA queue pairs each link needs, and how many a network card may hold
 * @param losses the plan's claims about lost machines, or null if it makes none; see {@link
 *     #withLosses}
 */
public record Plan(
    List<String> labels,
    CompactGraph graph,
    int degree,
    Construction construction,
    Assessment assessment,
    @Nullable Zones zones,
    @Nullable ZoneReport zoneReport,
    QueuePairs queuePairs,
    @Nullable LossReport losses) {

  /**
   * Checks that the parts fit together.
   *
   * @throws BadGraphException if a name occurs twice or the numbers of nodes differ
   */
  public Plan {
    labels = List.copyOf(labels);
    if (labels.size() != graph.nodes() || new HashSet<>(labels).size() != labels.size()) {
      throw new BadGraphException("each node of a plan needs a unique name");
    }
    if (zones != null && zones.nodes() != labels.size()) {
      throw new BadGraphException("a plan needs a zone for each node or none at all");
    }
  }

  /** A plan without claims about lost machines. */
  public Plan(
      List<String> labels,
      CompactGraph graph,
      int degree,
      Construction construction,
      Assessment assessment,
      @Nullable Zones zones,
      @Nullable ZoneReport zoneReport,
      QueuePairs queuePairs) {
    this(labels, graph, degree, construction, assessment, zones, zoneReport, queuePairs, null);
  }

  /**
   * This plan with the claims of a report from {@link LossReport#of}. Its JSON file and its picture
   * then show them, and {@link PlanVerifier} checks them.
   */
  public Plan withLosses(LossReport report) {
    return new Plan(
        labels, graph, degree, construction, assessment, zones, zoneReport, queuePairs, report);
  }

  /** The graph as a JGraphT graph whose vertices are the nodes' names. */
  public Graph<String, DefaultEdge> toGraph() {
    Graph<String, DefaultEdge> named = new SimpleGraph<>(DefaultEdge.class);
    labels.forEach(named::addVertex);
    graph.edgeList().forEach((a, b) -> named.addEdge(labels.get(a), labels.get(b)));
    return named;
  }

  /** How many crashes of processes are survived while all memories live, and how many are not. */
  public Tolerance tolerance() {
    return assessment.tolerance();
  }

  /**
   * How many TCP connections a running node has for messages: 2(n − 1), one to and one from each
   * other node.
   */
  public int messageConnections() {
    return 2 * (graph.nodes() - 1);
  }

  /** Remarks for readers that the numbers do not show, one line each. */
  public List<String> notes() {
    List<String> notes = new ArrayList<>();
    int fewer = 0;
    for (int v = 0; v < graph.nodes(); v++) {
      fewer += graph.degree(v) < degree ? 1 : 0;
    }
    if (graph.maxDegree() == degree && fewer > 0) {
      notes.add(
          Names.count(fewer, "node has", "nodes have")
              + " fewer than "
              + degree
              + " links"
              + (fewer == 1 && graph.nodes() % 2 * (degree % 2) == 1 && !isGiven()
                  ? " (one node must lack a link, because the number of nodes and the degree"
                      + " are both odd)"
                  : ""));
    } else if (graph.maxDegree() < degree) {
      notes.add(
          "the plan uses at most " + graph.maxDegree() + " links per node, fewer than allowed");
    }
    if (construction instanceof Construction.RandomLayers layers) {
      notes.add(
          layers.carriesCertificate()
              ? "the proof of crash tolerance for random graphs (named 'seed' in the plan) holds"
                  + " only if the seed was chosen at random: do not try several seeds and keep"
                  + " the best"
              : "the proof of crash tolerance for random graphs does not apply: it needs a random"
                  + " seed of at least 128 bits, and "
                  + (layers.seed().carriesCertificate()
                      ? "the plan was grown with a shorter one"
                      : "this seed is shorter"));
    }
    if (queuePairs.perLink() < QueuePairs.PER_LINK) {
      notes.add(
          "a link takes "
              + QueuePairs.PER_LINK
              + " queue pairs at each node, not "
              + queuePairs.perLink());
    }
    if (queuePairs.budget() > 0 && queuePairs.needed(graph) > queuePairs.budget()) {
      notes.add(
          "the busiest card needs "
              + queuePairs.needed(graph)
              + " queue pairs, more than the budget of "
              + queuePairs.budget());
    }
    if (!graph.isConnected()) {
      notes.add("the graph is not connected");
    }
    if (assessment.spectrum().method().equals(SpectrumBounds.DEGREE)) {
      notes.add(
          "eigenvalues were not computed: computing them takes minutes for more than "
              + Assessment.SPECTRUM_NODES
              + " nodes, and they would give a weaker bound on the crash tolerance than the proof"
              + " for random graphs (named 'seed' in the plan)");
    }
    return notes;
  }

  /** Whether the graph was audited, not planned. */
  boolean isGiven() {
    return construction.equals(Construction.GIVEN);
  }
}
