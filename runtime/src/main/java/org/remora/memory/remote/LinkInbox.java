package org.remora.memory.remote;

import java.util.LinkedHashSet;
import java.util.Set;
import org.remora.memory.Run;

/**
 * The receiving end of a link, over any transport and any number of connections. It remembers the
 * sender's newest {@link Run}, which identifies one start of the sending process. It also remembers
 * the sequence number of the last message received from that run. So each message from the sender's
 * {@link LinkOutbox} is delivered once and in order. The inbox keeps no messages. Not thread-safe.
 */
public final class LinkInbox {
  /** How many replaced runs are remembered. An older paused run is not expected to resume. */
  private static final int REPLACED_MAX = 1024;

  /** The verdict on a message's number. */
  public enum Arrival {
    /** The next message: to be delivered. */
    NEXT,
    /** A message that was received before. */
    DUPLICATE,
    /** Messages before this one are missing. No correct sender causes that. */
    GAP
  }

  private final int acknowledgeCount;
  private final long acknowledgeBytes;

  /** The sessions of the sender's latest replaced runs. */
  private final Set<Long> replaced = new LinkedHashSet<>();

  private Run run = Run.NONE;

  private long received;
  private long acknowledged;
  private long unacknowledgedBytes;

  /**
   * Creates an inbox whose acknowledgement is due after that many messages, or that many bytes of
   * them. Without the second limit, a few large messages could fill the sender's outbox.
   */
  public LinkInbox(int acknowledgeCount, long acknowledgeBytes) {
    this.acknowledgeCount = acknowledgeCount;
    this.acknowledgeBytes = acknowledgeBytes;
  }

  /** The newest run of the sender that was admitted. */
  public Run run() {
    return run;
  }

  /** Whether a connection of this run must be refused, because a newer one was admitted. */
  public boolean refuses(Run other) {
    return other.compareTo(run) < 0;
  }

  /**
   * Whether a session is that of a replaced run. Messages for the present run must not reach it: an
   * answer to the present run could pass for one to the earlier run.
   */
  public boolean isReplaced(long someSession) {
    return replaced.contains(someSession);
  }

  /**
   * Begins a new connection, of an authenticated run that is not refused. The handshake counts as
   * an acknowledgement.
   *
   * @param first the oldest message that the sender still has. It does not send again what an
   *     earlier run of this process has acknowledged
   */
  public void admit(Run newRun, long first) {
    if (run.session() != 0 && run.session() != newRun.session()) {
      replaced.add(run.session());
      if (replaced.size() > REPLACED_MAX) {
        replaced.remove(replaced.iterator().next());
      }
    }
    received = Math.max(receivedOf(newRun.session()), Math.max(first, 1) - 1);
    run = newRun;

    acknowledge();
  }

  /** The number of the last message received. */
  public long received() {
    return received;
  }

  /** The number of the last message received in a session; 0 unless it is the present one. */
  public long receivedOf(long someSession) {
    return someSession == run.session() ? received : 0;
  }

  /** Judges a message by its number, and counts it if it is the next one. */
  public Arrival arrived(long number, int bytes) {
    if (number != received + 1) {
      return number > received ? Arrival.GAP : Arrival.DUPLICATE;
    }
    received++;
    unacknowledgedBytes += bytes;
    return Arrival.NEXT;
  }

  /** Whether a message was received since the last acknowledgement. */
  public boolean hasUnacknowledged() {
    return received > acknowledged;
  }

  /** Whether so much is unacknowledged that the acknowledgement must not wait. */
  public boolean isAcknowledgementDue() {
    return received - acknowledged >= acknowledgeCount || unacknowledgedBytes >= acknowledgeBytes;
  }

  /** Records an acknowledgement, and returns the number to send in it. */
  public long acknowledge() {
    acknowledged = received;
    unacknowledgedBytes = 0;
    return received;
  }
}
