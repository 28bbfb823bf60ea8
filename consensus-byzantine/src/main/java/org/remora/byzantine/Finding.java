package org.remora.byzantine;

/**
 * Records that a correct process caught another process violating the protocol, so that the other
 * process must be Byzantine. There is one finding per Byzantine process and kind of violation. The
 * protocol layer that found the violation treats the Byzantine process as crashed, and the run goes
 * on.
 *
 * @param process the Byzantine process
 * @param guilt the kind of violation
 * @param round the sequence number of the Byzantine process's broadcast message that shows the
 *     violation; 0 if the violation is not in such a message
 */
public record Finding(int process, Guilt guilt, long round) {
  /** Violations that a correct process never commits. */
  public enum Guilt {
    /** Signed two different contents where only one is allowed. */
    EQUIVOCATION,
    /** Broadcast a message that does not decode as a history. */
    MALFORMED_MESSAGE,
    /**
     * Claimed to have received a message that was never sent to it, or claimed messages out of
     * order.
     */
    FALSE_REFERENCE,
    /** Claimed a step that its protocol, run on its history, does not take. */
    FALSE_STEP,
    /** Claimed a priority without valid evidence. */
    FALSE_PRIORITY
  }
}
