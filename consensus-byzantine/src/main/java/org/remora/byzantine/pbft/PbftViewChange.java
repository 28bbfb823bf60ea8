package org.remora.byzantine.pbft;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Digests;
import org.remora.byzantine.common.Statement;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The message in which a process reports its state to the leader of a new view. After sending this
 * message, the process takes no further part in earlier views.
 *
 * @param proof the process's stable checkpoint, with the signatures that make it stable; empty if
 *     the process has no stable checkpoint
 * @param slots for each index after that checkpoint, the batch that the process prepared last, and
 *     the batches that it has accepted
 */
record PbftViewChange(Value proof, SortedMap<Long, Known> slots) {
  /** In place of a digest: nothing was committed at this index. */
  private static final Value FREE = Value.EMPTY;

  /**
   * A process's report on the batch at one index.
   *
   * @param preparedView the highest view in which it has prepared a batch; −1 if there is none
   * @param prepared the digest of that batch; empty if there is none
   * @param accepted by digest, the latest view in which it has accepted that batch
   */
  record Known(long preparedView, Value prepared, Map<Value, Long> accepted) {}

  Value encode() {
    ValueWriter writer = new ValueWriter().putValue(proof);
    slots.forEach((index, known) -> {
      writer
          .putLong(index)
          .putLong(known.preparedView)
          .putValue(known.prepared)
          .putInt(known.accepted.size());
      known.accepted.forEach((digest, view) -> writer.putBytes(digest).putLong(view));
    });
    return writer.toValue();
  }

  /** Decodes a view change; null if the bytes encode none. Any input is safe. */
  static @Nullable PbftViewChange decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      Value proof = reader.takeValue();
      SortedMap<Long, Known> slots = new TreeMap<>();
      while (!reader.isAtEnd()) {
        long index = reader.takeLong();
        long preparedView = reader.takeLong();
        Value prepared = reader.takeValue();
        Map<Value, Long> accepted = new LinkedHashMap<>();
        // Each digest takes bytes, so the loop is bounded for any count.
        for (int left = reader.takeInt(); left > 0; left--) {
          accepted.put(Digests.take(reader), reader.takeLong());
        }
        if (index < 1
            || preparedView < -1
            || prepared.length() != (preparedView < 0 ? 0 : Statement.DIGEST_BYTES)) {
          return null;
        }
        slots.put(index, new Known(preparedView, prepared, accepted));
      }
      return proof.isBottom() ? null : new PbftViewChange(proof, slots);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  /** The message in which the leader of a view shows the view changes that it begins with. */
  static Value encodeAll(Map<Integer, Signed> changes) {
    ValueWriter writer = new ValueWriter();
    changes.forEach(
        (process, each) -> writer.putInt(process).putValue(each.content).putValue(each.signature));
    return writer.toValue();
  }

  /** Decodes such a message; null if the bytes encode none. Any input is safe. */
  static @Nullable SortedMap<Integer, Signed> decodeAll(Value bytes, int processes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      SortedMap<Integer, Signed> changes = new TreeMap<>();
      while (!reader.isAtEnd()) {
        int process = reader.takeInt();
        Signed signed = new Signed(reader.takeValue(), reader.takeValue());
        // A process counts once, however often its view change is in the message.
        if (process < 1 || process > processes || changes.put(process, signed) != null) {
          return null;
        }
      }
      return changes;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  /** A view change as its sender has signed it. */
  record Signed(Value content, Value signature) {}

  /** The batches with which a view begins, by digest, for the indexes after {@code stable}. */
  record Beginning(long stable, List<Value> digests) {}

  /**
   * Computes what a view begins with. Every replica computes the same from the same view changes.
   *
   * @param changes those of at least {@code quorum} processes, with valid proofs
   * @param stable the highest index of a stable checkpoint in them
   * @param none the digest of the empty batch
   * @return null if other view changes are needed, too
   */
  static @Nullable Beginning beginning(
      List<PbftViewChange> changes,
      long stable,
      int quorum,
      int faults,
      Value none,
      PbftRules rules) {
    long last = stable;
    for (PbftViewChange change : changes) {
      last = change.slots.isEmpty() ? last : Math.max(last, change.slots.lastKey());
    }
    List<Value> digests = new ArrayList<>();
    int free = 0;
    for (long index = stable + 1; index <= last; index++) {
      Value digest = chosen(changes, index, quorum, faults, rules);
      if (digest == null) {
        return null;
      }
      if (digest.equals(FREE)) {
        free++;
        continue;
      }
      // The empty batch fills the gap, or execution would stop there for ever.
      for (; free > 0; free--) {
        digests.add(none);
      }
      digests.add(digest);
    }
    // The leader can use the free indexes after the last batch again. But an empty batch that was
    // prepared is a batch like any other: a replica may have executed it.
    return new Beginning(stable, digests);
  }

  /** The batch to keep at an index; {@link #FREE}, or null if other view changes are needed. */
  private static @Nullable Value chosen(
      List<PbftViewChange> changes, long index, int quorum, int faults, PbftRules rules) {
    List<Known> all = new ArrayList<>();
    for (PbftViewChange change : changes) {
      Known known = change.slots.get(index);
      all.add(known == null ? new Known(-1, Value.EMPTY, new LinkedHashMap<>()) : known);
    }
    // A quorum has prepared nothing: so nothing was committed, for another quorum would have
    // prepared it.
    if (!rules.keepsPrepared()
        || all.stream().filter(known -> known.preparedView < 0).count() >= quorum) {
      return FREE;
    }
    for (Known claim : all) {
      // A quorum has prepared nothing in a higher view, and nothing else in this one. So no other
      // batch was committed in this view or later, and none earlier, because this one was accepted
      // after it. The highest view counts, not the first claim that is found.
      boolean isLatest =
          all.stream()
                  .filter(other ->
                      other.preparedView < claim.preparedView
                          || other.prepared.equals(claim.prepared)
                          || !rules.prefersHigherViews())
                  .count()
              >= quorum;
      // One of f + 1 processes is correct. It has accepted the batch, so the claim is not invented,
      // and the batch can be fetched.
      boolean isReal =
          all.stream()
                  .filter(other ->
                      other.accepted.getOrDefault(claim.prepared, -1L) >= claim.preparedView)
                  .count()
              > faults;
      if (claim.preparedView >= 0 && isLatest && (isReal || !rules.checksClaims())) {
        return claim.prepared;
      }
    }
    return null;
  }
}
