package org.remora.checking;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.testing.Flights;

/**
 * Measures the fault tolerance and the costs of an algorithm, by running the commands {@code remora
 * check} and {@code remora agree}. Each result is recorded with its command line, as {@link
 * Evidence}. This class parses and runs exactly that command line, so a user can repeat the result.
 *
 * @param commands the parser for these command lines
 * @param seed the first seed of every series of runs
 * @param runs how many runs, each with its own seed, must succeed before a number of faults counts
 *     as tolerated
 */
public record Laboratory(Commands commands, long seed, int runs) {
  /** Runs with Byzantine processes are slow, so their number is divided by this. */
  private static final int BYZANTINE_SHARE = 6;

  /**
   * A run is stuck if it has no decision after this many times the events of the longest successful
   * one.
   */
  private static final long STUCK_FACTOR = 10;

  private static final long STUCK_EVENTS_MIN = 20_000;

  /** The number of seeds that are tried to find a violation. */
  private static final long HUNT_MAX = 20_000;

  /**
   * Increases the number of faults until a run fails.
   *
   * @param what the size, in words
   * @param size the number of agents that could fail
   * @param faultsMax the largest number of faults to try
   * @param count the number of seeds that must be survived
   * @param lines the commands for a number of faults, without seeds; the runs of all of them must
   *     succeed
   */
  public Bound.Point raise(String what, int size, int faultsMax, int count, Lines lines) {
    List<Evidence> evidence = new ArrayList<>();
    long longest = 0;
    for (int faults = 0; faults <= faultsMax; faults++) {
      List<Evidence> survived = new ArrayList<>();
      for (String line : lines.of(faults)) {
        List<String> words = Evidence.words(line);
        // Allow runs that are longer than all before, but stop those that would never end.
        if (faults > 0) {
          words.addAll(
              Evidence.words("--events", Math.max(STUCK_EVENTS_MIN, STUCK_FACTOR * longest)));
        }
        Hunt hunt = hunt(words);
        Hunt.Sample sample = hunt.sample(seed, count);
        longest = Math.max(longest, sample.eventsMax());
        if (sample.failure().isPresent()) {
          Hunt.Failure failure = sample.failure().get();
          evidence.add(failed(what + ", " + of(faults), words, failure));
          Execution again = hunt.run(hunt.plan(failure.seed()));
          return new Bound.Point(size, faults - 1, faults, again.unsafe().isEmpty(), evidence);
        }
        survived.add(
            new Evidence(what + ", " + shows(faults, sample), withRuns(words, count, seed), true));
      }
      evidence = survived;
    }
    return new Bound.Point(size, faultsMax, null, true, evidence);
  }

  /** The number of seeds with which each number of faults must be survived. */
  int runs(boolean byzantine) {
    return byzantine ? Math.max(1, runs / BYZANTINE_SHARE) : runs;
  }

  /** Interprets the arguments of commands. */
  public interface Commands {
    /** The random executions of {@code check} with these options. */
    Hunt check(List<String> options);

    /** The run of {@code agree} with these options, in the simulator. */
    AgreePlan agree(List<String> options);

    /**
     * The crash tolerance of the graph that {@code --degree} plans for this number of processes.
     */
    Tolerance tolerance(int processes, int degree);
  }

  /**
   * The exact tolerance of a graph.
   *
   * @param crashes how many crashes it survives, wherever they are
   * @param survivors the processes that cannot decide after the fewest crashes that it does not
   *     survive
   */
  public record Tolerance(int crashes, List<Integer> survivors) {
    /** Copies the list. */
    public Tolerance {
      survivors = List.copyOf(survivors);
    }
  }

  /** The commands for each number of faults. */
  public interface Lines {
    /** The commands for this number of faults, without seeds. */
    List<String> of(int faults);
  }

  private static String of(int faults) {
    return faults + (faults == 1 ? " fault" : " faults");
  }

  private static String shows(int faults, Hunt.Sample sample) {
    return String.format(
        "%s: %s",
        of(faults),
        sample.aborted() == 0
            ? "all " + sample.runs() + " runs reached a decision"
            : sample.decided() + " of " + sample.runs() + " runs decided, " + Evidence.ABORTS);
  }

  /** Runs {@code count} seeds. Returns null if one of them fails. */
  @Nullable Evidence survives(String line, int count, String what) {
    List<String> words = Evidence.words(line);
    Hunt.Sample sample = hunt(words).sample(seed, count);
    return sample.failure().isPresent()
        ? null
        : new Evidence(
            what + ": all " + sample.runs() + " runs reached a decision",
            withRuns(words, count, seed),
            true);
  }

  /** Looks for a run that fails; null if there is none. */
  public @Nullable Evidence breaks(String line, String what) {
    List<String> words = Evidence.words(line);
    Hunt.Sample sample = hunt(words).sample(seed, HUNT_MAX);
    return sample.failure().map(failure -> failed(what, words, failure)).orElse(null);
  }

  private static Evidence failed(String what, List<String> words, Hunt.Failure failure) {
    return new Evidence(
        what + ": " + failure.property(), withRuns(words, 1, failure.seed()), false);
  }

  /**
   * The result of one instance.
   *
   * @param report the report of the run
   * @param evidence the command and its result
   */
  public record Agreed(AgreeReport report, Evidence evidence) {
    /** The delays until the first decision. */
    public double delays() {
      return (double) report.firstNanos() / Clock.DELAY_NANOS;
    }

    /** The costs in words. */
    static String costs(Costs costs) {
      return String.format(
          "%d reads, %d writes, %d permission changes, %d messages, %d signatures",
          costs.memoryReads(),
          costs.memoryWrites(),
          costs.permissionChanges(),
          costs.messages(),
          costs.signatures());
    }
  }

  /** Runs one instance. */
  Agreed agree(String line) {
    List<String> words = Evidence.words(line, "--seed", seed);
    AgreePlan plan = commands.agree(words.subList(1, words.size()));
    AgreeReport report = SimAgreement.run(plan, Flights.ONE_DELAY, null);
    String shows =
        report.decisions().isEmpty()
            ? "no decision: " + report.reason()
            : Display.decimal(report.firstNanos(), (int) Clock.DELAY_NANOS)
                + " delays, "
                + Agreed.costs(report.costs());
    return new Agreed(report, new Evidence(shows, words, report.holds()));
  }

  private Hunt hunt(List<String> words) {
    return commands.check(words.subList(1, words.size()));
  }

  private static List<String> withRuns(List<String> words, int count, long first) {
    List<String> all = new ArrayList<>(words);
    Collections.addAll(all, "--runs", Integer.toString(count), "--seed", Long.toString(first));
    return all;
  }

  /** The same value for each of these processes, separated by commas. */
  static String unanimous(int processes) {
    return String.join(",", Collections.nCopies(processes, "red"));
  }
}
