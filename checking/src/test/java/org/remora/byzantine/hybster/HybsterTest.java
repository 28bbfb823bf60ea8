package org.remora.byzantine.hybster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.Contender;
import org.remora.byzantine.contenders.Group;
import org.remora.byzantine.hybster.TrustedCounter.Certified;
import org.remora.byzantine.hybster.TrustedCounter.Position;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.replica.ViewReplica;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Hybster without Byzantine replicas: its costs, crashes, restarts and checkpoints. */
class HybsterTest {
  static final Value KEY = Value.of("key");

  private static Contender hybster(int every, int most) {
    return contender(
        Hybster.of(0, 3, 2)
            .log()
            .withPatienceNanos(100 * Clock.DELAY_NANOS)
            .withCheckpoints(every, most)
            .withChunkBytes(16),
        HybsterRules.KEPT);
  }

  /** The counters outlive the processes. */
  static Contender contender(ByzantineLog log, HybsterRules rules) {
    Hybster hybster = new Hybster(log);
    Map<Integer, TrustedCounter> counters = new TreeMap<>();
    return new Contender() {
      @Override
      public ByzantineLog log() {
        return log;
      }

      @Override
      public ViewReplica join(ProcessContext process, StateMachine machine, boolean lies) {
        TrustedCounter counter =
            counters.computeIfAbsent(process.self(), p -> new KeyedCounter(p, KEY));
        return hybster.join(process, machine, lies ? new Abused(counter) : counter, rules);
      }

      @Override
      public ByzantineClient client(
          int number, ProcessContext process, ByzantineClient.Connections links) {
        return hybster.client(number, process.signer(), 1, process.clock(), links);
      }
    };
  }

  /** The counter of a Byzantine process, which forges what the counter does not certify. */
  private record Abused(TrustedCounter counter) implements TrustedCounter {
    @Override
    public Position position() {
      return counter.position();
    }

    @Override
    public Certified certify(Position position, Value message) {
      return position.compareTo(counter.position()) > 0
          ? counter.certify(position, message)
          : new Certified(Position.START, position, Value.of(new byte[Certified.CODE_BYTES]));
    }

    @Override
    public boolean verify(int process, Certified certified, Value message) {
      return counter.verify(process, certified, message);
    }
  }

  @Test
  void aCounterCertifiesOneMessageWithEachValue() {
    KeyedCounter counter = new KeyedCounter(1, KEY);
    Certified first = counter.certify(new Position(0, 2), Value.of("a"));
    assertThatThrownBy(() -> counter.certify(new Position(0, 2), Value.of("b")))
        .isInstanceOf(IllegalArgumentException.class);
    Certified second = counter.certify(new Position(1, 0), Value.of("b"));
    assertThat(second.previous()).isEqualTo(first.position());
    KeyedCounter other = new KeyedCounter(2, KEY);
    assertThat(other.verify(1, first, Value.of("a"))).isTrue();
    assertThat(other.verify(1, first, Value.of("b"))).isFalse();
    assertThat(other.verify(2, first, Value.of("a"))).isFalse();
    Certified moved = new Certified(first.previous(), new Position(0, 3), first.code());
    assertThat(other.verify(1, moved, Value.of("a"))).isFalse();
    assertThat(Certified.decode(second.encode())).isEqualTo(second);
  }

  @Test
  void aClientHasItsAnswerAfterThreeDelaysAndOneSignature() {
    Group group = new Group(hybster(100, 200), SimWorld.of(5, 0));
    ByzantineClient client = group.client(1);
    assertThat(group.await(client.append(Value.of("a")))).isEqualTo(1);
    group.pass(20);
    double start = group.world.delays();
    Costs before = group.world.costs();
    assertThat(group.await(client.append(Value.of("b")))).isEqualTo(2);
    assertThat(group.world.delays() - start).isEqualTo(3);
    group.pass(20);
    Costs after = group.world.costs();
    assertThat(after.signatures() - before.signatures()).isEqualTo(1);
    // The request to 3, PREPARE to 2, COMMIT of 2 to 2 each, 3 answers.
    assertThat(after.messages() - before.messages()).isEqualTo(3 + 2 + 4 + 3);
  }

  @Test
  void theNextLeaderGoesOnWhereTheCrashedOneStopped() {
    SimWorld.Settings settings =
        SimWorld.of(5, 0).faults(List.of(new Fault.ProcessCrash(1, 40 * Clock.DELAY_NANOS + 500)));
    Group group = new Group(hybster(4, 8), settings);
    ByzantineClient client = group.client(1);
    List<String> commands = new ArrayList<>();
    for (int i = 1; i <= 30; i++) {
      commands.add("c" + i);
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(100);
    assertThat(group.protocol(2).view()).isEqualTo(1);
    assertThat(group.journals.get(1).applied).isEqualTo(commands);
    assertThat(group.journals.get(2).applied).isEqualTo(commands);
    for (int replica = 1; replica <= 3; replica++) {
      assertThat(((HybsterAgreement) group.protocol(replica)).slots()).isLessThanOrEqualTo(8);
    }
  }

  /** Replica 1 crashes later, so the other one needs the vote of the restarted one. */
  @Test
  void aRestartedReplicaFetchesASnapshotAndTakesPartAgain() {
    long restart = 2_000;
    SimWorld.Settings settings =
        SimWorld.of(5, 0)
            .faults(
                List.of(
                    new Fault.ProcessRestart(3, restart * Clock.DELAY_NANOS, 0),
                    new Fault.ProcessCrash(1, 3 * restart * Clock.DELAY_NANOS)));
    Group group = new Group(hybster(4, 8), settings);
    ByzantineClient client = group.client(1);
    for (int i = 1; i <= 30; i++) {
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    assertThat(group.world.delays()).isLessThan((double) restart);
    group.pass(restart);
    assertThat(group.journals.get(2).restored).isPositive();
    for (int i = 31; i <= 50; i++) {
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    assertThat(group.world.delays()).isLessThan(3.0 * restart);
    group.pass(3 * restart);
    for (int i = 51; i <= 70; i++) {
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(1_000);
    assertThat(group.journals.get(2).applied).hasSize(70).isEqualTo(group.journals.get(1).applied);
  }
}
