package org.remora.memory.remote;

/**
 * Decides when a link to one process needs its connection. A link on demand has one only for some
 * time after a message, and gives up the messages that it cannot deliver in that time. Not
 * thread-safe.
 */
public final class LinkDemand {
  /** For so long a link on demand outlasts its last message. */
  public static final long LINGER_NANOS = 10_000_000_000L;

  private final boolean isStanding;
  private final LinkOutbox outbox;
  private boolean hasSent;
  private long sentAt;
  private long clearedAt;

  /** A link that is not {@code onDemand} is never idle, and keeps its messages. */
  public LinkDemand(boolean onDemand, LinkOutbox outbox) {
    isStanding = !onDemand;
    this.outbox = outbox;
  }

  /** Whether the link needs no connection. */
  public boolean isIdle(long now) {
    return !isStanding && (!hasSent || now - sentAt > LINGER_NANOS);
  }

  /** Notes a message. Returns whether the link was idle. */
  public boolean sent(long now) {
    boolean wasIdle = isIdle(now);
    clearedAt = wasIdle ? now : clearedAt;
    hasSent = true;
    sentAt = now;
    return wasIdle;
  }

  /** Whether to connect now. Drops old messages, so a handshake that is under way may fail. */
  public boolean connects(long now, long lostAt) {
    if (isIdle(now) || (!isStanding && Math.min(now - lostAt, now - clearedAt) > LINGER_NANOS)) {
      outbox.clear();
      clearedAt = now;
    }
    return !isIdle(now);
  }
}
