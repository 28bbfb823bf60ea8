package org.remora.coordination.state;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Reassembles batches of client requests from the replicated log. A large batch is split over
 * several log commands ({@link Fragment}). This class holds the fragments of a batch until the last
 * fragment is applied. It holds at most one incomplete batch for each replica that submits batches.
 */
final class PartialBatches {
  /** A batch of which the first fragments have arrived. */
  private static final class Begun {
    final long batch;
    final byte[] bytes;

    /** The number of bytes that have arrived. */
    int length;

    Begun(long batch, byte[] bytes, int length) {
      this.batch = batch;
      this.bytes = bytes;
      this.length = length;
    }
  }

  private final TreeMap<Integer, Begun> begun = new TreeMap<>();

  /** Adds a fragment. Returns the whole batch if this was its last fragment, else null. */
  @Nullable Value add(Fragment fragment) {
    if (fragment.offset() == 0 && fragment.bytes().length() == fragment.total()) {
      begun.remove(fragment.member());
      return fragment.bytes();
    }
    Begun before = begun.remove(fragment.member());
    if (fragment.offset() == 0) {
      before = new Begun(fragment.batch(), new byte[fragment.total()], 0);
    } else if (before == null
        || before.batch != fragment.batch()
        || before.bytes.length != fragment.total()
        || before.length != fragment.offset()) {
      // The replica has abandoned this batch and started another, or was restarted.
      return null;
    }
    fragment.bytes().copyTo(before.bytes, fragment.offset());
    before.length += fragment.bytes().length();
    if (before.length == fragment.total()) {
      return Value.of(before.bytes);
    }
    begun.put(fragment.member(), before);
    return null;
  }

  void encode(RecordWriter writer) {
    writer.putInt(begun.size());
    begun.forEach(
        (member, each) ->
            writer
                .putInt(member)
                .putLong(each.batch)
                .putInt(each.length)
                .putValue(Value.of(each.bytes)));
  }

  void restore(ValueReader reader) {
    begun.clear();
    for (int left = Records.takeCount(reader); left > 0; left--) {
      int member = reader.takeInt();
      long batch = reader.takeLong();
      int length = reader.takeInt();
      byte[] bytes = reader.takeValue().toBytes();
      begun.put(member, new Begun(batch, bytes, length));
    }
  }
}
