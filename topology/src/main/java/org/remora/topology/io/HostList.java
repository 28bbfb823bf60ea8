package org.remora.topology.io;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.topology.BadGraphException;
import org.remora.topology.PlanRequest;

/**
 * A list of names in Slurm's notation, such as {@code login,gpu[01-16,20],r[1-2]n[1-8]-ib}. Its
 * size is known before it is expanded, so that a short text cannot use up the memory.
 */
public final class HostList {
  /** The limit on the names in all host lists of a file: a million hosts on two switches each. */
  private static final int NAMES_MAX = 2 * PlanRequest.NODES_MAX + 100_000;

  /** A comma that is not inside the brackets of a list. */
  static final Pattern COMMA = Pattern.compile(", *(?![0-9, -]*+\\])");

  /** The ranges of Ansible, [01:40], and of a shell, {01..40}. */
  private static final Pattern OTHER_RANGE =
      Pattern.compile("[\\[{]([0-9]++) ?(?::|\\.\\.|\\p{Pd}) ?([0-9]++)[\\]}]");

  private static final Pattern BRACKET = Pattern.compile("\\[[0-9]++[,-]");

  /** Names like gpu1,gpu2. A digit is required, because other names may contain a comma. */
  private static final Pattern ENUMERATION =
      Pattern.compile("[A-Za-z][A-Za-z._-]*+[0-9][\\w.-]*+(?:, ?[A-Za-z][\\w.-]*+)++");

  private static final int NAME_MAX = 255;
  private static final Pattern RANGE = Pattern.compile("([0-9]{1,18})(?:-([0-9]{1,18}))?");

  /** Numbers from {@code low} to {@code high}, filled with zeros to {@code width} digits. */
  private record Range(long low, long high, int width) {}

  /** A text and the bracket after it; the last part of a name has no ranges. */
  private record Part(String text, List<Range> ranges) {}

  private final List<List<Part>> patterns = new ArrayList<>();
  private final int line;
  private double size;

  /** Parses a list; throws {@link BadGraphException} with the line's number if it is malformed. */
  HostList(String text, int line) {
    this.line = line;
    List<Part> parts = new ArrayList<>();
    int start = 0;
    for (int at = 0; at <= text.length(); at++) {
      char c = at < text.length() ? text.charAt(at) : ',';
      if (c == '[') {
        int close = text.indexOf(']', at);
        if (close < 0) {
          throw CablingBuilder.error(line, "a '[' is not closed; a host list has no spaces");
        }
        parts.add(new Part(text.substring(start, at), ranges(text.substring(at + 1, close))));
        at = close;
        start = at + 1;
      } else if (c == ']') {
        throw CablingBuilder.error(line, "a ']' has no '['");
      } else if (c == ',' || c == ' ') {
        if (at > start || !parts.isEmpty()) {
          parts.add(new Part(text.substring(start, at), List.of()));
          add(parts);
          parts = new ArrayList<>();
        }
        start = at + 1;
      }
    }
  }

  /** Whether a value from a file of any format stands for several names. */
  static boolean isOne(String value) {
    if (value.indexOf('[') < 0 && value.indexOf('{') < 0 && value.indexOf(',') < 0) {
      return false;
    }
    return BRACKET.matcher(value).find()
        || OTHER_RANGE.matcher(value).find()
        || ENUMERATION.matcher(value).matches();
  }

  /**
   * The names that a value stands for: those of a list, or else the value itself.
   *
   * @throws BadGraphException if the list is malformed or too long
   */
  public static List<String> namesIn(String value, int line) {
    if (!isOne(value)) {
      return List.of(value);
    }
    String text = OTHER_RANGE.matcher(value).replaceAll("[$1-$2]").replace(", ", ",");
    if (text.indexOf(' ') >= 0) {
      throw CablingBuilder.error(
          line,
          "cannot tell which names '" + Names.shortened(value) + "' lists: remove its spaces");
    }
    HostList list = new HostList(text, line);
    requireRoom(list.size(), line);
    return list.names();
  }

  /** Refuses a file whose lists have this many names in all, if these are too many. */
  public static void requireRoom(double names, int line) {
    if (names > NAMES_MAX) {
      throw CablingBuilder.error(line, "the host lists have more than " + NAMES_MAX + " names");
    }
  }

  private List<Range> ranges(String text) {
    List<Range> ranges = new ArrayList<>();
    for (String one : text.split(",", -1)) {
      Matcher range = RANGE.matcher(one);
      if (!range.matches()) {
        throw CablingBuilder.error(
            line, "'" + Names.shortened(one) + "' is no number or range like 01-16");
      }
      long low = Long.parseLong(range.group(1));
      long high = range.group(2) == null ? low : Long.parseLong(range.group(2));
      if (high < low) {
        throw CablingBuilder.error(line, "the range " + one + " ends before it begins");
      }
      ranges.add(new Range(low, high, range.group(1).length()));
    }
    return ranges;
  }

  private void add(List<Part> parts) {
    double names = 1;
    long length = 0;
    for (Part part : parts) {
      names *= Math.max(1, part.ranges().stream().mapToDouble(r -> r.high() - r.low() + 1.0).sum());
      length += part.text().length();
      length +=
          part.ranges().stream()
              .mapToInt(r -> Math.max(r.width(), Long.toString(r.high()).length()))
              .max()
              .orElse(0);
    }
    if (length > NAME_MAX) {
      throw CablingBuilder.error(line, "a name has more than " + NAME_MAX + " characters");
    }
    size += names;
    patterns.add(parts);
  }

  /** How many names the list has, with repetitions; it may be far beyond the range of a long. */
  double size() {
    return size;
  }

  /** The names, in order. */
  List<String> names() {
    List<String> names = new ArrayList<>();
    patterns.forEach(parts -> expand("", parts, names));
    return names;
  }

  private static void expand(String before, List<Part> parts, List<String> names) {
    String start = before + parts.get(0).text();
    if (parts.size() == 1) {
      names.add(start);
    }
    for (Range range : parts.get(0).ranges()) {
      for (long number = range.low(); number <= range.high(); number++) {
        String digits = Long.toString(number);
        String zeros = "0".repeat(Math.max(0, range.width() - digits.length()));
        expand(start + zeros + digits, parts.subList(1, parts.size()), names);
      }
    }
  }
}
