package org.remora.sim;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One scheduling decision of the simulator: which event happens next. The event is identified by
 * its endpoints, such as the sender and the receiver of a message. If several pending events have
 * the same endpoints, they are sorted by due time, and a rank selects one of them.
 *
 * <p>The text form, which {@link #parse} reads:
 *
 * <ul>
 *   <li>{@code p1~m2}: a request from process 1 to memory 2, or its answer.
 *   <li>{@code p1>p3}: a message from process 1 to process 3.
 *   <li>{@code p1>*}: a broadcast of process 1 arrives at one more receiver. This form is used only
 *       with more than 64 processes, where one pending event delivers a broadcast to its receivers
 *       one by one.
 *   <li>{@code p1}: a timer or task of process 1.
 *   <li>{@code fault}: a fault that is scheduled for a given time.
 *   <li>{@code p1~m2+3}: the fourth event with these endpoints. The suffix {@code +r} skips the r
 *       events that are due first.
 * </ul>
 *
 * @param way the event's endpoints, packed into one number
 * @param rank how many events with the same endpoints are due before the chosen event
 */
public record Choice(int way, int rank) {
  private static final int MEMORY = 0x8000;
  private static final Pattern TEXT =
      Pattern.compile(
          "(?:fault|p(\\d{1,4})(?:~m(\\d{1,4})|>p(\\d{1,4})|(>\\*))?)(?:\\+(\\d{1,6}))?");

  /** Checks the rank. */
  public Choice {
    if (rank < 0) {
      throw new IllegalArgumentException(
          "the rank (the index of the chosen event) must not be negative: " + rank);
    }
  }

  /**
   * Parses the text form.
   *
   * @throws IllegalArgumentException if the text is not a choice
   */
  public static Choice parse(String text) {
    Matcher matcher = TEXT.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("cannot parse the scheduling choice: " + text);
    }
    int process = number(matcher, 1);
    int way =
        matcher.group(2) != null
            ? ofOperation(process, number(matcher, 2))
            : matcher.group(3) != null
                ? ofMessage(process, number(matcher, 3))
                : matcher.group(4) != null ? process : -process;
    return new Choice(way, number(matcher, 5));
  }

  /** This choice with another rank. */
  public Choice withRank(int other) {
    return new Choice(way, other);
  }

  @Override
  public String toString() {
    return name() + (rank == 0 ? "" : "+" + rank);
  }

  private String name() {
    if (way == 0) {
      return "fault";
    }
    if (way < 0) {
      return "p" + -way;
    }
    int from = way >>> 16;
    int to = way & 0xffff;
    return from == 0
        ? "p" + to + ">*"
        : "p" + from + ((to & MEMORY) != 0 ? "~m" + (to ^ MEMORY) : ">p" + to);
  }

  private static int number(Matcher matcher, int group) {
    String digits = matcher.group(group);
    return digits == null ? 0 : Integer.parseInt(digits);
  }

  /**
   * The endpoints of a process's operations on a memory and of their answers, as a {@link #way}.
   */
  static int ofOperation(int process, int memory) {
    return process << 16 ^ MEMORY ^ memory;
  }

  /** The endpoints of messages from one process to another, as a {@link #way}. */
  static int ofMessage(int from, int to) {
    return from << 16 ^ to;
  }
}
