package org.remora.crash.log;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A leader's Paxos promise. Each memory reserves a slot for the promise of each process. The leader
 * writes its promise to a memory before it writes log entries there.
 *
 * @param proposal the proposal number of the leader's term
 * @param from the index from which the leader writes to this memory; all entries before it are
 *     decided. Between this index and the leader's highest entry at this memory, the memory never
 *     lacks more than {@link LogSettings#window} consecutive entries. If the leader skips entries
 *     at a slow memory, it first writes a new promise with a higher index
 */
record Promise(long proposal, long from) {
  static final int BYTES = 2 * Long.BYTES;

  Value encode() {
    return new ValueWriter(BYTES).putLong(proposal).putLong(from).toValue();
  }

  /** The promise in a register; null if it holds none. */
  static @Nullable Promise decode(Value register) {
    if (register.length() != BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(register);
    return new Promise(reader.takeLong(), reader.takeLong());
  }
}
