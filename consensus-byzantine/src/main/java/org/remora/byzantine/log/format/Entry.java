package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * An entry of the Byzantine log.
 *
 * @param leader the leader that created the entry. The leader counts as the sender of every
 *     unsigned request in the entry. All other requests carry their sender's signature
 * @param requests the requests, in the order in which they are applied
 */
public record Entry(int leader, List<Request> requests) {
  /** The bytes of an entry in addition to its requests. */
  public static final int HEADER_BYTES = 2 * Integer.BYTES;

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    int bytes = HEADER_BYTES;
    for (Request request : requests) {
      bytes += request.bytes();
    }
    ValueWriter writer = new ValueWriter(bytes).putInt(leader).putInt(requests.size());
    requests.forEach(request -> request.putInto(writer));
    return writer.toValue();
  }

  /** Decodes an entry; null if the bytes encode none. Any input is safe. */
  public static @Nullable Entry decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      int leader = reader.takeInt();
      List<Request> requests = new ArrayList<>();
      // Each request takes at least one byte, so the loop is bounded for any count.
      for (int left = reader.takeInt(); left > 0; left--) {
        requests.add(Request.take(reader));
      }
      reader.end();
      return new Entry(leader, requests);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
