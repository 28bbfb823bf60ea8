package org.remora.checking;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Trial;

/**
 * Parses the one-line description of a simulated run into a {@link Plan}. The command {@code remora
 * check} prints such a line so that the run can be repeated. An example is {@code n=3 m=0 seed=1
 * flights=one-delay order=in-time faults=- byzantine=- propose=-}.
 */
public final class PlanLine {
  /** The distributions of latencies, by their names on the command line. */
  private static final Map<String, Flights> LATENCIES = new LinkedHashMap<>();

  static {
    LATENCIES.put("constant", Flights.ONE_DELAY);
    LATENCIES.put("uniform", Flights.UNIFORM);
    LATENCIES.put("wide", Flights.UNEVEN);
    LATENCIES.put("heavy-tailed", Flights.LONG_TAILED);
  }

  /** More processes or memories than this are a mistake, and would take all of the heap. */
  private static final int COUNT_MAX = 10_000;

  private static final Pattern COUNT = Pattern.compile("(?<=^|\\s)[nm]=(\\d{1,9})(?=\\s|$)");

  private PlanLine() {}

  /** The names of the distributions of latencies on the command line. */
  public static List<String> latencies() {
    return List.copyOf(LATENCIES.keySet());
  }

  /**
   * The distribution with this name on the command line.
   *
   * @throws BadScenarioException if there is none
   */
  public static Flights latency(String name) {
    Flights flights = LATENCIES.get(name);
    if (flights == null) {
      throw bad("latency=" + name);
    }
    return flights;
  }

  /**
   * Parses a line.
   *
   * @throws BadScenarioException if it is not a valid plan for the algorithm of the hunt
   */
  public static Plan parse(Hunt hunt, String text) {
    // Also checks the settings of the algorithm, and that it can run with so many memories.
    return parse(
        hunt.trial(Plan.of(1, 1, 0)), text, plan -> AgreeAlgorithm.of(hunt.algorithm(), plan));
  }

  /**
   * Parses a line for a trial.
   *
   * @param check throws an IllegalArgumentException if the algorithm cannot run the plan
   * @throws BadScenarioException if it is not a valid plan
   */
  static Plan parse(Trial trial, String text, Consumer<Plan> check) {
    try {
      Matcher counts = COUNT.matcher(text);
      while (counts.find()) {
        if (Integer.parseInt(counts.group(1)) > COUNT_MAX) {
          throw bad(counts.group());
        }
      }
      Plan plan = trial.parse(text);
      check.accept(plan);
      return plan;
    } catch (BadScenarioException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new BadScenarioException("invalid plan: " + e.getMessage());
    }
  }

  static BadScenarioException bad(String word) {
    return new BadScenarioException("invalid field of the plan: " + word);
  }
}
