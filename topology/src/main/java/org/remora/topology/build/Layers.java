package org.remora.topology.build;

import java.util.Arrays;
import java.util.List;
import org.remora.topology.BadGraphException;
import org.remora.topology.Construction;
import org.remora.topology.PlanRequest;
import org.remora.topology.Seed;
import org.remora.topology.core.EdgeList;
import org.remora.topology.core.SeedStream;

/**
 * The random permutations and matchings from which the planner builds a random graph of
 * shared-memory links. Each of them is called a layer. A permutation π links each node i to node
 * π(i), and a matching links each node to its partner. The graph consists of the links of all
 * layers. This class updates the layers when nodes are added or removed.
 *
 * <p>After nodes are added or removed, each layer is still a uniformly random permutation or
 * matching. A new node is inserted into a permutation's cycle after a uniformly random node, or
 * forms a cycle of its own (as in the Chinese restaurant process). A node is removed by joining its
 * two neighbours in the cycle. The steps for matchings are in {@link #growMatching} and {@link
 * #shrinkMatching}. Because the distribution stays uniform, the crash tolerance that {@code
 * SeedCertificate} proves for newly generated layers also holds for changed layers with the same
 * number of nodes. Proof: docs/THEOREMS.md.
 */
public final class Layers {
  private static final int NOBODY = -1;

  private int nodes;
  private final int[][] permutations;
  private final int[][] matchings;

  private Layers(Construction.RandomLayers origin, int[][] drawn) {
    nodes = origin.initialNodes();
    permutations = Arrays.copyOf(drawn, origin.permutations());
    matchings = Arrays.copyOfRange(drawn, origin.permutations(), drawn.length);
  }

  /** Generates the layers and replays every change. */
  public static Layers replay(Construction.RandomLayers origin) {
    int[][] drawn = new int[origin.permutations() + origin.matchings()][];
    // Each layer has a stream of its own, so the order in which they are drawn does not matter.
    Arrays.parallelSetAll(
        drawn,
        layer -> {
          int choice = origin.choices().isEmpty() ? 1 : origin.choices().get(layer);
          boolean isPermutation = layer < origin.permutations();
          return candidate(origin.seed(), origin.initialNodes(), isPermutation, layer, choice);
        });
    Layers layers = new Layers(origin, drawn);
    for (Construction.Change change : origin.changes()) {
      layers.apply(change);
    }
    return layers;
  }

  /** The given candidate for a layer: images of a permutation, or partners in a matching. */
  public static int[] candidate(Seed seed, int n, boolean permutation, int layer, int choice) {
    int[] order = new SeedStream(seed, "layer " + layer + " candidate " + choice).permutation(n);
    if (permutation) {
      return order;
    }
    int[] partner = new int[n];
    for (int i = 0; i + 1 < n; i += 2) {
      partner[order[i]] = order[i + 1];
      partner[order[i + 1]] = order[i];
    }
    if (n % 2 == 1) {
      partner[order[n - 1]] = NOBODY;
    }
    return partner;
  }

  /** The number of nodes after all growth and shrinkage. */
  public int nodes() {
    return nodes;
  }

  /** The layers' images and partners, for comparing. */
  public String describe() {
    return Arrays.deepToString(permutations) + Arrays.deepToString(matchings);
  }

  /** All edges of all layers; fixed points are left out, duplicates are not. */
  public EdgeList edges() {
    EdgeList edges = new EdgeList(nodes * (permutations.length + matchings.length));
    for (int[] image : permutations) {
      for (int v = 0; v < nodes; v++) {
        if (image[v] != v) {
          edges.add(v, image[v]);
        }
      }
    }
    for (int[] partner : matchings) {
      for (int v = 0; v < nodes; v++) {
        if (partner[v] > v) {
          edges.add(v, partner[v]);
        }
      }
    }
    return edges;
  }

