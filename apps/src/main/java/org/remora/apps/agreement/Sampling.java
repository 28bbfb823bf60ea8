package org.remora.apps.agreement;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Collections;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Terminal;
import org.remora.checking.BadScenarioException;
import org.remora.checking.Hunt;
import org.remora.checking.LogHunt;
import org.remora.checking.RandomRuns;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Trial;

/**
 * Runs random executions for the {@code remora check} command, and reports the result.
 *
 * @param hunt the executions
 * @param out where the report goes
 * @param err where progress is shown
 * @param json whether to report as JSON
 * @param trace where to draw a violation; null for nowhere
 */
record Sampling(
    RandomRuns hunt, PrintWriter out, PrintWriter err, boolean json, @Nullable OutputFile trace) {
  /** Runs {@code runs} seeds, or until one fails. Returns the exit code. */
  int run(long seed, int runs) throws IOException {
    long begin = System.nanoTime();
    Trial.Seen[] seen = {Trial.Seen.NOTHING};
    Hunt.Sample sample =
        hunt.sample(seed, runs, done -> progress(done, runs), run -> seen[0] = seen[0].plus(run));
    Optional<Plan> failing = sample.failure().map(failure -> hunt.plan(failure.seed()));
    return report(begin, sample, seen[0], failing, 1);
  }

  /** Searches with colluding liars, in at most {@code runs} runs. Returns the exit code. */
  int collude(long seed, int runs) throws IOException {
    long begin = System.nanoTime();
    Trial.Result result = hunt.collude(seed, runs, done -> progress(done, runs));
    Trial.Seen seen = result.seen();
    Optional<Counterexample> found = result.counterexample();
    Optional<Hunt.Failure> failure = found.map(each -> new Hunt.Failure(seed, each.wrong()));
    Hunt.Sample sample = new Hunt.Sample(seen.runs(), seen.decided(), 0, 0, failure);
    return report(begin, sample, seen, found.map(Counterexample::plan), seen.runs());
  }

  private void progress(long done, int runs) {
    Terminal.progress(err, "%,d of %,d runs", done, runs);
  }

  /** {@code repeating} is the number of runs that reach the failure again from its seed. */
  private int report(
      long begin, Hunt.Sample sample, Trial.Seen seen, Optional<Plan> failing, long repeating)
      throws IOException {
    Optional<Hunt.Failure> failure = sample.failure();
    @Nullable Plan shrunk = failing.map(hunt::shrink).orElse(null);
    double seconds = Math.round((System.nanoTime() - begin) / 1e6) / 1e3;
    Terminal.clear(err);
    if (json) {
      out.print(
          JsonText.line(object -> {
            object.writeStringProperty("algorithm", hunt.algorithm());
            object.writeStringProperty("mutation", hunt.mutation());
            object.writeNumberProperty("runs", sample.runs());
            object.writeNumberProperty("violations", failure.isEmpty() ? 0 : 1);
            object.writeNumberProperty("decided", sample.decided());
            object.writeNumberProperty("aborted", sample.aborted());
            object.writeStringProperty(
                "property", failure.map(Hunt.Failure::property).orElse(null));
            JsonText.write(
                Collections.singletonMap("seed", failure.map(Hunt.Failure::seed).orElse(null)),
                object);
            object.writeStringProperty("schedule", shrunk == null ? null : shrunk.toString());
            object.writeNumberProperty("seconds", seconds);
            object.writeNumberProperty("liarHeard", seen.liarHeard());
            object.writeNumberProperty("restarted", seen.restarted());
            if (hunt instanceof LogHunt) {
              ExcusesReport.write(sample.excuses(), object);
            }
          }));
    } else {
      out.printf("%s: %,d random executions, %.1f s%n", hunt.algorithm(), sample.runs(), seconds);
      if (sample.aborted() > 0) {
        out.printf("in %,d of them some process aborted without a decision%n", sample.aborted());
      }
      if (failure.isEmpty() || shrunk == null) {
        out.println(seen);
        if (hunt instanceof LogHunt) {
          ExcusesReport.print(sample.excuses(), out);
        }
        out.println("no violation");
      } else {
        out.println(
            failure.get().property()
                + "; repeat with --runs "
                + repeating
                + " --seed "
                + failure.get().seed());
        out.println("the failing execution was minimized; repeat with --replay '" + shrunk + "'");
      }
    }
    if (shrunk != null && trace != null) {
      draw(shrunk, trace);
    }
    return failure.isEmpty() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  /** Runs one plan again. Returns the exit code. */
  int replay(String text) throws IOException {
    Plan plan = plan(text);
    String violation = hunt.violation(plan);
    if (json) {
      out.print(
          JsonText.line(object -> {
            object.writeStringProperty("algorithm", hunt.algorithm());
            object.writeStringProperty("mutation", hunt.mutation());
            object.writeNumberProperty("runs", 1);
            object.writeNumberProperty("violations", violation.isEmpty() ? 0 : 1);
            object.writeStringProperty("property", violation.isEmpty() ? null : violation);
            object.writeStringProperty("schedule", plan.toString());
          }));
    } else {
      out.println(violation.isEmpty() ? "no violation" : violation);
    }
    if (trace != null) {
      draw(plan, trace);
    }
    return violation.isEmpty() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private Plan plan(String text) {
    try {
      return hunt.parse(text);
    } catch (BadScenarioException e) {
      throw new BadInputException("--replay: " + e.getMessage());
    }
  }

  /** Runs a plan again, and draws it. */
  private void draw(Plan plan, OutputFile file) {
    Picture picture = new Picture(file.path(), plan.processes(), plan.memories(), plan.liars());
    hunt.trace(plan, picture.trace());
    file.write(picture.text(hunt.algorithm() + ", seed " + plan.seed(), hunt.violation(plan)));
  }
}
