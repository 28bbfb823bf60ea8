package org.remora.topology.bounds;

import java.util.function.IntToDoubleFunction;

/**
 * Proves a crash tolerance for a randomly generated graph, without looking at its edges. The result
 * holds with overwhelming probability. The graph must be a union of independent, uniformly random
 * permutations and matchings of its n nodes. A permutation π contributes the edge {v, π(v)} for
 * each node v.
 *
 * <p>Consensus needs the surviving nodes and their neighbours to be a majority. So it stops only if
 * a set S of s survivors has no edge to some set T of t = ⌈n/2⌉ other nodes. Call such a pair (S,
 * T) bad. The graph tolerates f = n − s crashes if it has no bad pair.
 *
 * <p>For a fixed pair, let Pperm(s,t) be the probability that one permutation has no edge between S
 * and T. Let Pmatch(s,t) be the same probability for one matching. Both have exact formulas. The
 * union bound over all n!/(s!·t!·(n−s−t)!) pairs gives
 *
 * <pre>Pr[some bad pair] ≤ n!/(s! t! (n−s−t)!) · Pperm(s,t)^permutations · Pmatch(s,t)^matchings.
 * </pre>
 *
 * <p>The result is the largest f for which this bound is at most 2^−64. The bound was derived for
 * this library, and is proved in docs/THEOREMS.md. Everything is computed in logarithms. To cover
 * rounding, a margin is added before the comparison with 2^−64. The margin is 2^−46 times the sum
 * of the magnitudes of all terms, which is far above the error of the logarithms and of their sums.
 */
public final class SeedCertificate {
  /** The failure probability of a certificate, as a power of two. */
  public static final int FAILURE_LOG2 = -64;

  private static final double ROUNDING = 0x1.0p-46;
  private static final double LN2 = 0.6931471805599453;

  /** Terms below e^-60 of the largest: up to 2^26 of them are less than 2^-60 of the sum. */
  private static final double NEGLIGIBLE = 60;

  private final int n;
  private final int permutations;
  private final int matchings;
  private final LogFactorials ln;

  /**
   * For graphs of {@code n} nodes made of the given numbers of layers; matchings leave one out if n
   * is odd.
   */
  public SeedCertificate(int n, int permutations, int matchings) {
    this.n = n;
    this.permutations = permutations;
    this.matchings = matchings;
    this.ln = new LogFactorials(n + 2);
  }

  /**
   * The certified tolerance.
   *
   * @param choiceBits the cost of choosing among candidates: the required failure probability is
   *     2^-(64 + choiceBits)
   * @param lostEdges how many edges of the layers are missing from the graph; a pair without edges
   *     in the graph becomes one without edges in the layers when one end of each missing edge is
   *     removed from S, or from T
   */
  public int tolerance(double choiceBits, int lostEdges) {
    return tolerance((n + 1) / 2, choiceBits, lostEdges);
  }

  /**
   * The same for sets T of {@code t} ≤ ⌈n/2⌉ nodes: the survivors of this many crashes are a
   * majority, or have an edge to every such T.
   */
  public int tolerance(int t, double choiceBits, int lostEdges) {
    int fromS = withAllEdges(t, choiceBits) - lostEdges;
    int fromT = lostEdges < t ? withAllEdges(t - lostEdges, choiceBits) : 0;
    return Math.max((n - 1) / 2, Math.max(fromS, fromT));
  }

  /** The largest n − s for which no pair of s and {@code t} nodes is without edges. */
  private int withAllEdges(int t, double choiceBits) {
    // Any majority of survivors needs no edges at all.
    int known = n / 2 + 1;
    int unknown = 0;
    while (known - unknown > 1) {
      int s = (known + unknown) >>> 1;
      if (failureLog2(s, t) <= FAILURE_LOG2 - choiceBits) {
        known = s;
      } else {
        unknown = s;
      }
    }
    return n - known;
  }

  /** An upper bound on log2 of the probability that some bad pair of these sizes exists. */
  double failureLog2(int s, int t) {
    int r = n - s - t;
    if (r < 0) {
      return Double.NEGATIVE_INFINITY;
    }
    double[] parts = {ln.factorial(n), -ln.factorial(s), -ln.factorial(t), -ln.factorial(r)};
    double sum = 0;
    double magnitude = 0;
    for (double part : parts) {
      sum += part;
      magnitude += Math.abs(part);
    }
    if (permutations > 0) {
      sum += permutations * permutation(s, t, r);
      magnitude += permutations * 12 * ln.factorial(n);
    }
    if (matchings > 0) {
      sum += matchings * matching(s, t, r);
      magnitude += matchings * 12 * ln.factorial(n);
    }
    return sum == Double.NEGATIVE_INFINITY ? sum : (sum + magnitude * ROUNDING) / LN2;
  }

  /**
   * ln of the chance that a uniform permutation maps nothing of S into T nor of T into S. With k
   * members of T mapped out of T: C(t,k) choices of them, r!/(r−k)! images for them, t!/k! images
   * for the rest; then S maps into what is left of S ∪ R, (s+r−k)!/(r−k)!, and R anywhere, r!.
   */
  private double permutation(int s, int t, int r) {
    double common = 2 * ln.factorial(t) + 2 * ln.factorial(r) - ln.factorial(n);
    return logOfSum(
        0,
        1,
        Math.min(t, r),
        k ->
            common
                - 2 * ln.factorial(k)
                - ln.factorial(t - k)
                - 2 * ln.factorial(r - k)
                + ln.factorial(s + r - k));
  }

  /**
   * ln of the chance that a uniform matching joins nothing of S to T. With k members of T matched
   * into R: C(t,k)·C(r,k)·k! ways, (t−k−1)!! to match the rest of T, (s+r−k−1)!! to match the
   * others. For odd n one more node stands for "left out", in R.
   */
  private double matching(int s, int t, int rest) {
    int r = rest + (n & 1);
    int total = s + t + r;
    double common = ln.factorial(t) + ln.factorial(r) - ln.doubleFactorial(total - 1);
    return logOfSum(
        t & 1,
        2,
        Math.min(t, r),
        k ->
            common
                - ln.factorial(k)
                - ln.factorial(t - k)
                - ln.factorial(r - k)
                + ln.doubleFactorial(t - k - 1)
                + ln.doubleFactorial(s + r - k - 1));
  }

  /**
   * ln of the sum of e^term(k) for k = first, first + step, … up to {@code last}, at most 0.
   *
   * <p>Both sums above are log-concave: the ratio of neighbouring terms falls with k. So the
   * largest term is found by halving, and beyond a negligible term all are smaller still: some √n
   * terms are added instead of n/2. The omitted terms are covered by {@link #ROUNDING}, which is
   * taken of at least 12·ln n!.
   */
  private static double logOfSum(int first, int step, int last, IntToDoubleFunction term) {
    if (last < first) {
      return Double.NEGATIVE_INFINITY;
    }
    int low = 0;
    int high = (last - first) / step;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (term.applyAsDouble(first + step * middle)
          < term.applyAsDouble(first + step * (middle + 1))) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    int top = first + step * low;
    double max = term.applyAsDouble(top);
    double sum = 1;
    for (int outward : new int[] {-step, step}) {
      for (int k = top + outward; k >= first && k <= last; k += outward) {
        double below = term.applyAsDouble(k) - max;
        if (below < -NEGLIGIBLE) {
          break;
        }
        sum += StrictMath.exp(below);
      }
    }
    return Math.min(0, max + StrictMath.log(sum));
  }
}
