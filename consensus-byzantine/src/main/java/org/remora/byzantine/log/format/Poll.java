package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A learner's question to one replica. The answer is a {@link Reply}.
 *
 * <p>A poll travels like a client's {@link Request}. It begins with the sender 0, which no request
 * has.
 *
 * @param ticket a {@link Request} with the number 0 and the command {@link #admission}. The learner
 *     signs it once for each replica, so a poll costs no signature
 * @param index the last entry that the learner does not need; for a chunk, that of the checkpoint
 * @param chunk the number of the chunk; otherwise the most bytes of entries, or 0 for the default
 */
public record Poll(Value ticket, Kind kind, long index, int chunk) {
  private static final Value MARK = Value.of(new byte[Integer.BYTES]);
  private static final int TICKET_BYTES_MAX = 512;
  private static final Kind[] KINDS = Kind.values();

  /** The subject of a poll. */
  public enum Kind {
    /** A {@link Report}, as soon as a later entry is decided. */
    DECISIONS(0),
    /** A {@link Report} with more entries, at once. */
    ENTRIES(1),
    /** A {@linkplain Snapshot#proven proven} chunk; empty if the replica lacks that state. */
    CHUNK(2);

    private final int code;

    Kind(int code) {
      this.code = code;
    }
  }

  /** The command of the ticket for a replica. It is no {@link Operation}. */
  public static Value admission(int replica) {
    return Value.of("learn from replica " + replica);
  }

  /** Whether the bytes claim to be a poll, and not a request. */
  public static boolean isPoll(Value bytes) {
    return bytes.length() >= MARK.length() && bytes.slice(0, MARK.length()).equals(MARK);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter()
        .putBytes(MARK)
        .putValue(ticket)
        .putByte(kind.code)
        .putLong(index)
        .putInt(chunk)
        .toValue();
  }

  /** Decodes a poll; null if the bytes encode none. Any input is safe. */
  public static @Nullable Poll decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      int mark = reader.takeInt();
      Value ticket = reader.takeValue();
      int code = reader.takeByte();
      long index = reader.takeLong();
      int chunk = reader.takeInt();
      reader.end();
      for (Kind kind : KINDS) {
        if (mark == 0 && kind.code == code && chunk >= 0 && ticket.length() <= TICKET_BYTES_MAX) {
          return new Poll(ticket, kind, index, chunk);
        }
      }
      return null;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
