package org.remora.coordination.server;

import org.remora.coordination.wire.Ops;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the activity of clients at the level TRACE. ZooKeeper's four-letter commands {@code gtmk}
 * and {@code stmk} get and set a bit mask that selects which activities are logged. The bits mean
 * the same as in ZooKeeper. Used on the event loop only.
 */
final class Trace {
  /** The manual gives operators this name. */
  private static final Logger LOG = LoggerFactory.getLogger("org.remora.coordination.Trace");

  private static final long REQUESTS = 2;
  private static final long PINGS = 8;
  private static final long SESSIONS = 32;
  private static final long EVENTS = 64;

  /** ZooKeeper's default: requests, sessions, and two bits that select nothing here. */
  long mask = 306;

  private boolean selects(long bit) {
    return (mask & bit) != 0 && LOG.isTraceEnabled();
  }

  void request(Client client, int xid, int op) {
    if (selects(op == Ops.PING ? PINGS : REQUESTS)) {
      log(client.session(), "sends request " + xid + ", operation " + op);
    }
  }

  void session(long session, String what) {
    if (selects(SESSIONS)) {
      log(session, what);
    }
  }

  void event(Client client) {
    if (selects(EVENTS)) {
      log(client.session(), "gets a watch event");
    }
  }

  private static void log(long session, String what) {
    LOG.trace("session 0x{} {}", Long.toHexString(session), what);
  }
}
