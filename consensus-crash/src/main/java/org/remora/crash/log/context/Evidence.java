package org.remora.crash.log.context;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.Promise;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * The newest contents that one memory has shown to this replica, by an acknowledgement or a read:
 * the highest promise, and the last window of entries of the highest proposal.
 *
 * <p>A memory that goes back loses a suffix of its writes, so the newest ones reveal it. Leaders
 * write to a memory in the order of their proposals. A leader submits entry i + W only after entry
 * i was acknowledged, so the loss of an entry implies that of one in the last window. The writes
 * that were under way during the rollback cannot hide the loss: they are at most a window further
 * on, and the ring has at least two windows.
 *
 * <p>Without a rollback, a position or a slot only gets newer contents. The exception is a position
 * that is torn while it is overwritten. A false alarm is safe: it only replaces an incarnation.
 */
final class Evidence {
  /** The most positions of one read. */
  private static final int CHUNK = 128;

  /**
   * A range of registers to read again.
   *
   * @param lack names the evidence that the values lack; empty if there is none
   */
  record Question(Region region, int first, int count, Function<List<Value>, String> lack) {}

  /** The region of the evidence; null if there is none yet. */
  private @Nullable Layout layout;

  private Promise promise = new Promise(0, 0);
  private long proposal;
  private long highest;

  /** The highest index of {@link #proposal} for each remainder modulo the window. */
  private long[] indices = {};

  /** Notes the content of a register, if that belongs to the log's present region. */
  void add(Layout present, Region region, Value value) {
    if (value.length() < 2 * Long.BYTES || region.id() != present.region.id()) {
      return;
    }
    if (layout != present) {
      layout = present;
      promise = new Promise(0, 0);
      proposal = 0;
      highest = 0;
      indices = new long[present.positions - present.reach];
    }
    if (value.length() < Entry.HEADER_BYTES) {
      Promise found = Promise.decode(value);
      promise = found != null && covers(found, promise) ? found : promise;
      return;
    }
    ValueReader header = new ValueReader(value);
    long index = header.takeLong();
    long under = header.takeLong();
    if (under > proposal) {
      proposal = under;
      highest = 0;
      Arrays.fill(indices, 0);
    }
    if (under == proposal && index > 0) {
      int at = (int) (index % indices.length);
      indices[at] = Math.max(indices[at], index);
      highest = Math.max(highest, index);
    }
  }

  private static boolean covers(Promise one, Promise other) {
    return one.proposal() == other.proposal()
        ? one.from() >= other.from()
        : one.proposal() > other.proposal();
  }

  /** The reads that show whether the memory still has all of the evidence. */
  List<Question> questions() {
    List<Question> questions = new ArrayList<>();
    Layout in = layout;
    if (in == null) {
      return questions;
    }
    for (long index = Math.max(1, highest - indices.length + 1); index <= highest; ) {
      long first = index;
      int count = in.inARow(first, (int) Math.min(CHUNK, highest - first + 1));
      questions.add(
          new Question(in.region, in.registerOf(first), 2 * count, ring -> lackIn(ring, first)));
      index += count;
    }
    if (promise.proposal() > 0) {
      questions.add(new Question(in.region, 0, in.slotRegisters(), this::lackIn));
    }
    return questions;
  }

  private String lackIn(List<Value> ring, long first) {
    for (int i = ring.size() / 2 - 1; i >= 0; i--) {
      long index = first + i;
      if (indices[(int) (index % indices.length)] == index
          && !holds(ring.get(2 * i), index)
          && !holds(ring.get(2 * i + 1), index)) {
        return "entry " + index;
      }
    }
    return "";
  }

  private boolean holds(Value register, long index) {
    Entry entry = Entry.decode(register);
    return entry != null
        && (entry.index() > index || (entry.index() == index && entry.proposal() >= proposal));
  }

  private String lackIn(List<Value> slots) {
    for (Value slot : slots) {
      Promise found = Promise.decode(slot);
      if (found != null && covers(found, promise)) {
        return "";
      }
    }
    return "the promise of term " + promise.proposal();
  }
}
