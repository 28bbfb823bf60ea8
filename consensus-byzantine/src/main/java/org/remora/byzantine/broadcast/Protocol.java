package org.remora.byzantine.broadcast;

import org.remora.memory.Value;

/**
 * A deterministic algorithm that other processes can replay, to check the steps of the process that
 * runs it. The algorithm gets its messages and timers from a {@link ReplayedProcess}. It gets all
 * other inputs, such as the application's proposal, through {@link #local}. Those inputs are called
 * local events.
 */
public interface Protocol {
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
