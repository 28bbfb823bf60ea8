package org.remora.group.config;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The setting {@code state-limit} of a group file.
 *
 * @param isOn whether replicas vote for a limit
 * @param bytes the limit; 0 if it follows the heaps
 */
public record LimitSetting(boolean isOn, long bytes) {
  /** The smallest limit. */
  public static final long BYTES_MIN = 1 << 20;

  static final LimitSetting AUTO = new LimitSetting(true, 0);

  private static final Pattern SIZE = Pattern.compile("([1-9][0-9]{0,8}) ?([MG])iB");

  /** Reads the setting; throws an {@link IllegalArgumentException} that says what it must be. */
  public static LimitSetting parse(String text) {
    Matcher size = SIZE.matcher(text);
    if (size.matches()) {
      return new LimitSetting(
          true, Long.parseLong(size.group(1)) << (size.group(2).equals("M") ? 20 : 30));
    }
    return switch (text) {
      case "auto" -> AUTO;
      case "off" -> new LimitSetting(false, 0);
      default ->
          throw new IllegalArgumentException(
              "must be auto, off, or a size such as 200MiB or 2GiB, not " + text);
    };
  }
}
