package org.remora.log.internal;

/** Classifies and describes what a state machine has thrown. */
public final class Thrown {
  /** The answer to a failed command is kept like any other, so its length has a bound. */
  private static final int TEXT_MAX = 200;

  private Thrown() {}

  /**
   * Whether the cause of a failure is this JVM, and not the command. An operator can remove such a
   * cause, with a larger heap or another class path. A command that recurses without end, or fails
   * an assertion, would stop every replica again after each restart.
   */
  public static boolean isOfThisJvm(Throwable thrown) {
    return thrown instanceof LinkageError
        || (thrown instanceof VirtualMachineError && !(thrown instanceof StackOverflowError));
  }

  /** The class and message, cut to a bounded length. */
  public static String text(Throwable thrown) {
    String message;
    try {
      message = thrown.getMessage();
    } catch (RuntimeException inMessage) {
      message = null;
    }
    String name = thrown.getClass().getName();
    String text = message == null ? name : name + ": " + message;
    return text.length() > TEXT_MAX ? text.substring(0, TEXT_MAX) + "..." : text;
  }
}
