package org.remora.crash.log.earlier;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * A snapshot for lagging replicas that run an earlier release. Such replicas need the snapshot as
 * one value, of at most 2 GiB; newer replicas get it as a stream ({@code SnapshotSender}). The
 * value is encoded part by part, so that a large state does not block the event loop. Sending
 * starts only when the encoding is complete, because every message states the total size.
 */
final class LegacySnapshot {
  /** The snapshot includes all entries up to this one. */
  final long index;

  /** The time at which this replica began to encode. */
  final long begunAt;

  private final Value frame;
  private final Iterator<Value> state;

  /** The encoded parts of the state; once it is complete, after the frame. */
  private final List<Value> parts = new ArrayList<>();

  /** The position of each part in the snapshot. */
  private int[] offsets = {};

  private long stateBytes;

  /**
   * Begins to encode.
   *
   * @param frame a snapshot with an empty state, which is its last value
   * @param state the bytes of the state, in parts
   * @param begunAt the present time
   */
  LegacySnapshot(long index, Value frame, Iterator<Value> state, long begunAt) {
    this.index = index;
    this.begunAt = begunAt;
    this.frame = frame;
    this.state = state;
  }

  /** Encodes the next part, if there is one: an empty state may have none. */
  void encodeNext() {
    if (state.hasNext()) {
      Value part = state.next();
      parts.add(part);
      stateBytes += part.length();
    }
    if (!state.hasNext() && bytes() <= Integer.MAX_VALUE) {
      complete();
    }
  }

  private void complete() {
    int before = frame.length() - Integer.BYTES;
    parts.add(
        0,
        new ValueWriter(frame.length())
            .putBytes(frame.slice(0, before))
            .putInt((int) stateBytes) // the length of the state, which was 0
            .toValue());
    offsets = new int[parts.size()];
    for (int i = 1; i < offsets.length; i++) {
      offsets[i] = offsets[i - 1] + parts.get(i - 1).length();
    }
  }

  /** The size of the snapshot as far as it is encoded. */
  long bytes() {
    return frame.length() + stateBytes;
  }

  boolean isComplete() {
    return offsets.length > 0;
  }

  /** The bytes of the complete snapshot from {@code offset} on, up to so many. */
  Value from(int offset, int bytesMax) {
    int bytes = Math.min(bytesMax, (int) bytes() - offset);
    int found = Arrays.binarySearch(offsets, offset);
    int at = found < 0 ? -found - 2 : found;
    int skipped = offset - offsets[at];
    if (bytes <= parts.get(at).length() - skipped) {
      return parts.get(at).slice(skipped, bytes);
    }
    ValueWriter writer = new ValueWriter(bytes);
    for (int left = bytes; left > 0; at++) {
      Value part = parts.get(at);
      int taken = Math.min(left, part.length() - skipped);
      writer.putBytes(part.slice(skipped, taken));
      left -= taken;
      skipped = 0;
    }
    return writer.toValue();
  }
}
