package org.remora.socket;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.remote.Backoff;
import org.remora.memory.remote.LinkChannels;
import org.remora.memory.remote.LinkDemand;
import org.remora.memory.remote.LinkOutbox;
import org.remora.memory.remote.LinkOwner;
import org.remora.socket.wire.ClientHandshake;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the messages of one process's {@link LinkOutbox} to another process over a socket, and
 * reconnects when the connection breaks.
 */
final class LinkSender implements Network.Ticking {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);
  private static final long RETRY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long RETRY_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  /** A live receiver confirms messages much earlier than this. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int UNSENT_BYTES_MAX = 1 << 20;
  private static final int MESSAGE_HEADER_BYTES = Long.BYTES + Integer.BYTES;
  private static final String EARLIER_RUN =
      "this connection leads to an earlier run of the receiving process, which has restarted since";

  private final SocketProcess process;
  private final int to;
  Destination destination;
  private boolean isDisconnected;
  private final LinkOutbox outbox;
  private final LinkDemand demand;
  private final Backoff backoff;
  private @Nullable LinkConnection connection;
  private Clock.@Nullable Timer retry;

  /** When the last open connection ended; before the first, the start of the process. */
  private long lostAt;

  LinkSender(SocketProcess process, int to, Endpoint endpoint) {
    this.process = process;
    this.to = to;
    destination = new Destination(endpoint, SILENCE_NANOS);
    outbox = new LinkOutbox(process.self(), to, process.linkBytesMax(), LOG::warn);
    demand = new LinkDemand(process.linksOnDemand(), outbox);
    // A link on demand often calls a crashed process for a single message.
    backoff =
        process.linksOnDemand()
            ? new Backoff(
                20 * RETRY_NANOS_MIN, 4 * RETRY_NANOS_MAX, process.network().jitter::nextLong)
            : new Backoff(RETRY_NANOS_MIN, RETRY_NANOS_MAX, process.network().jitter::nextLong);
  }

  void start() {
    process.network().add(this);
    connect();
  }

  /** Calls the receiver at another address; with null, no longer at all. */
  void relocate(@Nullable Endpoint endpoint) {
    isDisconnected = endpoint == null;
    if (endpoint != null) {
      destination = new Destination(endpoint, SILENCE_NANOS);
    }
    if (connection != null) {
      connection.flush(); // The last message may tell the receiver that it is to stop.
    }
    if (connection != null) {
      connection.close("the receiver has left this address", null);
    }
    reconnect();
  }

  private void reconnect() {
    if (retry == null && process.remotes().hasBegun()) {
      connect();
    } else {
      hurry();
    }
  }

  boolean isConnected() {
    LinkConnection now = connection;
    return now != null && now.open;
  }

  long unreachableNanos() {
    LinkConnection now = connection;
    if (now == null || !now.open) {
      return process.loop().now() - lostAt;
    }
    // Earlier faults can raise the connection's timeout to 40 s. A leader behind a firewall must
    // not stay that long.
    return Math.max(0, now.silentNanos() - SILENCE_NANOS);
  }

  /**
   * Called when a run of the receiver has connected to this process. A connection to an older run
   * is of no use, and is closed.
   */
  void meets(long session) {
    LinkConnection now = connection;
    if (now != null && now.open && now.handshake.incarnation() != session) {
      now.close(EARLIER_RUN, null);
    }
    hurry();
  }

  void send(int channel, Value message) {
    if (!isDisconnected && outbox.add(channel, message)) {
      if (process.linksOnDemand() && demand.sent(process.loop().now()) && connection == null) {
        lostAt = process.loop().now();
        reconnect();
      }
      put();
    }
  }

  private void put() {
    LinkConnection open = connection;
    if (open == null || !open.open || open.isClosed()) {
      return;
    }
    while (open.unsentBytes() < UNSENT_BYTES_MAX) {

      LinkOutbox.Message message = outbox.poll();
      if (message == null) {
        return;
      }
      Value payload = message.payload();
      payload.putInto(
          open.begin(Wire.MESSAGE, 0, MESSAGE_HEADER_BYTES + payload.length())
              .putLong(message.number())
              .putInt(message.channel()));
    }
  }

  /** Handles the receiver's acknowledgement; false if no correct receiver sends that number. */
  private boolean received(long number, boolean resumes) {

    // HELLO names the first kept message, so not even a restarted receiver names an earlier one.
    return number >= outbox.first() - 1
        && (resumes ? outbox.resume(number) : outbox.acknowledged(number));
  }

  private void connect() {
    retry = null;
    if (connection != null || isDisconnected || !demand.connects(process.loop().now(), lostAt)) {
      return;
    }
    try {
      connection = new LinkConnection();
      connection.begin();
    } catch (IOException e) {
      LOG.debug("process {} cannot connect to process {}", process.self(), to, e);
      retry();
    }
  }

  private void retry() {
    if (!process.loop().isStopped()) {
      retry = process.loop().after(backoff.next(), this::connect);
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
      backoff.reset();
      connect();
    }
  }

  @Override
  public void tick(long now) {
    LinkConnection open = connection;
    if (open != null && demand.isIdle(process.loop().now()) && !open.isWaiting()) {
      open.close("the link is idle", null);
    } else if (open != null) {
      open.checkSilence(now);
    }
  }

  /** One connection to the receiver. */
  private final class LinkConnection extends OutgoingConnection {
    private final ClientHandshake handshake;
    private boolean open;

    LinkConnection() throws IOException {
      super(process, LinkSender.this.destination);
      handshake = new ClientHandshake(this, Identity.process(process.self()), Identity.process(to));
      process.logCheck.prepare(handshake);
    }

    @Override
    boolean isWaiting() {
      return !open || outbox.awaitsAcknowledgement();
    }

    @Override
    void greet() {
      handshake.greet(Handshake.LINK, process.run(), outbox.first());
    }

    @Override
    protected int frameBytesMax() {
      return Wire.HANDSHAKE_BYTES_MAX;
    }

    @Override
    void drained() {
      put();
    }

    @Override
    protected void malformed(String what) {
      if (process.throttle().isDue("frames of process " + to)) {
        LOG.warn("process {}: process {} sent {}", process.self(), to, what);
      }
    }

    @Override
    void closed(String why, @Nullable IOException cause) {
      if (Objects.equals(connection, this)) {
        LOG.debug("process {}: the link to {} broke: {}", process.self(), to, why, cause);
        if (open) {
          lostAt = process.loop().now();
        }
        connection = null;
        retry();
      }
    }

    @Override
    protected boolean frame(int type, int number, ByteBuffer in, int from, int end) {
      if (number != 0) {
        return false;
      }
      int size = end - from;
      if (type == Wire.RECEIVED && open && size == Long.BYTES) {
        return received(in.getLong(from), false);
      }
      if (open) {
        return false;
      }
      if (type == Wire.REFUSED && size > 0) {
        refused(Value.copyOf(in, from, size));
        close("refused", null);
        return true;
      }
      if (type == Wire.CHALLENGE) {
        if (!handshake.challenge(in, from, end)) {
          close("the peer failed to authenticate", null);
        }
        if (isClosed() || handshake.isMistrusted()) {
          process.warnOfMismatch("process " + to + " at " + destination);
        } else {
          destination.reached();
        }
        return true;
      }
      if (type == Wire.READY && handshake.isChallenged() && size == Long.BYTES) {
        if (process.peer(to).inbox.isReplaced(handshake.incarnation())) {
          close(EARLIER_RUN, null);
          return true;
        }
        if (!received(in.getLong(from), true)) {
          return false;
        }
        open = true;
        process.refusals().admittedBy(to);
        backoff.reset();
        put();
        return true;
      }
      return false;
    }

    private void refused(Value body) {
      Handshake.Refusal refusal = Handshake.refusal(body.byteAt(0));
      if (refusal == Handshake.Refusal.REPLACED && handshake.isChallenged()) {
        if (process.refusals().refusedBy(to)) {
          process.replaced();
        }
      } else if (refusal == Handshake.Refusal.NOT_PROVEN) {
        process.warnOfMismatch("process " + to + " at " + destination);
      } else if (refusal == Handshake.Refusal.OTHER_LOG) {
        process.logCheck.refused("process " + to + " at " + destination, handshake);
      } else if (process.throttle().isDue("refusal " + to)) {
        LOG.warn(
            "process {}: the connection to process {} was refused: {}",
            process.self(),
            to,
            Handshake.reason(body));
      }
    }
  }

  /** The channels of a process, which its senders carry. */
  static final class Channels extends LinkChannels {
    private final SocketProcess process;

    Channels(SocketProcess process) {
      super(
          process.self(),
          process.processes(),
          LinkOwner.of(process.loop(), process.costs()),
          process.messageBytesMax(),
          process.linkBytesMax(),
          LOG::warn);
      this.process = process;
    }

    @Override
    protected void transmit(int to, int channel, Value message) {
      process.sender(to).send(channel, message);
    }

    @Override
    protected long unreachableNanos(int to) {
      return process.sender(to).unreachableNanos();
    }
  }
}
