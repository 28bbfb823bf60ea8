package org.remora.sim.diagram;

import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The data for a label in a {@link SpaceTimeDiagram}: the processes that may write to a memory
 * region after a change of permission. The diagram is drawn from the trace of a simulation, so the
 * process numbers are parsed from the trace's description of that change.
 *
 * @param region the name of the region
 * @param processes the numbers of the processes, as text
 */
record WriteHolders(String region, List<String> processes) {
  private static final Pattern TEXT =
      Pattern.compile("permission (.*) R\\{[0-9,]*} W\\{([0-9,]*)} RW\\{([0-9,]*)}");

  /** Parses the text of an operation; null if it is no change of permission. */
  static @Nullable WriteHolders of(String text) {
    Matcher matcher = TEXT.matcher(text);
    if (!matcher.matches()) {
      return null;
    }
    List<String> processes =
        Stream.of(matcher.group(2), matcher.group(3))
            .flatMap(set -> Arrays.stream(set.split(",")))
            .filter(process -> !process.isEmpty())
            .toList();
    return new WriteHolders(matcher.group(1), processes);
  }

  /** The only process that may write; 0 if there is none or more than one. */
  int sole() {
    return processes.size() == 1 ? Integer.parseInt(processes.get(0)) : 0;
  }

  /** A readable form: {@code p2 writes}. */
  @Override
  public String toString() {
    return switch (processes.size()) {
      case 0 -> "nobody writes";
      case 1 -> "p" + processes.get(0) + " writes";
      default -> "p" + String.join(", p", processes) + " write";
    };
  }
}
