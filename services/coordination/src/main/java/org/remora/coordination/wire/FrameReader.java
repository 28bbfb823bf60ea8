package org.remora.coordination.wire;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Splits the bytes of a connection into frames: a length of 4 bytes, and that many bytes. The
 * buffer grows with the bytes that have arrived, not with the length that a client claims.
 *
 * <p>A connection may begin with one of ZooKeeper's four-letter commands, such as {@code stat}, in
 * place of a length. The method {@link #word} then returns the command, and the connection's only
 * frame is the command's argument. That frame has 8 bytes for {@code stmk} (set trace mask), and is
 * empty for all other commands.
 */
public final class FrameReader {
  /** The largest frame that ZooKeeper's servers and clients accept by default. */
  public static final int BYTES_MAX = 0xFFFFF;

  /** The highest setting for the largest frame. Any four letters are a larger number. */
  public static final int BYTES_LIMIT = 64 << 20;

  private static final int NO_LENGTH = -1;

  private final ByteBuffer head = ByteBuffer.allocate(Integer.BYTES);
  private final int bytesMax;
  private byte[] body = {};
  private int length = NO_LENGTH;
  private int have;
  private boolean isFirst = true;
  private @Nullable String word;

  /** A reader of frames with at most this many bytes. */
  public FrameReader(int bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** The four-letter word with which the connection began; null if there is none. */
  public @Nullable String word() {
    return word;
  }

  /** The length of the frame that is incomplete; 0 if there is none. */
  public int claimed() {
    return Math.max(length, 0);
  }

  /** How many bytes that frame still lacks. */
  public int missing() {
    return length == NO_LENGTH ? 0 : length - have;
  }

  /** Frees the buffer. The reader must not be used again. */
  public void discard() {
    body = new byte[0];
  }

  /**
   * Reads bytes up to the end of a frame.
   *
   * @return the frame; null if it is still incomplete, and then all of {@code bytes} was consumed
   * @throws ProtocolException if it is too long
   */
  public @Nullable Value take(ByteBuffer bytes) throws ProtocolException {
    if (length == NO_LENGTH) {
      while (head.hasRemaining() && bytes.hasRemaining()) {
        head.put(bytes.get());
      }
      if (head.hasRemaining()) {
        return null;
      }
      int claimed = head.getInt(0);
      if (claimed < 0 || claimed > bytesMax) {
        String letters = StandardCharsets.US_ASCII.decode(head.flip()).toString();
        if (!isFirst || !letters.matches("[a-z]{4}")) {
          throw new ProtocolException(
              "invalid frame length: %s bytes; a request may have at most %s (--request-bytes-max)"
                  .formatted(Integer.toUnsignedLong(claimed), bytesMax));
        }
        word = letters;
        claimed = letters.equals("stmk") ? Long.BYTES : 0;
      }
      isFirst = false;
      head.clear();
      length = claimed;
      have = 0;
    }
    int more = Math.min(length - have, bytes.remaining());
    if (more == length) { // the frame arrived in one piece
      Value frame = Value.copyOf(bytes, bytes.position(), length);
      bytes.position(bytes.position() + length);
      length = NO_LENGTH;
      return frame;
    }
    if (body.length < have + more) {
      body = Arrays.copyOf(body, Math.min(length, Math.max(have + more, 2 * body.length)));
    }
    bytes.get(body, have, more);
    have += more;
    if (have < length) {
      return null;
    }
    Value frame = Value.copyOf(ByteBuffer.wrap(body), 0, length);
    body = new byte[0];
    length = NO_LENGTH;
    return frame;
  }
}
