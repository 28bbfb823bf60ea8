package org.remora.group.config;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.LogThrottle;
import org.remora.socket.ClientIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the administrative actions at one port with their authors, and requests that lack a right.
 * Each port has its own limits, so that its clients cannot silence another member in the same JVM.
 * Thread-safe.
 */
public final class Audit {
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.audit");
  private static final int CHARS_MAX = 300;

  private final String member;
  private final LogThrottle pieces = new LogThrottle();
  private final LogThrottle refusals = new LogThrottle();

  /** Each line begins with {@code member}, such as "replica 1". */
  public Audit(String member) {
    this.member = member;
  }

  /** A member has got a request that needs the administrator's role, and will now handle it. */
  public void action(ClientIdentity author, String request) {
    LOG.info("{}: {} asks for {}", member, author, printable(request));
  }

  /** As {@link #action}, for one of many requests of the same action. Once a minute is enough. */
  public void piece(ClientIdentity author, String action) {
    if (pieces.isDue(List.of(author, action))) {
      action(author, action);
    }
  }

  /** A member has refused a request. A client can repeat that, so each is logged once a minute. */
  public void refused(@Nullable ClientIdentity client, String why) {
    if (refusals.isDue(String.valueOf(client))) {
      LOG.warn("{} refuses a request: {}", member, printable(why));
    }
  }

  /** A client's text must not break or flood the log. */
  private static String printable(String text) {
    String line = text.replaceAll("[\\p{C}\\u2028\\u2029]", "?");
    return line.length() <= CHARS_MAX ? line : line.substring(0, CHARS_MAX) + "...";
  }
}
