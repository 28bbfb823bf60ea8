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
      case NONE ->
          text.append("The log is not blocked by lost data, so there is no loss to accept.\n");
      case UNREACHABLE -> {
        text.append("The log is blocked: too few reachable memories still hold its entries.\n");
        report.emptiedMemories().forEach(m -> text.append("  memory " + m + ": lost contents\n"));
        silentMemories(report, text);
        text.append(
            "Start the memories that do not answer. If one of them is lost for good, start an"
                + " empty memory in its place:\nthe log is then restored from the replicas'"
                + " state.\n");
      }
      case LOG -> {
        text.append(
            "The group has had a log, or may have had one: the replicas' warnings say why. But no"
                + " member memory holds a log.\n");
        members(report, text);
        text.append(
            "If you accept the loss, the log restarts empty: all acknowledged changes are lost.\n");
        text.append("A new group has none. It needs this step once if its folder is read-only.\n");
        if (!report.silentReplicas().isEmpty()) {
          text.append(
              "A replica that does not answer may still have the data. Before you accept the loss,"
                  + " start "
                  + replicas(report.silentReplicas())
                  + ".\n");
        }
      }
      case MEMORIES -> {
        text.append(
                "Half of the memories or more have lost their contents: "
                    + list(report.emptiedMemories()))
            .append(".\n");
        members(report, text);
        text.append(source(report))
            .append(
                "A later change may be lost, unless a replica without a * has applied that"
                    + " change.\n");
        if (!report.silentReplicas().isEmpty()) {
          text.append(
                  "The log is blocked, waiting for an answer from "
                      + replicas(report.silentReplicas()))
              .append(
                  ". First start each replica that does not answer, with its 'store' directory if"
                      + " it has"
                      + " one.\n");
        }
      }
      case ENTRIES -> {
        text.append("The memories have overwritten the entries after " + report.newest())
            .append(", and no replica that answers has them.\n");
        members(report, text);
        text.append(source(report)).append("All later changes would be lost.\n");
        if (!report.silentReplicas().isEmpty() || !report.silentMemories().isEmpty()) {
          text.append(
              "The loss can be accepted only while all members answer, because they may have these"
                  + " entries. Start them with their data, or empty if that is lost for good.\n");
        }
      }
    }
    return text.toString();
  }

  private static String source(LossReport report) {
    return "The log can be restored from replica %s, which has all acknowledged changes up to entry %s.\n"
        .formatted(report.source(), report.newest());
  }

  private static void members(LossReport report, StringBuilder text) {
    for (int replica : report.replicas()) {
      long entry = report.entry(replica);
      boolean incomplete = report.incomplete().contains(replica);
      text.append(entry < 0 || incomplete ? "* " : "  ").append("replica " + replica);
      if (entry < 0) {
        text.append(": no answer\n");
      } else {
        text.append(entry == 0 ? ": no state" : ": has applied the log up to entry " + entry)
            .append(
                incomplete
                    ? "; it restarted, so it may have lost its most recent log entries\n"
                    : "\n");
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
