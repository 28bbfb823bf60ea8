package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Consumer;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.Mutation;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Plans;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * Protected Memory Paxos in the testing kit, while processes restart, links are slow or cut, and
 * memories lose their contents. Every process considers itself the leader.
 */
class RestartKitTest {
  private static final Worlds WORLDS =
      Worlds.of(2, 3)
          .restarts(n -> n)
          .memoryCrashes(Worlds.minority())
          .memoriesComeBack()
          .troubledWays()
          .troubledLinks();

  private static final Trial TRIAL =
      Trial.of(() -> new Rivals(null))
          .worlds(WORLDS)
          .eventsMax(2_000)
          .require(Requirement.agreement(), Requirement.validity());

  @Property(tries = 300)
  void isSafe(@ForAll("plans") Plan plan) {
    TRIAL.check(plan);
    assertThat(TRIAL.parse(plan.toString())).isEqualTo(plan);
  }

  @Provide
  Arbitrary<Plan> plans() {
    return Plans.in(WORLDS);
  }

  @Test
  void isSafeForEverySeed() {
    assertThat(TRIAL.hunt(1, 1_000)).isEmpty();
  }

  @Test
  void aFirstAttemptOfEveryRunIsFound() {
    Counterexample found =
        TRIAL.with(() -> new Rivals(Mutation.SKIP_PHASE_1_AGAIN)).hunt(1, 2_000).orElseThrow();
    assertThat(found.requirement()).isEqualTo("agreement");
    assertThat(found.plan().toString()).contains("restart:p1@");
  }

  private record Rivals(@Nullable Mutation mutation) implements Program {
    private static final Instance INSTANCE = Instance.of(1);
    private static final CrashAlgorithm ALGORITHM = CrashAlgorithm.PROTECTED_MEMORY_PAXOS;

    @Override
    public List<Region> regions(int processes, int memories) {
      return ALGORITHM.region(INSTANCE, processes).stream().toList();
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      ScriptedOmega omega = ScriptedOmega.start(process, process.self(), List.of());
      Consensus part =
          mutation == null
              ? ALGORITHM.join(process, omega, INSTANCE)
              : mutation.join(ALGORITHM, process, omega, INSTANCE);
      var _ = part.propose(input).thenAccept(decide);
    }
  }
}
