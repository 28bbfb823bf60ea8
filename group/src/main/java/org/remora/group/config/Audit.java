package org.remora.group.config;

import org.remora.memory.remote.LogThrottle;
import org.remora.socket.ClientIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs administrative actions with their authors, and requests that lack a right. Thread-safe. */
public final class Audit {
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.audit");
  private static final int CHARS_MAX = 300;
  private static final LogThrottle THROTTLE = new LogThrottle();

  private Audit() {}

  /** A member has got a request that needs the administrator's role, and will now handle it. */
  public static void action(String member, ClientIdentity author, String request) {
    LOG.info("{}: {} asks for {}", member, author, printable(request));
  }

  /** A member has refused a request. A client can repeat it, so each reason is throttled. */
  public static void refused(String member, String why) {
    if (THROTTLE.isDue(member + why)) {
      LOG.warn("{} refuses a request: {}", member, printable(why));
    }
  }

  /** A client's text must not break or flood the log. */
  private static String printable(String text) {
    String line = text.replaceAll("[\\p{C}\\u2028\\u2029]", "?");
    return line.length() <= CHARS_MAX ? line : line.substring(0, CHARS_MAX) + "...";
  }
}
