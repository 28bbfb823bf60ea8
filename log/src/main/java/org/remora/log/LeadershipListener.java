package org.remora.log;

/**
 * Is notified when one replica begins and ceases to lead. The two calls alternate, and every {@link
 * #began} is followed by an {@link #ended} unless the JVM dies first.
 *
 * <p><b>Two replicas can believe at the same time that they lead</b>, because a leader learns of
 * its successor only after a delay. So use the term as a <em>fencing token</em>: pass it with every
 * request to an outside resource, and let the resource refuse terms below the highest that it has
 * seen. A term belongs to one replica, and a later leader has a higher term. docs/log/leaders.md
 * has the limits of this guarantee.
 *
 * <p>The methods are called one at a time, and must return soon. They run on the event loop, except
 * for {@link Reason#PROCESS_ENDED}. An exception from them is logged, and has no other effect.
 */
public interface LeadershipListener {
  /**
   * This replica leads.
   *
   * @param term positive
   */
  void began(long term);

  /**
   * This replica no longer leads.
   *
   * @param term that of the preceding {@link #began}
   */
  void ended(long term, Reason why);

  /** The cause of the end of a leadership. */
  enum Reason {
    /** Another replica leads, or is about to. */
    DEPOSED,
    /** The replica has reached too few members for a while. */
    CUT_OFF,
    /** The members or the size of the log have changed. The replica may lead the next term. */
    RECONFIGURED,
    /** The replica was closed. */
    CLOSED,
    /** The replica's process was closed, has failed, or was replaced by a newer run. */
    PROCESS_ENDED,
    /** The replica has stopped by itself, for example because its state machine is broken. */
    FAILED
  }
}
