package org.remora.log.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies the {@link LeadershipListener}s of one replica, so that each gets beginnings and ends in
 * turn. Used on the event loop, and after the process has ended.
 */
public final class LeadershipEvents {
  private static final Logger LOG = LoggerFactory.getLogger(Log.class);

  private final List<LeadershipListener> listeners = new ArrayList<>();

  /** The term that has begun and not ended; 0 for none. */
  private long term;

  /** No listeners, and no term. */
  public LeadershipEvents() {}

  /** Adds a listener, and notifies it of the current term if there is one. */
  public void add(LeadershipListener listener) {
    listeners.add(listener);
    if (term != 0) {
      tell(listener, each -> each.began(term));
    }
  }

  /** Whether a term has begun and not ended. */
  public boolean leads() {
    return term != 0;
  }

  /** The replica leads; without effect if it led already. */
  public void began(long number) {
    if (term == 0) {
      term = number;
      listeners.forEach(listener -> tell(listener, each -> each.began(number)));
    }
  }

  /** The replica no longer leads; without effect if it did not. */
  public void ended(LeadershipListener.Reason why) {
    long number = term;
    if (number != 0) {
      term = 0;
      listeners.forEach(listener -> tell(listener, each -> each.ended(number, why)));
    }
  }

  private static void tell(LeadershipListener listener, Consumer<LeadershipListener> event) {
    try {
      event.accept(listener);
    } catch (Throwable thrown) { // the user's code, on which nothing here depends
      LOG.warn("a leadership listener threw an exception; the replica continues", thrown);
    }
  }
}
