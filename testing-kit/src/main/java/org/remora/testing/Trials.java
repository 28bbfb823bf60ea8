package org.remora.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.testing.run.Tally;

/**
 * Runs a {@link Trial} (an algorithm, its faults and its requirements) in a JUnit test, once for
 * each seed of a range. If a system property describes a single run (a {@link Plan}), only that run
 * is replayed.
 */
public final class Trials {
  final long from;
  final long runs;
  private final @Nullable String plan;
  private final @Nullable Path diagram;
  private final String name;

  /** Whether {@link #from} is a single seed to replay. */
  private final boolean replays;

  private Trials(
      long from,
      long runs,
      boolean replays,
      @Nullable String plan,
      @Nullable Path diagram,
      String name) {
    if (runs < 1) {
      throw new IllegalArgumentException("at least one run is needed, not " + runs);
    }
    this.from = from;
    this.runs = runs;
    this.plan = plan;
    this.diagram = diagram;
    this.replays = replays;
    this.name = name;
  }

  /**
   * Consecutive seeds for a test that cannot be a {@link TrialTest}, such as a parameterized one.
   * The same system properties override them. A diagram is named {@code counterexample.svg}, and
   * the page beside it {@code counterexample.html}.
   */
  public static Trials of(long from, long runs) {
    return configured(from, runs, 0, "", "trial", "counterexample");
  }

  /** Applies the system properties to the elements of a {@link TrialTest}. */
  static Trials configured(
      long from, long runs, long seed, String diagrams, String name, String file) {
    String plan = System.getProperty(Counterexample.PLAN_PROPERTY, "");
    long only = Long.getLong("remora.seed", seed);
    String folder = Objects.requireNonNull(System.getProperty("remora.diagrams", diagrams));
    return new Trials(
        only != 0 ? only : Long.getLong("remora.from", from),
        only != 0 ? 1 : Long.getLong("remora.runs", runs),
        only != 0,
        plan.isEmpty() ? null : plan,
        folder.isEmpty() ? null : Path.of(folder, file),
        name);
  }

  /**
   * {@linkplain Trial#search Searches} for a counterexample. If there is none, logs {@linkplain
   * Trial.Seen what the runs saw} with {@link System.Logger}, by default to standard error.
   *
   * @throws AssertionError if the runs have tested nothing: no process decided or acted, no liar
   *     was heard, or a situation of {@link Requirement#sometimes} was not reached; not in a replay
   * @throws CounterexampleError if a run fails; its counterexample is shrunk unless the plan was
   *     given by the system property
   * @throws IllegalArgumentException if the plan in the system property is not valid for this trial
   * @throws UncheckedIOException if the diagram cannot be written
   */
  public void check(Trial trial) {
    Optional<Counterexample> found;
    if (isReplay()) {
      found = replayed(trial).flatMap(trial::counterexample);
    } else {
      Tally tally = new Tally();
      found = trial.search(from, runs, tally).counterexample();
      if (found.isEmpty()) {
        tally.report(name);
      }
    }
    if (found.isPresent()) {
      throw failure(found.get());
    }
  }

  boolean isReplay() {
    return plan != null || replays;
  }

  /** The one plan to run; empty unless this is a replay. */
  Optional<Plan> replayed(Trial trial) {
    return plan != null
        ? Optional.of(trial.parse(plan))
        : replays ? Optional.of(trial.worlds().draw(from)) : Optional.empty();
  }

  /** Shrinks and draws a counterexample. */
  CounterexampleError failure(Counterexample first) {
    Counterexample found = plan == null ? first.shrunk() : first.repeated();
    return new CounterexampleError(
        found,
        diagram == null
            ? ""
            : "\n  picture: "
                + write(diagram + ".svg", found.diagram())
                + "\n  step by step: "
                + write(diagram + ".html", found.page()));
  }

  private static Path write(String name, String text) {
    Path file = Path.of(name).toAbsolutePath();
    try {
      Files.createDirectories(file.resolveSibling(""));
      return Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
