package org.remora.memory.remote;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * The sending end of a link, over any transport. It numbers the messages to one peer from 1, and
 * keeps them until the peer acknowledges them. A broken connection loses none of them: the next
 * connection starts with the first message that the peer has not received ({@link LinkInbox}).
 *
 * <p>The buffer of unacknowledged messages has a size limit. A new message that does not fit is
 * dropped, as on a link to a crashed process. Not thread-safe.
 */
public final class LinkOutbox {
  /** The approximate size of a queued message besides its payload. */
  private static final int MESSAGE_BYTES = 64;

  /** A message in a reused slot. It is valid until the next call of the outbox. */
  public static final class Message {
    private long number;
    private int channel;
    private Value payload = Value.BOTTOM;

    private Message() {}

    /** The sequence number on its link. */
    public long number() {
      return number;
    }

    /** The channel that it was sent on. */
    public int channel() {
      return channel;
    }

    /** The bytes that were sent. */
    public Value payload() {
      return payload;
    }
  }

  private final int self;
  private final int to;
  private final long bytesMax;
  private final Consumer<String> warnings;
  private final Ring<Message> messages = new Ring<>(Message::new);
  private long bytes;
  private long first = 1;

  /** The number of the last message handed out for the current connection. */
  private long sent;

  /** The highest number handed out for any connection. */
  private long everSent;

  /** Whether messages were dropped, which is reported once until half of the room is free. */
  private boolean dropping;

  /**
   * Creates the empty outbox of process {@code self} for process {@code to}.
   *
   * @param bytesMax limits the kept messages, except that an empty outbox takes any one message
   * @param warnings gets a line when the outbox begins to drop messages
   */
  public LinkOutbox(int self, int to, long bytesMax, Consumer<String> warnings) {
    this.self = self;
    this.to = to;
    this.bytesMax = bytesMax;
    this.warnings = warnings;
  }

  /** Adds a message; returns false if it is dropped for lack of room. */
  public boolean add(int channel, Value payload) {
    long size = sizeOf(payload);
    if (bytes > 0 && size > bytesMax - bytes) {
      if (!dropping) {
        dropping = true;
        warnings.accept(
            "process %s drops messages to process %s: over %s bytes of earlier messages are not acknowledged yet"
                .formatted(self, to, bytesMax));
      }
      return false;
    }
    bytes += size;
    long number = first + messages.size();
    Message slot = messages.addLast();
    slot.number = number;
    slot.channel = channel;
    slot.payload = payload;
    return true;
  }

  static long sizeOf(Value payload) {
    return payload.length() + (long) MESSAGE_BYTES;
  }

  /** The number of the oldest unacknowledged message, or of the next one if there is none. */
  public long first() {
    return first;
  }

  /** Whether a message on the current connection is not acknowledged yet. */
  public boolean awaitsAcknowledgement() {
    return sent >= first;
  }

  /** Hands out the next message for the current connection; null if there is none. */
  public @Nullable Message poll() {
    int index = (int) (sent + 1 - first);
    if (index == messages.size()) {
      return null;
    }
    everSent = Math.max(everSent, ++sent);
    return messages.get(index);
  }

  /**
   * Removes the messages up to number {@code received}, which the peer acknowledges.
   *
   * @return false, without effect, if that many were never sent
   */
  public boolean acknowledged(long received) {
    if (received < 0 || received > everSent) {
      return false;
    }
    for (; first <= received; first++) {
      Message message = messages.removeFirst();
      bytes -= sizeOf(message.payload);
      message.payload = Value.BOTTOM;
    }
    sent = Math.max(sent, received);
    dropping &= bytes > bytesMax / 2;
    return true;
  }

  /**
   * Begins a new connection: acknowledges the messages that the peer has received, and hands out
   * all others again.
   *
   * @return false, without effect, if that many were never sent
   */
  public boolean resume(long received) {
    if (!acknowledged(received)) {
      return false;
    }
    sent = first - 1;
    return true;
  }

  /** Gives up all messages. The next handshake tells the receiver the new {@link #first}. */
  void clear() {
    everSent = first + messages.size() - 1;
    var _ = acknowledged(everSent);
  }
}
