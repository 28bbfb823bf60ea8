package org.remora.testing;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.testing.run.Sometimes;

/** Counts what the runs of a test have seen, and fails a test that has tested nothing. */
final class Tally {
  /** Fewer runs, or appearances of one behaviour, may lack a heard liar by chance. */
  private static final int APPEARANCES_MIN = 10;

  /** The counts of the processes that had one behaviour. */
  private static final class Count {
    long appeared;
    long heard;
    long threw;
    boolean mayRunStub;
    @Nullable Throwable first;
    @Nullable Plan under;
  }

  private final SortedMap<String, Count> behaviours = new TreeMap<>();
  private final Map<String, Long> situations = new LinkedHashMap<>();
  private Trial.Seen seen = Trial.Seen.NOTHING;
  private boolean liarsAskedFor;
  private boolean active;

  Trial.Seen seen() {
    return seen;
  }

  /** Counts a run, after its requirements were checked. */
  void add(Trial trial, Run run) {
    seen = seen.plus(run.seen());
    liarsAskedFor = liarsAskedFor || trial.asksForLiars();
    active = active || run.wasActive();
    for (Requirement requirement : trial.requirements()) {
      if (requirement instanceof Sometimes situation && run.thrown() == null) {
        boolean reached = Run.withPlan(run.plan(), () -> situation.reached().test(run));
        situations.merge(situation.name(), reached ? 1L : 0L, Long::sum);
      }
    }
    run.plan().byzantine().forEach((process, behaviour) -> add(run, process, behaviour));
  }

  private void add(Run run, int process, Behaviour behaviour) {
    Count count = behaviours.computeIfAbsent(behaviour.name(), any -> new Count());
    count.mayRunStub =
        Behaviours.onlyRunsAlgorithm(behaviour)
            && (count.mayRunStub || (count.appeared == 0 && overridesBothStarts(run.program())));
    count.appeared++;
    count.heard += run.world().audience().hasHeard(process) ? 1 : 0;
    Throwable thrown = run.world().audience().thrownBy(process);
    if (thrown != null && count.threw++ == 0) {
      count.first = thrown;
      count.under = run.plan();
    }
  }

  private static boolean overridesBothStarts(Program program) {
    return Stream.of(program.getClass().getMethods())
        .noneMatch(
            method ->
                method.getName().equals("start") && method.getDeclaringClass() == Program.class);
  }

  /** Logs the counts of a test without a counterexample, or fails it. */
  void report(String test) {
    List<String> heard = new ArrayList<>();
    behaviours.forEach(
        (name, count) ->
            heard.add(
                name
                    + " "
                    + count.heard
                    + "/"
                    + count.appeared
                    + (count.threw == 0 ? "" : " (" + count.threw + " threw)")));
    StringBuilder text = new StringBuilder(seen.toString());
    if (!heard.isEmpty()) {
      text.append("\n  liars heard: ").append(String.join(", ", heard));
    }
    situations.forEach((name, runs) -> text.append("\n  " + name + ": in " + runs));
    Count worst =
        behaviours.values().stream()
            .max(Comparator.comparingDouble(count -> (double) count.threw / count.appeared))
            .orElseGet(Count::new);
    if (worst.first != null) {
      text.append("\n  a liar threw " + worst.first + "\n  under  " + worst.under);
    }
    String lack = lack();
    if (lack != null) {
      throw new AssertionError(lack + "\n  " + text, worst.first);
    }
    // The JDK's logger, because it prints without any setup in a user's project.
    System.getLogger(Trial.class.getName())
        .log(System.Logger.Level.INFO, () -> test + ": no violation in " + text);
  }

  /** The reason why the runs mean nothing; null if there is none. */
  private @Nullable String lack() {
    if (seen.decisionsChecked() && seen.decided() == 0) {
      return "no process decided in any run, so the requirements on decisions have checked nothing."
          + " Does the program call decide or commit, and is eventsMax large enough?";
    }
    if (!active) {
      return "no correct process sent a message, used a memory, decided or committed in any run";
    }
    if (liarsAskedFor && seen.liarHeard() == 0 && seen.runs() >= APPEARANCES_MIN) {
      return behaviours.isEmpty()
          ? "liars were asked for, but no run had one. Does their bound allow any for these numbers of processes?"
          : "liars were asked for, but none was heard in any run";
    }
    long unheard = 0;
    boolean anyHeard = false;
    for (Map.Entry<String, Count> each : behaviours.entrySet()) {
      Count count = each.getValue();
      if (count.heard == 0 && count.threw >= Math.max(APPEARANCES_MIN, count.appeared / 2)) {
        return "the behaviour " + each.getKey() + " threw, and was never heard";
      }
      unheard += count.mayRunStub ? count.appeared : 0;
      anyHeard |= count.mayRunStub && count.heard > 0;
    }
    if (!anyHeard && unheard >= 5 * APPEARANCES_MIN) {
      return "no liar that runs the algorithm was heard. If the program's start(process, input, decide) is a stub, remove it";
    }
    return situations.entrySet().stream()
        .filter(each -> each.getValue() == 0)
        .map(each -> "no run reached this situation: " + each.getKey())
        .findFirst()
        .orElse(null);
  }
}
