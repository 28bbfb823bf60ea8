package org.remora.crash.hybrid;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The proposals that wait at a node. Thread-safe, because they outlive the event loop of one plan,
 * and arrive while there is none.
 */
public final class Proposals {
  private final Queue<Proposal> waiting = new ArrayDeque<>();

  /** Adds a proposal; false if {@code most} wait already. */
  public synchronized boolean add(Proposal proposal, int most) {
    return waiting.size() < most && waiting.add(proposal);
  }

  /** Their number. */
  public synchronized int size() {
    return waiting.size();
  }

  /** Removes and returns all. */
  public synchronized List<Proposal> drain() {
    List<Proposal> all = List.copyOf(waiting);
    waiting.clear();
    return all;
  }

  synchronized @Nullable Proposal first() {
    return waiting.peek();
  }

  synchronized void removeIf(Predicate<Proposal> isSettled) {
    waiting.removeIf(isSettled);
  }
}
