package org.remora.testing.run;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.remora.memory.internal.Names;
import org.remora.sim.TraceEvent;
import org.remora.testing.Counterexample;
import org.remora.testing.Run;

/** Runs the plan of a counterexample again, to find out whether the program is deterministic. */
public final class Repetition {
  /** A rare outside influence may need many runs to show again. */
  private static final int RUNS_MAX = 500;

  private static final long EVENTS_MAX = 2_000_000;
  private static final int COMPARED_MAX = 100_000;

  /** The default text of an object, which differs from run to run and harms nothing. */
  private static final Pattern IDENTITY = Pattern.compile("@[0-9a-f]{4,8}");

  private static final String ADVICE =
      "\n  Look for java.util.Random, the system's clock, threads, static fields, and loops over hash tables with enums or plain objects as keys";

  private final List<TraceEvent> trace = new ArrayList<>();
  private final String outcome;
  private final long events;

  private Repetition(Counterexample found) {
    Run run =
        found
            .trial()
            .run(
                found.plan(),
                event -> {
                  if (trace.size() < COMPARED_MAX) {
                    trace.add(event);
                  }
                });
    outcome = found.trial().counterexample(run).map(Repetition::outcome).orElse("passed");
    events = run.world().events();
  }

  private static String outcome(Counterexample found) {
    return "broke " + found.requirement();
  }

  /** Says where runs of the plan differ; null if two more runs are equal, and fail alike. */
  public static @Nullable String difference(Counterexample found) {
    Repetition first = new Repetition(found);
    Repetition odd = first;
    for (int runs = 1; runs == 1 || (runs < RUNS_MAX && runs * first.events < EVENTS_MAX); runs++) {
      Repetition other = new Repetition(found);
      for (int i = 0; i < Math.max(first.trace.size(), other.trace.size()); i++) {
        if (!first.hasSame(i, other)) {
          return "the program is not deterministic: two runs of this plan first differ here"
              + "\n    after      "
              + (i == 0 ? "the start" : first.text(i - 1))
              + "\n    one has    "
              + first.text(i)
              + "\n    the other  "
              + other.text(i)
              + ADVICE;
        }
      }
      odd = odd.outcome.equals(outcome(found)) ? other : odd;
      if (odd.outcome.equals(outcome(found))) {
        return null;
      }
    }
    return "the program or a requirement is not deterministic: this plan "
        + outcome(found)
        + ", but a repetition "
        + odd.outcome
        + ". All repetitions had the same events"
        + ADVICE;
  }

  private boolean hasSame(int index, Repetition other) {
    return index < Math.min(trace.size(), other.trace.size())
        && (trace.get(index).equals(other.trace.get(index))
            || text(index).equals(other.text(index)));
  }

  private String text(int index) {
    if (index >= trace.size()) {
      return "no more events";
    }
    TraceEvent event = trace.get(index);
    String peer =
        switch (event.kind()) {
          case SEND, RECEIVE -> event.peer() == 0 ? " to all" : " to p" + event.peer();
          default -> event.peer() == 0 ? "" : " at m" + event.peer();
        };
    String text =
        event.nanos()
            + " ns, "
            + Names.of(event.kind())
            + " of p"
            + event.process()
            + peer
            + ": "
            + event.text()
            + " "
            + event.outcome();
    return IDENTITY.matcher(text.strip()).replaceAll("@");
  }
}
