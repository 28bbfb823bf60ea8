package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The proposals that wait at a node. They outlive the event loop of one plan, and arrive while
 * there is none.
 */
public final class Proposals {
  private final Queue<Proposal> waiting;

  /** As thread-safe as this empty queue. */
  public Proposals(Queue<Proposal> waiting) {
    this.waiting = waiting;
  }

  /**
   * Adds a proposal; false if {@code most} wait already. Concurrent calls may each add one more.
   */
  public boolean add(Proposal proposal, int most) {
    return waiting.size() < most && waiting.add(proposal);
  }

  /** Their number. */
  public int size() {
    return waiting.size();
  }

  /** Removes and returns all. */
  public List<Proposal> drain() {
    List<Proposal> all = new ArrayList<>();
    for (Proposal next = waiting.poll(); next != null; next = waiting.poll()) {
      all.add(next);
    }
    return all;
  }

  @Nullable Proposal first() {
    return waiting.peek();
  }

  void removeIf(Predicate<Proposal> isSettled) {
    waiting.removeIf(isSettled);
  }
}
