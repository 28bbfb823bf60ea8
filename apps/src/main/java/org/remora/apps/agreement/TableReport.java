package org.remora.apps.agreement;

import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.checking.Bound;
import org.remora.checking.Column;
import org.remora.checking.Evidence;
import org.remora.checking.LogCost;
import org.remora.checking.Measurement;
import tools.jackson.core.JsonGenerator;

/**
 * Formats the measurements of the {@code remora table} command as text and as JSON. The report has
 * three tables: one compares consensus algorithms, one communication models, and one Byzantine
 * fault-tolerant logs.
 *
 * @param seed the seed of the runs
 * @param rows the first table: the fault tolerance and message delays of each consensus algorithm
 * @param columns the second table: the fault tolerance, round trips and scalability of shared
 *     memory, message passing and RDMA
 * @param logs the third table: the cost of appending one entry, for each Byzantine fault-tolerant
 *     replicated log
 * @param seconds how long the measurements took
 * @param evidence whether to list the command lines that reproduce each cell
 */
record TableReport(
    long seed,
    List<Measurement> rows,
    List<Column> columns,
    List<LogCost> logs,
    double seconds,
    boolean evidence) {
  /** Whether all measurements match the claims. */
  boolean holds() {
    return rows.stream().allMatch(Measurement::holds) && columns.stream().allMatch(Column::holds);
  }

  String text() {
    StringBuilder text = new StringBuilder();
    List<String[]> cells = new ArrayList<>();
    cells.add(
        new String[] {
          "algorithm",
          "faults",
          "processes",
          "memories",
          "delays",
          "unsafe variant with 50% quorums"
        });
    rows.forEach(row -> cells.add(cells(row)));
    List<String> lines = Columns.aligned(cells);
    text.append(lines.get(0)).append('\n');
    for (int i = 0; i < rows.size(); i++) {
      text.append(lines.get(i + 1)).append('\n');
      note(rows.get(i), text);
    }
    text.append('\n');
    List<String[]> comparison = new ArrayList<>();
    comparison.add(row("", Column::name));
    comparison.add(row("crash tolerance", Column::crashTolerance));
    comparison.add(row("Byzantine tolerance", Column::byzantineTolerance));
    comparison.add(row("round trips", c -> roundTrips(c.forCrashes())));
    comparison.add(
        row("  Byzantine", c -> c.forByzantine() == null ? "–" : roundTrips(c.forByzantine())));
    comparison.add(row("connections per memory", c -> c.scale().formula()));
    comparison.add(
        row("largest run", c -> String.format("n = %,d", c.scale().largest().processes())));
    Columns.aligned(comparison).forEach(line -> text.append(line).append('\n'));
    text.append('\n');
    for (Column column : columns) {
      Measurement byzantine = column.forByzantine();
      text.append(
          String.format(
              "%s: %s%s%n",
              column.name(),
              column.forCrashes().claim().algorithm(),
              byzantine == null
                  ? "; this algorithm does not tolerate even one process that lies about the"
                      + " decision"
                  : ", for Byzantine faults " + byzantine.claim().algorithm()));
      if (column.scale().survived() != null) {
        text.append("    ").append(column.scale().survived().shows()).append('\n');
      }
      if (evidence) {
        column.evidence().forEach(each -> line(each, text));
      }
    }
    text.append('\n');
    List<String[]> costs = new ArrayList<>();
    costs.add(
        new String[] {
          "one command, f = 1",
          "replicas",
          "memories",
          "delays",
          "messages",
          "writes",
          "signatures",
          "checked"
        });
    logs.forEach(log -> costs.add(cells(log)));
    Columns.aligned(costs).forEach(line -> text.append(line).append('\n'));
    return text.toString();
  }

  private String[] cells(Measurement row) {
    Bound agents = row.agents();
    Bound memories = row.memories();
    String note = row.claim().byzantine() && mayLeave(row) ? ", or aborts" : "";
    return new String[] {
      row.claim().algorithm(),
      row.claim().byzantine() ? "Byzantine" : "crash",
      agents == null ? row.processes().formula() + note : agents.formula(),
      agents != null ? agents.formula() : memories == null ? "–" : memories.formula(),
      range(row),
      row.forced() == null
          ? "–"
          : "disagrees at " + row.forced().shows().replaceFirst(" and .*", "")
    };
  }

  private static String[] cells(LogCost log) {
    return new String[] {
      log.log(),
      Integer.toString(log.replicas()),
      log.memories() == 0 ? "–" : Integer.toString(log.memories()),
      shown(log.delays()),
      Long.toString(log.messages()),
      log.memories() == 0 ? "–" : Long.toString(log.writes()),
      Long.toString(log.signatures()),
      Long.toString(log.verifications())
    };
  }

  /** Whether a process aborted without a decision in a run that counts as survived. */
  private static boolean mayLeave(Measurement row) {
    return row.processes().points().stream()
        .flatMap(point -> point.evidence().stream())
        .anyMatch(Evidence::hasAborts);
  }

  private void note(Measurement row, StringBuilder text) {
    if (!row.holds()) {
      text.append(
          "    the measured safety, fault tolerance or delays are not as claimed for this"
              + " algorithm\n");
    }
    if (evidence) {
      row.evidence().forEach(each -> line(each, text));
    }
  }

  private static void line(Evidence each, StringBuilder text) {
    text.append("    ")
        .append(each.shows())
        .append("\n      ")
        .append(CommandLineText.line(each.command()))
        .append('\n');
  }

  private static String range(Measurement row) {
    String least = shown(row.delaysMin());
    String most = shown(row.delaysMax());
    return least.equals(most) ? least : least + "–" + most;
  }

  private static String roundTrips(Measurement row) {
    return shown(row.delaysMin() / 2);
  }

  private static String shown(double number) {
    return number(number).toPlainString();
  }

  private String[] row(String name, Function<Column, String> cell) {
    List<String> cells = new ArrayList<>();
    cells.add(name);
    columns.forEach(column -> cells.add(cell.apply(column)));
    return cells.toArray(String[]::new);
  }

  String json() throws IOException {
    return JsonText.line(object -> {
      object.writeNumberProperty("seed", seed);
      object.writeBooleanProperty("holds", holds());
      JsonArrays.objects(object, "rows", rows, row -> json(row, object));
      JsonArrays.objects(object, "columns", columns, column -> json(column, object));
      JsonArrays.objects(object, "logs", logs, log -> json(log, object));
      object.writeNumberProperty("seconds", Math.round(seconds * 1e3) / 1e3);
    });
  }

  private void json(Measurement row, JsonGenerator object) throws IOException {
    object.writeStringProperty("algorithm", row.claim().algorithm());
    object.writeNumberProperty("processes", Measurement.PROCESSES);
    object.writeNumberProperty("memories", !row.claim().usesMemories() ? 0 : Measurement.MEMORIES);
    object.writeStringProperty("faults", row.claim().byzantine() ? "byzantine" : "crash");
    bound(
        row.claim().byzantine() ? "byzantineProcesses" : "processCrashes",
        row.processes(),
        Measurement.PROCESSES,
        object);
    bound("memoryCrashes", row.memories(), Measurement.MEMORIES, object);
    bound("agentCrashes", row.agents(), Measurement.PROCESSES + Measurement.MEMORIES, object);
    if (!row.claim().byzantine()) {
      bound("byzantineProcesses", row.byzantine(), Measurement.PROCESSES, object);
    }
    object.writeBooleanProperty("mayLeave", row.claim().byzantine() && mayLeave(row));
    object.writeNumberProperty("delays", number(row.delaysMin()));
    object.writeNumberProperty("delaysMax", number(row.delaysMax()));
    object.writeBooleanProperty("beyondBoundDisagrees", row.forced() != null);
    if (row.explored() != null) {
      object.writeNumberProperty("statesExplored", row.explored().states());
      object.writeBooleanProperty("exhausted", row.explored().exhausted());
    }
    object.writeBooleanProperty("holds", row.holds());
    evidence(row.evidence(), object);
  }

  private static void json(LogCost log, JsonGenerator object) throws IOException {
    object.writeStringProperty("log", log.log());
    object.writeNumberProperty("replicas", log.replicas());
    object.writeNumberProperty("memories", log.memories());
    object.writeNumberProperty("delays", number(log.delays()));
    object.writeNumberProperty("messages", log.messages());
    object.writeNumberProperty("writes", log.writes());
    object.writeNumberProperty("signatures", log.signatures());
    object.writeNumberProperty("verifications", log.verifications());
  }

  private void json(Column column, JsonGenerator object) throws IOException {
    Measurement byzantine = column.forByzantine();
    object.writeStringProperty("column", column.name());
    object.writeStringProperty("algorithm", column.forCrashes().claim().algorithm());
    object.writeStringProperty(
        "byzantineAlgorithm", byzantine == null ? null : byzantine.claim().algorithm());
    object.writeStringProperty("crashTolerance", column.crashTolerance());
    object.writeStringProperty("byzantineTolerance", column.byzantineTolerance());
    object.writeNumberProperty("roundTrips", number(column.forCrashes().delaysMin() / 2));
    JsonText.write(
        Collections.singletonMap(
            "byzantineRoundTrips", byzantine == null ? null : number(byzantine.delaysMin() / 2)),
        object);
    JsonArrays.objects(
        object,
        "scale",
        column.scale().sizes(),
        size -> {
          object.writeNumberProperty("processes", size.processes());
          object.writeNumberProperty("connectionsOfMemory", size.connections());
          object.writeNumberProperty("delays", number(size.agreed().delays()));
        });
    object.writeBooleanProperty("holds", column.holds());
    evidence(column.evidence(), object);
  }

  private void evidence(List<Evidence> all, JsonGenerator object) throws IOException {
    if (!evidence) {
      return;
    }
    JsonArrays.objects(
        object,
        "evidence",
        all,
        each -> {
          object.writeStringProperty("shows", each.shows());
          object.writeStringProperty("command", CommandLineText.line(each.command()));
          object.writeNumberProperty("exitCode", each.holds() ? ExitCode.HOLDS : ExitCode.FAILS);
        });
  }

  /** Writes a bound: the result at one size, and those at all sizes. */
  private static void bound(String field, @Nullable Bound bound, int size, JsonGenerator object)
      throws IOException {
    if (bound == null) {
      object.writeNullProperty(field);
      return;
    }
    object.writeObjectPropertyStart(field);
    object.writeStringProperty("formula", bound.formula());
    Bound.Point at = bound.at(size);
    if (at != null) {
      point(at, object);
    }
    JsonArrays.objects(
        object,
        "sizes",
        bound.points(),
        point -> {
          object.writeNumberProperty("size", point.size());
          point(point, object);
        });
    object.writeEndObject();
  }

  private static void point(Bound.Point point, JsonGenerator object) throws IOException {
    object.writeNumberProperty("survived", point.survived());
    JsonText.write(Collections.singletonMap("refused", point.refused()), object);
  }

  private static BigDecimal number(double number) {
    return BigDecimal.valueOf(number).stripTrailingZeros();
  }
}
