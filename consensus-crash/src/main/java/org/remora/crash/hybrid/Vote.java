package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.List;
import org.remora.crash.HybridSequence;
import org.remora.crash.HybridSequence.Entry;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A vote in one phase of one decision of a {@link SequenceProcess}, or the proposal of such a vote.
 *
 * @param stable most processes of the plan have stored all decisions up to this index
 * @param tail the later decisions, and some recent ones, always including the previous one. They
 *     outlive the votes that this one overwrites
 * @param phase 2(k − 1) for phase R of round k, and the next number for phase P
 * @param confirmed in phase P, whether the entry had a majority in phase R. Otherwise the vote is
 *     "?", and the entry is only a candidate for the coin
 */
record Vote(long stable, List<Entry> tail, int phase, boolean confirmed, Entry entry) {
  static final int PHASE_BITS = 12;
  static final int BYTES_MAX =
      Long.BYTES + 2 * Integer.BYTES + 1 + HybridSequence.UNSTORED_BYTES_MAX + Entry.BYTES_MAX;

  /** The size in release 0.4, whose tail is the previous decision alone. */
  static final int EARLIER_BYTES_MAX = 2 * Entry.BYTES_MAX + Integer.BYTES + 1;

  /** The decision before. It names the plan. */
  Entry previous() {
    return tail.get(tail.size() - 1);
  }

  /** Orders all votes of the sequence, by decision and then by phase. */
  long tag() {
    return entry.index() << PHASE_BITS | phase;
  }

  /** A vote in the next phase. */
  Vote next(boolean isConfirmed, Entry candidate) {
    if (phase + 1 == 1 << PHASE_BITS) {
      throw new IllegalStateException("no decision in " + (phase + 1) / 2 + " rounds");
    }
    return new Vote(stable, tail, phase + 1, isConfirmed, candidate);
  }

  ValueWriter put(ValueWriter out) {
    out.putLong(stable).putInt(tail.size());
    tail.forEach(each -> each.put(out));
    return entry.put(out.putInt(phase).putByte(confirmed ? 1 : 0));
  }

  static Vote take(ValueReader in) {
    return take(in, in.takeLong(), in.takeInt());
  }

  private static Vote take(ValueReader in, long stable, int count) {
    List<Entry> tail = new ArrayList<>(1);
    do {
      tail.add(Entry.take(in));
    } while (tail.size() < count);
    Vote vote = new Vote(stable, tail, in.takeInt(), in.takeByte() == 1, Entry.take(in));
    if (vote.entry.index() != vote.previous().index() + 1 || vote.phase >>> PHASE_BITS != 0) {
      throw new MalformedValueException("a vote has an impossible index or phase");
    }
    return vote;
  }

  /** Reads a vote of release 0.4. */
  static Vote takeEarlier(ValueReader in) {
    return take(in, 0, 1);
  }
}
