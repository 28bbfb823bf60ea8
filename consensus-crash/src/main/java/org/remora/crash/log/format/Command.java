package org.remora.crash.log.format;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A command as it is stored in an entry. Several commands, one after the other, are a batch. The
 * diagram shows byte offsets.
 *
 * <pre>
 *   0      1         9          17              25       29
 *   +------+---------+----------+---------------+--------+---------+
 *   | kind | session | sequence | answeredBelow | length | payload |
 *   +------+---------+----------+---------------+--------+---------+
 * </pre>
 *
 * @param kind what the command does
 * @param session the id of its session; for {@link Kind#OPEN} a random number by which the sender
 *     recognizes its new session; for {@link Kind#MEMORIES} see {@link #logNamedBy}
 * @param sequence the number of the command in its session, from 1
 * @param answeredBelow all commands of the session with a sequence number below this value have
 *     been answered, and none of them will be sent again
 * @param payload the input of the state machine, or the argument of one of the log's own commands
 */
public record Command(Kind kind, long session, long sequence, long answeredBelow, Value payload) {
  /** The size of a command without its payload. */
  public static final int HEADER_BYTES = 1 + 3 * Long.BYTES + Integer.BYTES;

  /**
   * Makes the replicas compare their states after its entry. No session has its id, so it changes
   * no state.
   */
  public static final Command COMPARE = new Command(Kind.APPLY, -1, 1, 1, Value.EMPTY);

  /** The kinds of commands. */
  public enum Kind {
    /** Applies the payload to the state machine, in any order with the others of its session. */
    APPLY(1),
    /** Opens a session. */
    OPEN(2),
    /** Changes the membership; alone in its entry. */
    CONFIGURE(3),
    /**
     * Names the incarnations of the memories that the leader has found; without a session, and
     * alone in its entry. See {@link Membership#with}.
     */
    MEMORIES(4),
    /** Moves the log to another region; alone in its entry. See {@code Resizing}. */
    RESIZE(5),
    /**
     * Sets the {@link Addresses}; alone in its entry. Safety: it ends the term, because a memory
     * that has moved may still answer at its old address, and only one of the copies may vote.
     */
    ADDRESSES(6),
    /**
     * Switches on the feature that the payload names; without a session, and alone in its entry.
     * See {@code FeatureProposer}.
     */
    FEATURE(7),
    /**
     * As {@link #APPLY}, but only after all earlier commands of its session. Otherwise it is
     * skipped, and its sender repeats it.
     */
    NEXT(8),
    /**
     * As {@link #NEXT}, but also skipped while the session has many results that its client has not
     * confirmed.
     */
    NEXT_IF_ROOM(9);

    /** The kinds are declared in the order of their codes, from 1. */
    private static final Kind[] ALL = values();

    final int code;

    Kind(int code) {
      this.code = code;
    }

    /** Whether the payload is for the state machine. */
    public boolean applies() {
      return this == APPLY || keepsOrder();
    }

    /** Whether the earlier commands of its session come first. */
    public boolean keepsOrder() {
      return this == NEXT || this == NEXT_IF_ROOM;
    }

    static Kind of(int code) {
      if (!isKnown(code)) {
        throw Format.unknownCommand(code);
      }
      return ALL[code - 1];
    }

    static boolean isKnown(int code) {
      return code >= 1 && code <= ALL.length;
    }
  }

  /** The encoded size, with the header. */
  public int bytes() {
    return HEADER_BYTES + payload.length();
  }

  void encodeTo(ValueWriter writer) {
    writer
        .putByte(kind.code)
        .putLong(session)
        .putLong(sequence)
        .putLong(answeredBelow)
        .putValue(payload);
  }

  private static Command decodeFrom(ValueReader reader) {
    Kind kind = Kind.of(reader.takeByte());
    Command command =
        new Command(
            kind, reader.takeLong(), reader.takeLong(), reader.takeLong(), reader.takeValue());
    if (command.payload.isBottom()) {
      throw new MalformedValueException("a command lacks its payload");
    }
    return command;
  }

  /** Encodes commands as a batch. */
  public static Value encodeAll(List<Command> commands) {
    int bytes = 0;
    for (Command command : commands) {
      bytes += command.bytes();
    }
    ValueWriter writer = new ValueWriter(bytes);
    for (Command command : commands) {
      command.encodeTo(writer);
    }
    return writer.toValue();
  }

  /**
   * The commands of a batch.
   *
   * @throws MalformedValueException if the value is not a batch
   */
  public static List<Command> decodeAll(Value batch) {
    List<Command> commands = new ArrayList<>();
    ValueReader reader = new ValueReader(batch);
    for (int left = batch.length(); left > 0; ) {
      Command command = decodeFrom(reader);
      commands.add(command);
      left -= command.bytes();
    }
    return commands;
  }

  /**
   * Whether the command must be alone in its entry, because it changes how later entries are
   * decided or applied.
   */
  public boolean isAlone() {
    return !kind.applies() && kind != Kind.OPEN;
  }

  /**
   * Whether a batch ends the term, because later entries are decided by other memories or in
   * another region.
   */
  public static boolean endsTerm(Value batch) {
    return isConfigure(batch)
        || isMemories(batch)
        || is(batch, Kind.RESIZE)
        || is(batch, Kind.ADDRESSES);
  }

  /** Whether a batch is a change of membership that an operator has asked for. */
  public static boolean isConfigure(Value batch) {
    return is(batch, Kind.CONFIGURE);
  }

  /** Whether a batch names the memories' incarnations. */
  public static boolean isMemories(Value batch) {
    return is(batch, Kind.MEMORIES);
  }

  /**
   * The identity that a batch gives the log; 0 if it gives none. It is the {@code session} of a
   * {@link Kind#MEMORIES} command.
   */
  public static long logNamedBy(Value batch) {
    return isMemories(batch) && batch.length() >= HEADER_BYTES
        ? batch.slice(1, Long.BYTES).word()
        : 0;
  }

  /** Whether a batch opens the session with this number. */
  public static boolean opens(Value batch, long number) {
    return decodeAll(batch).stream()
        .anyMatch(command -> command.kind == Kind.OPEN && command.session == number);
  }

  private static boolean is(Value batch, Kind kind) {
    return batch.length() > 0 && batch.byteAt(0) == kind.code;
  }
}
