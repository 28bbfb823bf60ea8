package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.checking.crash.Mutation;
import org.remora.memory.Clock;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Input;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Seeds;

/** Tests Hybrid Ben-Or in the testing kit, on fixed graphs. */
class HybridBenOrTest {
  /** Each process of this ring is a majority together with its neighbours. */
  private static final Neighbourhoods RING =
      Neighbourhoods.of(new int[][] {{2, 5}, {1, 3}, {2, 4}, {3, 5}, {4, 1}});

  private record Hybrid(HybridInstance instance, @Nullable Mutation mutation) implements Program {
    /** None are the same at every memory. */
    @Override
    public List<Region> regions(int processes, int memories) {
      return List.of();
    }

    @Override
    public void define(Plan plan, Machine machine) {
      instance.define(machine);
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      Consensus part = mutation == null ? instance.join(process) : mutation.join(instance, process);
      (input.isBottom() ? part.decision() : part.propose(input)).thenAccept(decide);
    }
  }

  private static Trial trial(HybridInstance instance) {
    return Trial.of(() -> new Hybrid(instance, null))
        .require(Requirement.agreement(), Requirement.validity(), Requirement.termination());
  }

  /**
   * Runs a plan, which must meet all requirements.
   *
   * @param proposals the proposals of processes 1, 2, …; empty for none
   */
  private static Run decided(
      HybridInstance instance, Plan plan, List<String> proposals, long eventsMax) {
    Trial trial = trial(instance).eventsMax(eventsMax);
    Run run =
        trial.run(
            plan.withInputs(
                proposals.stream()
                    .map(each -> each.isEmpty() ? Input.NONE : Input.of(Value.of(each)))
                    .toList()));
    assertThat(trial.counterexample(run)).isEmpty();
    return run;
  }

  @ParameterizedTest
  @EnumSource(ConsensusObjects.class)
  void aRingDecidesAlthoughAllButOneProcessCrash(ConsensusObjects objects) {
    Trials.of(Seeds.SEED, 300)
        .check(
            trial(HybridInstance.of(Instance.of(1), RING).with(objects))
                .worlds(
                    Worlds.of(5, 5)
                        .crashes(Worlds.allButOne())
                        .troubledWays()
                        .troubledLinks()
                        .adversarial(800))
                .eventsMax(1_000_000));
  }

  @ParameterizedTest
  @EnumSource(names = {"COUNT_MESSAGES", "OVERWRITE_OBJECTS", "INVENT_VALUES"})
  void aBrokenRuleIsFound(Mutation mutation) {
    HybridInstance instance = HybridInstance.of(Instance.of(1), RING);
    Trial mutant =
        Trial.of(() -> new Hybrid(instance, mutation))
            .worlds(Worlds.of(5, 5).adversarial(800))
            .require(Requirement.agreement(), Requirement.validity())
            .eventsMax(5_000);
    assertThat(mutant.find(1, 5_000).orElseThrow().requirement()).isIn("agreement", "validity");
  }

  /**
   * A process that learns an id from an object can read the bytes, also if the proposer has
   * crashed.
   */
  @ParameterizedTest
  @EnumSource(ConsensusObjects.class)
  void aCrashedProposersValueIsFound(ConsensusObjects objects) {
    Neighbourhoods path = Neighbourhoods.of(new int[][] {{2}, {1, 3}, {2}});
    for (int submissions = 1; submissions <= 12; submissions++) {
      // Process 2, the middle of a path, proposes and crashes; the others have proposed nothing
      // that differs.
      decided(
          HybridInstance.of(Instance.of(1), path).with(objects),
          Plan.of(3, 3, 0).withFaults(List.of(new Fault.ProcessCrashAfter(2, submissions))),
          List.of("left", "middle", "right"),
          1_000_000);
    }
  }

  @Test
  void aProcessWithoutAProposalTakesTheFirstItHearsOf() {
    Run run =
        decided(
            HybridInstance.of(Instance.of(1), Neighbourhoods.complete(4)),
            Plan.of(4, 4, 0),
            List.of("", "", "only", ""),
            100_000);
    assertThat(run.decisions())
        .containsOnlyKeys(1, 2, 3, 4)
        .containsValue(List.of(Value.of("only")));
  }

