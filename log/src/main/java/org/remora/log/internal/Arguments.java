package org.remora.log.internal;

import org.remora.memory.Value;

/** Checks the arguments of an append, and throws {@link IllegalArgumentException} for bad ones. */
public final class Arguments {
  private Arguments() {}

  /** Checks that a command is a value of at most {@code most} bytes. */
  public static void checkCommand(Value command, int most) {
    if (command.isBottom() || command.length() > most) {
      throw new IllegalArgumentException(
          command.isBottom()
              ? "a command must not be Value.BOTTOM (no value)"
              : "a command may have at most " + most + " bytes, but has " + command.length());
    }
  }

  /** Checks that the longest wait for room is positive. */
  public static void checkWait(long waitNanosMax) {
    if (waitNanosMax < 1) {
      throw new IllegalArgumentException("waitNanosMax must be positive, not " + waitNanosMax);
    }
  }
}
