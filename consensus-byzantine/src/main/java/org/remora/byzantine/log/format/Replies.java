package org.remora.byzantine.log.format;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A replica's answer to one request: a {@link Reply} for each operation of its {@link Batch}, from
 * the first one on. The answer ends early where it would be longer than an entry, and the client
 * asks again for the rest. It also ends with a reply that {@linkplain Reply#coversTheRest covers
 * the rest}. One reply alone is an answer, too.
 *
 * @param list at least one reply
 * @param active whether the replica claims to be an active of its epoch. Actives answer first
 */
public record Replies(List<Reply> list, boolean active) {
  /** The answer for {@code count} operations. {@code replies} gets their places, in order. */
  public static Replies of(Config config, int count, IntFunction<Reply> replies, boolean active) {
    List<Reply> list = new ArrayList<>(count);
    long bytes = 0;
    for (int place = 0; place < count; place++) {
      Reply reply = replies.apply(place);
      bytes += reply.bytes();
      if (place > 0 && bytes > config.entryBytes()) {
        break;
      }
      list.add(reply);
      if (reply.coversTheRest()) {
        break;
      }
    }
    return new Replies(list, active);
  }

  /** The reply to the operation at a place of the batch; null if the answer ends before it. */
  public @Nullable Reply get(int place) {
    if (place < list.size()) {
      return list.get(place);
    }
    Reply last = list.get(list.size() - 1);
    return last.coversTheRest() ? last : null;
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    int bytes = 0;
    for (Reply reply : list) {
      bytes += reply.bytes();
    }
    ValueWriter writer = new ValueWriter(bytes);
    for (Reply reply : list) {
      reply.putInto(writer, active);
    }
    return writer.toValue();
  }

  /** Decodes an answer to {@code count} operations; null if it is none. Any input is safe. */
  public static @Nullable Replies decode(Value bytes, int count) {
    try {
      ValueReader reader = new ValueReader(bytes);
      List<Reply> list = new ArrayList<>(count);
      do {
        list.add(Reply.take(reader));
      } while (!reader.isAtEnd() && list.size() < count);
      reader.end();
      return new Replies(list, (bytes.byteAt(0) & Reply.ACTIVE) != 0);
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