  @Test
  void equalBytesOfDifferentProposersAreOneValue() {
    Neighbourhoods alone = Neighbourhoods.of(new int[5][0]);
    Run run =
        decided(
            HybridInstance.of(Instance.of(1), alone),
            Plan.of(5, 5, 0),
            List.of("a", "a", "a", "a", "a"),
            10_000);
    // One round: write, swap, message, swap, message.
    assertThat(run.world().delays()).isEqualTo(8);
  }

  /** A ring of five with three machines running: every process has a lost neighbour. */
  @ParameterizedTest
  @EnumSource(ConsensusObjects.class)
  void aMajorityOfMachinesDecides(ConsensusObjects objects) {
    Run run =
        decided(
            HybridInstance.of(Instance.of(1), RING).with(objects),
            Plan.of(5, 5, 0).withFaults(lostMachines(3, 5)),
            List.of("a", "b", "", "c", ""),
            1_000_000);
    assertThat(run.decisions()).containsOnlyKeys(1, 2, 4);
  }

  private static List<Fault> lostMachines(int... nodes) {
    return IntStream.of(nodes)
        .boxed()
        .<Fault>flatMap(q -> Stream.of(new Fault.ProcessCrash(q, 0), new Fault.MemoryCrash(q, 0)))
        .toList();
  }

  @Test
  void votesShareABroadcastAndALostMemoryDelaysOnePhase() {
    HybridInstance instance = HybridInstance.of(Instance.of(1), RING);
    List<String> same = Collections.nCopies(5, "a");
    SimWorld healthy = decided(instance, Plan.of(5, 5, 0), same, 10_000).world();
    assertThat(healthy.delays()).isEqualTo(8);
    // One broadcast to the four others for each phase, and one for the decision.
    assertThat(healthy.costs().messages()).isEqualTo(5 * 3 * 4);

    SimWorld harmed =
        decided(instance, Plan.of(5, 5, 0).withFaults(lostMachines(3, 5)), same, 10_000).world();
    long gathering = Instance.Timing.DEFAULT.askNanos() / Clock.DELAY_NANOS;
    assertThat(harmed.delays()).isEqualTo(8.0 + gathering);
    assertThat(harmed.costs().messages()).isEqualTo(3 * 3 * 4);
  }

  /** Process 1 is the only proposer, and its only memory is lost. */
  @Test
  void aProposerWithoutMemoriesStillSpreadsItsValue() {
    Run run =
        decided(
            HybridInstance.of(Instance.of(1), Neighbourhoods.of(new int[3][0])),
            Plan.of(3, 3, 0).withFaults(List.of(new Fault.MemoryCrash(1, 0))),
            List.of("only", "", ""),
            10_000);
    assertThat(run.decisions()).containsOnlyKeys(1, 2, 3);
  }

  /**
   * Process 1 ends the first phase with a vote that process 3 sends to it alone before it crashes.
   * Process 4 lacks that vote, and needs the late one of slow memory 2, which only process 1 uses.
   */
  @Test
  void aSlowMemoryVotesInPhasesThatItsNeighbourHasEnded() {
    Neighbourhoods graph = Neighbourhoods.of(new int[][] {{2}, {1}, {}, {}, {}});
    for (int submissions = 1; submissions <= 8; submissions++) {
      decided(
          HybridInstance.of(Instance.of(1), graph),
          Plan.of(5, 5, 0)
              .withFaults(
                  List.of(
                      new Fault.ProcessCrash(2, 0),
                      new Fault.ProcessCrash(5, 0),
                      new Fault.ProcessCrashAfter(3, submissions),
                      new Fault.SlowMemory(2, 0, 1, 1_000 * Clock.DELAY_NANOS))),
          Collections.nCopies(5, "a"),
          100_000);
    }
  }

