package org.remora.checking;

import java.util.List;

/** Judges the replicas of a run in which a state machine fails alone, and so is called sick. */
record Disputes(List<Disputes.Side> alive, int members) {
  /**
   * One live replica; {@code disputed} if it holds back its answers, or has stopped for that;
   * {@code copy} if it has fetched a state that includes the command in question.
   */
  record Side(boolean sick, boolean stopped, boolean disputed, boolean behind, boolean copy) {}

  /** Whether replicas differ, and the healthy ones are too few to decide. */
  boolean lackMajority() {
    // A replica cannot vote while it needs a snapshot, and it gets none during a dispute.
    List<Side> voters = alive.stream().filter(side -> !side.sick && !side.behind).toList();
    // Copies count only beside two replicas that have applied the command themselves.
    long witnesses = voters.stream().filter(side -> !side.copy).count();
    long votes = witnesses >= 2 || voters.size() == members ? voters.size() : witnesses;
    return 2 * votes <= members && alive.stream().anyMatch(Side::disputed);
  }

  /** Whether a sick replica serves beside a healthy one, or outlasts a healthy majority. */
  boolean sickOneStays() {
    if (lackMajority()) {
      return serves(true) && serves(false);
    }
    return alive.stream().anyMatch(side -> !side.sick)
        && alive.stream().anyMatch(side -> side.sick && !side.stopped);
  }

  private boolean serves(boolean sick) {
    return alive.stream().anyMatch(side -> side.sick == sick && !side.stopped && !side.disputed);
  }
}
