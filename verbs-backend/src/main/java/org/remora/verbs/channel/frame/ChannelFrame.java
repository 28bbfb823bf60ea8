package org.remora.verbs.channel.frame;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The format of a frame, the unit in which a channel sends data. Each frame travels in one buffer,
 * and has this layout, with offsets in bytes:
 *
 * <pre>
 *   0      1       2      4          8        12               16      20         24     28       32
 *   +------+-------+------+----------+--------+----------------+-------+----------+------+--------+-----
 *   | kind | flags | zero | sequence | length | message length | grant | controls | zero | crc32c | bytes
 *   +------+-------+------+----------+--------+----------------+-------+----------+------+--------+-----
 * </pre>
 *
 * <p>All numbers are big-endian. The less obvious fields:
 *
 * <ul>
 *   <li>{@code sequence} counts the frames of one direction from 0;
 *   <li>{@code length} is the number of bytes in this frame after the 32-byte header;
 *   <li>{@code message length} is set only in the first frame of a message, and gives the length of
 *       the whole message; in other frames it is 0;
 *   <li>{@code grant} is the total number of DATA frames that the receiver of this frame may send,
 *       counted from the start; it wraps around;
 *   <li>{@code controls} is the total number of CREDIT frames (frames sent only to deliver a grant)
 *       that the sender of this frame has received; it wraps around. It acknowledges those frames,
 *       so that the peer may send more of them ({@link Credits});
 *   <li>{@code crc32c} covers everything but itself.
 * </ul>
 */
public final class ChannelFrame {
  /** The offset of the bytes that a frame carries. */
  public static final int HEADER_BYTES = 32;

  /** The first frame of each direction, with the protocol version and the limits of its sender. */
  public static final int HELLO = 1;

  /** A message or a part of one. */
  public static final int DATA = 2;

  /** A grant and nothing else. */
  public static final int CREDIT = 3;

  /** No more DATA frames follow. */
  public static final int END = 4;

  /** The channel is closed: its sender sends nothing more and reads nothing more. */
  public static final int CLOSE = 5;

  /** This DATA frame begins a message. */
  public static final int FIRST = 1;

  /** This DATA frame ends a message. */
  public static final int LAST = 2;

  private static final int LENGTH_AT = 8;
  private static final int CHECKSUM_AT = 28;

  // The fields of the last decoded frame.

  /** One of {@link #HELLO} to {@link #CLOSE}. */
  public int kind;

  /** {@link #FIRST}, {@link #LAST}, both or neither. */
  public int flags;

  /** How many frames its sender has sent before it. */
  public int sequence;

  /** The number of bytes after the header. */
  public int length;

  /** The length of the whole message in its first frame; otherwise 0. */
  public int messageLength;

  /** How many DATA frames its receiver may send, counted from the start. */
  public int grant;

  /** How many CREDIT frames its sender has received. */
  public int controls;

  private final CRC32C crc = new CRC32C();

  /** Creates a codec for one thread at a time. It can be reused for any number of frames. */
  public ChannelFrame() {}

  /** The length of the frame whose header starts at 0. Garbage can give any number. */
  public static long frameBytes(ByteBuffer data) {
    return HEADER_BYTES + Integer.toUnsignedLong(data.getInt(LENGTH_AT));
  }

  /** Writes the header in front of the bytes that are already there, with a checksum over both. */
  public void encode(
      ByteBuffer data,
      int frameKind,
      int frameFlags,
      int frameSequence,
      int bytes,
      int wholeLength,
      int frameGrant,
      int frameControls) {
    data.put(0, (byte) frameKind)
        .put(1, (byte) frameFlags)
        .putShort(2, (short) 0)
        .putInt(4, frameSequence)
        .putInt(LENGTH_AT, bytes)
        .putInt(12, wholeLength)
        .putInt(16, frameGrant)
        .putInt(20, frameControls)
        .putInt(24, 0)
        .putInt(CHECKSUM_AT, checksum(data, bytes));
  }

  /**
   * Decodes the frame in the first {@code bytes} of {@code data}. Safe for any input.
   *
   * @return the problem with the frame, or null
   */
  public @Nullable String decode(ByteBuffer data, int bytes) {
    if (bytes < HEADER_BYTES) {
      return "a frame of " + bytes + " bytes is shorter than a header";
    }
    if (frameBytes(data) != bytes) {
      return "a frame of " + bytes + " bytes declares a length of " + frameBytes(data);
    }
    length = bytes - HEADER_BYTES;
    if (checksum(data, length) != data.getInt(CHECKSUM_AT)) {
      return "a frame has a wrong checksum";
    }
    kind = data.get(0);
    flags = data.get(1);
    sequence = data.getInt(4);
    messageLength = data.getInt(12);
    grant = data.getInt(16);
    controls = data.getInt(20);
    if (data.getShort(2) != 0 || data.getInt(24) != 0) {
      return "a frame has reserved bytes that are not zero";
    }
    return switch (kind) {
      case HELLO -> flags != 0 || messageLength != 0 ? "the peer sent a malformed HELLO" : null;
      case CREDIT, END, CLOSE ->
          flags != 0 || messageLength != 0 || length != 0
              ? "the peer sent a malformed frame of kind " + kind
              : null;
      case DATA -> dataProblem();
      default -> "the peer sent a frame of unknown kind " + kind;
    };
  }

  private @Nullable String dataProblem() {
    boolean first = (flags & FIRST) != 0;
    boolean last = (flags & LAST) != 0;
    boolean sound;
    if ((flags & ~(FIRST | LAST)) != 0) {
      sound = false;
    } else if (first && last) {
      sound = messageLength == length;
    } else {
      // A part without bytes is invalid: it would not bring the message any nearer to its end.
      sound = length > 0 && (first ? messageLength > length : messageLength == 0);
    }
    return sound ? null : "the peer sent a malformed DATA frame";
  }

  private int checksum(ByteBuffer data, int bytes) {
    crc.reset();
    crc.update(data.duplicate().limit(CHECKSUM_AT).position(0));
    crc.update(data.duplicate().limit(HEADER_BYTES + bytes).position(HEADER_BYTES));
    return (int) crc.getValue();
  }
}
