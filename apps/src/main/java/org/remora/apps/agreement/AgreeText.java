package org.remora.apps.agreement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.remora.byzantine.Report;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.AgreeBehaviour;
import org.remora.checking.AgreePlan;
import org.remora.checking.AgreeReport;
import org.remora.checking.Display;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;

/**
 * Formats the report of the {@code remora agree} command as text. The text fits on one screen,
 * however many processes took part.
 */
final class AgreeText {
  private static final int ROWS_MAX = 12;

  private final AgreeReport report;
  private final AgreePlan plan;
  private final boolean virtual;
  private final StringBuilder text = new StringBuilder();

  private AgreeText(AgreeReport report) {
    this.report = report;
    plan = report.plan();
    virtual = plan.backend() == AgreePlan.Backend.SIM;
  }

  /**
   * The report as text.
   *
   * @param repeat the command line that repeats the run
   */
  static String render(AgreeReport report, String repeat) {
    return new AgreeText(report).render(repeat);
  }

  private String render(String repeat) {
    line(
        String.format(
            "%s, %s, %s, %s",
            plan.algorithm().commandName(),
            count(plan.processes(), "process", "processes"),
            count(plan.memories(), "memory", "memories"),
            where(plan.backend())));
    line("");
    table();
    line("");
    entry("decision", decision());
    boolean vacuous = report.decisions().isEmpty();
    entry(
        "agreement",
        !report.agreement()
            ? "BROKEN: different values were decided"
            : vacuous ? "holds: nobody decided" : "holds: all decisions are equal");
    entry(
        "validity",
        !report.validity()
            ? "BROKEN: a value that nobody proposed was decided"
            : vacuous
                ? "holds: nobody decided"
                : plan.byzantine().isEmpty()
                    ? "holds: only proposed values were decided"
                    : "not applicable: validity is required only if no process is Byzantine");
    if (!report.paths().isEmpty()) {
      entry("paths", paths());
    }
    entry("cost", costs());
    if (!plan.processCrashes().isEmpty() || !plan.memoryCrashes().isEmpty()) {
      entry("crashed", crashes());
    }
    // Real threads are not repeatable: the seed determines only the coins there.
    entry(virtual ? "repeat" : "again", repeat);
    return text.toString();
  }

  /** Counts the processes on each path, with the reasons for leaving the fast path. */
  private String paths() {
    Map<String, Integer> counts = new TreeMap<>();
    for (Report ran : report.paths().values()) {
      String panic = ran.panic() == null ? "" : " after panic (" + Names.of(ran.panic()) + ")";
      counts.merge(Names.of(ran.path()) + panic, 1, Integer::sum);
    }
    return counts.entrySet().stream()
        .map(e -> e.getValue() + " " + e.getKey())
        .collect(Collectors.joining(", "));
  }

  private String decision() {
    if (report.decisions().isEmpty()) {
      return "none: " + report.reason();
    }
    String values =
        report.decisions().values().stream()
            .map(decision -> Display.of(decision.value()))
            .distinct()
            .collect(Collectors.joining(" and "));
    String times =
        report.decisions().size() == 1
            ? after(report.firstNanos())
            : "first decision "
                + after(report.firstNanos())
                + ", last "
                + after(report.lastNanos());
    return values
        + ", "
        + times
        + (report.termination() ? "" : "; some never decide: " + report.reason());
  }

  private void table() {
    List<String[]> rows = new ArrayList<>();
    rows.add(new String[] {"process", "proposed", "decided", "when"});
    boolean all = plan.processes() <= ROWS_MAX;
    int shown = all ? plan.processes() : ROWS_MAX - 1;
    for (int p = 1; p <= shown; p++) {
      rows.add(row(p));
    }
    Columns.aligned(rows).forEach(row -> line("  " + row));
    if (!all) {
      long decided = report.decisions().tailMap(shown + 1).size();
      line(
          String.format(
              "  … and %,d more processes, of which %,d decided%s",
              plan.processes() - shown,
              decided,
              decided == 0 ? "" : ", the last " + after(report.lastNanos())));
    }
  }

