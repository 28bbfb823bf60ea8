package org.remora.testing;

import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/** Tests that are meant to fail. {@link ReportingTest} runs them. */
final class Failing {
  static final Trial TRIAL =
      Trial.of(() -> new Echo(true))
          .worlds(Worlds.of(3, 0).processes(2, 5).crashes(Worlds.allButOne()))
          .require(Requirement.termination());

  private Failing() {}

  static class OverSeeds {
    @TrialTest(runs = 200, diagrams = "target/diagrams")
    void terminates(Trials trials) {
      trials.check(TRIAL);
    }
  }

  static class OneSeed {
    @TrialTest(seed = 4)
    void terminates(Trials trials) {
      trials.check(TRIAL);
    }
  }

  static class NothingDecided {
    @Property(tries = 5)
    @AddLifecycleHook(MinimalCounterexample.class)
    void agrees(@ForAll long seed) {
      Trial.of(Echo::new).eventsMax(1).check(Plan.of(3, 0, seed));
    }
  }

  static class OverPlans {
    @Property(tries = 200)
    @AddLifecycleHook(MinimalCounterexample.class)
    void terminates(@ForAll("plans") Plan plan) {
      TRIAL.check(plan);
    }

    @Provide
    Arbitrary<Plan> plans() {
      return Plans.in(TRIAL.worlds());
    }
  }

  /** Only the search makes plans with deaf processes. */
  @AddLifecycleHook(MinimalCounterexample.class)
  static class Searched {
    static final Trial LIARS =
        Trial.of(Echo::new)
            .worlds(Worlds.of(4, 0).byzantine(n -> 1, List.of(Behaviours.TWINS)).adversarial(10))
            .require(
                Requirement.holds(
                    "hearing",
                    run -> run.plan().splits().stream().allMatch(split -> split.deaf().isEmpty())))
            .shrinkRunsMax(10);

    @Property(tries = 60, seed = "1")
    void holds(@ForAll("plans") Plan plan) {
      LIARS.check(plan);
    }

    @Provide
    Arbitrary<Plan> plans() {
      Arbitrary<Plan> all = Plans.in(LIARS.worlds());
      return switch (System.getProperty("plans", "")) {
        case "filtered" -> all.filter(plan -> !plan.isByzantine(1));
        case "changed" -> all.map(plan -> plan.withSplits(List.of()));
        default -> all;
      };
    }
  }
}
