package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.Decisions.SERVICE;
import static org.remora.log.Origin.client;
import static org.remora.log.Origin.replica;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.StateMachine;
import org.remora.group.DecisionTable.Answered;
import org.remora.group.DecisionTable.Forget;
import org.remora.group.DecisionTable.Propose;
import org.remora.group.DecisionTable.Read;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/** The commands of liars, and the size of the state, at one state machine. */
class DecisionTableTest {
  private static final Value RED = Value.of("red");

  private StateMachine machine = amongLiars(5);

  private static StateMachine amongLiars(int replicas) {
    return StateLimit.amongLiars(SERVICE.machine(), replicas);
  }

  private <R> R apply(Origin sender, Command<DecisionTable, R> command) {
    return SERVICE.result(command, machine.apply(sender, 1, SERVICE.encode(command)));
  }

  private <R> R ask(Query<DecisionTable, R> query) {
    return SERVICE.result(query, machine.query(SERVICE.encode(query)));
  }

  private Forget decide() {
    return new Forget("x", apply(replica(5), new Propose("x", RED)).id());
  }

  @Test
  void liarsAloneForgetNothing() {
    Forget forget = decide();
    for (int again = 0; again < 3; again++) {
      assertThat(apply(replica(4), forget)).isFalse();
      assertThat(apply(replica(5), forget)).isFalse();
      assertThatThrownBy(() -> apply(client(1), forget)).isInstanceOf(SecurityException.class);
    }
    assertThat(ask(new Read("x"))).isPresent();
    assertThat(apply(replica(1), forget)).isTrue();
    assertThat(ask(new Read("x"))).isEmpty();
  }

  @Test
  void aRequestToForgetCountsForOneDecisionAndOtherwiseLeavesNoTrace() {
    Forget first = decide();
    for (int voter = 1; voter <= 3; voter++) {
      apply(replica(voter), first);
    }
    Value empty = machine.snapshot();
    apply(replica(4), new Forget("x", first.id() + 1));
    apply(replica(5), new Forget("y", 1));
    assertThat(machine.snapshot()).isEqualTo(empty);

    Forget second = decide();
    for (int voter = 1; voter <= 5; voter++) {
      assertThat(apply(replica(voter), first)).isTrue();
    }
    assertThat(ask(new Read("x")).map(Decision::id)).isEqualTo(Optional.of(second.id()));
  }

  @Test
  void aLiarCannotProposeInTheNameOfAnotherMember() {
    apply(replica(5), new Propose("x", RED, 1));
    apply(client(1), new Propose("x", RED, 1));
    assertThatThrownBy(() -> ask(new Answered("x", 1))).hasMessageContaining("has not proposed");
    assertThat(ask(new Answered("x", 5))).isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLiarsOfTwoLogsDoNotAddUp(boolean restored) {
    machine = amongLiars(3);
    Forget forget = new Forget("x", apply(replica(1), new Propose("x", RED)).id());
    assertThat(apply(replica(3), forget)).isFalse();
    Value state = machine.snapshot();

    machine = restored ? SERVICE.machine() : amongLiars(5);
    machine.restore(state);
    if (restored) {
      StateLimit.amongLiars(machine, 5);
    } else {
      ((CheckedMachine) machine).beginSuccessor();
    }
    assertThat(apply(replica(4), forget)).isFalse();
    assertThat(apply(replica(5), forget)).isFalse();
    assertThat(apply(replica(1), forget)).isTrue();
  }

  @Test
  void aLiarFillsOnlyItsOwnShare() {
    Value large = Value.of(new byte[(1 << 20) - 300]);
    for (int i = 0; i < 32; i++) {
      apply(client(1), new Propose("n" + i, large));
    }
    assertThatThrownBy(() -> apply(client(1), new Propose("more", large)))
        .hasMessageContaining("client 1 has proposed would exceed its limit of 33554432 bytes");
    assertThat(ask(new Read("more"))).isEmpty();

    Decision other = apply(replica(1), new Propose("more", large));
    assertThat(apply(client(1), new Propose("more", RED))).isEqualTo(other);
    for (int voter = 1; voter <= 3; voter++) {
      apply(replica(voter), new Forget("n0", 1));
    }
    assertThat(apply(client(1), new Propose("room", large)).proposer()).isEqualTo(client(1));
  }

  @Test
  void aMigrationSetsTheLimit() throws Exception {
    Service<DecisionTable> small = SERVICE.version(2, table -> table.limitSenders(300));
    try (var group = TestGroup.of(3, small).seed(1).byzantine().start()) {
      Decisions one = Decisions.of(group.member(1));
      one.propose("a", RED).get();
      assertThatThrownBy(one.propose("b", RED)::get).hasMessageContaining("limit of 300 bytes");
      assertThat(Decisions.of(group.member(2)).propose("b", RED).get().value()).isEqualTo(RED);
    }
  }

  @Integration
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Slow
  void forgottenDecisionsLeaveOnlyTheirCount(boolean byzantine) {
    machine = byzantine ? amongLiars(3) : SERVICE.machine();
    int empty = machine.snapshot().length();
    for (int i = 0; i < 100_000; i++) {
      Origin proposer = byzantine ? client(1 + i % 60_000) : Origin.TRUSTED;
      Forget forget = new Forget("n" + i, apply(proposer, new Propose("n" + i, RED)).id());
      for (int voter = 1; voter <= 3; voter++) {
        apply(byzantine ? replica(voter) : Origin.TRUSTED, forget);
      }
    }
    assertThat(machine.snapshot().length()).isLessThanOrEqualTo(empty + Long.BYTES);
  }

  @Search
  @Test
  void aSuccessorsReplicaInheritsNothingFromTheLiarWithItsNumber() {
    Value large = Value.of(new byte[(16 << 20) - 300]);
    apply(replica(5), new Propose("a", large));
    apply(replica(5), new Propose("b", large));

    ((CheckedMachine) machine).beginSuccessor();

    assertThatThrownBy(() -> ask(new Answered("a", 5))).hasMessageContaining("has not proposed");
    assertThat(ask(new Read("a")).orElseThrow().sender()).isZero();
    apply(replica(5), new Propose("c", large));
    apply(replica(5), new Propose("d", large));
    for (int voter = 1; voter <= 3; voter++) {
      apply(replica(voter), new Forget("a", 1));
    }
    assertThatThrownBy(() -> apply(replica(5), new Propose("e", large)))
        .hasMessageContaining("would exceed its limit");
  }
}