  private String[] row(int process) {
    AgreeReport.Decision decision = report.decisions().get(process);
    Value proposal = plan.proposal(process);
    List<String> when = new ArrayList<>();
    if (decision != null) {
      when.add(after(decision.nanos()));
    }
    AgreeBehaviour behaviour = plan.byzantine().get(process);
    if (behaviour != null) {
      when.add("Byzantine: " + behaviour.commandName());
    }
    if (report.crashedProcesses().contains(process)) {
      when.add("crashed " + at(plan.processCrashes(), process));
    }
    return new String[] {
      Integer.toString(process),
      proposal.isBottom() ? "–" : Display.of(proposal),
      decision == null ? "–" : Display.of(decision.value()),
      when.isEmpty() ? "never" : String.join(", ", when)
    };
  }

  private String after(long nanos) {
    return virtual
        ? "after " + counted(Display.decimal(nanos, (int) Clock.DELAY_NANOS), "delay", "delays")
        : String.format("after %,d µs", nanos / 1_000);
  }

  private String at(NavigableMap<Integer, Long> times, int number) {
    String time = Display.decimal(times.getOrDefault(number, 0L), 1_000);
    return virtual ? "at delay " + time : "at " + time + " ms";
  }

  private String costs() {
    Costs costs = report.costs();
    List<String> parts = new ArrayList<>();
    parts.add(count(costs.memoryWrites(), "memory write", "memory writes"));
    parts.add(count(costs.memoryReads(), "read", "reads"));
    parts.add(count(costs.permissionChanges(), "permission change", "permission changes"));
    if (costs.compareAndSwaps() > 0) {
      parts.add(count(costs.compareAndSwaps(), "compare-and-swap", "compare-and-swaps"));
    }
    parts.add(count(costs.messages(), "message", "messages"));
    if (costs.signatures() + costs.verifications() > 0) {
      parts.add(count(costs.signatures(), "signature", "signatures"));
      parts.add(count(costs.verifications(), "verification", "verifications"));
    }
    parts.add(count(costs.bytes(), "byte", "bytes"));
    return String.join(", ", parts)
        + (virtual || plan.algorithm().detector() != AgreeAlgorithm.Detector.HEARTBEATS
            ? ""
            : "; heartbeats included");
  }

  private String crashes() {
    List<String> past = new ArrayList<>();
    List<String> scheduled = new ArrayList<>();
    for (int p : plan.processCrashes().keySet()) {
      List<String> list = report.crashedProcesses().contains(p) ? past : scheduled;
      list.add("process " + p + " " + at(plan.processCrashes(), p));
    }
    for (int m : plan.memoryCrashes().keySet()) {
      List<String> list = report.crashedMemories().contains(m) ? past : scheduled;
      list.add("memory " + m + " " + at(plan.memoryCrashes(), m));
    }
    String happened = past.isEmpty() ? "nobody" : listed(past);
    return scheduled.isEmpty()
        ? happened
        : happened + "; the run ended before these scheduled crashes: " + listed(scheduled);
  }

  private static String listed(List<String> parts) {
    String list = parts.stream().limit(ROWS_MAX).collect(Collectors.joining(", "));
    return parts.size() <= ROWS_MAX ? list : list + ", … (" + parts.size() + ")";
  }

  private void entry(String name, String content) {
    line(String.format("  %-11s%s", name, content));
  }

  private void line(String line) {
    text.append(line).append('\n');
  }

  private static String where(AgreePlan.Backend backend) {
    return switch (backend) {
      case SIM -> "simulated";
      case LOCAL -> "on local threads";
      case SOCKET -> "over sockets";
      case VERBS -> "on verbs";
    };
  }

  private static String count(long number, String one, String many) {
    return counted(String.format("%,d", number), one, many);
  }

  private static String counted(String number, String one, String many) {
    return number + " " + (number.equals("1") ? one : many);
  }
}
