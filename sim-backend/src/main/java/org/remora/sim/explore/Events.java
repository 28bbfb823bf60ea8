package org.remora.sim.explore;

/**
 * Packs each event of the explorer (the model checker) into one int: the kind of event, and its
 * payload.
 */
final class Events {
  /** A process starts. Payload: its number. */
  static final int START = 0;

  /** A request takes effect. Payload: its number in flight. */
  static final int EFFECT = 1;

  /** An answer or a message arrives. Payload: its number in flight. */
  static final int ARRIVAL = 2;

  /** A timer expires. Payload: process and timer. */
  static final int EXPIRY = 3;

  /** A memory crashes. Payload: its number. */
  static final int MEMORY_CRASH = 4;

  /**
   * A process crashes in its next step. Payload: its number, and how many emissions of that step it
   * still makes.
   */
  static final int PROCESS_CRASH = 5;

  /** The adversary writes. Payload: memory and move. */
  static final int MOVE = 6;

  /** The adversary changes a permission. Payload: the number of the change as a request. */
  static final int CHANGE = 7;

  private static final int SHIFT = 27;
  private static final int PAYLOAD = (1 << SHIFT) - 1;
  private static final int MINOR = 12;

  private Events() {}

  static int of(int kind, int payload) {
    if (payload > PAYLOAD) {
      throw new IllegalStateException(
          "the model has more distinct events than the model checker can number;"
              + " use fewer processes or memories");
    }
    return kind << SHIFT | payload;
  }

  static int of(int kind, int process, int minor) {
    return of(kind, process << MINOR | minor);
  }

  static int kind(int event) {
    return event >>> SHIFT;
  }

  static int payload(int event) {
    return event & PAYLOAD;
  }

  static int process(int event) {
    return payload(event) >> MINOR;
  }

  static int minor(int event) {
    return payload(event) & (1 << MINOR) - 1;
  }
}
