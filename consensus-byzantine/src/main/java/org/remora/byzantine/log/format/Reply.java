package org.remora.byzantine.log.format;

import java.util.List;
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

  /** The bit in the code of a result that stands for {@link Replies#active}. */
  static final int ACTIVE = 0x40;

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

  /** Whether this reply also answers all later operations of a {@link Batch}. */
  public boolean coversTheRest() {
    return kind == Kind.REFUSED || kind == Kind.LATER || kind == Kind.SUCCEEDED;
  }

  /** The length of the encoded reply. */
  public int bytes() {
    return 1 + ValueWriter.sizeOf(content);
  }

  void putInto(ValueWriter writer, boolean active) {
    writer
        .putByte(active && kind == Kind.RESULT ? kind.code | ACTIVE : kind.code)
        .putValue(content);
  }

  static Reply take(ValueReader reader) {
    int code = reader.takeByte() & ~ACTIVE;
    for (Kind kind : KINDS) {
      if (kind.code == code) {
        return new Reply(kind, reader.takeValue());
      }
    }
    throw new MalformedValueException("a reply has the unknown kind " + code);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new Replies(List.of(this), false).encode();
  }

  /** Decodes the answer to one operation; null if the bytes encode none. Any input is safe. */
  public static @Nullable Reply decode(Value bytes) {
    Replies replies = Replies.decode(bytes, 1);
    return replies == null ? null : replies.get(0);
  }
}
