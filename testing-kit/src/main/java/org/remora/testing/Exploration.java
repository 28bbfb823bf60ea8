package org.remora.testing;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.sim.WildBehaviour;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Property;
import org.remora.testing.run.Sometimes;

/**
 * Runs the program of a trial under the {@link Explorer}. That keeps one value for each process, so
 * a process reports all its results so far as one text, such as {@code 1=a,2=b,done}.
 */
final class Exploration {
  private static final List<String> INVARIANTS = List.of("agreement", "validity");
  private static final String ABORT = "!abort";
  private static final String BOTTOM = "!bottom";

  private final Trial trial;
  private final Plan plan;

  Exploration(Trial trial, Plan plan) {
    String silent = WildBehaviour.SILENT.commandName();
    Worlds.require(
        plan.faults().isEmpty()
            && plan.splits().isEmpty()
            && plan.tearing() == SimWorld.Tearing.NONE
            && plan.byzantine().values().stream().allMatch(liar -> liar.name().equals(silent)),
        "the explorer tries all orders and crashes by itself, so its plan must have no faults, splits or torn registers, and only silent liars: "
            + plan);
    this.trial = trial;
    this.plan = plan;
  }

  Explorer explorer() {
    List<Property> properties = new ArrayList<>();
    for (Requirement requirement : trial.requirements()) {
      String name = requirement.name();
      if (requirement instanceof Sometimes situation) {
        properties.add(Property.sometimes(name, results -> situation.reached().test(run(results))));
      } else if (INVARIANTS.contains(name)) {
        properties.add(Property.always(name, results -> requirement.broken(run(results)) == null));
      } else {
        properties.add(
            Property.always(
                name,
                results -> {
                  Run run = run(results);
                  // A gap in a log may still be filled, but a fork stays.
                  boolean due =
                      run.isSettled() || (name.equals("prefixes") && run.logs().fork() != null);
                  return !due || requirement.broken(run) == null;
                }));
      }
    }
    properties.add(Property.sometimes("all processes decide", results -> run(results).isSettled()));
    return Explorer.of(plan.processes(), plan.memories(), this::start)
        .regions(defined().regions(plan.processes(), plan.memories()))
        .enforcement(trial.enforcement())
        .decisionsMax(Integer.MAX_VALUE)
        .properties(properties);
  }

  private Program defined() {
    Program program = trial.newProgram();
    program.define(plan, plan.world().build());
    return program;
  }

  private void start(ProcessContext process, Consumer<Value> explorer) {
    int self = process.self();
    if (!plan.isByzantine(self)) {
      Results results = new Results(explorer);
      defined()
          .start(
              new Participant(
                  process,
                  trial.inputs(plan).get(self - 1),
                  plan.leadersOf(self),
                  value -> results.add(text(value)),
                  () -> results.add(ABORT),
                  (slot, value) -> results.add(slot + "=" + text(value))));
    }
  }

  /** A class of its own, because the explorer compares all objects that a process can reach. */
  private static final class Results {
    private final Consumer<Value> explorer;
    private final List<String> all = new ArrayList<>();

    Results(Consumer<Value> explorer) {
      this.explorer = explorer;
    }

    void add(String result) {
      all.add(result);
      explorer.accept(Value.of(String.join(",", all)));
    }
  }

  private static String text(Value value) {
    return value.isBottom()
        ? BOTTOM
        : URLEncoder.encode(
            new String(value.toBytes(), StandardCharsets.ISO_8859_1), StandardCharsets.ISO_8859_1);
  }

  private static Value value(String text) {
    return text.equals(BOTTOM)
        ? Value.BOTTOM
        : Value.of(
            URLDecoder.decode(text, StandardCharsets.ISO_8859_1)
                .getBytes(StandardCharsets.ISO_8859_1));
  }

  private Run run(SortedMap<Integer, Value> results) {
    Run run = Run.explored(trial, plan);
    results.forEach(
        (process, text) -> {
          Worlds.require(
              process <= plan.processes(),
              "a trial supports Explorer.restarts, but not Explorer.replaces");
          Participant participant = run.participant(process);
          for (String result : text.asText().split(",|" + Explorer.NEXT_RUN, -1)) {
            int equals = result.indexOf('=');
            if (result.equals(ABORT)) {
              participant.abort().run();
            } else if (equals < 0) {
              participant.decide().accept(value(result));
            } else {
              participant.commit(
                  Long.parseLong(result.substring(0, equals)), value(result.substring(equals + 1)));
            }
          }
        });
    return run;
  }
}
