package org.remora.crash.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.crash.log.LogSettings;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A leader's Paxos promise. Each memory reserves a slot for the promise of each process. The leader
 * writes its promise to a memory before it writes log entries there.
 *
 * <p>The promise also tells the next leader how far to read. The entries at a memory can have gaps,
 * because a leader has up to {@link LogSettings#window} writes in flight, and they may complete in
 * any order. The promise contains a <em>start index</em>. At or after that index, every gap is
 * shorter than the window. So if the next leader finds a gap as long as the window in that range,
 * it knows that this leader wrote nothing beyond the gap. {@code Takeover} lists the steps in which
 * a new leader reads a memory.
 *
 * @param proposal the proposal number of the leader's term
 * @param from the start index, at which the leader begins to write to this memory; all entries
 *     before it are decided. If the leader skips entries at a slow memory, it first writes a new
 *     promise with a higher start index
 */
public record Promise(long proposal, long from) {
  static final int BYTES = 2 * Long.BYTES;

  /** The content of a register of the slot. */
  public Value encode() {
    return new ValueWriter(BYTES).putLong(proposal).putLong(from).toValue();
  }

  /** The promise in a register; null if it holds none. */
  public static @Nullable Promise decode(Value register) {
    if (register.length() != BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(register);
    return new Promise(reader.takeLong(), reader.takeLong());
  }
}