  /** The first run of process 2 takes the votes of process 1, but never joins. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aProcessThatJoinsAfterARestartNeedsTheVotesAgain(boolean resending) {
    HybridInstance plain = HybridInstance.of(Instance.of(1), Neighbourhoods.of(new int[2][0]));
    HybridInstance instance = resending ? plain.withResending() : plain;
    SimWorld world =
        SimWorld.of(2, 2)
            .faults(List.of(new Fault.ProcessRestart(2, 100 * Clock.DELAY_NANOS, 0)))
            .build();
    instance.define(world);
    world.onRestart(process ->
        instance.join(
            new ForwardingProcess(process) {
              @Override
              public EarlierRuns earlierRuns() {
                return EarlierRuns.NONE;
              }
            }));
    CompletableFuture<Value> decided = instance.join(world.process(1)).propose(Value.of("a"));
    world.run(decided::isDone, 10_000);
    assertThat(decided.getNow(Value.BOTTOM)).isEqualTo(resending ? Value.of("a") : Value.BOTTOM);
  }

  @Test
  void aKeptDecisionReachesProcessesThatHaveAllRestarted() {
    HybridInstance instance = HybridInstance.of(Instance.of(1), Neighbourhoods.complete(2));
    SimWorld world = SimWorld.of(2, 2).build();
    CompletableFuture<Value> other = instance.join(world.process(2)).decision();
    CompletableFuture<Value> own = instance.rejoin(world.process(1), Value.of("kept")).decision();
    world.run(other::isDone, 1_000);
    assertThat(List.of(own.join(), other.join())).containsOnly(Value.of("kept"));
  }

  @Test
  void beyondTheLastRoundItFailsLoudly() {
    // Two halves that never agree but by chance: no edge, two values, one round.
    HybridInstance instance =
        HybridInstance.of(Instance.of(1), Neighbourhoods.of(new int[2][0])).withRounds(1);
    SimWorld world = SimWorld.of(2, 2).build();
    List<Consensus> parts = instance.install(world);
    CompletableFuture<Value> left = parts.get(0).propose(Value.of("left"));
    CompletableFuture<Value> right = parts.get(1).propose(Value.of("right"));
    assertThat(world.run(() -> false, 10_000)).isEqualTo(SimWorld.End.QUIESCENT);
    assertThat(right).isCompletedExceptionally();
    assertThatThrownBy(left::join)
        .isInstanceOf(CompletionException.class)
        .hasMessageContaining("no decision in 1 rounds");
  }

  @Test
  void badGraphsAndSizesAreRefused() {
    assertThatThrownBy(() -> Neighbourhoods.of(new int[][] {{2}, {}}))
        .hasMessage("process 1 has a neighbour 2, which does not list 1");
    assertThatThrownBy(() -> Neighbourhoods.of(new int[][] {{1}}))
        .hasMessage("process 1 lists itself as a neighbour, or lists a neighbour twice: 1");
    assertThatThrownBy(() -> Neighbourhoods.of(new int[][] {{3}, {}}))
        .hasMessage("process 1 of 2 lists a neighbour that does not exist: 3");
    assertThatThrownBy(() -> Neighbourhoods.of(new int[0][]))
        .hasMessage("a graph needs at least one process");
    HybridInstance instance = HybridInstance.of(Instance.of(1), Neighbourhoods.complete(3));
    assertThatThrownBy(() -> instance.install(SimWorld.of(3, 2).build()))
        .hasMessage(
            "the graph has 3 nodes and needs one process and one memory for each,"
                + " but there are 3 processes and 2 memories");
    assertThatThrownBy(() -> instance.withRounds(0))
        .hasMessageContaining("the registers for all rounds fit in one region");
    assertThatThrownBy(
            () -> instance.with(ConsensusObjects.REGISTERS).withRounds(Integer.MAX_VALUE))
        .hasMessageContaining("the registers for all rounds fit in one region");
  }

  @Test
  void neighbourhoodsKnowWhomTheySpeakFor() {
    Neighbourhoods path = Neighbourhoods.of(new int[][] {{2}, {1, 3}, {2, 4}, {3}});
    assertThat(path.spokenFor(ProcessSet.of(1))).isEqualTo(2);
    assertThat(path.spokenFor(ProcessSet.of(1, 2))).isEqualTo(3);
    assertThat(path.spokenFor(ProcessSet.of(2, 3))).isEqualTo(4);
    assertThat(path.spokenFor(ProcessSet.none())).isZero();
    assertThat(path.spokenFor(ProcessSet.of(2, 3), ProcessSet.of(2, 4))).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource(ConsensusObjects.class)
  void theSharedCoinEndsWhatTheLocalOneHardlyCould(ConsensusObjects objects) {
    List<String> proposals = IntStream.rangeClosed(1, 24).mapToObj(p -> "v" + p).toList();
    Neighbourhoods alone = Neighbourhoods.of(new int[24][0]);
    decided(
        HybridInstance.of(Instance.of(1), alone).with(objects).with(HybridCoin.shared(7)),
        Plan.of(24, 24, 0),
        proposals,
        1_000_000);
  }
}
