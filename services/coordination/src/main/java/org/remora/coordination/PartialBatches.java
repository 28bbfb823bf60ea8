package org.remora.coordination;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * Reassembles batches of client requests from the replicated log. A large batch is split over
 * several log commands ({@link Part}). This class holds the parts of a batch until the last part is
 * applied. It holds at most one incomplete batch for each replica that submits batches.
 */
final class PartialBatches {
  /** A batch of which the first parts have arrived. */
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

  /** Adds a part. Returns the whole batch if this was its last part, else null. */
  @Nullable Value add(Part part) {
    if (part.offset() == 0 && part.bytes().length() == part.total()) {
      begun.remove(part.member());
      return part.bytes();
    }
    Begun before = begun.remove(part.member());
    if (part.offset() == 0) {
      before = new Begun(part.batch(), new byte[part.total()], 0);
    } else if (before == null
        || before.batch != part.batch()
        || before.bytes.length != part.total()
        || before.length != part.offset()) {
      // The replica has abandoned this batch and started another, or was restarted.
      return null;
    }
    part.bytes().copyTo(before.bytes, part.offset());
    before.length += part.bytes().length();
    if (before.length == part.total()) {
      return Value.of(before.bytes);
    }
    begun.put(part.member(), before);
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
