package org.remora.apps.bench;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.Styler.LegendPosition;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.ChartText;
import org.remora.bench.Contender;
import org.remora.bench.Measurement;
import org.remora.bench.Run;

/** The results of a benchmark: a row for each combination of a measured system and a load. */
final class BenchResult {
  private final List<Row> rows = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();

  /** The names of the contenders that {@link #failures} mentions. */
  private final Set<String> failed = new LinkedHashSet<>();

  /**
   * A contender under one load.
   *
   * @param median the median of each figure over the successful rounds
   * @param p50Min the lowest median latency of a round
   * @param p50Max the highest
   */
  private record Row(Contender contender, Measurement median, double p50Min, double p50Max) {
    boolean isOfLoad(Measurement other) {
      return median.bytes() == other.bytes() && median.outstanding() == other.outstanding();
    }
  }

  /** Creates the result from the runs of each contender, in the same order. */
  BenchResult(List<Contender> contenders, List<List<Run>> runs) {
    for (int i = 0; i < contenders.size(); i++) {
      Contender contender = contenders.get(i);
      List<List<Measurement>> good = new ArrayList<>();
      for (Run run : runs.get(i)) {
        run.failure()
            .ifPresentOrElse(why -> fail(contender, why), () -> good.add(run.measurements()));
      }
      int loads = good.isEmpty() ? 0 : good.get(0).size();
      for (int load = 0; load < loads; load++) {
        int at = load;
        add(contender, good.stream().map(measured -> measured.get(at)).toList());
      }
    }
  }

  /**
   * Adds the rounds of one load. A round without a completed command is a failure: it has no
   * latency, and its zeros would make the contender look the fastest.
   */
  private void add(Contender contender, List<Measurement> rounds) {
    List<Measurement> completed = new ArrayList<>();
    for (Measurement round : rounds) {
      if (round.perSecond() > 0) {
        completed.add(round);
      } else {
        fail(
            contender,
            String.format(
                Locale.ROOT,
                "completed no command with %d outstanding, %d bytes; %d failed",
                round.outstanding(),
                round.bytes(),
                round.failed()));
      }
    }
    if (!completed.isEmpty()) {
      rows.add(row(contender, completed));
    }
  }

  private void fail(Contender contender, String why) {
    failed.add(contender.name());
    failures.add(contender.name() + ": " + why);
  }

  private static Row row(Contender contender, List<Measurement> rounds) {
    Measurement first = rounds.get(0);
    double[] p50 = sorted(rounds, Measurement::p50);
    Measurement median =
        new Measurement(
            first.outstanding(),
            first.bytes(),
            median(rounds, Measurement::perSecond),
            median(rounds, Measurement::p50),
            median(rounds, Measurement::p99),
            median(rounds, Measurement::p999),
            median(rounds, Measurement::max),
            rounds.stream().mapToLong(Measurement::failed).sum(),
            median(rounds, Measurement::diskBytes),
            (long) median(rounds, Measurement::residentBytes));
    return new Row(contender, median, p50[0], p50[p50.length - 1]);
  }

  private static double median(List<Measurement> rounds, ToDoubleFunction<Measurement> figure) {
    double[] sorted = sorted(rounds, figure);
    int half = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
  }

  private static double[] sorted(List<Measurement> rounds, ToDoubleFunction<Measurement> figure) {
    double[] values = rounds.stream().mapToDouble(figure).toArray();
    Arrays.sort(values);
    return values;
  }

  /** Whether every round of every contender worked, its replicas agreed and no command failed. */
  boolean isComplete() {
    return failures.isEmpty() && rows.stream().allMatch(row -> row.median.failed() == 0);
  }

  /** The loads in the order in which they were measured. */
  private List<Measurement> loads() {
    List<Measurement> loads = new ArrayList<>();
    for (Row row : rows) {
      if (loads.stream().noneMatch(row::isOfLoad)) {
        loads.add(row.median);
      }
    }
    return loads;
  }

  /** The result as text, with a table for each load. */
  String text() {
    return tables("", row -> "");
  }

  /** As {@link #text}, with the columns that matter for logs on disks. */
  String durableText() {
    return tables(
        String.format(
            Locale.ROOT,
            " %9s %9s %14s %12s",
            "p99.9",
            "longest",
            "disk B/command",
            "resident MiB"),
        row ->
            String.format(
                Locale.ROOT,
                " %9.0f %9.0f %14.0f %12d",
                row.p999(),
                row.max(),
                row.diskBytes(),
                row.residentBytes() >> 20));
  }

