package org.remora.topology;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.topology.bounds.Connectivity;
import org.remora.topology.bounds.DefiniteCheck;
import org.remora.topology.bounds.Lanczos;
import org.remora.topology.bounds.Laplacian;
import org.remora.topology.core.EdgeList;
import org.remora.topology.core.SeedStream;

/**
 * Finds a few additional links that raise a graph's proved crash tolerance. There are two
 * heuristics. The first looks for parts of the graph that are joined by a single node, and links
 * them directly. The second sorts the nodes by their entry in the Fiedler vector, the eigenvector
 * of the Laplacian's second smallest eigenvalue. It then links nodes from opposite ends of that
 * order.
 */
final class MoreLinks {
  private static final int LINKS_MAX = 32;
  private static final int CONNECTED_NODES_MAX = 20_000;
  private static final int SPREAD_NODES_MAX = 500;

  private final Plan plan;
  private final Reinforcement.Links links;
  private final int n;

  private MoreLinks(Plan plan, Reinforcement.Links links) {
    this.plan = plan;
    this.links = links;
    this.n = plan.graph().nodes();
  }

  static @Nullable Reinforcement find(Plan plan, Reinforcement.Links links, int wanted) {
    MoreLinks search = new MoreLinks(plan, links);
    // Connectivity certifies a tolerance of at most ⌈n/2⌉ + 1.
    if (wanted <= Math.min(search.n, (search.n + 1) / 2 + 2) - 1) {
      return search.n <= CONNECTED_NODES_MAX ? search.connect(wanted) : null;
    }
    return search.n <= SPREAD_NODES_MAX ? search.spread(wanted) : null;
  }

  private @Nullable Reinforcement connect(int wanted) {
    EdgeList added = new EdgeList(LINKS_MAX);
    CompactGraph graph = plan.graph();
    while (Connectivity.tolerance(graph) < wanted) {
      int cut = graph.isConnected() ? Connectivity.cutNode(graph) : -1;
      if (added.size() == LINKS_MAX || !join(graph, cut, added)) {
        return null;
      }
      graph = links.with(added);
    }
    // A later link may have made an earlier one unnecessary.
    for (int i = added.size() - 1; i >= 0; i--) {
      EdgeList fewer = without(added, i);
      if (Connectivity.tolerance(links.with(fewer)) >= wanted) {
        added = fewer;
      }
    }
    return links.result(
        added, Connectivity.tolerance(links.with(added)), Certificate.Kind.CONNECTIVITY, false);
  }

  private static EdgeList without(EdgeList edges, int gone) {
    return edges.select(i -> i != gone);
  }

  /** Joins the smallest and the largest part without {@code cut}, by nodes far from it. */
  private boolean join(CompactGraph graph, int cut, EdgeList added) {
    boolean[] seen = new boolean[n];
    int[] queue = new int[n];
    IntStream starts = IntStream.range(0, n);
    if (cut >= 0) {
      seen[cut] = true;
      starts = IntStream.range(0, graph.degree(cut)).map(i -> graph.neighbour(cut, i));
    }
    List<int[]> parts = new ArrayList<>();
    for (int start : starts.toArray()) {
      if (!seen[start]) {
        parts.add(Arrays.copyOf(queue, graph.search(start, seen, queue)));
      }
    }
    parts.sort(Comparator.comparingInt(part -> part.length));
    int[] small = parts.get(0);
    int[] large = parts.get(parts.size() - 1);
    for (int i = small.length - 1; i >= 0; i--) {
      for (int j = large.length - 1; j >= 0; j--) {
        if (links.allows(small[i], large[j])) {
          added.add(small[i], large[j]);
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Doubles the number of links until the certificate rises, then searches for the smallest number
   * that is enough.
   */
  private @Nullable Reinforcement spread(int wanted) {
    EdgeList far = farLinks();
    int enough = 1;
    while (enough <= far.size() && certify(far, enough).tolerance() < wanted) {
      enough *= 2;
    }
    if (enough > far.size()) {
      return null;
    }
    int few = enough / 2;
    while (enough - few > 1) {
      int middle = (enough + few) / 2;
      if (certify(far, middle).tolerance() >= wanted) {
        enough = middle;
      } else {
        few = middle;
      }
    }
    Certificate best = certify(far, enough);
    return links.result(first(far, enough), best.tolerance(), best.kind(), false);
  }

  private static EdgeList first(EdgeList edges, int count) {
    return edges.select(i -> i < count);
  }

  private Certificate certify(EdgeList far, int count) {
    CompactGraph graph = links.with(first(far, count));
    List<Certificate> found = new ArrayList<>(Assessment.simple(graph, Construction.GIVEN));
    found.addAll(Assessment.spectral(graph, DefiniteCheck.of(new Laplacian(graph.adjacency()))));
    if (plan.tolerance().certifiedBy() == Certificate.Kind.WEIGHTED) {
      found.add(Assessment.weighted(graph));
    }
    return Assessment.best(found);
  }

  /** Links between nodes at opposite ends of the eigenvector of the smallest eigenvalue. */
  private EdgeList farLinks() {
    Laplacian laplacian = new Laplacian(plan.graph().adjacency());
    double[] start = Lanczos.randomStart(n, new SeedStream(new Seed("00"), "more-links"));
    Lanczos lanczos = new Lanczos(laplacian, start, Math.min(n - 1, 120), true);
    double[] slow = lanczos.vector(lanczos.low());
    List<Integer> order =
        IntStream.range(0, n).boxed().sorted(Comparator.comparingDouble(v -> slow[v])).toList();
    EdgeList far = new EdgeList(LINKS_MAX);
    boolean[] taken = new boolean[n];
    for (int i = 0; i < n / 2 && far.size() < LINKS_MAX; i++) {
      int a = order.get(i);
      for (int j = n - 1; j >= n / 2 && !taken[a]; j--) {
        int b = order.get(j);
        if (!taken[b] && links.allows(a, b)) {
          taken[a] = true;
          taken[b] = true;
          far.add(a, b);
        }
      }
    }
    return far;
  }
}
