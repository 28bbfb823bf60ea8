package org.remora.memory.files;

/** Recognizes the systems whose files behave differently from those of Linux. */
public final class OperatingSystem {
  private OperatingSystem() {}

  /** Windows cannot force a directory, or replace or delete a file that is open. */
  public static boolean isWindows() {
    return System.getProperty("os.name", "").startsWith("Windows");
  }

  /** On macOS, only forcing a channel empties the drive's cache. A synchronous write does not. */
  public static boolean isMac() {
    return System.getProperty("os.name", "").startsWith("Mac");
  }
}
