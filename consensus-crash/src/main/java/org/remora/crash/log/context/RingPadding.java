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

  /**
   * Beside a small state, a full entry takes so many positions, and each has at least so many
   * bytes.
   */
  private static final int POSITIONS_USUAL = 8;

  private static final int SHARE_BYTES_MIN = 8 << 10;

  /** The ring may have so many times the bytes of the state. */
  private static final int STATE_FACTOR = 8;

  private volatile long bytesMax = Long.MAX_VALUE;
  private long bytesForState = Long.MAX_VALUE;
  private boolean isDue;

  /** The bytes by which the recent entries exceed the share of their positions. */
  private long excess;

  /** Sets the bound. Any thread may call this. */
  public void limit(long bytes) {
    bytesMax = bytes;
  }

  /**
   * Also bounds the ring by the size of the state; negative for no such bound. A replica that falls
   * out of the ring needs at most a snapshot, so a long ring pays only beside a large state.
   */
  public void follow(long stateBytes) {
    bytesForState = stateBytes < 0 ? Long.MAX_VALUE : STATE_FACTOR * stateBytes;
  }

  /** Counts an entry that the leader has proposed. */
  public void proposed(Value entry, Layout layout, int entryBytes) {
    long usual = (long) layout.positions * Math.max(SHARE_BYTES_MIN, entryBytes / POSITIONS_USUAL);
    long bound = Math.min(bytesMax, Math.max(usual, bytesForState));
    long share = Math.max(bound / layout.positions, 1 + entryBytes / POSITIONS_MAX);
    excess = Math.max(0, excess + Entry.batchOf(entry).length() - share);
    isDue = excess > bound / BURST_DIVISOR;
  }

  /** Whether the next entry must be empty. */
  public boolean isDue() {
    return isDue;
  }
}
