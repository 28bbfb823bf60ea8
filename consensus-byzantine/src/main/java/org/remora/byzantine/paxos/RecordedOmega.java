package org.remora.byzantine.paxos;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.Omega;

/**
 * The leader detector (Ω) for a {@code ReplayedProcess}. Other processes check such a process by
 * replaying it: they run its algorithm again on the events that it has recorded. Each change of
 * leader is recorded as an event, so every replay sees the same changes. A Byzantine process may
 * invent leader changes. That cannot violate safety, because safety never depends on Ω. Even at a
 * correct process, Ω may name a wrong leader.
 */
final class RecordedOmega implements Omega {
  private final List<Runnable> listeners = new ArrayList<>();

  /** Process 1 leads until an event names another leader. */
  private int leader = 1;

  void name(int newLeader) {
    if (leader != newLeader) {
      leader = newLeader;
      listeners.forEach(Runnable::run);
    }
  }

  @Override
  public int leader() {
    return leader;
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }
}
