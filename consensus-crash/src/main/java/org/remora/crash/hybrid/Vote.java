package org.remora.crash.hybrid;

import org.remora.crash.HybridSequence.Entry;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A vote in one phase of one decision of a {@link SequenceProcess}, or the proposal of such a vote.
 *
 * @param previous the decision before. It names the plan, and outlives the votes that this one
 *     overwrites
 * @param phase 2(k − 1) for phase R of round k, and the next number for phase P
 * @param confirmed in phase P, whether the entry had a majority in phase R. Otherwise the vote is
 *     "?", and the entry is only a candidate for the coin
 */
record Vote(Entry previous, int phase, boolean confirmed, Entry entry) {
  static final int PHASE_BITS = 12;
  static final int BYTES_MAX = 2 * Entry.BYTES_MAX + Integer.BYTES + 1;

  /** Orders all votes of the sequence, by decision and then by phase. */
  long tag() {
    return entry.index() << PHASE_BITS | phase;
  }

  ValueWriter put(ValueWriter out) {
    return entry.put(previous.put(out).putInt(phase).putByte(confirmed ? 1 : 0));
  }

  static Vote take(ValueReader in) {
    Vote vote = new Vote(Entry.take(in), in.takeInt(), in.takeByte() == 1, Entry.take(in));
    if (vote.entry.index() != vote.previous.index() + 1 || vote.phase >>> PHASE_BITS != 0) {
      throw new MalformedValueException("a vote has an impossible index or phase");
    }
    return vote;
  }
}
