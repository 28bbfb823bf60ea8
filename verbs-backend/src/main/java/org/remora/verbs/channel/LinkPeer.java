package org.remora.verbs.channel;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.Backoff;
import org.remora.memory.remote.LinkInbox;
import org.remora.memory.remote.LinkOutbox;
import org.remora.verbs.channel.ChannelLinks.Settings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state that {@link ChannelLinks} keep for one other process. */
final class LinkPeer {
  private static final Logger LOG = LoggerFactory.getLogger(ChannelLinks.class);

  /**
   * Messages received from a peer between two ACKs to it. DATA carries an acknowledgement as well.
   */
  private static final int ACKNOWLEDGE_EVERY = 32;

  /**
   * An ACK is due earlier if these messages take more than this part of {@link Settings#bytesMax}.
   * Otherwise large messages to a live peer that sends nothing itself could reach the limit, and
   * all further ones would be dropped.
   */
  private static final int ACKNOWLEDGED_PART = 8;

  private static final int RETRY_DOUBLINGS_MAX = 6;

  final LinkOutbox outbox;
  final LinkInbox inbox;
  final Backoff backoff;
  volatile @Nullable LinkConnection connection;

  /** The connection attempt in progress, if this end makes the connection. */
  @Nullable LinkConnection attempt;

  /** When the last connection ended; before the first, when the links were opened. */
  volatile long lostAt = System.nanoTime();

  /** The earliest time of the next connection attempt. */
  long retryAt = lostAt;

  /** Whether this end makes no connections to the peer. */
  boolean isDisconnected;

  /** Whether the links' thread has to close the connections to a former address. */
  boolean hasMoved;

  LinkPeer(int self, int number, Settings settings) {
    outbox = new LinkOutbox(self, number, settings.bytesMax(), LOG::warn);
    inbox = new LinkInbox(ACKNOWLEDGE_EVERY, settings.bytesMax() / ACKNOWLEDGED_PART + 1);
    long retryNanos = TimeUnit.MILLISECONDS.toNanos(settings.retryMillis());
    backoff =
        new Backoff(
            retryNanos, retryNanos << RETRY_DOUBLINGS_MAX, new SplittableRandom()::nextLong);
  }
}
