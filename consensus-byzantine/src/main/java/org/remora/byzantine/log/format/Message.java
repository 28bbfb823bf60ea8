package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A message between replicas of the Byzantine log. All kinds have the same fields; fields that a
 * kind does not use are 0 or empty.
 */
public record Message(Kind kind, long epoch, long index, Value hash, Value body, Value signature) {
  /** The channel of the links between replicas. */
  public static final int CHANNEL = 1;

  private static final Kind[] KINDS = Kind.values();

  /** The hash in messages that are not about a history. */
  private static final Value NO_HASH = Value.of(new byte[Statement.DIGEST_BYTES]);

  /** Says what the fields of a message mean. */
  public enum Kind {
    /**
     * The sender wishes for {@code epoch}. If memories may lie, {@code body} begins with the signed
     * wishes that it knows. Its complaints follow.
     */
    WISH(1),
    /** To the leader: the sender's {@link EpochReport} for {@code epoch} is in {@code body}. */
    INPUT(2),
    /**
     * From the leader: {@code epoch} begins with this history, according to the reports in {@code
     * body}.
     */
    START(3),
    /**
     * From the leader: {@code body} is entry {@code index}, which follows the history {@code hash}.
     */
    PROPOSE(4),
    /** From an active: it holds this history and signs it. */
    SIGNED(5),
    /** The sender has decided this history. */
    DECIDED(6),
    /** {@code body} is a {@link Request}. */
    REQUEST(7),
    /** The sender waits for decisions, so messages to it must not be held back for a while. */
    WAITING(30),
    /** Requests are late at the sender in {@code epoch}. It asks for the next certificates. */
    LATE(31),
    /** Answers {@link #LATE}: {@code body} is a certificate of {@code epoch}. */
    CERTIFIED(32),
    /** Asks for the entries of the history {@code hash}, from its end back to {@code index}. */
    WANT(8),
    /**
     * Answers {@link #WANT}: {@code body} contains the last entries of the history {@code hash}.
     */
    HISTORY(9),
    /** The sender has the state of the {@link Checkpoint} in {@code body}, and signs it. */
    CHECKPOINT(10),
    /** {@code body} is a stable checkpoint: one with the signatures of n − f processes. */
    STABLE(11),
    /**
     * Asks for chunk number {@code epoch} of the state after entry {@code index}, whose hash tree
     * has the root {@code hash}.
     */
    FETCH(12),
    /**
     * Answers {@link #FETCH}: {@code body} is the chunk; empty if the sender does not keep that
     * state.
     */
    CHUNK(13),
    /** {@code body} has the outcomes of entries: an index and a value for each. */
    OUTCOMES(14),
    /** The sender is about to stop. It shows what differs, and waits for a {@link #WITNESS}. */
    STOPPING(15),
    /** Confirms {@link #STOPPING}, and shows the sender's own side. */
    WITNESS(16),
    /** The sender waits for a stable checkpoint at {@code index} or after it. */
    NEEDS_STATE(17),
    /** Answers {@link #NEEDS_STATE}: entry {@code index} has ended the log. */
    ENDED(18),
    /** The sender signs nothing more in {@code epoch}: it stops in good order, or has restarted. */
    RESIGNS(19);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    private static @Nullable Kind of(int code) {
      for (Kind kind : KINDS) {
        if (kind.code == code) {
          return kind;
        }
      }
      return null;
    }
  }

  /** A message with an epoch and a body only. */
  public static Message of(Kind kind, long epoch, Value body) {
    return of(kind, epoch, body, Value.EMPTY);
  }

  /** A message with an epoch, a body and a signature only. */
  public static Message of(Kind kind, long epoch, Value body, Value signature) {
    return new Message(kind, epoch, 0, NO_HASH, body, signature);
  }

  /** A message with an index only. */
  public static Message at(Kind kind, long index) {
    return new Message(kind, 0, index, NO_HASH, Value.EMPTY, Value.EMPTY);
  }

  /** A message about a history. */
  public static Message about(Kind kind, LogHead head, Value body, Value signature) {
    return new Message(kind, head.epoch(), head.index(), head.hash(), body, signature);
  }

  /** The head of the history that the message is about. */
  public LogHead head() {
    return new LogHead(epoch, index, hash);
  }

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(
            1
                + 2 * Long.BYTES
                + ValueWriter.sizeOf(hash)
                + ValueWriter.sizeOf(body)
                + ValueWriter.sizeOf(signature))
        .putByte(kind.code)
        .putLong(epoch)
        .putLong(index)
        .putValue(hash)
        .putValue(body)
        .putValue(signature)
        .toValue();
  }

  /** Decodes a message; null if the bytes encode none. Any input is safe. */
  public static @Nullable Message decode(Value bytes) {
    try {
      ValueReader reader = new ValueReader(bytes);
      Kind kind = Kind.of(reader.takeByte());
      if (kind == null) {
        return null;
      }
      Message message =
          new Message(
              kind,
              reader.takeLong(),
              reader.takeLong(),
              reader.takeValue(),
              reader.takeValue(),
              reader.takeValue());
      reader.end();
      return message.hash.length() == Statement.DIGEST_BYTES
              && !message.body.isBottom()
              && !message.signature.isBottom()
              && message.signature.length() <= Roster.SIGNED_BYTES_MAX
              && message.epoch >= 0
              && message.index >= 0
          ? message
          : null;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }

  /** A short text for traces. */
  public static String notation(Value bytes) {
    Message message = decode(bytes);
    return message == null
        ? "garbage"
        : message.kind + " " + message.epoch + "/" + message.index + " " + message.hash;
  }
}
