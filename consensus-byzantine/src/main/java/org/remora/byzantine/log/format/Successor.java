package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Identifies the new log that takes over when a log is closed permanently. This successor starts
 * from the final state of the closed log.
 *
 * @param identity the successor's {@code ByzantineLog.name}: a hash of its settings, which include
 *     its replicas, their keys, f, and its unique name ({@code ByzantineLog.run})
 * @param note tells clients where to find the successor
 */
public record Successor(Value identity, Value note) {

  /** The first line of the note, for messages. The other lines may hold keys and signatures. */
  public String title() {
    return note.asText().lines().findFirst().orElse("no note").replaceAll("\\p{Cc}", "?");
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter().putBytes(identity).putBytes(note).toValue();
  }

  /** Decodes a successor; null if the bytes encode none. Any input is safe. */
  public static @Nullable Successor decode(Value bytes) {
    int note = bytes.length() - Statement.DIGEST_BYTES;
    return note < 0
        ? null
        : new Successor(
            bytes.slice(0, Statement.DIGEST_BYTES), bytes.slice(Statement.DIGEST_BYTES, note));
  }
}
