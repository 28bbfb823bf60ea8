package org.remora.socket;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.remote.Ring;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one process's messages to another. The messages are numbered, and kept until the receiver
 * has confirmed them. When the connection breaks, the unconfirmed messages are sent again over the
 * next connection, so that each message arrives exactly once. If a receiver does not confirm the
 * messages, only a bounded number of bytes is kept. Further messages are dropped, as on a link to a
 * crashed process.
 */
final class LinkSender implements Network.Ticking {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);
  private static final long RETRY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long RETRY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long HANDSHAKE_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

  /** A live receiver confirms messages much earlier than this. */
  private static final long SILENCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private static final int UNSENT_BYTES_MAX = 1 << 20;
  private static final int MESSAGE_HEADER_BYTES = Long.BYTES + Integer.BYTES;

  private final SocketProcess process;
  private final int to;
  private final Endpoint endpoint;
  private final Ring<Message> messages = new Ring<>(Message::new);

  /** How many of the messages have been put into the connection. */
  private int sent;

  /** The number of the oldest message, or of the next if there is none. */
  private long first = 1;

  private long bytes;
  private boolean overflowed;
  private @Nullable LinkConnection connection;
  private long retryNanos = RETRY_NANOS_MIN;
  private Clock.@Nullable Timer retry;
  private long heardAt;

  /** When the last open connection ended; before the first, the start of the process. */
  private long lostAt;

  /** Whether the receiver reports that it knows a newer run of this process. */
  private boolean replaced;

  LinkSender(SocketProcess process, int to, Endpoint endpoint) {
    this.process = process;
    this.to = to;
    this.endpoint = endpoint;
  }

  void start() {
    process.network().add(this);
    connect();
  }

  boolean isConnected() {
    LinkConnection now = connection;
    return now != null && now.open;
  }

  long unreachableNanos() {
    return isConnected() ? 0 : process.loop().now() - lostAt;
  }

  boolean isReplaced() {
    return replaced;
  }

  /**
   * Called when a run of the receiver has connected to this process. A connection to an older run
   * is of no use, and is closed.
   */
  void meets(long session) {
    LinkConnection now = connection;
    if (now != null && now.open && now.handshake.incarnation() != session) {
      now.close(
          "this connection leads to an earlier run of the receiving process, which "
              + "has restarted since",
          null);
    }
    hurry();
  }

  void send(int channel, Value message) {
    long size = message.length() + (long) SocketLinks.MESSAGE_BYTES;
    if (size > process.linkBytesMax() - bytes) {
      if (!overflowed) {
        overflowed = true;
        LOG.warn(
            "process {} drops messages to process {}: over {} bytes of earlier messages are"
                + " not confirmed yet",
            process.self(),
            to,
            process.linkBytesMax());
      }
      return;
    }
    bytes += size;
    Message slot = messages.addLast();
    slot.channel = channel;
    slot.value = message;
    put();
  }

  private void put() {
    LinkConnection open = connection;
    if (open == null || !open.open || open.isClosed()) {
      return;
    }
    while (sent < messages.size() && open.unsentBytes() < UNSENT_BYTES_MAX) {
      Message message = messages.get(sent);
      if (sent == 0) {
        heardAt = process.loop().now();
      }
      message.value.putInto(
          open.begin(Wire.MESSAGE, 0, MESSAGE_HEADER_BYTES + message.value.length())
              .putLong(first + sent)
              .putInt(message.channel));
      sent++;
    }
  }

  /**
   * Removes the messages up to {@code number}, which the receiver confirms; false if it cannot have
   * them all.
   */
  private boolean received(long number) {
    if (number < first - 1 || number >= first + messages.size()) {
      return false;
    }
    heardAt = process.loop().now();
    while (first <= number) {
      Message message = messages.removeFirst();
      bytes -= message.value.length() + (long) SocketLinks.MESSAGE_BYTES;
      message.value = Value.BOTTOM;
      first++;
      sent = Math.max(0, sent - 1);
    }
    overflowed &= bytes > process.linkBytesMax() / 2;
    return true;
  }

  private void connect() {
    retry = null;
    if (connection != null) {
      return;
    }
    try {
      LinkConnection made =
          new LinkConnection(
              Pipes.connecting(
                  endpoint.connect(), process.network().sockets.scratch, process.security()));
      connection = made;
      if (made.pipe.channel.isConnected()) {
        made.connected();
      }
    } catch (IOException e) {
      LOG.debug("process {} does not reach process {}", process.self(), to, e);
      retry();
    }
  }

  private void retry() {
    if (!process.loop().isStopped()) {
      long wait = retryNanos / 2 + process.network().jitter.nextLong(retryNanos / 2 + 1);
      retryNanos = Math.min(2 * retryNanos, RETRY_NANOS_MAX);
      retry = process.loop().after(wait, this::connect);
    }
  }

  /**
   * Connects without further waiting: the receiver has connected to this process, so it can be
   * reached.
   */
  private void hurry() {
    Clock.Timer waiting = retry;
    if (waiting != null) {
      waiting.cancel();
      retryNanos = RETRY_NANOS_MIN;
      connect();
    }
  }

  @Override
  public void tick(long now) {
    LinkConnection open = connection;
    if (open != null
        && (open.open
            ? sent > 0 && now - heardAt > SILENCE_NANOS_MAX
            : now - open.since > HANDSHAKE_NANOS_MAX)) {
      open.close("no answer in time", null);
    }
  }

  /** A message of the queue, in a slot that is reused. */
  private static final class Message {
    int channel;
    Value value = Value.BOTTOM;
  }

  /** One connection to the receiver. */
  private final class LinkConnection extends Connection {
    private final long since = process.loop().now();
    private final ClientHandshake handshake;
    private boolean open;

    LinkConnection(Pipe pipe) throws IOException {
      super(process.network().sockets, pipe);
      handshake =
          new ClientHandshake(
              this, process.security(), Identity.process(process.self()), Identity.process(to));
    }

    @Override
    void connected() {
      handshake.greet(Handshake.LINK, process.run(), first);
    }

    @Override
    int frameBytesMax() {
      return Wire.HANDSHAKE_BYTES_MAX;
    }

    @Override
    void drained() {
      put();
    }

    @Override
    void malformed(String what) {
      LOG.warn("process {}: process {} sent {}", process.self(), to, what);
    }

    @Override
    void closed(String why, @Nullable IOException cause) {
      if (Objects.equals(connection, this)) {
        LOG.debug("process {}: the link to {} broke: {}", process.self(), to, why, cause);
        if (open) {
          lostAt = process.loop().now();
        }
        connection = null;
        sent = 0;
        retry();
      }
    }

    @Override
    boolean frame(int type, int number, ByteBuffer in, int from, int end) {
      if (number != 0) {
        return false;
      }
      int size = end - from;
      if (type == Wire.RECEIVED && open && size == Long.BYTES) {
        return received(in.getLong(from));
      }
      if (open) {
        return false;
      }
      if (type == Wire.REFUSED && size > 0) {
        refused(in.get(from));
        close("refused", null);
        return true;
      }
      if (type == Wire.CHALLENGE) {
        if (!handshake.challenge(in, from, end)) {
          close("the peer failed to authenticate", null);
        }
        if (isClosed() || handshake.isMistrusted()) {
          process.warnOfMismatch("process " + to + " at " + endpoint);
        }
        return true;
      }
      if (type == Wire.READY && handshake.isChallenged() && size == Long.BYTES) {
        if (process.peer(to).isReplaced(handshake.incarnation())) {
          close(
              "this connection leads to an earlier run of the receiving process, which "
                  + "has restarted since",
              null);
          return true;
        }
        sent = 0;
        if (!received(in.getLong(from))) {
          return false;
        }
        open = true;
        replaced = false;
        retryNanos = RETRY_NANOS_MIN;
        put();
        return true;
      }
      return false;
    }

    private void refused(int code) {
      Handshake.Refusal refusal = Handshake.refusal(code);
      if (refusal == Handshake.Refusal.REPLACED && handshake.isChallenged()) {
        replaced = true;
        process.refusedByProcess();
      } else if (refusal == Handshake.Refusal.NOT_PROVEN) {
        process.warnOfMismatch("process " + to + " at " + endpoint);
      } else if (process.complaints().isDue("refusal " + to)) {
        LOG.warn(
            "process {}: the connection to process {} was refused: {}",
            process.self(),
            to,
            Handshake.reason(code));
      }
    }
  }
}
