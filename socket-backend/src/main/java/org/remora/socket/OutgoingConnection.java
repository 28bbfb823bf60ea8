package org.remora.socket;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.remora.memory.remote.AwakeClock;

/**
 * A connection that this process has opened. It is closed when an awaited answer makes no progress.
 */
abstract class OutgoingConnection extends Connection {
  /**
   * The system repeats its request to connect ever more seldom, so a new attempt is faster after
   * this.
   */
  private static final long CONNECT_NANOS_MAX = TimeUnit.SECONDS.toNanos(6);

  final Destination destination;
  private final AwakeClock clock;

  /** When the last sign of progress came, or the last check at which no answer was awaited. */
  private long heardAt;

  private boolean hasTimedOut;

  OutgoingConnection(SocketProcess process, Destination destination) throws IOException {
    super(
        process.network().sockets,
        Pipes.connecting(
            destination.connect(process.network().address),
            process.network().sockets.scratch,
            process.security()));
    this.destination = destination;
    destination.newest = this;
    clock = process.network().clock;
    heardAt = clock.now();
  }

  /** Begins the handshake, now or when the socket is connected. */
  final void begin() {
    if (channel.isConnected()) {
      connected();
    }
  }

  /** Sends the first frame of the handshake. */
  abstract void greet();

  /** Whether the other end owes an answer, in the handshake or after it. */
  abstract boolean isWaiting();

  @Override
  final void connected() {
    progressed();
    greet();
  }

  @Override
  final void taken() {
    progressed(); // even if it is only a part of a frame
  }

  /** Starts the timeout again. */
  final void progressed() {
    long now = clock.now();
    if (now != heardAt) {
      destination.timeout.fit(now - heardAt, now);
      heardAt = now;
    }
  }

  /** For how long an awaited answer has made no progress. */
  final long silentNanos() {
    return isWaiting() ? clock.now() - heardAt : 0;
  }

  /** Whether the connection was closed because the other end was silent. */
  final boolean hasTimedOut() {
    return hasTimedOut;
  }

  /** Closes the connection if the other end has been silent for too long, or has moved. */
  final void checkSilence(long now) {
    long limit = destination.timeout.nanos(now);
    if (!isWaiting()) {
      heardAt = now;
    } else if (!channel.isConnected() && destination.hasMoved()) {
      close("its name has got another address", null);
    } else if (now - heardAt
        > (channel.isConnected() ? limit : Math.min(limit, CONNECT_NANOS_MAX))) {
      destination.timeout.fit(now - heardAt, now);
      hasTimedOut = true;
      close("no answer in time", null);
    }
  }
}
