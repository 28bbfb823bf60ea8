package org.remora.tests.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.RegionTable;
import org.remora.sim.Fault;
import org.remora.testing.Plan;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/** Runs random plans with restarts on a backend that does not report them, as between JVMs. */
class UnreportedRestartTest {
  private static final int RUNS = Integer.getInteger("remora.unreported.runs", 200);

  @Search
  @ParameterizedTest
  @ValueSource(strings = {"paxos", "aligned-paxos", "hybrid-ben-or"})
  void allProcessesDecideTheSame(String algorithm) {
    Hunt hunt = Hunt.of(algorithm);
    restarts(hunt).limit(RUNS).forEach(plan -> holds(algorithm, plan));
  }

  private static void holds(String algorithm, Plan plan) {
    Execution run = run(Hunt.of(algorithm), plan);
    assertThat(run.agreement() && run.validity()).as("%s", plan).isTrue();
    if (!mayWait(algorithm, plan)) {
      assertThat(run.violation()).as("%s", plan).isEmpty();
    }
  }

  /**
   * Whether too few processes of Hybrid Ben-Or may be left to decide. A process that cannot tell
   * whether it has restarted needs its own memory to find out.
   */
  private static boolean mayWait(String algorithm, Plan plan) {
    Neighbourhoods graph = AgreeAlgorithm.of(algorithm, plan).graph();
    if (graph == null) {
      return false;
    }
    ProcessSet lost =
        ProcessSet.of(
            plan.faults().stream()
                .mapToInt(UnreportedRestartTest::lostMemory)
                .filter(memory -> memory > 0)
                .toArray());
    int[] voters =
        IntStream.rangeClosed(1, plan.processes())
            .filter(p -> !plan.isFaulty(p) && !lost.contains(p))
            .toArray();
    return !lost.isEmpty()
        && (2 * graph.spokenFor(ProcessSet.of(voters), lost) <= plan.processes()
            || IntStream.of(voters).allMatch(p -> plan.inputs().get(p - 1).value().isBottom()));
  }

  private static int lostMemory(Fault fault) {
    if (fault instanceof Fault.MemoryCrash crash) {
      return crash.memory();
    }
    return fault instanceof Fault.MemoryCrashAfter crash ? crash.memory() : 0;
  }

  @Search
  @ParameterizedTest
  @ValueSource(strings = {"paxos", "aligned-paxos", "hybrid-ben-or"})
  @Slow
  void aProcessThatVotesAgainIsFound(String algorithm) {
    Hunt broken =
        new Hunt(
            algorithm,
            Given.nothing(),
            new Execution.Mode("vote-again", RegionTable.Enforcement.ENFORCED, 3_000));
    Plan unsafe =
        restarts(broken)
            .limit(20_000)
            .filter(plan -> run(broken, plan).violation().contains("disagreement"))
            .findFirst()
            .orElseThrow();
    holds(algorithm, unsafe);
  }

  private static Stream<Plan> restarts(Hunt hunt) {
    return LongStream.iterate(1, seed -> seed + 1)
        .mapToObj(hunt::plan)
        .filter(plan -> plan.faults().stream().anyMatch(Fault.ProcessRestart.class::isInstance));
  }

  private static Execution run(Hunt hunt, Plan plan) {
    return hunt.deceive(plan, UnreportedRestartTest::unaware);
  }

  private static ProcessContext unaware(ProcessContext process) {
    return new ForwardingProcess(process) {
      @Override
      public EarlierRuns earlierRuns() {
        return EarlierRuns.UNKNOWN;
      }
    };
  }
}
