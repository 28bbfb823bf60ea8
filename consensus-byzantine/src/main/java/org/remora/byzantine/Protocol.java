package org.remora.byzantine;

import org.remora.memory.Value;

/**
 * A deterministic algorithm that runs on a {@link ReplayedProcess}. This interface passes local
 * events to the algorithm. A local event is any input other than a message, such as a proposal.
 */
interface Protocol {
  /**
   * Handles a local event. A Byzantine process may choose any bytes for it.
   *
   * @return false if no correct process can have this event; the state is unchanged then
   */
  boolean local(Value what);

  /** Creates the protocol of one process. */
  @FunctionalInterface
  interface Maker {
    /** Creates the protocol that runs on {@code process}. */
    Protocol make(ReplayedProcess process);
  }
}
