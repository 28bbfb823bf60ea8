package org.remora.crash.log;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.internal.Proposals;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.leader.MemoryReplicator;
import org.remora.crash.log.state.EntryCache;

/**
 * The invariants of one replica. They hold between any two steps of its event loop, and the
 * simulator checks them after each step. Agreement between replicas is checked elsewhere: it needs
 * the states of several.
 *
 * <p>The indices of a leader are ordered as follows, with a window of W entries:
 *
 * <pre>
 *   term:          base ≤ decided ≤ proposed ≤ decided + W
 *   each memory:   start − 1 ≤ acknowledged ≤ written ≤ min(proposed, acknowledged + W)
 *                  start − 1 ≤ decided
 * </pre>
 *
 * <p>The checks take their bounds from the settings, and not from {@link LogRules}, which a test
 * may have broken. They change nothing, and allocate nothing.
 */
final class Invariants {
  private Invariants() {}

  /** The first invariant that a replica violates; null if there is none. */
  static @Nullable String violatedBy(LogCore replica) {
    LeaderTerm term = replica.leadership.term();
    if (replica.isClosed()) {
      // It may have stopped in the middle of an entry, so its state means nothing.
      return term == null ? null : "a replica that has stopped has no term";
    }
    String violated = ofReplica(replica, term);
    return violated != null || term == null ? violated : ofTerm(replica, term);
  }

  private static @Nullable String ofReplica(LogCore replica, @Nullable LeaderTerm term) {
    long decided = replica.decided();
    EntryCache cache = replica.state.cache();
    long claimed = replica.catchUp.highestClaimed();
    if (replica.configuration().index() > decided
        || replica.state.region().shape().firstEnd() > decided) {
      return "the members and the region come from entries that are applied";
    }
    if (cache.next() != decided + 1 || cache.first() > cache.next()) {
      return "the cache of entries ends with the last one that is applied";
    }
    if (claimed != 0 && claimed <= decided) {
      return "claims are kept only about entries that are not applied yet";
    }
    if (replica.leadership.leader() == replica.process().self()
        && (term == null || !term.isLeading())) {
      return "a replica names itself as the leader only while it holds a majority";
    }
    return null;
  }

  private static @Nullable String ofTerm(LogCore replica, LeaderTerm term) {
    long decided = replica.decided();
    long proposed = term.next() - 1;
    if (term.isOver()) {
      return "a term that has ended is dropped in the same step";
    }
    if (replica.catchUp.isPolling()) {
      return "a replica with a term reads no entries as a follower";
    }
    if (Proposals.owner(term.proposal, replica.layout().processes) != replica.process().self()
        || term.proposal > replica.leadership.highestSeen()) {
      return "a term's number is this process's own, and the next one will be higher";
    }
    if (replica.configuration().index() > term.base()) {
      return "a term ends with a change of the members";
    }
    if (term.top() > term.base() + replica.layout().reach) {
      return "the entries that a takeover finds fit into the ring";
    }
    if (!term.isLeading()) {
      return decided == term.base() && proposed == term.base()
          ? null
          : "nothing is proposed or decided before a majority is taken over";
    }
    if (decided < term.base() || proposed < decided) {
      return "a leader decides only entries that it has proposed";
    }
    if (proposed > decided + replica.settings().window()) {
      return "at most a window of entries is undecided";
    }
    if (decided > term.base() && !term.hasQuorum(decided)) {
      return "a majority has acknowledged the last entry that a leader has decided";
    }
    if (proposed > decided && term.hasQuorum(decided + 1)) {
      return "the next entry is decided as soon as a majority has acknowledged it";
    }
    if (term.endsAt() != 0 && proposed > term.endsAt()) {
      return "nothing is proposed after the entry that ends the term";
    }

    List<MemoryReplicator> memories = term.replicators();
    String violated = null;
    for (int i = 0; i < memories.size() && violated == null; i++) {
      violated =
          memories.get(i).isStreaming() ? ofMemory(replica, memories.get(i), proposed) : null;
    }
    return violated;
  }

  private static @Nullable String ofMemory(
      LogCore replica, MemoryReplicator memory, long proposed) {
    long acknowledged = memory.acknowledged();
    if (memory.startIndex() - 1 > replica.decided()) {
      return "all entries before a promise's start index are decided";
    }
    if (acknowledged < memory.startIndex() - 1
        || memory.written() < acknowledged
        || proposed < memory.written()) {
      return "a memory acknowledges only written entries, and gets only proposed ones";
    }
    if (memory.written() > acknowledged + replica.settings().window()) {
      return "at most a window of entries is in flight to a memory";
    }
    return null;
  }
}
