package org.remora.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.remora.sim.TraceEvent;
import org.remora.sim.diagram.RunPage;
import org.remora.sim.diagram.SpaceTimeDiagram;
import org.remora.testing.run.Commits;
import org.remora.testing.run.Repetition;
import org.remora.testing.run.Watchdog;

/**
 * A failing test case of the testing kit: a {@link Plan} (the description of a simulated run) whose
 * run breaks a requirement.
 *
 * @param trial the trial (algorithm and requirements) in which the plan was run
 * @param plan the plan
 * @param requirement the name of the broken requirement
 * @param wrong a description of the violation
 * @param cause the exception, if the violation is that something was thrown
 * @param drawn the plan before shrinking; equal to {@code plan} if it was not shrunk
 * @param minimal true if every plan that is one step simpler was run, and none of them broke the
 *     same requirement; see {@link #simpler}
 * @param runs the number of runs that shrinking took
 * @param edits the edited, moved and held messages and registers, and the changed permissions, of
 *     liars in the run
 * @param nondeterminism where two runs of the plan differ; null if no difference was seen
 */
public record Counterexample(
    Trial trial,
    Plan plan,
    String requirement,
    String wrong,
    @Nullable Throwable cause,
    Plan drawn,
    boolean minimal,
    int runs,
    List<String> edits,
    @Nullable String nondeterminism) {
  /** The system property with a plan to run again. */
  public static final String PLAN_PROPERTY = "remora.plan";

  private static final int EDITS_SHOWN_MAX = 8;

  /** Checks for null. */
  public Counterexample {
    Objects.requireNonNull(trial);
    Objects.requireNonNull(plan);
    Objects.requireNonNull(requirement);
    Objects.requireNonNull(wrong);
    Objects.requireNonNull(drawn);
    edits = List.copyOf(edits);
  }

  static Counterexample found(
      Trial trial, Run run, String requirement, String wrong, @Nullable Throwable cause) {
    return new Counterexample(
        trial,
        run.plan(),
        requirement,
        wrong,
        cause,
        run.plan(),
        false,
        0,
        run.forgery().descriptions(),
        null);
  }

  /** Whether more runs of the plan are of any use. A step that does not return costs a timeout. */
  private boolean isRepeatable() {
    return nondeterminism == null && !(cause instanceof Watchdog.StuckStep);
  }

  /**
   * This counterexample after two more runs of its plan, with their difference if they have one.
   */
  Counterexample repeated() {
    String difference = isRepeatable() ? Repetition.difference(this) : null;
    return difference == null
        ? this
        : new Counterexample(
            trial, plan, requirement, wrong, cause, drawn, false, runs, edits, difference);
  }

  /**
   * Shrinks this counterexample until nothing can be left out. The result breaks the same
   * requirement. It may not be minimal if the trial's limit on shrinking runs is reached first. The
   * failure of a program that is not deterministic, or of a step that does not return, stays as it
   * is.
   */
  public Counterexample shrunk() {
    Counterexample checked = repeated();
    return checked.isRepeatable() ? new Shrinker(this).shrink().repeated() : checked;
  }

  /**
   * The plans of the trial's worlds that are one step simpler than this one, with the same seed.
   *
   * <p>One step is any of these:
   *
   * <ul>
   *   <li>one fault, process or memory less, or an earlier crash;
   *   <li>one Byzantine process less, or a simpler behaviour;
   *   <li>one split less, or one with a simpler kind, a side or a deaf process less, or no
   *       memories;
   *   <li>one edit of a liar less;
   *   <li>one leader change or input less, or an input at the start;
   *   <li>simpler latencies, or registers that are not torn;
   *   <li>a {@linkplain Trial#simplerSettings simpler setting} of the algorithm;
   *   <li>a shorter adversarial phase;
   *   <li>one choice of the event order removed, so that its event happens when it is due, or
   *       changed to an event that is due earlier.
   * </ul>
   */
  public List<Plan> simpler() {
    return trial.simpler(plan);
  }

  /** A readable report: the violation, the plan, and the option that repeats the run. */
  public String report() {
    String found =
        requirement
            + " is broken: "
            + wrong
            + editLines()
            + "\n  under  "
            + plan
            + "\n  rerun  -D"
            + PLAN_PROPERTY
            + "='"
            + plan
            + "'";
    if (nondeterminism != null) {
      return found + "\n  " + nondeterminism;
    }
    if (drawn.equals(plan) && runs == 0) {
      return found;
    }
    return found
        + "\n  drawn  "
        + drawn
        + (minimal
            ? "\n  this counterexample is minimal: each simplification removes the violation"
            : "\n  this counterexample may not be minimal: shrinking hit a run or event limit")
        + " ("
        + runs
        + " runs)";
  }

  private String editLines() {
    return edits.size() > EDITS_SHOWN_MAX
        ? "\n  edits  " + edits.size() + ", which Counterexample.edits() lists"
        : edits.stream().map(edit -> "\n  edit   " + edit).collect(Collectors.joining());
  }

  /** Runs the plan again and returns its events. */
  public List<TraceEvent> trace() {
    List<TraceEvent> trace = new ArrayList<>();
    Run.of(trial, plan, null, trace::add);
    return trace;
  }

  /**
   * Runs the plan again and draws it as a {@linkplain SpaceTimeDiagram#fitted diagram} in SVG. The
   * diagram of a log ends at its fork.
   */
  public String diagram() {
    return SpaceTimeDiagram.fitted(
        requirement + " is broken: " + plan,
        plan.processes(),
        plan.memories(),
        plan.liars(),
        Commits.upToFork(trace()));
  }

  /** Runs the plan again, and returns it as a {@linkplain RunPage page} in HTML. */
  public String page() {
    RunPage page = new RunPage(plan.processes(), plan.memories(), plan.liars());
    Run.of(trial, plan, null, page);
    return page.html(plan.toString(), requirement + " is broken: " + wrong);
  }

  @Override
  public String toString() {
    return report();
  }
}
