package org.remora.socket;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.remote.LinkInbox;
import org.remora.socket.tls.TlsPipe;
import org.remora.socket.wire.Handshake;
import org.remora.socket.wire.SecuredSocket;
import org.remora.socket.wire.ServerHandshake;
import org.remora.socket.wire.Wire;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A connection over which another process sends its messages to this one, or a guest its calls. */
final class LinkReceiver extends Connection {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);
  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

  /**
   * This many unconfirmed messages, or bytes of them, are confirmed at once; fewer at the next
   * tick.
   */
  private static final int UNCONFIRMED_MAX = 256;

  private static final int UNCONFIRMED_BYTES_MAX = 256 * 1024;

  private final SocketProcess process;
  private final ServerHandshake handshake;
  private final long since;
  private final long handshakeNanos;

  /** Whether bytes have arrived since the last confirmation. */
  private boolean hasProgressed;

  private long confirmedAt;

  /** The state of the sender's messages; null until the sender is authenticated. */
  private @Nullable Peer peer;

  /** Null if the process served no guests when this connection began. */
  private final @Nullable Guests guests;

  /** Null unless a guest is authenticated. */
  private Guests.@Nullable Guest guest;

  /** The state of all messages from one other process, over all its connections. */
  static final class Peer {
    final int number;
    final LinkInbox inbox = new LinkInbox(UNCONFIRMED_MAX, UNCONFIRMED_BYTES_MAX);
    @Nullable LinkReceiver live;

    Peer(int number) {
      this.number = number;
    }
  }

  LinkReceiver(SocketProcess process, SecuredSocket socket) throws IOException {
    super(process.network().sockets, socket);
    this.process = process;
    since = process.network().clock.now();
    confirmedAt = since;
    handshakeNanos = process.network().handshakes.nanos(since);
    handshake =
        new ServerHandshake(
            this, Identity.process(process.self()), Handshake.LINK, process.session());
    guests = process.guests;
    if (guests != null) {
      handshake.admitGuests(guests.onlyClients);
    }
    if (process.logCheck.isOn()) {
      handshake.checkLog(process.logCheck::log);
    }
  }

  private boolean isOpen() {
    return peer != null || guest != null;
  }

  @Override
  protected int frameBytesMax() {
    if (guests != null && guest != null) {
      return Wire.COUNTED_BYTES + guests.requestBytesMax;
    }
    return isOpen()
        ? Wire.COUNTED_BYTES + HEADER_BYTES + process.messageBytesMax()
        : Wire.HANDSHAKE_BYTES_MAX;
  }

  @Override
  protected void malformed(String what) {
    Peer from = peer;
    process.countMalformed();
    if (guest != null) {
      if (process.throttle().isDue("malformed call")) {
        LOG.warn("process {}: a guest sent {}; closing the connection", process.self(), what);
      }
      return;
    }
    String sender = from == null ? "an unauthenticated peer" : "process " + from.number;
    if (process.throttle().isDue("frames of " + sender)) {
      LOG.warn("process {}: {} sent {}; closing the connection", process.self(), sender, what);
    }
  }

  @Override
  void closed(String why, @Nullable IOException cause) {
    process.network().remove(this);
    if (guest != null) {
      guest.closed();
    }
    Peer from = peer;
    if (from != null && Objects.equals(from.live, this)) {
      from.live = null;
      process.channels().broken(from.number);
    }
  }

  @Override
  protected boolean frame(int type, int number, ByteBuffer in, int from, int to) {
    if (guest != null && type == Wire.CALL) {
      guest.called(number, Value.copyOf(in, from, to - from));
      return true;
    }
    if (number != 0 || guest != null) {
      return false;
    }
    Peer sender = peer;
    if (sender == null) {
      return greet(type, in, from, to);
    }
    if (type != Wire.MESSAGE || to - from < HEADER_BYTES) {
      return false;
    }
    int bytes = to - from - HEADER_BYTES;
    // READY says where to continue, so a correct sender repeats no message.
    if (sender.inbox.arrived(in.getLong(from), bytes) != LinkInbox.Arrival.NEXT) {
      return false;
    }
    int channel = in.getInt(from + Long.BYTES);
    process
        .channels()
        .arrived(channel, sender.number, Value.copyOf(in, from + HEADER_BYTES, bytes));
    return true;
  }

  private boolean greet(int type, ByteBuffer in, int from, int to) {
    return switch (handshake.frame(type, in, from, to)) {
      case GOES_ON -> true;
      case PROVEN -> {
        process.network().proven(this);
        yield open(handshake.hello());
      }
      case REFUSED -> {
        // A guest that comes before this process serves guests tries again, and warns if need be.
        boolean isEarly = guests == null && handshake.claimsToBeGuest();
        if (!isEarly && process.throttle().isDue("link of " + handshake.claimed())) {
          LOG.warn(
              "process {} refuses a connection from {}: {}",
              process.self(),
              handshake.claimed(),
              handshake.refusal());
        }
        yield refused("refused");
      }
      case MALFORMED -> false;
    };
  }

  /** Sends the refusal that was put, and closes the connection. */
  private boolean refused(String why) {
    flush();
    close(why, null);
    return true;
  }

  private boolean open(Handshake.Hello hello) {
    if (guests != null && hello.service() == Handshake.CALLS) {
      ClientIdentity client =
          pipe instanceof TlsPipe tls ? tls.guest() : PreSharedKeys.identity(hello.first());
      if (client == null) {
        return false;
      }
      guest = guests.admit(this, client, remoteAddress());
      begin(Wire.READY, 0, 0);
      return true;
    }
    if (!process.hasLinks()) {
      return false; // Nobody would take the messages.
    }
    int number = hello.from().number();
    if (number > process.processes() || number == process.self() || hello.first() < 1) {
      return false;
    }
    long log = handshake.clientLog().orElse(process.logCheck.log());
    if (log != process.logCheck.log()) { // before the run can replace another
      handshake.refuseLog(process.logCheck.log());
      process.logCheck.refusedCaller(log);
      if (!process.logCheck.isOfLinks()
          && !LogIdentity.admits(log, process.logCheck.log())
          && !LogIdentity.admits(process.logCheck.log(), log)
          && process.throttle().isDue("log of " + number)) {
        LOG.warn("process {} refuses process {}: {}", process.self(), number, handshake.refusal());
      }
      return refused("refused");
    }
    Peer sender = process.peer(number);
    if (sender.inbox.refuses(hello.run())) {
      handshake.refuse(sender.inbox.run());
      return refused("a newer instance of the sending process has already connected");
    }
    sender.inbox.admit(hello.run(), hello.first());
    LinkReceiver older = sender.live;
    sender.live = this;
    if (older != null) {
      older.close("a newer connection replaced this connection", null);
    }
    peer = sender;
    begin(Wire.READY, 0, Long.BYTES).putLong(sender.inbox.received());
    if (remoteAddress() instanceof InetSocketAddress source) {
      process.transport.learn(number, source.getAddress());
    }
    process.sender(number).meets(hello.run().session());
    return true;
  }

  private @Nullable SocketAddress remoteAddress() {
    try {
      return channel.getRemoteAddress();
    } catch (IOException broken) {
      return null; // The next read ends the connection.
    }
  }

  @Override
  void taken() {
    if (guest != null) {
      guest.limitBytes();
    }
    hasProgressed = true;
    Peer sender = peer;
    if (sender != null && sender.inbox.isAcknowledgementDue()) {
      confirm(sender);
    }
  }

  void tick(long now) {
    Peer sender = peer;
    // A long message is still arriving. Without a sign of that, its sender would start it again.
    boolean reports = hasProgressed && hasUntaken() && now - confirmedAt >= Wire.PROGRESS_NANOS;
    if (guest != null) {
      if (reports) {
        confirmed();
        guest.called(0, Value.EMPTY);
      }
      guest.tick(now);
    } else if (sender == null) {
      if (now - since > handshakeNanos) {
        process.network().handshakes.fit(handshakeNanos, now);
        close("no handshake in time", null);
      }
    } else if ((reports || sender.inbox.hasUnacknowledged()) && !isClosed()) {
      confirm(sender);
    }
  }

  private void confirmed() {
    hasProgressed = false;
    confirmedAt = process.network().clock.now();
  }

  private void confirm(Peer sender) {
    if (unsentBytes() >= KEPT_BYTES_MAX) {
      return; // The sender does not read, and its confirmations must not pile up.
    }
    confirmed();
    begin(Wire.RECEIVED, 0, Long.BYTES).putLong(sender.inbox.acknowledge());
  }
}
