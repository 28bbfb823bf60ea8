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
  private final long from;
  private final long runs;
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
   * The same system properties override them. A diagram is named {@code counterexample.svg}.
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
        folder.isEmpty() ? null : Path.of(folder, file + ".svg"),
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
    String given = plan;
    Optional<Counterexample> found;
    if (given != null) {
      found = trial.counterexample(trial.parse(given)).map(Counterexample::repeated);
    } else if (replays) {
      found = trial.counterexample(trial.worlds().draw(from)).map(Counterexample::shrunk);
    } else {
      Tally tally = new Tally();
      found = trial.search(from, runs, tally).counterexample().map(Counterexample::shrunk);
      if (found.isEmpty()) {
        tally.report(name);
      }
    }
    if (found.isPresent()) {
      draw(found.get());
      throw new CounterexampleError(
          found.get(), diagram == null ? "" : "\n  picture: " + diagram.toAbsolutePath());
    }
  }

  private void draw(Counterexample found) {
    Path file = diagram;
    if (file == null) {
      return;
    }
    try {
      Path folder = file.getParent();
      if (folder != null) {
        Files.createDirectories(folder);
      }
      Files.writeString(file, found.diagram());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
