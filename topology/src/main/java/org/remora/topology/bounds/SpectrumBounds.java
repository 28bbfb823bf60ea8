package org.remora.topology.bounds;

/**
 * An interval that contains every eigenvalue of a Laplacian except the eigenvalue 0 of the constant
 * vector.
 *
 * @param low a lower bound on these eigenvalues
 * @param high an upper bound on these eigenvalues
 * @param method how the interval was proved
 * @param failureLog2 log2 of the probability that the interval is wrong because of unlucky random
 *     numbers; minus infinity for a deterministic method
 */
public record SpectrumBounds(double low, double high, String method, double failureLog2) {
  /** The method that needs no computation. */
  public static final String DEGREE = "degree";

  /**
   * The interval that follows from the largest degree d alone: xᵀLx = Σ (x_u − x_v)² ≤ Σ 2(x_u² +
   * x_v²) ≤ 2d·|x|², the sums being over the edges.
   */
  public static SpectrumBounds ofDegree(int maxDegree) {
    return new SpectrumBounds(0, 2.0 * maxDegree, DEGREE, Double.NEGATIVE_INFINITY);
  }

  /** ρ = (high − low)/(high + low), rounded up; 1 without a positive lower bound. */
  double rho() {
    if (low <= 0) {
      return 1;
    }
    return Math.min(1, (high - low) / (high + low) * (1 + 0x1.0p-48) + 0x1.0p-1000);
  }
}
