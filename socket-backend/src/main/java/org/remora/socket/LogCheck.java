package org.remora.socket;

import org.jspecify.annotations.Nullable;
import org.remora.memory.internal.LogIdentity;
import org.remora.socket.wire.ClientHandshake;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the connections of a process in step with its {@link LogIdentity}. On the event loop. */
final class LogCheck {
  private static final Logger LOG = LoggerFactory.getLogger(SocketProcess.class);

  /** The shortest time between two questions to the memories that had no log. */
  private static final long ASK_NANOS = 250_000_000;

  private final SocketProcess process;
  private final SocketTransport transport;
  private final @Nullable LogIdentity identity;
  private long askAt = Long.MIN_VALUE;

  LogCheck(SocketProcess process, SocketTransport transport, @Nullable LogIdentity identity) {
    this.process = process;
    this.transport = transport;
    this.identity = identity;
    if (identity != null) {
      // In a task of its own, because the change may come from a frame of one of the connections.
      identity.onChange(() -> process.execute(() -> transport.renameLog(false)));
    }
  }

  boolean isOn() {
    return identity != null;
  }

  boolean isOfLinks() {
    return identity != null && identity.isOfLinks();
  }

  /** The identity of the process; 0 if it checks none. */
  long log() {
    return identity == null ? 0 : identity.value();
  }

  void prepare(ClientHandshake handshake) {
    if (identity != null) {
      handshake.checkLog(identity, process.loop()::now);
    }
  }

  /** A member has refused this process's log. */
  void refused(String member, ClientHandshake handshake) {
    String why = handshake.otherLog();
    if (!why.isEmpty() && process.throttle().isDue("log of " + member)) {
      LOG.warn("process {}: {} {}", process.self(), member, why);
    }
    if (handshake.isOfOtherLog()) {
      askMemories();
    }
  }

  /**
   * This process has refused another one for its log. That may be the only sign of the founding:
   * the connections of this process stay open if they are older. The caller itself is not believed,
   * because it may have a wrong address.
   */
  void refusedCaller(long theirs) {
    if (LogIdentity.admits(log(), theirs)) {
      askMemories();
    }
  }

  private void askMemories() {
    long now = process.loop().now();
    if (!LogIdentity.isLog(log()) && now >= askAt) {
      // The other memories may have joined that member's log since this process connected.
      askAt = now + ASK_NANOS;
      transport.renameLog(true);
    }
  }
}
