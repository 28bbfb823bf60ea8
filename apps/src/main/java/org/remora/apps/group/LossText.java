package org.remora.apps.group;

import java.util.List;
import java.util.stream.Collectors;
import org.remora.crash.log.LossReport;

/**
 * Formats a {@link LossReport} as text for {@code remora client accept-loss}. The text tells an
 * operator what is left of a log whose memories have lost their contents.
 */
final class LossText {
  private LossText() {}

  /** Several lines, each with its end. */
  static String of(LossReport report) {
    StringBuilder text = new StringBuilder();
    switch (report.loss()) {
      case NONE -> text.append("There is no loss to accept.\n");
      case UNREACHABLE -> {
        text.append(
            "The log waits: too few of the memories that answer still have its " + "entries.\n");
        report.emptiedMemories().forEach(m -> text.append("  memory " + m + ": lost contents\n"));
        silentMemories(report, text);
        text.append(
                "Start the memories that do not answer. If one of them is lost for good, start an")
            .append(" empty memory in its place:\nthe log then continues from the replicas.\n");
      }
      case LOG -> {
        text.append("Replicas were added to a log, but no memory has that log.\n");
        members(report, text);
        text.append(
            "Accepting the loss begins an empty log, without any of the changes acknowledged"
                + " before.\n");
        if (!report.silentReplicas().isEmpty()) {
          text.append("Start " + replicas(report.silentReplicas()))
              .append(" first: the state may be there.\n");
        }
      }
      case MEMORIES -> {
        text.append(
                "Half of the memories or more have lost their contents: "
                    + list(report.emptiedMemories()))
            .append(".\n");
        members(report, text);
        text.append("The log continues from replica " + report.source())
            .append(": everything acknowledged up to entry " + report.newest() + " is there.\n")
            .append(
                "A later change could be missing if no replica but those marked * has applied"
                    + " it.\n");
        if (!report.silentReplicas().isEmpty()) {
          text.append("The log waits for " + replicas(report.silentReplicas()))
              .append(". Start each missing replica first, with its store if it has one.\n");
        }
      }
    }
    return text.toString();
  }

  private static void members(LossReport report, StringBuilder text) {
    for (int replica : report.replicas()) {
      long entry = report.entry(replica);
      boolean incomplete = report.incomplete().contains(replica);
      text.append(entry < 0 || incomplete ? "* " : "  ").append("replica " + replica);
      if (entry < 0) {
        text.append(": no answer\n");
      } else {
        text.append(entry == 0 ? ": no state" : ": state up to entry " + entry)
            .append(incomplete ? "; it has restarted, and may have lost later entries\n" : "\n");
      }
    }
    silentMemories(report, text);
  }

  private static void silentMemories(LossReport report, StringBuilder text) {
    report.silentMemories().forEach(m -> text.append("  memory " + m + ": no answer\n"));
  }

  private static String replicas(List<Integer> numbers) {
    return (numbers.size() == 1 ? "replica " : "replicas ") + list(numbers);
  }

  private static String list(List<Integer> numbers) {
    return numbers.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
