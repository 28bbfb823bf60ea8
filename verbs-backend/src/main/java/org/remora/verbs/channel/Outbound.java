package org.remora.verbs.channel;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.remora.verbs.channel.frame.ChannelFrame;
import org.remora.verbs.channel.frame.Credits;

/**
 * Makes the frames that one channel sends: DATA frames from messages, and the control frames that
 * are due. The wire may break during any send; then the channel may {@link #clear} the buffers
 * before that send returns.
 */
final class Outbound {
  /** Send buffers reserved for control frames: one for END or CLOSE, and one for CREDIT. */
  static final int CONTROL_SENDS = 2;

  private static final int MAGIC = 0x524d4348;
  private static final int VERSION = 1;
  private static final int HELLO_BYTES = 16;

  private final ChannelCore channel;
  private final ChannelOptions options;
  private final Credits credits;
  private final ChannelFrame encoder;

  private final Deque<PooledBuffer> idle = new ArrayDeque<>();
  private int peerMessageBytesMax;
  private int partBytesMax;

  /** The bytes still missing of an unfinished message. */
  private int restBytes;

  private boolean outputShut;
  private boolean helloDue;
  private boolean endDue;
  private boolean closeDue;

  Outbound(ChannelCore channel, ChannelOptions options, Credits credits, ChannelFrame encoder) {
    this.channel = channel;
    this.options = options;
    this.credits = credits;
    this.encoder = encoder;
  }

  /** Adds a buffer to send with. */
  void add(PooledBuffer buffer) {
    idle.add(buffer);
  }

  /** Forgets all buffers. */
  void clear() {
    idle.clear();
  }

  /** Takes the limits in the peer's HELLO; returns the problem with it, or null. */
  @Nullable String greeted(ChannelFrame frame, ByteBuffer data) {
    int at = ChannelFrame.HEADER_BYTES;
    if (frame.length != HELLO_BYTES || data.getInt(at) != MAGIC) {
      return "the peer's first frame is not a HELLO of this protocol";
    }
    if (data.getInt(at + 4) != VERSION) {
      return "the peer uses unsupported version " + data.getInt(at + 4) + " of the protocol";
    }
    int peerBufferBytes = data.getInt(at + 8);
    peerMessageBytesMax = data.getInt(at + 12);
    // Checked before the header is subtracted, which would overflow for the lowest numbers.
    if (peerBufferBytes < ChannelFrame.HEADER_BYTES + HELLO_BYTES || peerMessageBytesMax < 0) {
      return "the peer's HELLO has an invalid buffer size or message limit";
    }
    partBytesMax = Math.min(peerBufferBytes, options.bufferBytes()) - ChannelFrame.HEADER_BYTES;
    return null;
  }

  /** The longest message that the peer accepts. */
  int messageBytesMax() {
    return peerMessageBytesMax;
  }

  boolean maySendData() {
    return credits.maySendData() && idle.size() > CONTROL_SENDS;
  }

  /** Whether a message is partly written. */
  boolean isInMessage() {
    return restBytes > 0;
  }

  boolean isShut() {
    return outputShut;
  }

  /** Sends as much of a message as credits and buffers allow; true if that was all of it. */
  boolean write(ByteBuffer message) {
    int length = message.remaining();
    boolean begun = restBytes > 0;
    if (begun && length != restBytes) {
      throw new IllegalArgumentException(
          "a partly written message must be continued with its remaining "
              + restBytes
              + " bytes, but the buffer has "
              + length);
    }
    if (length > peerMessageBytesMax && !begun) {
      throw new IllegalArgumentException(
          "a message of "
              + length
              + " bytes is too long; the peer accepts at most "
              + peerMessageBytesMax);
    }
    boolean first = !begun;
    while (maySendData()) {
      int bytes = Math.min(message.remaining(), partBytesMax);
      PooledBuffer buffer = idle.remove();
      ByteBuffer part = message.slice(message.position(), bytes);
      buffer.data.clear().position(ChannelFrame.HEADER_BYTES);
      buffer.data.put(part);
      message.position(message.position() + bytes);
      boolean last = !message.hasRemaining();
      restBytes = message.remaining();
      transmit(
          buffer,
          ChannelFrame.DATA,
          (first ? ChannelFrame.FIRST : 0) | (last ? ChannelFrame.LAST : 0),
          bytes,
          first ? length : 0);
      first = false;
      if (last) {
        return true;
      }
      if (channel.isDead()) {
        break; // The wire broke in the meantime.
      }
    }
    return false;
  }

  /** Makes HELLO due. */
  void hello() {
    helloDue = true;
  }

  /** Makes END due. */
  void shut() {
    if (restBytes > 0) {
      throw new IllegalStateException(
          "cannot shut down the output: "
              + restBytes
              + " bytes of the last message have not been written yet");
    }
    outputShut = true;
    endDue = true;
  }

  /** Makes CLOSE due. */
  void close() {
    closeDue = true;
  }

  /** Sends HELLO if it is due; false if it still is, for lack of a buffer. */
  boolean sendHello() {
    if (helloDue && !idle.isEmpty()) {
      helloDue = false;
      PooledBuffer buffer = idle.remove();
      buffer
          .data
          .clear()
          .position(ChannelFrame.HEADER_BYTES)
          .putInt(MAGIC)
          .putInt(VERSION)
          .putInt(options.bufferBytes())
          .putInt(options.messageBytesMax());
      transmit(buffer, ChannelFrame.HELLO, 0, HELLO_BYTES, 0);
    }
    return !helloDue;
  }

  /** Sends END and then CLOSE, as far as they are due and there are buffers. */
  void sendEndings() {
    if (endDue && !idle.isEmpty()) {
      endDue = false;
      transmit(idle.remove(), ChannelFrame.END, 0, 0, 0);
    }
    if (closeDue && !endDue && !idle.isEmpty()) {
      closeDue = false;
      transmit(idle.remove(), ChannelFrame.CLOSE, 0, 0, 0);
    }
  }

  /** Sends CREDIT if it is due and there is a buffer. */
  void sendCredit() {
    if (credits.isCreditDue(options.receiveBuffers()) && !idle.isEmpty()) {
      transmit(idle.remove(), ChannelFrame.CREDIT, 0, 0, 0);
    }
  }

  private void transmit(PooledBuffer buffer, int kind, int flags, int bytes, int messageLength) {
    credits.encode(encoder, buffer.data, kind, flags, bytes, messageLength);
    channel.send(buffer, ChannelFrame.HEADER_BYTES + bytes);
  }
}
