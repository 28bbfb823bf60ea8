package org.remora.memory.remote;

import java.util.BitSet;

/**
 * Detects that this instance of a process has been replaced by a restarted instance. It counts the
 * peers that refuse this instance because they know a newer instance. The peers are all other
 * processes of the group. A peer may lie, but the Byzantine algorithms assume that fewer than half
 * of all processes are liars. So once more than half of the peers refuse, at least one of them
 * tells the truth, and this instance must end. Not thread-safe.
 */
public final class LinkRefusals {
  private int processes;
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

  /** Counts the processes up to this number. */
  public void growTo(int number) {
    processes = Math.max(processes, number);
  }
}
