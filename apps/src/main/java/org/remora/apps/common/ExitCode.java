package org.remora.apps.common;

/** The exit codes of the {@code remora} command. */
public final class ExitCode {
  /** Done, and all properties hold. */
  public static final int HOLDS = 0;

  /** It ran, but there is no decision, or a property is broken. */
  public static final int FAILS = 1;

  /** Bad usage or bad input. */
  public static final int BAD_INPUT = 2;

  private ExitCode() {}
}
