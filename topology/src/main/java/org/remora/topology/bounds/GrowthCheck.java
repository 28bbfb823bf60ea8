package org.remora.topology.bounds;

import org.remora.topology.core.Adjacency;
import org.remora.topology.core.SeedStream;

/**
 * Finds an interval that contains the eigenvalues of a large n×n graph Laplacian L, with a tiny
 * probability of error. The eigenvalue 0 of the constant vector is left out.
 *
 * <p>The method first estimates the interval with Lanczos' method. It then repeatedly multiplies
 * three random vectors by a matrix derived from L. If an eigenvalue lay well outside the estimate,
 * the norms of these vectors would almost certainly grow exponentially. So the observed norms show
 * by how much the estimate must be widened.
 *
 * <p><b>The computation.</b> Let c be the centre and w the half-width of the estimated interval.
 * Let I be the identity, J the matrix of ones, and M = L + (c/n)·J. M has the same eigenvalues as
 * L, except that the constant vector has the eigenvalue c instead of 0. Let B = (M − c·I)/w, which
 * maps the estimated interval to [−1, 1]. From a Gaussian random vector x_0, the method computes
 * x_j = T_j(B)·x_0 for j = 1..k, using the recurrence of the Chebyshev polynomials T_j.
 *
 * <p><b>The result.</b> The method returns the widened interval c ± w·cosh φ, cut off at 0. It
 * searches between 0.001 and 10 for the smallest φ, to within 1%, that passes the following test:
 * ‖x_k‖ &lt; cosh(kφ)·(s − E) for all three start vectors. Here s is a small constant that sets the
 * probability of error. E bounds the effect of rounding; it depends on φ as shown below. If no φ
 * passes, the method returns [0, ∞).
 *
 * <p>Claim: the method errs with a probability below p³, where p = s·√(2/π). For the proof, let v
 * be a unit eigenvector for the eigenvalue of M that is farthest from c. If the method errs, this
 * eigenvalue is w·cosh θ away from c, for some θ ≥ φ. Without rounding, ‖x_k‖ ≥ |v·x_k| =
 * cosh(kθ)·|v·x_0|. Rounding changes v·x_k by at most cosh(kθ)·E. So φ can pass only if |v·x_0|
 * &lt; s for all three start vectors. For one vector, this has a probability below p. The vectors
 * are independent, so for all three it has a probability below p³.
 *
 * <p><b>Rounding.</b> Let η_j bound the norm of the rounding error in step j. Later steps multiply
 * this error by the matrix U_{k−j}(B), where U is a Chebyshev polynomial of the second kind. That
 * matrix scales the error's component along v by at most cosh(kθ)·e^{−(j−1)φ}/sinh φ. So E is the
 * sum of η_j·e^{−(j−1)φ}/sinh φ over all steps. Unlike the usual bound for Lanczos' method
 * (Kuczyński and Woźniakowski 1992), this bound holds in floating-point arithmetic. Proof:
 * docs/THEOREMS.md.
 *
 * <p>The random numbers must be independent of the graph.
 */
public final class GrowthCheck {
  private static final double U = 0x1.0p-53;
  private static final int BLOCK = 256;

  /** (s·√(2/π))³ &lt; 2^-64. */
  private static final double SMALLEST_COMPONENT = 4e-7;

  private static final double FAILURE_LOG2 = -64;

  /**
   * The largest distance of a generated vector from an ideal normal one, except with a probability
   * below 2^-100: more than ten of 10^6 numbers would have to be among the rare ones that err by up
   * to 1e-8.
   */
  private static final double DRAWN_ERROR = 4e-8;

  /** The same for more than 10^5 nodes: ten numbers that err by 1e-8, and √n times 1e-11. */
  private static double drawnError(int n) {
    return Math.max(DRAWN_ERROR, 3.2e-8 + 1.1e-11 * Math.sqrt(n));
  }

  private final Laplacian laplacian;
  private final int n;
  private final double center;
  private final double width;
  private final double[] norms;

  private GrowthCheck(Laplacian laplacian, double center, double width, int steps) {
    this.laplacian = laplacian;
    this.n = laplacian.nodes();
    this.center = center;
    this.width = width;
    this.norms = new double[steps + 1];
  }

