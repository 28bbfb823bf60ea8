package org.remora.group.config;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.remote.LogThrottle;
import org.remora.socket.ClientIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs administrative actions with their authors, and requests that lack a right. Thread-safe. */
public final class Audit {
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.audit");
  private static final int CHARS_MAX = 300;
  private static final LogThrottle PIECES = new LogThrottle();
  private static final LogThrottle REFUSALS = new LogThrottle();

  private Audit() {}

  /** A member has got a request that needs the administrator's role, and will now handle it. */
  public static void action(String member, ClientIdentity author, String request) {
    LOG.info("{}: {} asks for {}", member, author, printable(request));
  }

  /** As {@link #action}, for one of many requests of the same action. Once a minute is enough. */
  public static void piece(String member, ClientIdentity author, String action) {
    if (PIECES.isDue(List.of(member, author, action))) {
      action(member, author, action);
    }
  }

  /** A member has refused a request. A client can repeat that, so each is logged once a minute. */
  public static void refused(String member, @Nullable ClientIdentity client, String why) {
    if (REFUSALS.isDue(member + client)) {
      LOG.warn("{} refuses a request: {}", member, printable(why));
    }
  }

  /** A client's text must not break or flood the log. */
  private static String printable(String text) {
    String line = text.replaceAll("[\\p{C}\\u2028\\u2029]", "?");
    return line.length() <= CHARS_MAX ? line : line.substring(0, CHARS_MAX) + "...";
  }
}
