package org.remora.byzantine.pbft;

import java.util.LinkedHashMap;
import java.util.Map;
import org.remora.memory.Value;

/** A PBFT replica's state for the batch of requests at one index of the log. */
final class Slot {
  /** A process's latest PREPARE or COMMIT. Earlier views are over for it. */
  record Vote(long view, Value digest) {}

  /** A batch that the leader of a view has proposed, which this replica has not handled yet. */
  record Proposal(long view, Value batch) {}

  /** The view in which {@link #digest} was proposed; −1 if nothing was. */
  long view = -1;

  /** The digest of the batch proposed in that view. */
  Value digest = Value.EMPTY;

  /** Whether this replica holds that batch, and so has accepted it. */
  boolean isAccepted;

  /** Whether that batch is prepared in that view. */
  boolean isPrepared;

  /** The highest view in which a batch was prepared here; −1 if there is none. */
  long preparedView = -1;

  /** The digest of that batch. */
  Value prepared = Value.EMPTY;

  /** Whether the batch {@link #digest} is committed. */
  boolean isCommitted;

  /** By digest, the latest view in which this replica has accepted that batch. */
  final Map<Value, Long> accepted = new LinkedHashMap<>();

  /** By digest, the batches that are accepted. */
  final Map<Value, Value> batches = new LinkedHashMap<>();

  /** By process. */
  final Map<Integer, Vote> prepares = new LinkedHashMap<>();

  /** By process. */
  final Map<Integer, Vote> commits = new LinkedHashMap<>();

  /** By process, what it has proposed as leader of a later view, or beyond the window. */
  final Map<Integer, Proposal> early = new LinkedHashMap<>();

  /** Records a vote, unless the process has already voted in that or a later view. */
  static void vote(
      Map<Integer, Vote> votes, int process, long view, Value digest, PbftRules rules) {
    Vote before = votes.get(process);
    if (before == null || before.view < view || !rules.votesOnce()) {
      votes.put(process, new Vote(view, digest));
    }
  }

  /** The number of processes that have voted for the batch {@link #digest} in its view. */
  int count(Map<Integer, Vote> votes) {
    Vote wanted = new Vote(view, digest);
    return (int) votes.values().stream().filter(wanted::equals).count();
  }
}
