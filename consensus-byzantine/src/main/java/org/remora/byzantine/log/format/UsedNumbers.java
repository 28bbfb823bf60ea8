package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The numbers that the sessions of one client have used. A new session must exceed both.
 *
 * @param session the highest number of a session; at least 0
 * @param base the requests of every session are numbered from {@code base + 1}. It is 0 until the
 *     administrator {@linkplain ClientChange.Kind#FREE frees} the session numbers
 */
public record UsedNumbers(long session, long base) {
  /** Whether less than an eighth of the session numbers is left. No correct client gets so far. */
  public boolean areScarce() {
    return session > Long.MAX_VALUE - Long.MAX_VALUE / 8;
  }

  /** The answer to {@link Operation.Kind#SESSIONS}. */
  public Reply reply() {
    return new Reply(Reply.Kind.RESULT, new ValueWriter().putLong(session).putLong(base).toValue());
  }

  /** The numbers in a reply; null if it has none. Any input is safe. */
  public static @Nullable UsedNumbers of(Reply reply) {
    if (reply.kind() != Reply.Kind.RESULT || reply.content().length() != 2 * Long.BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(reply.content());
    return new UsedNumbers(reader.takeLong(), reader.takeLong());
  }
}
