package org.remora.topology;

/**
 * A proof that the consensus algorithm Hybrid Ben-Or tolerates a number of crashes on a graph of
 * shared-memory links.
 *
 * @param kind the method of the proof
 * @param tolerance the number of crashes that Hybrid Ben-Or is proved to survive, no matter which
 *     processes crash
 * @param failureLog2 log2 of the probability that the proof is wrong because of unlucky random
 *     numbers; minus infinity for a deterministic proof
 */
public record Certificate(Kind kind, int tolerance, double failureLog2) {

  /** The proofs that the planner knows; all are stated and proved in docs/THEOREMS.md. */
  public enum Kind {
    /** Survivors that are a majority themselves need no edge. */
    MAJORITY("majority"),
    /** Any ⌈n/2⌉ nodes have another neighbour in a connected graph, two in a biconnected one. */
    CONNECTIVITY("connectivity"),
    /** Only nodes of small degree can be without a neighbour among ⌈n/2⌉ others. */
    DEGREE("minimum-degree"),
    /** The paper's formula from the vertex expansion [ABCGPT18]. */
    PAPER("paper-formula"),
    /** Haemers' separation bound from the Laplacian's eigenvalues. */
    HAEMERS("haemers"),
    /** Haemers' bound with optimised edge weights. */
    WEIGHTED("haemers-weighted"),
    /** Eigenvalue interlacing of a three-part quotient. */
    QUOTIENT("quotient"),
    /** Haemers' bound from the eigenvalues of ER_q, which are known exactly. */
    POLARITY("polarity"),
    /** The union bound over the random seed. */
    SEED("seed"),
    /** Branch and bound over all sets of survivors. */
    EXACT("exact");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    /** Whether it follows from bounds on the eigenvalues of the plain Laplacian. */
    boolean isSpectral() {
      return this == PAPER || this == HAEMERS || this == QUOTIENT;
    }

    /** The name in files. */
    public String text() {
      return text;
    }

    /**
     * Finds a kind by its name in files.
     *
     * @throws BadGraphException if there is none
     */
    public static Kind of(String text) {
      for (Kind kind : values()) {
        if (kind.text.equals(text)) {
          return kind;
        }
      }
      throw new BadGraphException("unknown kind of certificate '" + text + "'");
    }
  }

  static Certificate sure(Kind kind, int tolerance) {
    return new Certificate(kind, tolerance, Double.NEGATIVE_INFINITY);
  }
}
