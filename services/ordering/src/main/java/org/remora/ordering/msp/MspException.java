package org.remora.ordering.msp;

/** A message, certificate, key, MSP or policy is invalid. The text names the cause in one line. */
public final class MspException extends Exception {
  private static final long serialVersionUID = 1;
  private static final int LINE_MAX = 1000;

  private final String reason;

  MspException(String reason) {
    this.reason = oneLine(reason);
  }

  @Override
  public String getMessage() {
    return reason;
  }

  /**
   * Returns the text without control characters, cut after 1,000 characters. Error messages quote
   * names that clients choose, and end up in logs.
   */
  public static String oneLine(String text) {
    String cut = text.length() > LINE_MAX ? text.substring(0, LINE_MAX) + "..." : text;
    return cut.replaceAll("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]", "?");
  }

  static void require(boolean holds, String otherwise) throws MspException {
    if (!holds) {
      throw new MspException(otherwise);
    }
  }
}
