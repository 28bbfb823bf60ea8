package org.remora.byzantine.hybster;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.hybster.HybsterViewChange.Prepared;
import org.remora.byzantine.hybster.TrustedCounter.Certified;
import org.remora.memory.Value;

/** A replica's state for the batch at one index. */
final class Slot {
  /** The view of {@link #prepared}; −1 if there is none. */
  long view = -1;

  @Nullable Prepared prepared;
  Value digest = Value.EMPTY;
  boolean isCommitted;

  /** By process, the votes that have committed the batch, besides the leader's. */
  SortedMap<Integer, Certified> committed = new TreeMap<>();

  /** The highest later view in which a batch was proposed here; −1 if there is none. */
  long earlyView = -1;

  @Nullable Prepared early;

  /** By process, its vote in the highest view. */
  final Map<Integer, Vote> votes = new LinkedHashMap<>();

  /** A certified COMMIT. */
  record Vote(long view, Value digest, Certified certified) {}

  void prepare(long itsView, Prepared batch) {
    view = itsView;
    prepared = batch;
    digest = Statement.digest(batch.batch());
    isCommitted = false;
  }

  /** By process, the votes for the prepared batch in its view. */
  SortedMap<Integer, Certified> matchingVotes() {
    SortedMap<Integer, Certified> alike = new TreeMap<>();
    votes.forEach((from, vote) -> {
      if (vote.view == view && vote.digest.equals(digest)) {
        alike.put(from, vote.certified);
      }
    });
    return alike;
  }
}
