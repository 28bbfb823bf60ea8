package org.remora.topology;

/**
 * How many RDMA queue pairs (reliable connections) a network card needs for the shared-memory links
 * of a planned topology. The number matters because the card must cache the state of each queue
 * pair. Messages go over TCP and take none.
 *
 * @param perLink queue pairs that one link needs at each end, for a program that opens more than
 *     Remora's nodes do. A node never counts less than {@link #ofNode}
 * @param budget how many queue pairs a card may hold; 0 for no stated budget
 * @param linksOnly whether the budget limits only {@code perLink} times the degree. It does in the
 *     plan files of earlier releases, which remain valid
 */
public record QueuePairs(int perLink, int budget, boolean linksOnly) {

  /**
   * The queue pairs of a link at each of its nodes. A link is two connections, from each process to
   * the other node's memory. A connection has two queue pairs at each end: one for reads and
   * writes, and one for requests to the memory's host.
   */
  public static final int PER_LINK = 4;

  /** The queue pairs of Remora's nodes, and no budget. */
  public static final QueuePairs ANY = new QueuePairs(PER_LINK, 0);

  /**
   * Checks the numbers.
   *
   * @throws BadGraphException if {@code perLink} is not positive, or {@code budget} is negative
   */
  public QueuePairs {
    if (perLink < 1 || budget < 0) {
      throw new BadGraphException(
          "queue pairs per link must be positive, and the queue pair"
              + " budget must not be negative");
    }
  }

  /** A budget that limits all queue pairs of a card. */
  public QueuePairs(int perLink, int budget) {
    this(perLink, budget, false);
  }

  /**
   * How many queue pairs the card of a running node holds: 4(d + 1) with d neighbours. The
   * connection from the node's process to its own memory has both ends on that card, so it counts
   * like a link.
   */
  public static int ofNode(int neighbours) {
    return PER_LINK * (neighbours + 1);
  }

  /** How many queue pairs the busiest card holds in a graph. */
  public int needed(CompactGraph graph) {
    return neededFor(graph.maxDegree());
  }

  /** How many queue pairs a card or a port holds with this many links. */
  public int neededFor(int links) {
    return (int) Math.min(Integer.MAX_VALUE, Math.max((long) links * perLink, ofNode(links)));
  }

  /** The largest degree that keeps to the budget. */
  public int degreeMax() {
    if (budget == 0) {
      return Integer.MAX_VALUE;
    }
    int byLinks = budget / perLink;
    return linksOnly ? byLinks : Math.min(byLinks, Math.max(0, budget / PER_LINK - 1));
  }

  /** Whether a graph keeps to the budget. */
  public boolean allows(CompactGraph graph) {
    return graph.maxDegree() <= degreeMax();
  }
}
