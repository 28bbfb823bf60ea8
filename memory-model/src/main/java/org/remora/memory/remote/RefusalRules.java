package org.remora.memory.remote;

/**
 * Switches that let mutation tests disable safety rules. The rules keep a process from using a
 * region after the server of a memory has refused to create that region. The server may hold a
 * different region under the same number, for example that of a log with a larger ring buffer.
 * Operations name a region only by its number, so they would reach that other region. Each method
 * returns whether one rule is enforced. A mutation test disables one rule by overriding its method,
 * and expects to find a violation.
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
}
