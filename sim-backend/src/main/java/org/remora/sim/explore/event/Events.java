package org.remora.sim.explore.event;

/**
 * Packs each event of the explorer (the model checker) into one int: the kind of event, and its
 * payload.
 */
public final class Events {
  /** A process starts. Payload: its number. */
  public static final int START = 0;

  /** A request takes effect. Payload: its number in flight. */
  public static final int EFFECT = 1;

  /** An answer or a message arrives. Payload: its number in flight. */
  public static final int ARRIVAL = 2;

  /** A timer expires. Payload: process and timer. */
  public static final int EXPIRY = 3;

  /** A memory crashes. Payload: its number. */
  public static final int MEMORY_CRASH = 4;

  /**
   * A process crashes in its next step. Payload: its number, and how many emissions of that step it
   * still makes.
   */
  public static final int PROCESS_CRASH = 5;

  /** The adversary writes. Payload: memory and move. */
  public static final int MOVE = 6;

  /** The adversary changes a permission. Payload: the number of the change as a request. */
  public static final int CHANGE = 7;

  private static final int SHIFT = 27;
  private static final int PAYLOAD = (1 << SHIFT) - 1;
  private static final int MINOR = 12;

  private Events() {}

  /** The event of a kind whose payload is one number. */
  public static int of(int kind, int payload) {
    if (payload > PAYLOAD) {
      throw new IllegalStateException(
          "the model has more distinct events than the model checker can number;"
              + " use fewer processes or memories");
    }
    return kind << SHIFT | payload;
  }

  /** The event of a kind whose payload is a process or memory, and a second number. */
  public static int of(int kind, int process, int minor) {
    return of(kind, process << MINOR | minor);
  }

  /** One of the constants of this class. */
  public static int kind(int event) {
    return event >>> SHIFT;
  }

  /** The whole payload, for kinds with one number. */
  public static int payload(int event) {
    return event & PAYLOAD;
  }

  /** The first number of a payload of two. */
  public static int process(int event) {
    return payload(event) >> MINOR;
  }

  /** The second number of a payload of two. */
  public static int minor(int event) {
    return payload(event) & (1 << MINOR) - 1;
  }
}
