package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A replica's answer to a client. Correct replicas give equal answers to a request that is ordered
 * in the log.
 *
 * @param content the result of the request, or the details of why there is no result; see {@link
 *     Kind}
 */
public record Reply(Kind kind, Value content) {
  private static final Kind[] KINDS = Kind.values();

  /** Says what the content of a reply means. */
  public enum Kind {
    /** {@code content} is the result of the state machine. */
    RESULT(1),
    /** The state machine threw an exception, whose class {@code content} names. */
    FAILURE(2),
    /** The session has ended, or the client has confirmed the answer before. */
    ENDED(3),
    /** The request is invalid, for the reason in {@code content}. */
    REFUSED(4),
    /** The replica cannot answer now. The client must ask again. */
    LATER(5),
    /**
     * The log has ended, and this request has not taken effect before. {@code content} is the
     * {@link Successor}.
     */
    SUCCEEDED(6);

    private final int code;

    Kind(int code) {
      this.code = code;
    }
  }

  /** The reply to a request whose result is no longer kept, or whose session has ended. */
  public static final Reply ENDED = new Reply(Kind.ENDED, Value.EMPTY);

  /** The reply that lets a client ask again. */
  public static final Reply LATER = new Reply(Kind.LATER, Value.EMPTY);

  /** The reply to an invalid request. The client's exception contains the reason. */
  public static Reply refused(String why) {
    return new Reply(Kind.REFUSED, Value.of(why));
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(1 + ValueWriter.sizeOf(content))
        .putByte(kind.code)
        .putValue(content)
        .toValue();
  }

  /** Decodes a reply; null if the bytes encode none. Any input is safe. */
  public static @Nullable Reply decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      int code = reader.takeByte();
      Value content = reader.takeValue();
      reader.end();
      for (Kind kind : KINDS) {
        if (kind.code == code) {
          return new Reply(kind, content);
        }
      }
      return null;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
