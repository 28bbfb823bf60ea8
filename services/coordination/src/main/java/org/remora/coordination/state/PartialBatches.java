package org.remora.coordination.state;

import java.util.Arrays;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Reassembles batches of client requests from the replicated log. A large batch is split over
 * several log commands ({@link Fragment}). This class holds the fragments of a batch until the last
 * fragment is applied. It holds at most one incomplete batch for each server.
 */
final class PartialBatches {
  /** A batch of which the first fragments have arrived. */
  private static final class Begun {
    final long batch;
    final int total;

    /** Grows with the fragments, so that a false total costs no memory. */
    byte[] bytes;

    /** The number of bytes that have arrived. */
    int length;

    Begun(long batch, int total, byte[] bytes, int length) {
      this.batch = batch;
      this.total = total;
      this.bytes = bytes;
      this.length = length;
    }

    void add(Value more) {
      if (length + more.length() > bytes.length) {
        bytes = Arrays.copyOf(bytes, Math.min(total, 2 * (length + more.length())));
      }
      more.copyTo(bytes, length);
      length += more.length();
    }
  }

  private final TreeMap<Integer, Begun> begun = new TreeMap<>();

  /** Adds a fragment. Returns the whole batch if this was its last fragment, else null. */
  @Nullable Value add(int server, Fragment fragment) {
    Begun before = begun.remove(server);
    if (fragment.offset() == 0 && fragment.bytes().length() == fragment.total()) {
      return fragment.bytes();
    }
    if (fragment.offset() == 0) {
      before = new Begun(fragment.batch(), fragment.total(), new byte[0], 0);
    } else if (before == null
        || before.batch != fragment.batch()
        || before.total != fragment.total()
        || before.length != fragment.offset()) {
      // The server has abandoned this batch and started another, or was restarted.
      return null;
    }
    before.add(fragment.bytes());
    if (before.length == fragment.total()) {
      return Value.of(before.bytes);
    }
    begun.put(server, before);
    return null;
  }

  void drop(int server) {
    begun.remove(server);
  }

  /**
   * Writes the incomplete batches.
   *
   * @param padded whether each is filled up with zeros to its total, as in format 1
   */
  void encode(RecordWriter writer, boolean padded) {
    writer.putInt(begun.size());
    begun.forEach((server, each) ->
        writer
            .putInt(server)
            .putLong(each.batch)
            .putInt(padded ? each.length : each.total)
            .putValue(Value.of(Arrays.copyOf(each.bytes, padded ? each.total : each.length))));
  }

  void restore(ValueReader reader, boolean padded) {
    begun.clear();
    for (int left = Records.takeCount(reader); left > 0; left--) {
      int server = reader.takeInt();
      long batch = reader.takeLong();
      int number = reader.takeInt();
      byte[] bytes = reader.takeValue().toBytes();
      begun.put(
          server,
          padded
              ? new Begun(batch, bytes.length, bytes, number)
              : new Begun(batch, number, bytes, bytes.length));
    }
  }
}
