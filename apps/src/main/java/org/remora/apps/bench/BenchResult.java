package org.remora.apps.bench;

import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.Formatter;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.Styler.LegendPosition;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.ChartText;
import org.remora.apps.common.JsonArrays;
import org.remora.bench.Contender;
import org.remora.bench.Measurement;
import org.remora.bench.Operation;
import org.remora.bench.Run;
import org.remora.bench.Step;
import org.remora.bench.Upkeep;
import org.remora.memory.internal.Names;

/** The results of a benchmark: a row for each combination of a measured system and a load. */
final class BenchResult {
  private final List<Row> rows = new ArrayList<>();
  private final List<String> failures = new ArrayList<>();

  /** The median commands a second in each step of the warm-up. */
  private final Map<Contender, List<Double>> warmUps = new LinkedHashMap<>();

  /** The names of the contenders that {@link #failures} mentions. */
  private final Set<String> failed = new LinkedHashSet<>();

  /**
   * A contender under one load.
   *
   * @param median the median of each figure over the successful rounds
   * @param p50 the median latencies of the rounds
   * @param perSecond the throughputs of the rounds
   */
  private record Row(
      Contender contender,
      Measurement median,
      DoubleSummaryStatistics p50,
      DoubleSummaryStatistics perSecond) {}

  /** Creates the result from the runs of each contender, in the same order. */
  BenchResult(List<Contender> contenders, List<List<Run>> runs) {
    for (int i = 0; i < contenders.size(); i++) {
      Contender contender = contenders.get(i);
      List<Run> good = new ArrayList<>();
      for (Run run : runs.get(i)) {
        run.failure().ifPresentOrElse(why -> fail(contender, why), () -> good.add(run));
      }
      if (good.isEmpty()) {
        continue;
      }
      for (int load = 0; load < good.get(0).measurements().size(); load++) {
        int at = load;
        add(contender, good.stream().map(run -> run.measurements().get(at)).toList());
      }
      warmUps.put(
          contender,
          IntStream.range(0, good.get(0).warmUp().size())
              .mapToObj(step -> median(good, run -> run.warmUp().get(step)))
              .toList());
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
            "completed no command with " + title(round.step()) + "; " + round.failed() + " failed");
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
    var p50 = rounds.stream().mapToDouble(Measurement::p50).summaryStatistics();
    Measurement median =
        new Measurement(
            first.step(),
            median(rounds, Measurement::perSecond),
            median(rounds, Measurement::p50),
            median(rounds, Measurement::p99),
            median(rounds, Measurement::p999),
            median(rounds, Measurement::max),
            rounds.stream().mapToLong(Measurement::failed).sum(),
            median(rounds, Measurement::diskBytes),
            (long) median(rounds, Measurement::residentBytes),
            new Upkeep(
                (long) median(rounds, round -> round.upkeep().compactions()),
                (long) median(rounds, round -> round.upkeep().snapshots())));
    var perSecond = rounds.stream().mapToDouble(Measurement::perSecond).summaryStatistics();
    return new Row(contender, median, p50, perSecond);
  }

  private static <T> double median(List<T> rounds, ToDoubleFunction<T> figure) {
    double[] sorted = rounds.stream().mapToDouble(figure).sorted().toArray();
    int half = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
  }

  /** Whether every round of every contender worked, its replicas agreed and no command failed. */
  boolean isComplete() {
    return failures.isEmpty() && rows.stream().allMatch(row -> row.median.failed() == 0);
  }

  /** The result as text, with a table for each load. Durable logs have further columns. */
  String text(boolean durable) {
    int width = rows.stream().mapToInt(row -> row.contender.name().length()).reduce(22, Math::max);
    Formatter text = new Formatter(Locale.ROOT);
    for (Step step : rows.stream().map(row -> row.median.step()).distinct().toList()) {
      boolean tail = durable || step.rate() > 0;
      text.format("%s: latency in µs%n", title(step));
      text.format("%s %9s %17s %9s", " ".repeat(width), "p50", "p50 min..max", "p99");
      if (tail) {
        text.format(" %9s %9s", "p99.9", "longest");
      }
      if (durable) {
        text.format(" disk B/command resident MiB compactions snapshots");
      }
      text.format(
          " %11s %9s  path%n", step.operation().reads() ? "reads/s" : "commands/s", "failed");
      for (Row row : rows) {
        Measurement median = row.median;
        if (median.step().equals(step)) {
          String name = padded(row.contender.name(), width);
          String range =
              String.format(Locale.ROOT, "%.1f..%.1f", row.p50.getMin(), row.p50.getMax());
          text.format("%s %9.1f %17s %9.1f", name, median.p50(), range, median.p99());
          if (tail) {
            text.format(" %9.0f %9.0f", median.p999(), median.max());
          }
          if (durable) {
            text.format("%s", diskColumns(median));
          }
          text.format(
              " %11.0f %9d  %s%n", median.perSecond(), median.failed(), row.contender.path());
        }
      }
      text.format("%n");
    }
    if (warmUps.values().stream().anyMatch(steps -> steps.size() > 1)) {
      text.format("from a cold start: commands/s in each %d s%n", Run.WARM_UP_STEP_SECONDS);
      warmUps.forEach((contender, steps) -> {
        text.format("%s", padded(contender.name(), width));
        steps.forEach(perSecond -> text.format(" %9.0f", perSecond));
        text.format("%n");
      });
      text.format("%n");
    }
    failures.forEach(failure -> text.format("FAILED %s%n", failure));
    return text.toString();
  }

