package org.remora.tests.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.crash.Mutation;
import org.remora.crash.Consensus;
import org.remora.crash.HybridInstance;
import org.remora.crash.Instance;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Property;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores one round of Hybrid Ben-Or between two neighbours, while process 1 restarts. It proposes
 * a, and c after the restart; process 2 proposes b. No timer of the algorithm expires.
 */
@Search
@Slow
class HybridRestartExplorationTest {
  private static final HybridInstance INSTANCE =
      HybridInstance.of(
              new Instance(1, 64, new Instance.Timing(1, 1, 1, 1)), Neighbourhoods.complete(2))
          .withRounds(1);

  /** How process 1 restarts. */
  enum Restart {
    /** The backend reports it. */
    REPORTED,
    /** The process must find it out by itself. */
    UNREPORTED,
    /** As before, and the earlier run was only paused. */
    UNREPORTED_BESIDE_THE_OLD
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "REPORTED, 3800",
    "UNREPORTED, 38000",
  })
  void aRestartIsSafeInEveryExecution(Restart restart, long statesAbove) {
    Report report = explorer(restart, null).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource({
    "REPORTED, VOTE_AGAIN",
    "UNREPORTED, VOTE_AGAIN",
    "UNREPORTED_BESIDE_THE_OLD, VOTE_AGAIN",
  })
  void aSecondVoteIsFound(Restart restart, Mutation mutation) {
    Explorer explorer = explorer(restart, mutation);
    Counterexample found = explorer.run().violation().orElseThrow();
    assertThat(explorer.replay(found.schedule())).isEqualTo(found);
  }

  private static Explorer explorer(Restart restart, @Nullable Mutation mutation) {
    Explorer explorer =
        Explorer.of(
                2,
                2,
                (process, decide) -> {
                  String input =
                      process.self() == 2
                          ? "b"
                          : process.earlierRuns() == EarlierRuns.NONE ? "a" : "c";
                  ProcessContext seen = new Restarting(process, restart);
                  Consensus part =
                      mutation == null ? INSTANCE.join(seen) : mutation.join(INSTANCE, seen);
                  var _ = part.propose(Value.of(input)).thenAccept(decide);
                })
            .regions(INSTANCE.regions(1))
            .workers(1)
            .properties(
                List.of(
                    Property.agreement(),
                    Property.validity(List.of(Value.of("a"), Value.of("b"), Value.of("c"))),
                    Property.sometimesDecided(Value.of("a")),
                    Property.sometimesDecided(Value.of("b"))));
    return restart == Restart.UNREPORTED_BESIDE_THE_OLD
        ? explorer.replaces(1)
        : explorer.restarts(1);
  }

  private static final class Restarting extends ForwardingProcess {
    private final Restart restart;

    Restarting(ProcessContext process, Restart restart) {
      super(process);
      this.restart = restart;
    }

    @Override
    public EarlierRuns earlierRuns() {
      return self() == 1 && restart != Restart.REPORTED ? EarlierRuns.UNKNOWN : super.earlierRuns();
    }
  }
}
