package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.decisions.ExitBarrier;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Single decisions in whole groups, on both logs. */
class DecisionsTest {
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private static TestGroup<Replicated<DecisionTable>> start(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Decisions.SERVICE).seed(Seeds.SEED);
    return (byzantine ? builder.byzantine() : builder).start();
  }

  private static List<Decisions> at(TestGroup<Replicated<DecisionTable>> group) {
    return IntStream.rangeClosed(1, 3).mapToObj(n -> Decisions.of(group.member(n))).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDecisionOutlivesPowerCutsUntilItIsForgotten(boolean byzantine) throws Exception {
    try (var group = start(byzantine)) {
      List<Decisions> at = at(group);
      assertThat(at.get(2).read("x").get()).isEmpty();
      var proposals =
          at.stream().map(each -> each.propose("x", "of " + each.member().number())).toList();
      Decision first = proposals.get(0).get();
      assertThat(first.text()).isIn("of 1", "of 2", "of 3");
      assertThat(first.proposer().toString())
          .isEqualTo(byzantine ? first.text().replace("of", "replica") : "trusted");
      assertThat(proposals.stream().map(CompletableFuture::join)).containsOnly(first);

      IntStream.rangeClosed(1, 3).forEach(n -> group.simulation().machine(n).powerCut());
      group.restartAll();
      at = at(group);
      assertThat(at.get(1).read("x").get()).contains(first);
      assertThat(at.get(2).propose("x", "late").get()).isEqualTo(first);

      assertThat(at.get(0).forget("x").get()).isEqualTo(!byzantine);
      assertThat(at.get(2).read("x").get().isPresent()).isEqualTo(byzantine);
      assertThat(at.get(1).forget("x").get()).isTrue();
      assertThat(at.get(2).read("x").get()).isEmpty();
      assertThat(at.get(1).forget("x").get()).isTrue();

      // Member 3 is late, and member 2 repeats itself.
      Decision second = at.get(0).propose("x", "again").get();
      assertThat(second.text()).isEqualTo("again");
      assertThat(second.id()).isGreaterThan(first.id());
      for (Decisions late : at.subList(1, 3)) {
        assertThatThrownBy(late.forget("x")::get).hasMessageContaining("has not proposed");
        assertThat(late.forget(first).get()).isTrue();
      }
      assertThat(at.get(2).read("x").get()).contains(second);
    }
  }

  @Search
  @Test
  void anyNumberOfCallsMayWaitAndThoseOfOneNameKeepTheirOrder() throws Exception {
    try (var group =
        TestGroup.of(3, Decisions.SERVICE).seed(Seeds.SEED).productionSizes().start()) {
      Decisions one = Decisions.of(group.member(2));
      var many = IntStream.range(0, 1_500).mapToObj(i -> one.propose("n" + i, "v" + i)).toList();
      var forgotten = one.forget("n1499");
      var next = one.propose("n1499", "next");
      for (int i = 0; i < many.size(); i++) {
        assertThat(many.get(i).get().text()).isEqualTo("v" + i);
      }
      assertThat(forgotten.get()).isTrue();
      assertThat(next.get().text()).isEqualTo("next");
      assertThat(one.read("n1499").get()).contains(next.get());

      // These are more than the log would hold, even as commands that wait for room.
      group.isolate(2);
      var waiting = IntStream.range(0, 70_000).mapToObj(i -> one.propose("w" + i, "")).toList();
      group.simulation().runFor(Duration.ofMillis(100));
      assertThat(waiting).noneMatch(CompletableFuture::isDone);
      group.stop(2);
      assertThat(waiting).allMatch(CompletableFuture::isCompletedExceptionally);
      assertThatThrownBy(one.read("w0")::get).hasCauseInstanceOf(ClosedReplicaException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBadProposalFailsAlone(boolean byzantine) throws Exception {
    try (var group = start(byzantine)) {
      Decisions one = Decisions.of(group.member(1));
      int most = one.member().log().commandBytes();
      assertThatThrownBy(() -> one.propose("x", Value.BOTTOM)).hasMessageContaining("⊥");
      var large = one.propose("x", "x".repeat(most));
      var fitting = one.propose("x", "x".repeat(most - 100));
      assertThatThrownBy(large::get).hasCauseInstanceOf(IllegalArgumentException.class);
      assertThat(fitting.get().text()).hasSize(most - 100);
      assertThat(one.propose("", Value.EMPTY).get().value()).isEqualTo(Value.EMPTY);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberThatIsDoneWaitsForTheSlowestButNotForADeadOne(boolean byzantine) throws Exception {
    try (var group = start(byzantine)) {
      group.kill(3);
      Decision made = Decisions.of(group.member(1)).propose("x", "early").get();
      var one = ExitBarrier.say(group.member(1), MINUTE);
      var two = ExitBarrier.say(group.member(2), MINUTE);
      group.simulation().runFor(Duration.ofSeconds(3));
      assertThat(List.of(one, two)).noneMatch(CompletableFuture::isDone);

      Decisions late = Decisions.of(group.restart(3));
      assertThat(late.propose("x", "late").get()).isEqualTo(made);
      assertThat(late.closeTogether(Duration.ofMinutes(1))).isTrue();
      assertThat(List.of(one.get(), two.get())).containsOnly(ProcessSet.none());

      IntStream.rangeClosed(1, 3).forEach(group::kill);
      assertThat(Decisions.of(group.restart(1)).closeTogether(Duration.ofSeconds(2))).isFalse();
      group.kill(1);
    }
  }

  @Integration
  @Test
  void aLearnerProposesAndReadsButCannotForget() throws Exception {
    try (var group = TestGroup.of(3, Decisions.SERVICE).byzantine().productionSizes().start();
        var learner = Decisions.of(group.any().group().learner(1).start(Decisions.SERVICE))) {
      Decision made = learner.propose("x", "mine").get();
      assertThat(made.proposer()).hasToString("client 1");
      assertThatThrownBy(() -> learner.forget("x")).hasMessageContaining("at the replicas");
      assertThat(Decisions.of(group.member(1)).forget(made).get()).isFalse();
      assertThat(learner.read("x").get()).contains(made);
      assertThat(Decisions.of(group.member(2)).forget(made).get()).isTrue();
      assertThat(learner.read("x").get()).isEmpty();
    }
  }

  @Test
  void theFarewellOfAnEarlierRunDoesNotCount() throws Exception {
    try (var group = start(false)) {
      assertThat(ExitBarrier.say(group.member(3), MINUTE / 60).get())
          .isEqualTo(ProcessSet.of(1, 2));
      group.kill(3);
      Decisions again = Decisions.of(group.restart(3));
      again.read("x").get();

      var one = ExitBarrier.say(group.member(1), MINUTE);
      var two = ExitBarrier.say(group.member(2), MINUTE / 20);
      group.simulation().runFor(Duration.ofSeconds(4));
      assertThat(one).isNotDone();
      assertThat(two).isCompletedWithValue(ProcessSet.of(3));
      assertThat(again.propose("x", "new work").get().text()).isEqualTo("new work");

      // Member 3 now holds the acknowledgements for its earlier run.
      group.kill(2);
      group.restart(2).awaitReady(Duration.ofMinutes(1));
      assertThat(ExitBarrier.say(group.member(3), MINUTE / 20).get()).isEqualTo(ProcessSet.of(2));
      assertThat(one).isCompletedWithValue(ProcessSet.none());
    }
  }

  @Test
  void aMemberThatWasDoneAndHasLeftNeedNotAcknowledge() throws Exception {
    try (var group = start(false)) {
      ExitBarrier.say(group.member(3), MINUTE / 60).get();
      var one = ExitBarrier.say(group.member(1), MINUTE);
      group.kill(3);
      var two = ExitBarrier.say(group.member(2), MINUTE);
      group.simulation().runFor(Duration.ofSeconds(3));
      assertThat(List.of(one, two)).allMatch(each -> ProcessSet.none().equals(each.getNow(null)));
    }
  }

  /** The leader bounds the ring by following large entries with empty ones. */
  @Test
  void theRingOfTheCrashLogIsBounded() throws Exception {
    try (var group =
        TestGroup.of(3, Decisions.SERVICE).seed(Seeds.SEED).productionSizes().start()) {
      Decisions one = at(group).get(0);
      group.simulation().runFor(Duration.ofSeconds(2));
      String large = "x".repeat(one.member().log().commandBytes() / 2);
      for (int i = 0; i < 40; i++) {
        one.propose("n" + i, large).get();
      }
      assertThat(one.member().log().summary().get().applied()).isGreaterThan(100);
    }
  }
}