  /** Bounds with {@code steps} products by the matrix; more steps give a narrower interval. */
  public static SpectrumBounds of(Adjacency graph, int steps, SeedStream chance) {
    Laplacian laplacian = new Laplacian(graph);
    int n = laplacian.nodes();
    double[] start = Lanczos.randomStart(n, chance);
    Lanczos guess = new Lanczos(laplacian, start, Math.min(steps / 2, 80), false);
    double low = Math.max(0, guess.low());
    double high = guess.high();
    double center = (low + high) / 2;
    double width = Math.max((high - low) / 2, 1e-3 * center);
    GrowthCheck check = new GrowthCheck(laplacian, center, width, steps);
    check.run(steps, chance);
    double reach = width * StrictMath.cosh(check.angle()) * (1 + 1e-12);
    return new SpectrumBounds(
        Math.max(0, center - reach), center + reach, "growth-of-random-vectors", FAILURE_LOG2);
  }

  private void run(int steps, SeedStream chance) {
    double[] previous = Lanczos.randomStart(3 * n, chance);
    norms[0] = norm(previous);
    double[] current = new double[3 * n];
    step(previous, current, 1);
    norms[1] = norm(current);
    for (int j = 2; j <= steps; j++) {
      step(current, previous, 2);
      norms[j] = norm(previous);
      double[] swap = previous;
      previous = current;
      current = swap;
    }
  }

  /** out = factor·B·x − out, where out is 0 before the first step. */
  private void step(double[] x, double[] out, int factor) {
    int[] offsets = laplacian.graph().offsets();
    int[] targets = laplacian.graph().targets();
    double[] means = means(x);
    double a = factor / width;
    double m0 = center * means[0];
    double m1 = center * means[1];
    double m2 = center * means[2];
    for (int v = 0; v < n; v++) {
      double s0 = 0;
      double s1 = 0;
      double s2 = 0;
      for (int i = offsets[v]; i < offsets[v + 1]; i++) {
        int u = 3 * targets[i];
        s0 += x[u];
        s1 += x[u + 1];
        s2 += x[u + 2];
      }
      double diagonal = laplacian.degree(v) - center;
      int w = 3 * v;
      out[w] = a * (diagonal * x[w] - s0 + m0) - out[w];
      out[w + 1] = a * (diagonal * x[w + 1] - s1 + m1) - out[w + 1];
      out[w + 2] = a * (diagonal * x[w + 2] - s2 + m2) - out[w + 2];
    }
  }

  /** The means of the three vectors, summed in blocks so that few roundings affect each number. */
  private double[] means(double[] x) {
    double[] sums = new double[3];
    for (int from = 0; from < n; from += BLOCK) {
      double s0 = 0;
      double s1 = 0;
      double s2 = 0;
      for (int v = 3 * from; v < 3 * Math.min(n, from + BLOCK); v += 3) {
        s0 += x[v];
        s1 += x[v + 1];
        s2 += x[v + 2];
      }
      sums[0] += s0;
      sums[1] += s1;
      sums[2] += s2;
    }
    return new double[] {sums[0] / n, sums[1] / n, sums[2] / n};
  }

  /** An upper bound on the norms of the three vectors. */
  private double norm(double[] x) {
    double s0 = 0;
    double s1 = 0;
    double s2 = 0;
    for (int v = 0; v < 3 * n; v += 3) {
      s0 += x[v] * x[v];
      s1 += x[v + 1] * x[v + 1];
      s2 += x[v + 2] * x[v + 2];
    }
    return Math.sqrt(Math.max(s0, Math.max(s1, s2))) * (1 + 1e-9);
  }

  /** The smallest angle φ (within 1%) that the growth of the three vectors excludes. */
  private double angle() {
    double angle = 1e-3;
    while (!excludes(angle)) {
      angle *= 1.01;
      if (angle > 10) {
        return Double.POSITIVE_INFINITY;
      }
    }
    return angle;
  }

  private boolean excludes(double angle) {
    int steps = norms.length - 1;
    int roundings = laplacian.graph().maxDegree() + BLOCK + n / BLOCK + 20;
    double unit = 1.01 * roundings * U;
    double perNorm = 4 * (laplacian.maxDegree() + center) / width;
    double hidden = drawnError(n) + 1e-12 * norms[0];
    for (int j = 1; j <= steps; j++) {
      double error = unit * (perNorm * norms[j - 1] + (j > 1 ? norms[j - 2] : 0));
      hidden += error * StrictMath.exp(-(j - 1) * angle) / StrictMath.sinh(angle);
    }
    return norms[steps] < StrictMath.cosh(steps * angle) * (SMALLEST_COMPONENT - hidden) * 0.999;
  }
}