  private void apply(Construction.Change change) {
    if (change instanceof Construction.Grow grow) {
      if (nodes + (long) grow.count() > PlanRequest.NODES_MAX) {
        throw new BadGraphException("a plan can have at most " + PlanRequest.NODES_MAX + " nodes");
      }
      SeedStream chance = new SeedStream(grow.seed(), "grow");
      for (int i = 0; i < permutations.length; i++) {
        permutations[i] = Arrays.copyOf(permutations[i], nodes + grow.count());
      }
      for (int i = 0; i < matchings.length; i++) {
        matchings[i] = Arrays.copyOf(matchings[i], nodes + grow.count());
      }
      for (int k = 0; k < grow.count(); k++) {
        for (int[] image : permutations) {
          int after = chance.below(nodes + 1);
          image[nodes] = after == nodes ? nodes : image[after];
          image[after] = nodes;
        }
        for (int[] partner : matchings) {
          growMatching(partner, chance);
        }
        nodes++;
      }
    } else if (change instanceof Construction.Shrink shrink) {
      shrink(shrink.nodes());
    }
  }

  /**
   * Adds node x. If a node is left out, x becomes its partner. Otherwise one of nodes + 1 equally
   * likely cases is drawn: x is left out, or x becomes the partner of a node u, whose old partner
   * is left out.
   */
  private void growMatching(int[] partner, SeedStream chance) {
    int x = nodes;
    if (nodes % 2 == 1) {
      int alone = leftOut(partner);
      partner[alone] = x;
      partner[x] = alone;
      return;
    }
    int u = chance.below(nodes + 1);
    if (u == x) {
      partner[x] = NOBODY;
    } else {
      partner[partner[u]] = NOBODY;
      partner[u] = x;
      partner[x] = u;
    }
  }

  private void shrink(List<Integer> gone) {
    boolean[] removed = new boolean[nodes];
    int left = nodes;
    for (int v : gone) {
      if (v < 0 || v >= nodes || removed[v]) {
        throw new BadGraphException(
            "cannot remove node "
                + (v + 1)
                + ": the nodes to remove must be distinct and in 1.."
                + nodes);
      }
      for (int[] image : permutations) {
        splice(image, v, removed);
      }
      for (int[] partner : matchings) {
        shrinkMatching(partner, v, removed, left);
      }
      removed[v] = true;
      left--;
    }
    int[] rank = new int[nodes];
    int kept = 0;
    for (int v = 0; v < nodes; v++) {
      rank[v] = removed[v] ? NOBODY : kept++;
    }
    for (int[][] kind : new int[][][] {permutations, matchings}) {
      for (int i = 0; i < kind.length; i++) {
        int[] compact = new int[kept];
        for (int v = 0; v < nodes; v++) {
          if (!removed[v]) {
            compact[rank[v]] = kind[i][v] == NOBODY ? NOBODY : rank[kind[i][v]];
          }
        }
        kind[i] = compact;
      }
    }
    nodes = kept;
  }

  /** Removes v from its cycle by joining its predecessor to its successor. */
  private void splice(int[] image, int v, boolean[] removed) {
    for (int u = 0; u < nodes; u++) {
      if (!removed[u] && image[u] == v) {
        image[u] = image[v];
        return;
      }
    }
  }

  /**
   * Undoes a growth step: v's partner is left out, or becomes the partner of the node that was left
   * out before.
   */
  private void shrinkMatching(int[] partner, int v, boolean[] removed, int left) {
    int widow = partner[v];
    if (left % 2 == 0) {
      partner[widow] = NOBODY;
      return;
    }
    if (widow == NOBODY) {
      return;
    }
    for (int u = 0; u < nodes; u++) {
      if (!removed[u] && partner[u] == NOBODY) {
        partner[u] = widow;
        partner[widow] = u;
        return;
      }
    }
  }

  private int leftOut(int[] partner) {
    for (int v = 0; v < nodes; v++) {
      if (partner[v] == NOBODY) {
        return v;
      }
    }
    throw new IllegalStateException(
        "internal error: a random matching paired all nodes, although their number is odd");
  }
}
