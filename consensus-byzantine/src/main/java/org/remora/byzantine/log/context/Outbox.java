package org.remora.byzantine.log.context;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.Value;

/**
 * The messages to one other replica. It holds back those that the receiver does not wait for, and
 * sends them together: each message alone would cost two system calls and a wake-up.
 *
 * <p>Held messages leave with the next urgent one, when they are many or large, and after {@link
 * Config#promptNanos} at the latest. The order is kept. For safety this is only a slower link.
 *
 * <p>Held back are reports of decisions, signatures for the leader, and everything for replicas
 * that are not active. A replica at which a request or a read waits tells the others, and gets its
 * messages at once.
 */
final class Outbox {
  private static final int BYTES_MAX = 64 * 1024;

  private final Config config;
  private final Clock clock;
  private final Links links;
  private final int to;

  private final List<Value> held = new ArrayList<>();
  private int bytes;

  /** The place of the held DECIDED; −1 if there is none. A later one says all that it says. */
  private int decided = -1;

  private Clock.@Nullable Timer timer;

  /** The time until which the receiver waits for all messages. */
  private long urgentUntil;

  /** The bytes that {@link #admits} has counted since there was a connection. */
  private long backlog;

  Outbox(Config config, Clock clock, Links links, int to) {
    this.config = config;
    this.clock = clock;
    this.links = links;
    this.to = to;
  }

  /**
   * Whether a message that the receiver can do without should be sent. Few are queued while there
   * is no connection: the receiver will fetch what it lacks, and would get it twice.
   */
  boolean admits(Value message) {
    boolean hasRoom = backlog < BYTES_MAX;
    backlog = links.unreachableNanos(to) > 0 ? backlog + message.length() : 0;
    return hasRoom || backlog == 0;
  }

  /** Sends a message now, after the held ones. */
  void send(Value message) {
    flush();
    links.send(to, message);
  }

  /** Sends a message soon. */
  void hold(Message.Kind kind, Value message) {
    if (clock.now() < urgentUntil) {
      send(message);
      return;
    }
    if (kind == Message.Kind.DECIDED) {
      if (decided >= 0) {
        bytes -= held.remove(decided).length();
      }
      decided = held.size();
    }
    held.add(message);
    bytes += message.length();
    // The leader needs the signatures once half of its ring is without a certificate.
    if (held.size() > config.ring() / 4 || bytes >= BYTES_MAX) {
      flush();
    } else if (timer == null) {
      timer = clock.after(config.promptNanos(), this::flush);
    }
  }

  /** Holds nothing back for so many nanoseconds. */
  void hurry(long nanos) {
    urgentUntil = clock.now() + nanos;
    flush();
  }

  void flush() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    held.forEach(message -> links.send(to, message));
    held.clear();
    bytes = 0;
    decided = -1;
  }
}
