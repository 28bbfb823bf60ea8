package org.remora.log.internal;

import java.util.regex.Pattern;

/** Classifies and describes what a state machine has thrown. */
public final class Thrown {
  /** The answer to a failed command is kept like any other, so its length has a bound. */
  private static final int TEXT_MAX = 200;

  private static final Pattern TOO_LONG =
      Pattern.compile("Requested array size exceeds|Required (array )?(length|size)");

  private Thrown() {}

  /**
   * Whether the cause of a failure is this JVM, and not the command. An operator can remove such a
   * cause, with a larger heap or another class path. A command that recurses without end, or fails
   * an assertion, would stop every replica again after each restart.
   */
  public static boolean isOfThisJvm(Throwable thrown) {
    return thrown instanceof LinkageError
        || (thrown instanceof VirtualMachineError
            && !(thrown instanceof StackOverflowError)
            && !isBeyondEveryHeap(thrown));
  }

  /** Whether a command has asked for an array or a text that is longer than the JVM allows. */
  private static boolean isBeyondEveryHeap(Throwable thrown) {
    return thrown.getClass() == OutOfMemoryError.class
        && TOO_LONG.matcher(String.valueOf(thrown.getMessage())).lookingAt();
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
