package org.remora.apps.bench;

import java.util.Formatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.JsonArrays;
import org.remora.subjects.FailoverBench.Failover;

/**
 * The times that a series of failovers took.
 *
 * @param termsAtStart the number of terms until the first leader had settled; 1 without disturbance
 */
record FailoverReport(List<Failover> failovers, long termsAtStart) {
  private static final int BAR_MAX = 50;

  private double[] millis(ToLongFunction<Failover> part) {
    return failovers.stream().mapToDouble(f -> part.applyAsLong(f) / 1e6).sorted().toArray();
  }

  private static double at(double[] sorted, double share) {
    return sorted[(int) Math.min(sorted.length - 1L, (long) (share * sorted.length))];
  }

  /** The report as text. */
  String text() {
    Formatter text = new Formatter(Locale.ROOT);
    text.format("%-34s %8s %8s %8s %8s%n", "milliseconds", "min", "median", "90 %", "max");
    row(text, "detection", millis(Failover::detection));
    row(text, "takeover", millis(Failover::takeover));
    double[] total = millis(Failover::total);
    row(text, "total pause in appends", total);
    text.format("%n");
    Map<Long, Integer> histogram = new TreeMap<>();
    for (double each : total) {
      histogram.merge((long) each, 1, Integer::sum);
    }
    int most = histogram.values().stream().mapToInt(Integer::intValue).max().orElse(1);
    histogram.forEach((millis, count) ->
        text.format(
            "%6d..%-6d ms %5d %s%n",
            millis,
            millis + 1,
            count,
            "#".repeat(Math.max(1, BAR_MAX * count / Math.max(most, BAR_MAX)))));
    text.format(
        "%nleaders killed: %d; each was suspected after %d to %d missed heartbeat periods; at"
            + " start-up, it took %d leader election%s to get a stable leader%n",
        failovers.size(),
        failovers.stream().mapToLong(Failover::patience).min().orElse(0),
        failovers.stream().mapToLong(Failover::patience).max().orElse(0),
        termsAtStart,
        termsAtStart == 1 ? "" : "s");
    return text.toString();
  }

  private static void row(Formatter text, String name, double[] sorted) {
    text.format(
        "%-34s %8.2f %8.2f %8.2f %8.2f%n",
        name, sorted[0], at(sorted, 0.5), at(sorted, 0.9), sorted[sorted.length - 1]);
  }

  /** The report as one JSON object, with each failover. */
  String json() {
    return JsonText.object(generator -> {
      generator.writeNumberProperty("kills", failovers.size());
      generator.writeNumberProperty("termsAtStart", termsAtStart);
      double[] total = millis(Failover::total);
      generator.writeNumberProperty("medianMillis", at(total, 0.5));
      generator.writeNumberProperty("maxMillis", total[total.length - 1]);
      generator.writeNumberProperty("detectionMedianMillis", at(millis(Failover::detection), 0.5));
      generator.writeNumberProperty("takeoverMedianMillis", at(millis(Failover::takeover), 0.5));
      JsonArrays.objects(
          generator,
          "failovers",
          failovers,
          each -> {
            generator.writeNumberProperty("detectionMillis", each.detection() / 1e6);
            generator.writeNumberProperty("takeoverMillis", each.takeover() / 1e6);
            generator.writeNumberProperty("patiencePeriods", each.patience());
          });
    });
  }
}
