package org.remora.byzantine.log;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Identifies the new log that takes over when a log is closed permanently. This successor starts
 * from the final state of the closed log.
 *
 * @param identity the successor's {@link ByzantineLog#identity}: a hash of its settings, which
 *     include its replicas, their keys, f, and its unique name ({@link ByzantineLog#run})
 * @param note tells clients where to find the successor
 */
record Successor(Value identity, Value note) {
  Value encode() {
    return new ValueWriter().putBytes(identity).putBytes(note).toValue();
  }

  /** Decodes a successor; null if the bytes encode none. Any input is safe. */
  static @Nullable Successor decode(Value bytes) {
    int note = bytes.length() - Statement.DIGEST_BYTES;
    return note < 0
        ? null
        : new Successor(
            bytes.slice(0, Statement.DIGEST_BYTES), bytes.slice(Statement.DIGEST_BYTES, note));
  }
}
