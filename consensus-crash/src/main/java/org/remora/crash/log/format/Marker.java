package org.remora.crash.log.format;

/**
 * A small message that is sent after an unanswered request, in place of a second copy. Connections
 * keep the order of messages. So if the marker's echo arrives without the answer, something was
 * lost, and the request is repeated. While there is no echo, the link or the peer is slow, and a
 * copy would only slow it further. Links that reorder messages cause a needless copy at worst.
 *
 * <p>A marker is a fetch far beyond the end of the log, which every release echoes. The numbers lie
 * between those of {@code StatusProbe} and {@code ChangeGuard}.
 */
public enum Marker {
  /** Follows a request for entries or chunks. */
  TRANSFER(26),
  /**
   * Follows forwarded commands and reads. Only a leader echoes it, once those commands are decided.
   */
  REQUESTS(27);

  private static final int NUMBER_BITS = 58;

  private final long prefix;

  Marker(long prefix) {
    this.prefix = prefix;
  }

  /** The marker with this number, from 0. */
  public LogMessage.Fetch of(long number) {
    return new LogMessage.Fetch(prefix << NUMBER_BITS | number, 0, 0);
  }

  /** Whether a message is a marker of this kind. */
  public boolean is(LogMessage.Fetch fetch) {
    return fetch.next() >> NUMBER_BITS == prefix;
  }

  /** The number of the marker that a message echoes; −1 if it echoes none of this kind. */
  public long echoedBy(LogMessage.Entries entries) {
    return entries.first() >> NUMBER_BITS == prefix
        ? entries.first() - (prefix << NUMBER_BITS)
        : -1;
  }
}
