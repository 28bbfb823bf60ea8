package org.remora.apps.common;

/**
 * Thrown when a command gets bad options or bad input. The message is the one line that the user
 * reads.
 */
public final class BadInputException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** With the line that the user reads. */
  public BadInputException(String message) {
    super(message);
  }

  /** Throws with this line if the input is wrong. For lists of rules about options. */
  public static void refuseIf(boolean wrong, String message) {
    if (wrong) {
      throw new BadInputException(message);
    }
  }
}
