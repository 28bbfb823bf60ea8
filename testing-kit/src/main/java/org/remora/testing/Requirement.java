package org.remora.testing;

import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.testing.run.Decisions;
import org.remora.testing.run.Sometimes;

/**
 * A property that every simulated run of the algorithm under test must have. One requirement always
 * applies: no correct process throws.
 */
public interface Requirement {
  /**
   * The name. Shrinking accepts a simpler plan only if it breaks a requirement of the same name.
   */
  String name();

  /** Checks a run. Returns a description of the violation, or null if there is none. */
  @Nullable String broken(Run run);

  /** A custom requirement. {@code broken} returns a description of the violation, or null. */
  static Requirement of(String name, Function<Run, @Nullable String> broken) {
    Objects.requireNonNull(name);
    Objects.requireNonNull(broken);
    return new Requirement() {
      @Override
      public String name() {
        return name;
      }

      @Override
      public @Nullable String broken(Run run) {
        return broken.apply(run);
      }
    };
  }

  /** A custom requirement whose violations are described by the decisions of the run. */
  static Requirement holds(String name, Predicate<Run> condition) {
    return of(
        name,
        run ->
            condition.test(run)
                ? null
                : "decided: "
                    + run.decisions()
                    + (run.commits().isEmpty() ? "" : ", committed: " + run.commits()));
  }

  /**
   * No two decisions differ. Decisions of Byzantine processes are ignored. Those of processes that
   * crash later count, and so do all decisions of a process that decides more than once. Likewise,
   * no two {@linkplain Participant#commit commits} of one slot differ.
   */
  static Requirement agreement() {
    return of(
        "agreement",
        run -> Decisions.agree(decided(run)) ? run.logs().fork() : "decided: " + run.decisions());
  }

  /**
   * The {@linkplain Participant#commit logs} are prefixes of one sequence: no slot has two values,
   * and no process skips a slot that another commits. If processes may skip slots, as with
   * snapshots, require {@link #agreement} instead.
   */
  static Requirement prefixes() {
    return of("prefixes", run -> run.logs().fork() != null ? run.logs().fork() : run.logs().gap());
  }

  /**
   * At least one run of a test reaches a situation, such as "a view changed after a commit". {@link
   * Trials#check} and {@link MinimalCounterexample} fail a test in which none does. Replays are
   * exempt.
   */
  static Requirement sometimes(String situation, Predicate<Run> reached) {
    return new Sometimes(Objects.requireNonNull(situation), Objects.requireNonNull(reached));
  }

  /** Weak validity: if no process is Byzantine, every decision is the input of some process. */
  static Requirement validity() {
    return holds(
        "validity",
        run ->
            Decisions.areValid(
                decided(run),
                run.inputs().stream().map(Input::value).toList(),
                !run.plan().byzantine().isEmpty()));
  }

  private static Stream<Value> decided(Run run) {
    return run.decisions().values().stream().flatMap(List::stream);
  }

  /**
   * Every correct process decides within the trial's event limit. A restarted process must decide
   * in its newest run.
   *
   * <p>An adversary reorders only the first events of a run. After them events happen in the order
   * of time, so the algorithm gets a fair chance to decide.
   */
  static Requirement termination() {
    return of(
        "termination",
        run -> {
          List<Integer> undecided =
              run.plan().correct().stream().filter(p -> !run.hasDecided(p)).toList();
          return undecided.isEmpty()
              ? null
              : "processes "
                  + undecided
                  + " have not decided after "
                  + run.events()
                  + " events ("
                  + run.end()
                  + "); decisions so far: "
                  + run.decisions();
        });
  }
}
