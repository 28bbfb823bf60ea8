package org.remora.topology;

import org.remora.topology.bounds.SpectrumBounds;

/**
 * Bounds on the eigenvalues of a graph's Laplacian, except the eigenvalue 0 of the constant vector.
 * Some proofs of crash tolerance start from these bounds.
 *
 * @param low a lower bound on them
 * @param high an upper bound on them
 * @param method how the bounds were proved: one of {@code "cholesky"}, {@code
 *     "growth-of-random-vectors"} and {@code "degree"}. The last means the trivial bounds 0 and 2d,
 *     where d is the graph's maximum degree
 * @param failureLog2 log2 of the probability that the bounds are wrong; minus infinity for a
 *     deterministic method
 * @param lambda a bound on the second largest absolute eigenvalue of the adjacency matrix (λ in the
 *     literature on expanders). If the graph is not regular, the matrix includes self-loops that
 *     give all nodes the same degree
 */
public record Spectrum(double low, double high, String method, double failureLog2, double lambda) {

  static Spectrum of(CompactGraph graph, SpectrumBounds bounds) {
    double d = graph.maxDegree();
    double lambda = Math.max(Math.abs(d - bounds.low()), Math.abs(bounds.high() - d));
    return new Spectrum(bounds.low(), bounds.high(), bounds.method(), bounds.failureLog2(), lambda);
  }
}
