package org.remora.memory.remote;

import java.util.BitSet;

/**
 * Counts the peers that refuse this run of a process because they know a newer one. Peers may lie,
 * but algorithms that tolerate lies assume that less than half of the processes do. So a statement
 * of more than half of the others is true. Not thread-safe.
 */
public final class LinkRefusals {
  private final int processes;
  private final BitSet refusing = new BitSet();

  /** Creates the count for one of {@code processes} processes. */
  public LinkRefusals(int processes) {
    this.processes = processes;
  }

  /** Records a peer's refusal; returns whether this run must end. */
  public boolean refusedBy(int peer) {
    refusing.set(peer);
    return 2 * refusing.cardinality() > processes - 1;
  }

  /** Forgets the refusal of a peer that has admitted this run since. */
  public void admittedBy(int peer) {
    refusing.clear(peer);
  }
}
