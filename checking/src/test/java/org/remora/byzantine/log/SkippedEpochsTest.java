package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Tests that epochs with crashed actives are skipped, and those with only correct ones are not. */
class SkippedEpochsTest {
  /** In delays. */
  private static final int TIMEOUT = 2048;

  private ClientScene scene;
  private ByzantineClient client;

  private void start(int replicas, ByzantineLogRules rules, ClientScene.Guise guise) {
    ByzantineLog log =
        ByzantineLog.of(0, replicas)
            .withRing(16)
            .withClients(1)
            .withPatienceNanos(TIMEOUT * Clock.DELAY_NANOS);
    scene =
        new ClientScene(log, SimWorld.of(replicas + 1, 3), rules, ClientScene.HONEST, guise, null);
    client = scene.client(1, 1);
    scene.pass(TIMEOUT / 4);
  }

  private double timeouts(CompletableFuture<Value> answer) {
    double began = scene.world.delays();
    scene.world.run(answer::isDone, 2_000_000);
    assertThat(answer).isCompleted();
    return (scene.world.delays() - began) / TIMEOUT;
  }

  /**
   * Crashes the replicas in a bit mask. The only load is one command, of a client or a follower.
   */
  private double recovery(int replicas, int crashed, ByzantineLogRules rules, boolean ofClient) {
    start(replicas, rules, process -> process);
    timeouts(client.append(Value.EMPTY)); // From here on the client asks the actives first.
    int survivor = 0;
    for (int place = 0; place < replicas; place++) {
      if ((crashed >> place & 1) == 1) {
        scene.world.crashProcess(place + 1);
      } else {
        survivor = place;
      }
    }
    return timeouts(
        ofClient ? client.append(Value.EMPTY) : scene.replicas.get(survivor).append(Value.EMPTY));
  }

  @ParameterizedTest(name = "{0} replicas, {1} sets")
  @CsvSource({"3, 3", "5, 10", "7, 6", "9, 3", "11, 3"})
  void crashesAtOnceCostLessThanFourTimeouts(int replicas, int sets) {
    List<Integer> all =
        new ArrayList<>(
            IntStream.range(0, 1 << replicas)
                .filter(set -> Integer.bitCount(set) == replicas / 2)
                .boxed()
                .toList());
    Collections.shuffle(all, new Random(Seeds.SEED));
    for (int crashed : all.subList(0, sets)) {
      for (boolean ofClient : List.of(true, false)) {
        assertThat(recovery(replicas, crashed, ByzantineLogRules.KEPT, ofClient))
            .as("set %s", Integer.toBinaryString(crashed))
            .isLessThan(4);
      }
    }
  }

  @Search
  @Nightly
  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"7, 35", "9, 126", "11, 462"})
  void thatHoldsForEverySet(int replicas, int sets) {
    crashesAtOnceCostLessThanFourTimeouts(replicas, sets);
  }

  @Test
  void withoutSkippingTheyCostACycle() {
    assertThat(recovery(7, 0b0101010, BrokenRule.TRY_EVERY_SET.rules(), true)).isGreaterThan(30);
  }

  /** Whenever an epoch could succeed, one of its actives crashes just after it has entered. */
  @ParameterizedTest
  @ValueSource(ints = {3, 5, 7, 9, 11})
  void eachFurtherCrashCostsTwoTimeouts(int replicas) {
    start(replicas, ByzantineLogRules.KEPT, process -> process);
    ActiveSets sets = new ActiveSets(ProcessSet.all(replicas), replicas / 2);
    Core survivor = scene.replicas.get(0).core;
    timeouts(client.append(Value.EMPTY));
    Random random = new Random(Seeds.SEED);
    Set<Integer> crashed = new TreeSet<>();
    CompletableFuture<Value> answer = client.append(Value.EMPTY);
    while (crashed.size() < replicas / 2) {
      scene.world.run(
          () -> sets.actives(survivor.status.epoch()).stream().noneMatch(crashed::contains),
          2_000_000);
      int[] others = sets.actives(survivor.status.epoch()).stream().filter(p -> p > 1).toArray();
      int victim = others[random.nextInt(others.length)];
      crashed.add(victim);
      scene.world.crashProcess(victim);
    }
    assertThat(timeouts(answer)).isGreaterThan(0.1);
    assertThat(scene.world.delays() / (double) TIMEOUT).isLessThan(2 * crashed.size() + 2);
  }

  /** Two liars sign nothing, wish far ahead, and seem silent to the replicas in a bit mask. */
  @ParameterizedTest
  @ValueSource(ints = {0, 0b10, 0b1000, 0b101000, 0b101010})
  void liarsCannotSkipTheCorrectSet(int deceived) {
    start(
        5,
        ByzantineLogRules.KEPT,
        process ->
            process.self() % 2 == 1
                ? process
                : MessageInterceptor.only(
                    process, (to, kind) -> kind == Kind.WISH && (deceived >> to & 1) == 0));
    scene.replicas.get(1).core.votes.want(1_000);
    scene.replicas.get(3).core.votes.want(1_000);
    ActiveSets sets = new ActiveSets(ProcessSet.all(5), 2);
    assertThat(timeouts(client.append(Value.EMPTY))).isLessThan(2 * 2 + 2);
    assertThat(sets.actives(scene.replicas.get(0).core.status.epoch()))
        .isEqualTo(ProcessSet.of(1, 3, 5));
  }

  /** Replica 3 tries every set of actives. */
  @Test
  void aReplicaThatSkipsNothingOnlySlowsTheOthers() {
    ByzantineLog log = ByzantineLog.of(0, 5).withPatienceNanos(TIMEOUT * Clock.DELAY_NANOS);
    SimWorld world = SimWorld.of(5, 3).build();
    world.defineEverywhere(log.region());
    log.join(world.process(1), new Journal());
    BrokenRule.TRY_EVERY_SET.join(log, world.process(3), new Journal());
    CompletableFuture<Value> answer = log.join(world.process(5), new Journal()).append(Value.EMPTY);
    world.run(() -> answer.isDone() || world.delays() > 10 * TIMEOUT, 2_000_000);
    assertThat(answer).isCompleted();
  }
}
