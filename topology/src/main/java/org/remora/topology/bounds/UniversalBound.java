package org.remora.topology.bounds;

/**
 * An upper bound on the crash tolerance of the consensus algorithm Hybrid Ben-Or, on every graph
 * with n nodes and largest degree d. That algorithm needs the live nodes and their neighbours to be
 * a majority.
 *
 * <p>Choose a set S of s nodes uniformly at random. Call a node unreached if it is neither in S nor
 * a neighbour of S. Each node is unreached with a probability of at least p = C(n−d−1, s)/C(n, s),
 * so on average at least n·p nodes are unreached. If n·p is more than ⌈n/2⌉ − 1, some S leaves at
 * least ⌈n/2⌉ nodes unreached. This S and its neighbours are not a majority, so the crash of the n
 * − s nodes outside S stops the algorithm. Hence the tolerance is at most n − s − 1. The bound uses
 * the largest s for which n·p is that large. Derived for this library; proof in docs/THEOREMS.md.
 */
public final class UniversalBound {
  private UniversalBound() {}

  /** The largest tolerance any graph of n nodes and largest degree d can have. */
  public static int tolerance(int n, int d) {
    int missing = (n + 1) / 2 - 1;
    int largest = 0;
    // ln of C(n−d−1, s)/C(n, s), from one s to the next; rounded down.
    double ln = 0;
    for (int s = 1; s <= n - d - 1; s++) {
      ln += StrictMath.log((double) (n - d - s) / (n - s + 1));
      if (n * StrictMath.exp(ln - 1e-12 * s) * (1 - 1e-12) > missing) {
        largest = s;
      } else {
        break;
      }
    }
    return n - largest - 1;
  }
}
