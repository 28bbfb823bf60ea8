package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Identifies the replicated state after one log entry, by two hashes: a hash of the log up to that
 * entry, and a hash of the state's snapshot. Replicas sign this record.
 */
public record Checkpoint(long index, Value history, int chunks, Value root) {

  /** The length of every encoded checkpoint. */
  public static final int BYTES = Long.BYTES + Integer.BYTES + 2 * Statement.DIGEST_BYTES;

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(BYTES)
        .putLong(index)
        .putInt(chunks)
        .putBytes(history)
        .putBytes(root)
        .toValue();
  }

  /** Decodes a checkpoint; null if the bytes encode none. Any input is safe. */
  public static @Nullable Checkpoint decode(Value bytes) {
    if (bytes.length() != BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(bytes);
    long index = reader.takeLong();
    int chunks = reader.takeInt();
    int hashes = BYTES - 2 * Statement.DIGEST_BYTES;
    Value history = bytes.slice(hashes, Statement.DIGEST_BYTES);
    Value root = bytes.slice(hashes + Statement.DIGEST_BYTES, Statement.DIGEST_BYTES);
    return index < 1 || chunks < 1 ? null : new Checkpoint(index, history, chunks, root);
  }
}
