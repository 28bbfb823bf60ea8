package org.remora.topology;

import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.remora.topology.core.SeedStream;
import org.remora.topology.search.AdversarySearch;

/**
 * Computes exactly how many crashes the consensus algorithm Hybrid Ben-Or tolerates on a graph of
 * up to 128 nodes, by branch and bound.
 *
 * <p>Let n be the number of nodes, and N[S] a set S of nodes together with their neighbours. Hybrid
 * Ben-Or survives any f crashes if and only if every set S of n − f processes has |N[S]| &gt; n/2
 * [ABCGPT18]. So the tolerance is n − 1 − |S| for the largest S with |N[S]| &le; ⌊n/2⌋, and this
 * class searches for that S.
 */
public final class ExactTolerance {
  /** The largest graph this class takes. */
  public static final int NODES_MAX = 128;

  /** Gets reports on the search at intervals, and can stop it. */
  @FunctionalInterface
  public interface Progress {
    /**
     * Called about every 100,000 visited subproblems.
     *
     * @param visited subproblems visited so far
     * @param provenBelow the tolerance is at most this
     * @return whether to go on
     */
    boolean goOn(long visited, int provenBelow);
  }

  /**
   * The result of the search: {@code lower <= tolerance <= upper}. Both are equal unless it was
   * stopped.
   *
   * @param lower crashes that are survived for certain
   * @param upper the tolerance is at most this; {@code witness} proves it
   * @param witness a largest set of survivors that reaches no majority
   * @param visited how many subproblems were visited
   */
  public record Result(int lower, int upper, Witness witness, long visited) {
    /** Whether the tolerance is known exactly. */
    public boolean isExact() {
      return lower == upper;
    }
  }

  private static final int UNIT = 1 << 20;
  private static final int PROGRESS_EVERY = 100_000;

  private final int n;
  private final long[] closedLow;
  private final long[] closedHigh;
  private final Progress progress;
  private final long[] costs;
  private final int[] shares;
  private final int[] prices;

  private int best;
  private long bestLow;
  private long bestHigh;
  private long visited;
  private boolean stopped;
  private int enough = Integer.MAX_VALUE;
  private long usefulLow;
  private long usefulHigh;

  private ExactTolerance(CompactGraph graph, Progress progress) {
    this.n = graph.nodes();
    this.progress = progress;
    this.closedLow = new long[n];
    this.closedHigh = new long[n];
    this.costs = new long[n];
    this.shares = new int[n];
    this.prices = new int[n];
    for (int v = 0; v < n; v++) {
      mark(v, v);
      for (int i = 0; i < graph.degree(v); i++) {
        mark(v, graph.neighbour(v, i));
      }
    }
  }

  private void mark(int v, int u) {
    if (u < 64) {
      closedLow[v] |= 1L << u;
    } else {
      closedHigh[v] |= 1L << (u - 64);
    }
  }

  /**
   * Searches until the tolerance is known exactly.
   *
   * @throws BadGraphException if the graph has more than {@link #NODES_MAX} nodes
   */
  public static Result of(CompactGraph graph) {
    return of(graph, (visited, below) -> true);
  }

  /**
   * Searches until the tolerance is known exactly, or {@code progress} stops the search. The result
   * then has the bounds reached so far.
   *
   * @throws BadGraphException if the graph has more than {@link #NODES_MAX} nodes
   */
  public static Result of(CompactGraph graph, Progress progress) {
    if (graph.nodes() > NODES_MAX) {
      throw new BadGraphException(
          "the exact tolerance can be computed for at most "
              + NODES_MAX
              + " nodes, not "
              + graph.nodes());
    }
    // A good first set makes the bound effective from the start. It affects only the time of the
    // search.
    SeedStream chance = new SeedStream(new Seed("00"), "exact-start");
    Witness start = AdversarySearch.search(graph.adjacency(), 2_000L * graph.nodes(), chance);
    ExactTolerance search = new ExactTolerance(graph, progress);
    return search.run(start);
  }

  /**
   * The result of a search for a minimum number of survivors that reach no majority.
   *
   * @param witness such survivors, or null if none were found
   * @param finished whether it is proved that there are none
   */
  record Search(@Nullable Witness witness, boolean finished) {}

  /** Looks for at least {@code size} survivors that reach no majority, and stops at the first. */
  static Search find(CompactGraph graph, int size, Progress progress) {
    ExactTolerance search = new ExactTolerance(graph, progress);
    search.best = size - 1;
    search.enough = size;
    int open = search.explore(graph.nodes() / 2);
    boolean found = search.best >= size;
    return new Search(found ? new Witness(search.members()) : null, !found && open == 0);
  }

  /**
   * A number of crashes after which the survivors are a majority, or have an edge to every set of
   * {@code missed} other nodes. It is the largest such number, unless the search needs more than
   * about {@code visitsMax} subproblems.
   */
  static int lowerBound(CompactGraph graph, int missed, long visitsMax) {
    int n = graph.nodes();
    ExactTolerance search = new ExactTolerance(graph, (visited, below) -> visited < visitsMax);
    search.enough = n / 2;
    int open = search.explore(n - missed);
    return n - 1 - Math.min(n / 2, Math.max(search.best, open));
  }

  private int explore(int budget) {
    long allLow = n >= 64 ? -1L : (1L << n) - 1;
    long allHigh = n <= 64 ? 0 : n == 128 ? -1L : (1L << (n - 64)) - 1;
    return explore(allLow, allHigh, 0, 0, budget);
  }

