package org.remora.topology;

import java.util.List;
import org.remora.topology.io.Names;

/**
 * Records how the planner's graph of shared-memory links was constructed. Some proofs of crash
 * tolerance apply only to certain constructions.
 */
public sealed interface Construction {

  /** The origin of a graph that was not planned here. */
  Construction GIVEN = new Other("given");

  /** A short readable name. */
  String name();

  /**
   * A union of uniform permutations and matchings drawn from a seed, changed since by growth and
   * shrinkage. The graph may have more edges than the layers. Edges of the layers may be missing
   * (within a zone), and each missing one lowers the certificate.
   *
   * @param seed the seed of the layers
   * @param initialNodes how many nodes there were at first
   * @param permutations how many permutations; v is joined to its image
   * @param matchings how many matchings; one node is left out of each while the number of nodes is
   *     odd
   * @param choices for each layer, which candidate was taken, counted from 1; empty if there was
   *     never a choice
   * @param changes the later changes, in order
   */
  record RandomLayers(
      Seed seed,
      int initialNodes,
      int permutations,
      int matchings,
      List<Integer> choices,
      List<Change> changes)
      implements Construction {

    /**
     * The version of the rules by which the layers follow from the seed. The rules never change,
     * because old plans are verified with them.
     *
     * <ul>
     *   <li><b>Stream(seed, label):</b> key = SHA-256(seed bytes ‖ 00 ‖ label in UTF-8); block i =
     *       SHA-256(key ‖ i as 8 bytes, big-endian); the stream is the 32-bit words of the blocks
     *       in order, big-endian.
     *   <li><b>below(b):</b> w·b for the next word w. If its low 32 bits are less than 2³² mod b,
     *       take the next word; otherwise the result is its high 32 bits.
     *   <li><b>permutation(n):</b> for i = 0..n−1: j = below(i+1), p[i] ← p[j], p[j] ← i.
     *   <li><b>layer l, candidate c:</b> uses the stream "layer l candidate c". Permutations come
     *       before matchings. A matching pairs p[0]–p[1], p[2]–p[3], … of a permutation, and leaves
     *       the last one out if n is odd.
     *   <li><b>growth:</b> uses the stream "grow" of its own seed. For each new node, each
     *       permutation takes below(n+1), then each matching of an even number of nodes does.
     * </ul>
     */
    public static final String GENERATOR = "sha256-ctr-1";

    /**
     * Copies the lists.
     *
     * @throws BadGraphException if a number is out of range
     */
    public RandomLayers {
      choices = List.copyOf(choices);
      changes = List.copyOf(changes);
      if (initialNodes < 2 || permutations < 0 || matchings < 0 || permutations + matchings < 1) {
        throw new BadGraphException(
            "a random graph needs 'initialNodes' of at least 2; 'permutations' and 'matchings'"
                + " must not be negative, and must not both be 0");
      }
      if (initialNodes > PlanRequest.NODES_MAX
          || (long) initialNodes * (permutations + (long) matchings) > 2L * PlanRequest.LINKS_MAX) {
        throw new BadGraphException("the random graph has too many nodes or links");
      }
      if (choices.stream().anyMatch(choice -> choice < 1)) {
        throw new BadGraphException("each number in 'choices' must be at least 1");
      }
      if (!choices.isEmpty() && choices.size() != permutations + matchings) {
        throw new BadGraphException(
            "the length of the plan's list 'construction.choices' is "
                + choices.size()
                + ", but must be 0 or "
                + (permutations + matchings)
                + " ('permutations' + 'matchings')");
      }
    }

    @Override
    public String name() {
      return "random graph (links from "
          + Names.count(permutations, "permutation and ", "permutations and ")
          + Names.count(matchings, "matching; seed ", "matchings; seed ")
          + seed.text()
          + ")";
    }

    /** Whether the first seed and that of each growth are long enough for the seed certificate. */
    boolean carriesCertificate() {
      return seed.carriesCertificate()
          && changes.stream()
              .noneMatch(
                  change -> change instanceof Grow grow && !grow.seed().carriesCertificate());
    }

    /** The bits that the choices cost the certificate: log2(i(i+1)) for candidate i of a layer. */
    double choiceBits() {
      double bits = 0;
      for (int choice : choices) {
        bits += StrictMath.log((double) choice * (choice + 1)) / StrictMath.log(2) + 1e-9;
      }
      return bits;
    }
  }

  /** A change of the set of nodes that was decided without looking at the edges. */
  sealed interface Change {}

  /**
   * New nodes were appended, at random places in the layers.
   *
   * @param count how many
   * @param seed the seed of their places, used for this change only
   */
  record Grow(int count, Seed seed) implements Change {}

  /**
   * Nodes were removed.
   *
   * @param nodes which, as numbered before the change, from 0
   */
  record Shrink(List<Integer> nodes) implements Change {
    /** Copies the list. */
    public Shrink {
      nodes = List.copyOf(nodes);
    }
  }

  /**
   * The orthogonal polarity graph of a projective plane, perhaps without its last points and with
   * more edges.
   *
   * @param order the prime power q
   */
  record Polarity(int order) implements Construction {
    @Override
    public String name() {
      return "polarity graph ER_" + order;
    }
  }

  /**
   * A graph whose origin supports no certificate.
   *
   * @param name what it is
   */
  record Other(String name) implements Construction {}
}
