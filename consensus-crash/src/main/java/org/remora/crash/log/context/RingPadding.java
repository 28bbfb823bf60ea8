package org.remora.crash.log.context;

import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.memory.Value;

/**
 * Bounds the bytes in the ring, which every memory and the leader hold on their heaps. The ring has
 * a fixed number of positions, so the leader follows large entries with empty ones. The bytes of a
 * window and of a range read shrink in the same proportion. Safety does not depend on this class:
 * an empty entry is decided like any other.
 */
public final class RingPadding {
  /** A full entry takes at most this many positions, so that no bound can stall the log. */
  private static final int POSITIONS_MAX = 32;

  /** A burst of this fraction of the bound needs no padding. */
  private static final int BURST_DIVISOR = 16;

  private volatile long bytesMax = Long.MAX_VALUE;

  /** The bytes by which the recent entries exceed the share of their positions. */
  private long excess;

  /** Sets the bound. Any thread may call this. */
  public void limit(long bytes) {
    bytesMax = bytes;
  }

  /** Counts an entry that the leader has proposed. */
  public void proposed(Value entry, Layout layout, int entryBytes) {
    long share = Math.max(bytesMax / layout.positions, 1 + entryBytes / POSITIONS_MAX);
    excess = Math.max(0, excess + Entry.batchOf(entry).length() - share);
  }

  /** Whether the next entry must be empty. */
  public boolean isDue() {
    return excess > bytesMax / BURST_DIVISOR;
  }
}
