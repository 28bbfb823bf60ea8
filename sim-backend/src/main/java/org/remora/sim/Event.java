package org.remora.sim;

/**
 * An event that the simulator has scheduled: a timer, a task, a fault, or the arrival of a message,
 * request or answer.
 */
abstract class Event {
  /** The time at which it is due, in nanoseconds of virtual time. */
  long time;

  /** The rank among events of the same time, in the order of scheduling. */
  long order;

  /**
   * The endpoints, encoded as in {@link Choice#way}. An adversary delays or prefers all events with
   * the same endpoints together.
   */
  final int way;

  Event(int way) {
    this.way = way;
  }

  abstract void happen();
}
