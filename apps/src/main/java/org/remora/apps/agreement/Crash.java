package org.remora.apps.agreement;

import java.math.BigDecimal;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.apps.common.BadValueException;
import picocli.CommandLine.ITypeConverter;

/**
 * The value of {@code --crash-process} or {@code --crash-memory}, such as {@code 2@1.5}.
 *
 * @param number the process or memory that crashes
 * @param time when it crashes: in message delays in the simulator, in milliseconds on a real
 *     backend
 */
record Crash(int number, BigDecimal time) {
  private static final int TIME_MAX = 1_000_000;
  private static final Pattern FORM = Pattern.compile("(\\d{1,9})@(\\d{1,9}(?:\\.\\d{1,3})?)");

  /** The time in thousandths of its unit. */
  long thousandths() {
    return time.movePointRight(3).longValueExact();
  }

  @Override
  public String toString() {
    return number + "@" + time;
  }

  static final class Converter implements ITypeConverter<Crash> {
    @Override
    public Crash convert(String text) {
      Matcher parts = FORM.matcher(text);
      if (!parts.matches()) {
        throw new BadValueException(
            "a process or memory number and a crash time, such as 2@1.5", text);
      }
      BigDecimal time = new BigDecimal(parts.group(2));
      if (time.compareTo(BigDecimal.valueOf(TIME_MAX)) > 0) {
        throw new BadValueException(
            String.format(" %s: the time of a crash must be at most %,d", text, TIME_MAX));
      }
      return new Crash(Integer.parseInt(parts.group(1)), time);
    }
  }
}
