package org.remora.crash.log.leader;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;

/**
 * Fills the memories that were added to the log, but do not count in its majorities yet. The leader
 * takes them over and writes its entries there, and ignores their acknowledgements. It names such a
 * memory as a member once the memory is <em>filled</em>: the memory keeps up with the entries, and
 * the leader's own archive has all entries before the first one there. So a memory that is down
 * never enlarges the majority, and the new member can stand in for an old one at once.
 */
final class JoiningMemories {
  private final LogContext core;
  private final LeaderTerm.Owner owner;
  private final LeaderTerm term;
  private final Replicators pool;
  private final Memories memories;

  /** The numbers of the joining memories. */
  private final int[] numbers;

  private final List<MemoryReplicator> replicators = new ArrayList<>();

  JoiningMemories(
      LogContext core,
      LeaderTerm.Owner owner,
      LeaderTerm term,
      Replicators pool,
      Memories memories) {
    this.core = core;
    this.owner = owner;
    this.term = term;
    this.pool = pool;
    this.memories = memories;
    Configuration members = memories.members();
    numbers =
        members.memories().without(members.deciding()).stream()
            .filter(memory -> memory <= core.process().memories())
            .toArray();
  }

  /**
   * The incarnations that the term may name as members: {@link Replicators#answering}, without the
   * memories that are not filled. Begins to fill those. To be called regularly while the term
   * leads.
   */
  List<Long> members() {
    List<Long> answering = pool.answering();
    replicators.removeIf(MemoryReplicator::isLost);
    for (int memory : core.rules().fillsJoiningMemories() ? numbers : new int[0]) {
      MemoryReplicator replicator = pool.to(memory);
      if (!replicators.contains(replicator)) {
        replicators.add(replicator);
        replicator.begin(term, core.rules().countsJoiningMemories());
      }
      answering.set(memory - 1, isFilled(replicator) ? replicator.incarnation() : 0);
    }
    return answering;
  }

  private boolean isFilled(MemoryReplicator replicator) {
    return replicator.isStreaming()
        && memories.connection(replicator.number()).isReachable()
        && replicator.acknowledged() >= core.decided() - core.settings().window()
        && replicator.startIndex() - 1 <= owner.kept();
  }

  /** Writes the term's new entries. */
  void pump() {
    for (int i = 0; i < replicators.size(); i++) {
      replicators.get(i).pump();
    }
  }
}
