package org.remora.memory.remote;

/**
 * Lets mutation tests disable the safety rules that keep a process from using the wrong memory
 * region, or the number of another machine.
 *
 * <p>A process asks the server of a memory to create each region under a number. The server refuses
 * if it already holds a different region under that number, for example because another process
 * configured the log with a larger ring buffer. The refused process must then not use the number.
 * Operations name a region only by its number, so they would reach the other region.
 *
 * <p>Each method returns whether one rule is enforced. A mutation test disables one rule by
 * overriding its method, and expects to find a violation.
 */
class RefusalRules {
  /** No rule is broken. */
  static final RefusalRules KEPT = new RefusalRules();

  /**
   * Whether operations on a region wait until its definition is answered. Otherwise the host could
   * refuse the definition, and execute the operation after it on the other region.
   */
  boolean awaitsDefinitions() {
    return true;
  }

  /**
   * Whether operations on a region that was refused end as NAK, and the host never executes them.
   */
  boolean respectsRefusals() {
    return true;
  }

  /**
   * Whether a run ends when a host knows a machine that has replaced its own. Otherwise a replaced
   * machine that returns would stop its successor at each of its starts.
   */
  boolean yieldsToLaterGenerations() {
    return true;
  }
}
