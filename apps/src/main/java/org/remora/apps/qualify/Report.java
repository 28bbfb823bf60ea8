package org.remora.apps.qualify;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.remora.apps.devices.LocalCard;
import org.remora.bench.Measurement;
import org.remora.verbs.CardProbe;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The results of all machines, as text or JSON. */
final class Report {
  static final String BARE_WRITE = "bare write";

  private static final String HOLDS = "holds";
  private static final String BROKEN = "broken";
  private static final String ALLOWED = "allowed";

  record Machine(
      int number,
      String address,
      String os,
      String java,
      int cores,
      List<LocalCard> cards,
      List<String> warnings) {}

  record Check(
      String property,
      String where,
      String verdict,
      long samples,
      long violations,
      String failure) {}

  record Time(
      String name,
      String transport,
      String where,
      double micros,
      @Nullable Double p99Micros,
      @Nullable Double perSecond) {}

  final List<Machine> machines = new ArrayList<>();
  final List<String> notes = new ArrayList<>();
  private final List<Check> checks = new ArrayList<>();
  private final List<Time> times = new ArrayList<>();
  private final Settings settings;

  Report(Settings settings) {
    this.settings = settings;
  }

  static String pair(int from, int to) {
    return from + " -> " + to;
  }

  void pass(String property, String where, long samples) {
    checks.add(new Check(property, where, HOLDS, samples, 0, ""));
  }

  void fail(String property, String where, Exception why) {
    checks.add(new Check(property, where, BROKEN, 0, 0, String.valueOf(why.getMessage())));
  }

  void add(CardProbe.Check check, String where) {
    String verdict = check.samples() == 0 ? "absent" : HOLDS;
    if (!check.holds()) {
      verdict =
          settings.allowTornWords() && check.property().equals(CardProbe.WHOLE_WORDS)
              ? ALLOWED
              : BROKEN;
    }
    checks.add(
        new Check(check.property(), where, verdict, check.samples(), check.violations(), ""));
  }

  void time(String name, String transport, String where, Measurement measured) {
    times.add(
        new Time(name, transport, where, measured.p50(), measured.p99(), measured.perSecond()));
  }

  void time(String name, String transport, String where, double micros) {
    times.add(new Time(name, transport, where, micros, null, null));
  }

  private long count(String verdict) {
    return checks.stream().filter(check -> check.verdict.equals(verdict)).count();
  }

  boolean passes() {
    return count(BROKEN) == 0;
  }

  /** The median of the pairs' medians; null if no bare write succeeded. */
  private @Nullable Double bareMicros() {
    double[] all =
        times.stream()
            .filter(time -> time.name.equals(BARE_WRITE))
            .mapToDouble(Time::micros)
            .sorted()
            .toArray();
    if (all.length == 0) {
      return null;
    }
    return (all[(all.length - 1) / 2] + all[all.length / 2]) / 2;
  }

  private @Nullable Double ratio(Time time) {
    Double bare = bareMicros();
    return bare == null ? null : Double.valueOf(time.micros / bare);
  }

  String json() throws IOException {
    ObjectNode all =
        Meeting.JSON
            .createObjectNode()
            .put("passes", passes())
            .put("holds", passes() && count(ALLOWED) == 0)
            .putPOJO("settings", settings)
            .putPOJO("machines", machines)
            .putPOJO("checks", checks)
            .putPOJO("notes", notes)
            .put("bareWriteMicros", bareMicros());
    ArrayNode rows = all.putArray("times");
    for (Time time : times) {
      rows.add(Meeting.JSON.<ObjectNode>valueToTree(time).put("bareWrites", ratio(time)));
    }
    return Meeting.JSON.writeValueAsString(all) + "\n";
  }

  void print(PrintWriter out) {
    for (Machine machine : machines) {
      out.printf(
          "machine %d: %s, %s, Java %s, %d cores%n",
          machine.number, machine.address, machine.os, machine.java, machine.cores);
      for (LocalCard card : machine.cards) {
        out.printf(
            "  %s port %d: %s, MTU %d, rate %s, PCI id %s, firmware %s, NUMA node %s%n",
            card.name(),
            card.port(),
            card.link(),
            card.mtu(),
            card.rate(),
            card.pciId(),
            card.firmware(),
            card.numaNode());
      }
      machine.warnings.forEach(warning -> out.println("  warning: " + warning));
    }
    out.println();
    for (Check check : checks) {
      out.printf(
          "%-7s %-16s %s: %s%n",
          check.verdict.equals(HOLDS) ? HOLDS : check.verdict.toUpperCase(Locale.ROOT),
          check.where,
          check.property,
          check.failure.isEmpty()
              ? check.samples + " samples, " + check.violations + " violations"
              : check.failure);
    }
    out.printf(
        "%n%d bytes; the logs answer from %s%n",
        Settings.BYTES, settings.durable() ? "their disks" : "RAM");
    String row = "%-38s %-4s %-10s %11s %11s %11s %12s%n";
    out.printf(row, "", "over", "where", "median µs", "p99 µs", "per second", "bare writes");
    for (Time time : times) {
      out.printf(
          row,
          time.name,
          time.transport,
          time.where,
          cell(time.micros),
          cell(time.p99Micros),
          cell(time.perSecond),
          cell(ratio(time)));
    }
    out.println();
    notes.forEach(note -> out.println("note: " + note));
    if (!passes()) {
      out.println("FAILED: " + count(BROKEN) + " of " + checks.size() + " checks");
    } else if (count(ALLOWED) > 0) {
      out.println(
          "passed only with --allow-torn-words: these cards tear words; keep no data on them");
    } else {
      out.println("passed: no check saw a violation");
    }
  }

  private static String cell(@Nullable Double figure) {
    return figure == null ? "-" : String.format(Locale.ROOT, "%.1f", figure);
  }
}
