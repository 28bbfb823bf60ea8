package org.remora.topology;

/**
 * How many RDMA queue pairs (reliable connections) a network card needs for the shared-memory links
 * of a planned topology. The number matters because the card must cache the state of each queue
 * pair.
 *
 * @param perLink queue pairs that one link needs. Each I/O thread needs its own queue pair for each
 *     separately granted permission to access the shared memory, so this is threads times
 *     permissions
 * @param budget how many queue pairs a card may hold; 0 for no stated budget
 */
public record QueuePairs(int perLink, int budget) {

  /** One queue pair a link and no budget. */
  public static final QueuePairs ANY = new QueuePairs(1, 0);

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

  /** How many queue pairs the busiest card holds in a graph. */
  public int needed(CompactGraph graph) {
    return graph.maxDegree() * perLink;
  }

  /** The largest degree that keeps to the budget. */
  public int degreeMax() {
    return budget == 0 ? Integer.MAX_VALUE : budget / perLink;
  }

  /** Whether a graph keeps to the budget. */
  public boolean allows(CompactGraph graph) {
    return graph.maxDegree() <= degreeMax();
  }
}
