package org.remora.sim;

/**
 * An event of a simulated world.
 *
 * @param nanos the virtual time
 * @param kind the kind of event
 * @param process the process that took the step or submitted the operation or message; 0 if none
 * @param peer the other endpoint: the memory of an operation, the receiver of a message; 0 if none
 * @param id the number of the operation or message, the same in all of its events; 0 if none
 * @param text a readable description: {@code write slots[0] = (1,1,red)}
 * @param outcome the outcome of an operation: {@code ack} (done), {@code nak} (refused) or {@code
 *     unknown}, followed by any value that was read; empty if the event carries no outcome
 */
public record TraceEvent(
    long nanos, Kind kind, int process, int peer, long id, String text, String outcome) {
  /** The kinds of events. */
  public enum Kind {
    /** A process submitted an operation. */
    REQUEST,
    /** An operation took effect, or was refused, at its memory. */
    EFFECT,
    /** The answer arrived at the process. */
    ANSWER,
    /** A process sent a message. */
    SEND,
    /** A message arrived. */
    RECEIVE,
    /** A timer expired. */
    TIMER,
    /** A process crashed. */
    PROCESS_CRASH,
    /** A memory crashed; it is the peer. */
    MEMORY_CRASH,
    /** The test or tool that runs the world marked a moment, such as a decision. */
    MARK
  }
}