  private String tables(String moreTitles, Function<Measurement, String> moreColumns) {
    StringBuilder text = new StringBuilder();
    for (Measurement load : loads()) {
      text.append(
          String.format(
              Locale.ROOT,
              "%d outstanding, %d bytes: latency in µs%n" + "%-22s %9s %17s %9s%s %11s %9s  %s%n",
              load.outstanding(),
              load.bytes(),
              "",
              "p50",
              "p50 min..max",
              "p99",
              moreTitles,
              "commands/s",
              "failed",
              "path"));
      for (Row row : rows) {
        if (row.isOfLoad(load)) {
          text.append(
              String.format(
                  Locale.ROOT,
                  "%-22s %9.1f %17s %9.1f%s %11.0f %9d  %s%n",
                  row.contender.name(),
                  row.median.p50(),
                  String.format(Locale.ROOT, "%.1f..%.1f", row.p50Min, row.p50Max),
                  row.median.p99(),
                  moreColumns.apply(row.median),
                  row.median.perSecond(),
                  row.median.failed(),
                  row.contender.path()));
        }
      }
      text.append(System.lineSeparator());
    }
    failures.forEach(failure -> text.append("FAILED " + failure + System.lineSeparator()));
    return text.toString();
  }

  /** The result as one JSON object. */
  String json() {
    return JsonText.object(
        generator -> {
          generator.writeStringField("java", System.getProperty("java.runtime.version"));
          generator.writeStringField("os", System.getProperty("os.name"));
          generator.writeNumberField("cores", Runtime.getRuntime().availableProcessors());
          generator.writeArrayFieldStart("rows");
          for (Row row : rows) {
            generator.writeStartObject();
            generator.writeStringField("name", row.contender.name());
            generator.writeStringField("path", row.contender.path());
            generator.writeNumberField("outstanding", row.median.outstanding());
            generator.writeNumberField("bytes", row.median.bytes());
            generator.writeNumberField("p50Micros", row.median.p50());
            generator.writeNumberField("p50MicrosMin", row.p50Min);
            generator.writeNumberField("p50MicrosMax", row.p50Max);
            generator.writeNumberField("p99Micros", row.median.p99());
            generator.writeNumberField("p999Micros", row.median.p999());
            generator.writeNumberField("maxMicros", row.median.max());
            generator.writeNumberField("perSecond", row.median.perSecond());
            generator.writeNumberField("failed", row.median.failed());
            generator.writeNumberField("diskBytesPerCommand", row.median.diskBytes());
            generator.writeNumberField("residentBytes", row.median.residentBytes());
            generator.writeEndObject();
          }
          generator.writeEndArray();
          generator.writeArrayFieldStart("failures");
          for (String failure : failures) {
            generator.writeString(failure);
          }
          generator.writeEndArray();
        });
  }

  /** The {@link #chart} as an SVG picture. */
  String plot() {
    return ChartText.svg(chart());
  }

  /**
   * Median latency over throughput, a line for each contender and size. The title names the
   * contenders that failed.
   */
  XYChart chart() {
    String without = failed.isEmpty() ? "" : " (failed: " + String.join("; ", failed) + ")";
    XYChart chart =
        new XYChartBuilder()
            .width(1100)
            .height(700)
            .title("Replicated log: append latency and throughput" + without)
            .xAxisTitle("commands/s")
            .yAxisTitle("median latency, µs")
            .build();
    chart.getStyler().setXAxisLogarithmic(true).setYAxisLogarithmic(true);
    chart.getStyler().setLegendPosition(LegendPosition.OutsideE);
    Map<String, List<Row>> lines = new LinkedHashMap<>();
    for (Row row : rows) {
      lines
          .computeIfAbsent(
              row.contender.name() + ", " + row.median.bytes() + " bytes",
              line -> new ArrayList<>())
          .add(row);
    }
    lines.forEach(
        (line, points) ->
            chart.addSeries(
                line,
                points.stream().map(row -> row.median.perSecond()).toList(),
                points.stream().map(row -> row.median.p50()).toList()));
    return chart;
  }
}
