package org.remora.verbs.channel;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.verbs.channel.frame.ChannelFrame;

/**
 * Assembles messages from the DATA frames of one channel. A message that fits into one frame stays
 * in its receive buffer. A longer message is copied to separate memory, of which each channel has a
 * limited amount. While that memory is full, further frames wait in their receive buffers until the
 * reader releases earlier messages.
 */
final class Inbound {
  private final ChannelCore channel;
  private final int messageBytesMax;
  private final Queue<ReceivedMessage> messages = new ArrayDeque<>();

  /** The message that is being assembled from several frames. */
  private @Nullable ByteBuffer assembly;

  /** The bytes of all messages in separate memory: being assembled, queued or lent. */
  private long assemblyBytes;

  /** DATA frames, in order, that wait until messages in separate memory are released. */
  private final Deque<PooledBuffer> stalled = new ArrayDeque<>();

  Inbound(ChannelCore channel, int messageBytesMax) {
    this.channel = channel;
    this.messageBytesMax = messageBytesMax;
  }

  /** Whether there is a message to read. */
  boolean hasMessage() {
    return !messages.isEmpty();
  }

  /** Whether there is nothing to read, and no frame waits. */
  boolean isDrained() {
    return messages.isEmpty() && stalled.isEmpty();
  }

  /** The next message, or null. */
  @Nullable ReceivedMessage poll() {
    return messages.poll();
  }

  /** Takes a decoded DATA frame; returns the problem with it, or null. */
  @Nullable String arrived(ChannelFrame frame, PooledBuffer buffer) {
    if (!stalled.isEmpty() || mustWait(frame)) {
      stalled.add(buffer);
      return null;
    }
    return takeIn(frame, buffer);
  }

  /** Whether a frame begins a message that has no room while others take up the separate memory. */
  private boolean mustWait(ChannelFrame frame) {
    return frame.flags == ChannelFrame.FIRST
        && assemblyBytes > 0
        && assemblyBytes + frame.messageLength > 2L * messageBytesMax;
  }

  private @Nullable String takeIn(ChannelFrame frame, PooledBuffer buffer) {
    boolean first = (frame.flags & ChannelFrame.FIRST) != 0;
    boolean last = (frame.flags & ChannelFrame.LAST) != 0;
    ByteBuffer whole = assembly;
    if (first != (whole == null)) {
      return first
          ? "the peer began a message before finishing the previous one"
          : "the peer continued a message that it never began";
    }
    if (first && frame.messageLength > messageBytesMax) {
      return "a message of "
          + frame.messageLength
          + " bytes exceeds the size limit of "
          + messageBytesMax
          + " bytes";
    }
    ByteBuffer part = buffer.data.slice(ChannelFrame.HEADER_BYTES, frame.length);
    if (first && last) {
      messages.add(new ReceivedMessage(channel, part, buffer));
      return null;
    }
    if (whole == null) {
      assemblyBytes += frame.messageLength;
      whole = ByteBuffer.allocate(frame.messageLength);
      assembly = whole;
    }
    if (part.remaining() > whole.remaining() || last != (part.remaining() == whole.remaining())) {
      return "the frames of a message do not add up to its declared length";
    }
    whole.put(part);
    channel.emptied(buffer);
    if (last) {
      assembly = null;
      messages.add(new ReceivedMessage(channel, whole.clear(), null));
    }
    return null;
  }

  /**
   * Called when a message in separate memory was released. Takes the waiting frames as far as there
   * is room now.
   *
   * @param frame decodes the waiting frames
   * @return the problem with one of them, or null
   */
  @Nullable String released(int bytes, ChannelFrame frame) {
    assemblyBytes -= bytes;
    for (PooledBuffer next = stalled.peek(); next != null; next = stalled.peek()) {
      // The frame was valid when it arrived, and nobody has changed the buffer since.
      frame.decode(next.data, (int) ChannelFrame.frameBytes(next.data));
      if (mustWait(frame)) {
        return null;
      }
      stalled.remove();
      String problem = takeIn(frame, next);
      if (problem != null) {
        stalled.clear();
        return problem;
      }
    }
    return null;
  }

  /** Called when no more frames arrive. Drops an incomplete message. */
  void end() {
    if (stalled.isEmpty()) {
      assembly = null;
    }
  }

  /** Drops everything that was not read. */
  void clear() {
    messages.clear();
    stalled.clear();
    assembly = null;
  }

  /** The buffers of messages and frames that can still be read. */
  Set<PooledBuffer> buffers() {
    Set<PooledBuffer> held = new HashSet<>(stalled);
    for (ReceivedMessage message : messages) {
      if (message.buffer != null) {
        held.add(message.buffer);
      }
    }
    return held;
  }
}