  private static String diskColumns(Measurement row) {
    Upkeep upkeep = row.upkeep();
    return String.format(Locale.ROOT, " %14.0f %12d", row.diskBytes(), row.residentBytes() >> 20)
        + (upkeep.known()
            ? String.format(Locale.ROOT, " %11d %9d", upkeep.compactions(), upkeep.snapshots())
            : String.format(Locale.ROOT, " %11s %9s", "-", "-"));
  }

  private static String title(Step step) {
    return (step.rate() > 0 ? step.rate() + " a second" : step.outstanding() + " outstanding")
        + (", " + step.bytes() + " bytes")
        + kind(step.operation());
  }

  private static String kind(Operation operation) {
    return (operation.reads() ? ", reads" : "")
        + (operation.isAtFollower() ? ", at a follower" : "");
  }

  private static String padded(String name, int width) {
    return name + " ".repeat(Math.max(0, width - name.length()));
  }

  /** The result as one JSON object. */
  String json() {
    return JsonText.object(generator -> {
      generator.writeStringProperty("java", System.getProperty("java.runtime.version"));
      generator.writeStringProperty("os", System.getProperty("os.name"));
      generator.writeNumberProperty("cores", Runtime.getRuntime().availableProcessors());
      generator.writeArrayPropertyStart("rows");
      for (Row row : rows) {
        Step step = row.median.step();
        generator.writeStartObject();
        generator.writeStringProperty("name", row.contender.name());
        generator.writeStringProperty("path", row.contender.path());
        generator.writeNumberProperty("outstanding", step.outstanding());
        generator.writeNumberProperty("bytes", step.bytes());
        generator.writeStringProperty("operation", Names.of(step.operation()));
        generator.writeNumberProperty("rate", step.rate());
        generator.writeNumberProperty("p50Micros", row.median.p50());
        generator.writeNumberProperty("p50MicrosMin", row.p50.getMin());
        generator.writeNumberProperty("p50MicrosMax", row.p50.getMax());
        generator.writeNumberProperty("p99Micros", row.median.p99());
        generator.writeNumberProperty("p999Micros", row.median.p999());
        generator.writeNumberProperty("maxMicros", row.median.max());
        generator.writeNumberProperty("perSecond", row.median.perSecond());
        generator.writeNumberProperty("perSecondMin", row.perSecond.getMin());
        generator.writeNumberProperty("perSecondMax", row.perSecond.getMax());
        generator.writeNumberProperty("failed", row.median.failed());
        generator.writeNumberProperty("diskBytesPerCommand", row.median.diskBytes());
        generator.writeNumberProperty("residentBytes", row.median.residentBytes());
        if (row.median.upkeep().known()) {
          generator.writeNumberProperty("compactions", row.median.upkeep().compactions());
          generator.writeNumberProperty("snapshots", row.median.upkeep().snapshots());
        }
        generator.writeEndObject();
      }
      generator.writeEndArray();
      JsonArrays.objects(
          generator,
          "warmUps",
          warmUps.entrySet(),
          warmUp -> {
            generator.writeStringProperty("name", warmUp.getKey().name());
            generator.writeNumberProperty("stepSeconds", Run.WARM_UP_STEP_SECONDS);
            JsonText.write(Map.of("perSecond", warmUp.getValue()), generator);
          });
      JsonArrays.strings(generator, "failures", failures);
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
      Step step = row.median.step();
      lines
          .computeIfAbsent(
              (row.contender.name() + ", " + step.bytes() + " bytes" + kind(step.operation()))
                  + (step.rate() > 0 ? ", fixed rate" : ""),
              line -> new ArrayList<>())
          .add(row);
    }
    lines.forEach((line, points) ->
        chart.addSeries(
            line,
            points.stream().map(row -> row.median.perSecond()).toList(),
            points.stream().map(row -> row.median.p50()).toList()));
    return chart;
  }
}
