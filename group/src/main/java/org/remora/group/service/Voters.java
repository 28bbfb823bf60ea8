package org.remora.group.service;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.remora.log.Origin;
import org.remora.memory.ProcessSet;

/**
 * The rules of all votes that replicas cast through their log: on the program, the time, the state
 * limit, comparisons, and forgetting a decision. {@link VoteSender} sends them. On the crash log
 * every vote is believed. On the Byzantine log a replica votes only for itself, and f + 1 votes
 * include a correct one.
 *
 * @param replicas those of a Byzantine log; empty on the crash log
 */
public record Voters(ProcessSet replicas) {
  /** The voters of a crash log. */
  public static final Voters TRUSTED = new Voters(ProcessSet.none());

  /** Whether some voters may lie. */
  public boolean mayLie() {
    return !replicas.isEmpty();
  }

  /** Whether a sender may cast this replica's vote. A client has none. */
  public boolean mayVoteAs(Origin sender, int replica) {
    return sender.equals(Origin.TRUSTED)
        || (replicas.contains(replica) && sender.equals(Origin.replica(replica)));
  }

  /** Whether a stored vote counts. Nobody could withdraw that of a removed Byzantine replica. */
  public boolean count(int replica) {
    return !mayLie() || replicas.contains(replica);
  }

  /** Whether so many voters include a correct one. */
  public boolean includeCorrect(long voters) {
    return voters > liarsMax();
  }

  /** The highest number that a correct voter has reached; empty with too few votes. */
  public Optional<Long> highestOfCorrect(Stream<Long> votes) {
    return votes.sorted(Comparator.reverseOrder()).skip(liarsMax()).findFirst();
  }

  private int liarsMax() {
    return (replicas.size() - 1) / 2;
  }
}
