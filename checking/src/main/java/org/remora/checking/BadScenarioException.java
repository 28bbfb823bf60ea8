package org.remora.checking;

/**
 * Thrown if the plan of a simulated run, or its replay line, is invalid. The message is one line.
 */
public final class BadScenarioException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  /** An exception whose message says which part of the plan is invalid. */
  public BadScenarioException(String message) {
    super(message);
  }
}
