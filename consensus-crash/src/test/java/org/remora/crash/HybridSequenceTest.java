package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.hybrid.HybridRules;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.Latency;
import org.remora.sim.SimWorld;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** The sequence of decisions in the simulator. {@code VoteCellTest} has the rules of one memory. */
class HybridSequenceTest {
  @Search
  @ParameterizedTest
  @ValueSource(ints = {3, 4, 6})
  @Slow
  void randomRunsAgreeAndGoOn(int size) {
    for (HybridRules rules : List.of(HybridRules.KEPT, new ShortTail())) {
      Trial trial = SequenceProgram.trial(rules, size);
      assertThat(trial.find(Seeds.SEED, Integer.getInteger("remora.runs", 50))).isEmpty();
    }
  }

  @Search
  @Test
  void randomRunsChangeThePlanAndMustOftenGoOn() {
    Trial trial = SequenceProgram.trial(HybridRules.KEPT, 5);
    List<SequenceProgram> runs =
        LongStream.rangeClosed(1, 60)
            .mapToObj(seed -> SequenceProgram.of(trial.run(trial.worlds().draw(seed))))
            .toList();
    assertThat(runs)
        .filteredOn(run -> run.mustGoOn() && run.decided().size() > 5)
        .filteredOn(run -> run.decided().values().stream().anyMatch(Entry::changesPlan))
        .hasSizeGreaterThan(10);
  }

  static Stream<Named<HybridRules>> mutations() {
    return Stream.of(
        Named.of(
            "count messages",
            new HybridRules() {
              @Override
              public boolean countsProcesses() {
                return false;
              }
            }),
        Named.of(
            "decide on half",
            new HybridRules() {
              @Override
              public boolean isMajority(int processes, int all) {
                return 2 * processes >= all;
              }
            }),
        Named.of(
            "overwrite later votes",
            new HybridRules() {
              @Override
              public boolean replacesVote(long tagInCell, long offered) {
                return offered != tagInCell;
              }
            }),
        Named.of(
            "propose across gaps",
            new ShortTail() {
              @Override
              public boolean proposesOnlyWithoutGaps() {
                return false;
              }
            }));
  }

  @Search
  @ParameterizedTest
  @MethodSource("mutations")
  @Slow
  void aBrokenRuleIsFound(HybridRules broken) {
    Trial trial = SequenceProgram.trial(broken, 3).eventsMax(20_000);
    assertThat(LongStream.rangeClosed(1, 5_000).filter(seed -> isUnsafe(trial, seed)).findFirst())
        .isPresent();
  }

  /** A process that meets a second decision throws. */
  private static boolean isUnsafe(Trial trial, long seed) {
    Run run = trial.run(trial.worlds().draw(seed));
    return SequenceProgram.of(run).isWrong()
        || String.valueOf(run.thrown()).contains("has two values");
  }

  /**
   * Three nodes propose at once, and each process stops at its decision, before it tells the
   * others. Returns whether all decide the same.
   */
  private static boolean agreeWithASilentDecision(HybridRules rules, long seed) {
    SimWorld world =
        SimWorld.of(3, 3).seed(seed).latency(Latency.uniform(1, 10 * Clock.DELAY_NANOS)).build();
    var plan =
        new HybridSequence.Plan(
            0, Neighbourhoods.complete(3), 3, node -> 0, seed, 2 * Clock.DELAY_NANOS);
    plan.regions(1).forEach(world::defineEverywhere);
    List<Entry> decided = new ArrayList<>();
    for (int p = 1; p <= 3; p++) {
      Successive runs = new Successive(world.process(p));
      runs.loses = () -> true; // So each is a root.
      HeapStore store = new HeapStore();
      store.listener =
          entry -> {
            decided.add(entry);
            var _ = runs.next();
          };
      HybridSequence part = new HybridSequence(0, store, rules);
      part.join(runs.next(), plan);
      var _ = part.propose(Value.of("v" + p), p, 0);
    }
    world.run(() -> decided.size() == 3, 100_000);
    assertThat(decided).hasSize(3);
    return decided.stream().distinct().count() == 1;
  }

  @Search
  @Test
  void aDecisionThatNobodyHearsOfIsMadeAgain() {
    HybridRules flips =
        new HybridRules() {
          @Override
          public boolean adoptsConfirmed() {
            return false;
          }
        };
    HybridRules hurries =
        new HybridRules() {
          @Override
          public boolean confirmsMajorities() {
            return false;
          }
        };
    assertThat(
            LongStream.range(0, 5_000)
                .allMatch(seed -> agreeWithASilentDecision(HybridRules.KEPT, seed)))
        .isTrue();
    for (HybridRules broken : List.of(flips, hurries)) {
      assertThat(
              LongStream.range(0, 5_000).allMatch(seed -> agreeWithASilentDecision(broken, seed)))
          .isFalse();
    }
  }

  /** Three nodes without shared memories, of which the first has this store. */
  private static List<HybridSequence> three(SimWorld world, HeapStore first, HybridRules rules) {
    var plan =
        new HybridSequence.Plan(
            0, Neighbourhoods.of(new int[3][0]), 3, node -> 0, 1, 100 * Clock.DELAY_NANOS);
    plan.regions(1).forEach(world::defineEverywhere);
    List<HybridSequence> parts = new ArrayList<>();
    for (int p = 1; p <= 3; p++) {
      parts.add(new HybridSequence(0, p == 1 ? first : new HeapStore(), rules));
      parts.get(p - 1).join(world.process(p), plan);
    }
    return parts;
  }

  @Test
  void theProposalsOfOneProcessAreDecidedInOrder() {
    SimWorld world = SimWorld.of(3, 3).build();
    HybridSequence first = three(world, new HeapStore(), HybridRules.KEPT).get(0);
    List<CompletableFuture<Entry>> all = new ArrayList<>();
    for (int i = 0; i < HybridSequence.WAITING_MAX; i++) {
      all.add(first.propose(Value.of("same")));
    }
    assertThat(first.propose(Value.EMPTY)).isCompletedExceptionally();
    assertThatIllegalArgumentException().isThrownBy(() -> first.propose(Value.BOTTOM));
    world.run(() -> first.waiting() == 0 && all.get(all.size() - 1).isDone(), 1_000_000);
    assertThat(all.stream().map(each -> each.join().index()))
        .isEqualTo(LongStream.rangeClosed(1, all.size()).boxed().toList());
  }

  private static void meetAnotherHistory(HybridRules rules) {
    SimWorld world =
        SimWorld.of(3, 3)
            .faults(List.of(new Fault.Partition(ProcessSet.of(1), 0, 50 * Clock.DELAY_NANOS)))
            .build();
    HeapStore forked = new HeapStore();
    forked.add(List.of(new Entry(1, 0, 7, Value.of("red"))));
    var _ = three(world, forked, rules).get(1).propose(Value.of("blue"));
    world.run(() -> world.delays() > 2_000, 100_000);
  }

  @Test
  void aProcessStopsAtAnotherDecision() {
    assertThatThrownBy(() -> meetAnotherHistory(HybridRules.KEPT))
        .hasStackTraceContaining("decision 1 has two values");
    meetAnotherHistory(
        new HybridRules() {
          @Override
          public boolean stopsAtAnotherDecision() {
            return false;
          }
        });
  }
}
