package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/** The action that a client's request asks for, such as a query or a command, with its argument. */
public record Operation(Kind kind, Value content) {
  /** The bytes of an operation in addition to its content. */
  static final int HEADER_BYTES = 1;

  private static final Kind[] KINDS = Kind.values();

  /** Says what the content of an operation means. */
  public enum Kind {
    /** A question to the state machine. */
    QUESTION(0),
    /** A command for the state machine. */
    COMMAND(1),
    /** Ends the log. {@code content} is the {@link Successor}. Only for the administrator. */
    END(2),
    /**
     * Asks for a part of the final state: {@code content} is its number in {@code
     * FinalState.parts}. Only for the administrator, and not ordered in the log.
     */
    FETCH(3),
    /**
     * Reads or changes the table of clients by a {@link ClientChange}. Only for the administrator.
     */
    CLIENTS(4),
    /**
     * Asks for the {@link UsedNumbers} of the client whose number is the word in {@code content}.
     * Only for that client and the administrator, and not ordered in the log.
     */
    SESSIONS(5),
    /**
     * Asks the replica to wish for the epoch that is the word in {@code content}. Only for the
     * administrator, and not ordered in the log.
     */
    LEAD(6),
    /** Several commands or questions; see {@link Batch}. */
    BATCH(9);

    final int code;

    Kind(int code) {
      this.code = code;
    }
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(HEADER_BYTES + content.length())
        .putByte(kind.code)
        .putBytes(content)
        .toValue();
  }

  /** Decodes an operation; null if the bytes encode none. Any input is safe. */
  public static @Nullable Operation decode(Value bytes) {
    if (bytes.length() < HEADER_BYTES) {
      return null;
    }
    for (Kind kind : KINDS) {
      if (kind.code == bytes.byteAt(0)) {
        return new Operation(kind, bytes.slice(HEADER_BYTES, bytes.length() - HEADER_BYTES));
      }
    }
    return null;
  }
}
