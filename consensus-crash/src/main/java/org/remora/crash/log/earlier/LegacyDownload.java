package org.remora.crash.log.earlier;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.SnapshotCodec;
import org.remora.memory.Value;
import org.remora.memory.parts.Parts;

/** The parts of one replica's {@link LegacySnapshot} that have arrived. */
public final class LegacyDownload {
  private final List<Value> parts = new ArrayList<>();
  private final long index;
  private long bytes;

  /** Awaits the snapshot that includes the entries up to {@code index}. */
  public LegacyDownload(long index) {
    this.index = index;
  }

  /** Whether a chunk is well-formed, and of a snapshot that is ahead of this replica. */
  public static boolean isUseful(LogContext core, LogMessage.Chunk chunk) {
    return chunk.snapshot() > core.decided()
        && chunk.total() >= 0
        && chunk.total() <= SnapshotCodec.wholeBytesMax(core.settings())
        && chunk.offset() <= chunk.total()
        && chunk.bytes().length() <= chunk.total() - chunk.offset();
  }

  /** Whether a chunk is of a snapshot of the same entry. */
  public boolean isOf(LogMessage.Chunk chunk) {
    return chunk.snapshot() == index;
  }

  /** The request for the next part; null before the first byte. */
  public LogMessage.@Nullable Fetch request(long next) {
    return bytes > 0 ? new LogMessage.Fetch(next, index, bytes) : null;
  }

  /** Adds a chunk; false if it is late or repeated. */
  public boolean add(LogMessage.Chunk chunk) {
    if (!isOf(chunk) || chunk.offset() != bytes) {
      return false;
    }
    parts.add(chunk.bytes());
    bytes += chunk.bytes().length();
    return true;
  }

  /** The snapshot, if it has this size; null while parts are missing. */
  public @Nullable Value whole(long total) {
    return bytes < total ? null : Parts.join(parts);
  }
}
