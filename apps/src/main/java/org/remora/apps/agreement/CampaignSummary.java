package org.remora.apps.agreement;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.JsonArrays;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.CampaignState;
import org.remora.checking.Evidence;
import org.remora.checking.Hunt;

/**
 * The results of all random executions that {@code remora campaign} has run so far.
 *
 * @param algorithms the results of each algorithm
 * @param failures the seeds that failed, each with the command that repeats it
 */
record CampaignSummary(Map<String, Row> algorithms, List<Failed> failures) {
  /**
   * The runs of one algorithm.
   *
   * @param configurations the number of configurations
   * @param sum the results of all runs together
   * @param violations the number of seeds that failed
   */
  record Row(int configurations, Hunt.Sample sum, long violations) {
    Row plus(CampaignState.Progress progress) {
      return new Row(
          configurations + 1, sum.plus(progress.sum()), violations + progress.violations());
    }
  }

  /**
   * A seed that failed.
   *
   * @param options the configuration
   * @param failure the failure
   */
  record Failed(String options, CampaignState.Failure failure) {
    /** The command that runs the seed again. */
    String command() {
      return CommandLineText.line(
          Evidence.words("check " + options + " --runs 1 --seed " + failure.seed()));
    }

    /** The command that replays the shrunk scenario. */
    String replay() {
      HuntOptions parsed = HuntOptions.parse(Evidence.words(options));
      List<String> words = Evidence.words("check --algorithm " + parsed.world().algorithm());
      String broken = parsed.mutation();
      if (broken != null) {
        words.addAll(List.of("--mutation", broken));
      }
      words.addAll(List.of("--replay", failure.schedule()));
      return CommandLineText.line(words);
    }
  }

  static CampaignSummary of(CampaignState state) {
    Map<String, Row> algorithms = new LinkedHashMap<>();
    List<Failed> failures = new ArrayList<>();
    for (String algorithm : AgreeAlgorithm.names()) {
      for (Map.Entry<String, CampaignState.Progress> each : state.configurations().entrySet()) {
        if ((each.getKey() + " ").startsWith("--algorithm " + algorithm + " ")) {
          Row none = new Row(0, new Hunt.Sample(0, 0, 0, 0, Optional.empty()), 0);
          algorithms.put(algorithm, algorithms.getOrDefault(algorithm, none).plus(each.getValue()));
          each.getValue().failures().forEach(f -> failures.add(new Failed(each.getKey(), f)));
        }
      }
    }
    return new CampaignSummary(algorithms, failures);
  }

  long violations() {
    return algorithms.values().stream().mapToLong(Row::violations).sum();
  }

  String text() {
    StringBuilder text = new StringBuilder();
    text.append(
        String.format(
            "%-23s %14s %14s %14s %14s %10s%n",
            "algorithm", "configurations", "runs", "decided", "aborted", "violations"));
    algorithms.forEach((algorithm, row) ->
        text.append(
            String.format(
                "%-23s %14d %,14d %,14d %,14d %,10d%n",
                algorithm,
                row.configurations,
                row.sum.runs(),
                row.sum.decided(),
                row.sum.aborted(),
                row.violations)));
    for (Failed failed : failures) {
      text.append(
          String.format(
              "%n%s%n  %s%n  %s%n", failed.failure.property(), failed.command(), failed.replay()));
    }
    return text.toString();
  }

  String json() throws IOException {
    return JsonText.line(object -> {
      object.writeNumberProperty(
          "runs", algorithms.values().stream().mapToLong(row -> row.sum.runs()).sum());
      object.writeNumberProperty("violations", violations());
      object.writeArrayPropertyStart("algorithms");
      for (Map.Entry<String, Row> each : algorithms.entrySet()) {
        Row row = each.getValue();
        object.writeStartObject();
        object.writeStringProperty("algorithm", each.getKey());
        object.writeNumberProperty("configurations", row.configurations);
        object.writeNumberProperty("runs", row.sum.runs());
        object.writeNumberProperty("decided", row.sum.decided());
        object.writeNumberProperty("aborted", row.sum.aborted());
        object.writeNumberProperty("eventsMax", row.sum.eventsMax());
        object.writeNumberProperty("violations", row.violations);
        object.writeEndObject();
      }
      object.writeEndArray();
      JsonArrays.objects(
          object,
          "failures",
          failures,
          failed -> {
            object.writeStringProperty("options", failed.options);
            object.writeNumberProperty("seed", failed.failure.seed());
            object.writeStringProperty("property", failed.failure.property());
            object.writeStringProperty("schedule", failed.failure.schedule());
            object.writeStringProperty("command", failed.command());
            object.writeStringProperty("replay", failed.replay());
          });
    });
  }
}