  private Result run(Witness start) {
    best = start.size();
    for (int v : start.survivors()) {
      if (v < 64) {
        bestLow |= 1L << v;
      } else {
        bestHigh |= 1L << (v - 64);
      }
    }
    int open = explore(n / 2);
    int largest = Math.max(best, open);
    return new Result(n - 1 - largest, n - 1 - best, new Witness(members()), visited);
  }

  private int[] members() {
    return BitSet.valueOf(new long[] {bestLow, bestHigh}).stream().toArray();
  }

  /**
   * Explores all sets S of candidates whose closed neighbourhood adds at most {@code budget} nodes
   * to the covered ones.
   *
   * @return 0 if all were explored, else an upper bound on the size of those that were not
   */
  private int explore(long candLow, long candHigh, long covLow, long covHigh, int budget) {
    if (best >= enough) {
      return 0;
    }
    int bound = bound(candLow, candHigh, covLow, covHigh, budget);
    if (bound <= best) {
      return 0;
    }
    if (stopped) {
      return bound;
    }
    if (++visited % PROGRESS_EVERY == 0 && !progress.goOn(visited, n - 1 - best)) {
      stopped = true;
      return bound;
    }
    long low = usefulLow;
    long high = usefulHigh;
    int pivot = pivot();
    if (pivot < 0) {
      // Every remaining candidate is free: together they are the best set here.
      best = bound;
      bestLow = low;
      bestHigh = high;
      return 0;
    }
    int open = 0;
    if (budget > 0) {
      long bitLow = pivot < 64 ? 1L << pivot : 0;
      long bitHigh = pivot < 64 ? 0 : 1L << (pivot - 64);
      open = explore(low, high, covLow | bitLow, covHigh | bitHigh, budget - 1);
    }
    int other =
        explore(low & ~closedLow[pivot], high & ~closedHigh[pivot], covLow, covHigh, budget);
    return Math.max(open, other);
  }

  /** The uncovered node that most candidates of the last bound would cover, −1 if there is none. */
  private int pivot() {
    int pivot = -1;
    for (int u = 0; u < n; u++) {
      if (shares[u] > 0 && (pivot < 0 || shares[u] > shares[pivot])) {
        pivot = u;
      }
    }
    return pivot;
  }

  /** Counts for each uncovered node the candidates that would cover it. */
  private void share(long candLow, long candHigh, long covLow, long covHigh) {
    for (int u = 0; u < n; u++) {
      boolean covered = ((u < 64 ? covLow >>> u : covHigh >>> (u - 64)) & 1) != 0;
      shares[u] =
          covered
              ? 0
              : Long.bitCount(candLow & closedLow[u]) + Long.bitCount(candHigh & closedHigh[u]);
      prices[u] = shares[u] == 0 ? 0 : UNIT / shares[u];
    }
  }

  /**
   * An upper bound on the size of S. Each node not yet covered costs 1, shared evenly among the
   * candidates that would cover it. A set S costs at least the sum of its members' shares, so the
   * cheapest members that fit the budget bound its size. Shares are rounded down.
   *
   * <p>Candidates that are too expensive for any S larger than the best one are dropped. The others
   * remain in {@link #usefulLow} and {@link #usefulHigh}, and the bound is computed again for them.
   */
  private int bound(long candLow, long candHigh, long covLow, long covHigh, int budget) {
    usefulLow = candLow;
    usefulHigh = candHigh;
    while (true) {
      share(usefulLow, usefulHigh, covLow, covHigh);
      int free = 0;
      int priced = 0;
      long low = usefulLow;
      long high = usefulHigh;
      while ((low | high) != 0) {
        int v;
        if (low != 0) {
          v = Long.numberOfTrailingZeros(low);
          low &= low - 1;
        } else {
          v = 64 + Long.numberOfTrailingZeros(high);
          high &= high - 1;
        }
        int price = cost(closedLow[v] & ~covLow, closedHigh[v] & ~covHigh);
        if (price == 0) {
          free++;
        } else {
          costs[priced++] = (long) price << 8 | v;
        }
      }
      Arrays.sort(costs, 0, priced);
      long purse = (long) budget * UNIT;
      int affordable = 0;
      long limit = purse;
      while (affordable < priced && costs[affordable] >>> 8 <= purse) {
        // A member beyond these must leave enough budget for as many of the cheapest as are needed.
        limit = free + affordable + 1 <= best ? purse - (costs[affordable] >>> 8) : limit;
        purse -= costs[affordable++] >>> 8;
      }
      if (free + affordable <= best) {
        return free + affordable;
      }
      int kept = priced;
      while (kept > 0 && costs[kept - 1] >>> 8 > limit) {
        drop((int) costs[--kept] & 0xff);
      }
      if (kept == priced) {
        return free + affordable;
      }
    }
  }

  private void drop(int v) {
    if (v < 64) {
      usefulLow &= ~(1L << v);
    } else {
      usefulHigh &= ~(1L << (v - 64));
    }
  }

  private int cost(long restLow, long restHigh) {
    int cost = 0;
    for (long bits = restLow; bits != 0; bits &= bits - 1) {
      cost += prices[Long.numberOfTrailingZeros(bits)];
    }
    for (long bits = restHigh; bits != 0; bits &= bits - 1) {
      cost += prices[64 + Long.numberOfTrailingZeros(bits)];
    }
    return cost;
  }
}
