package org.remora.verbs.channel;

import java.util.Objects;

/**
 * The reason why an {@link RdmaChannel} delivers no more messages.
 *
 * @param cause the kind of ending
 * @param reason a description for people
 */
public record Ending(Cause cause, String reason) {
  /** The kinds of ending. */
  public enum Cause {
    /** The peer shut its output down: it sends no more, but still receives. */
    FINISHED,
    /** The peer closed the channel. All messages that it had sent before have arrived. */
    CLOSED,
    /** The connection broke, or the peer died. The last messages of the peer may be missing. */
    LOST,
    /** The peer violated the protocol. */
    VIOLATION
  }

  /** Checks for null. */
  public Ending {
    Objects.requireNonNull(cause);
    Objects.requireNonNull(reason);
  }
}
