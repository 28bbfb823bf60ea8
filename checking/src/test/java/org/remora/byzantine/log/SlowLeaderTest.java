package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntBinaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.epoch.LeaderSpeed;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.Latency;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;

/** Tests in virtual time that followers replace a slow leader, and keep a correct one. */
class SlowLeaderTest {
  /** In delays. */
  private static final int TIMEOUT = 400;

  private static final ByzantineLog LOG = log(3);

  private ClientScene scene;
  private int answered;
  private ByzantineLogRules rules = ByzantineLogRules.KEPT;

  private static ByzantineLog log(int replicas) {
    return ByzantineLog.of(0, replicas)
        .withClients(2)
        .withPatienceNanos(TIMEOUT * Clock.DELAY_NANOS);
  }

  /** Starts a log whose proposals are late by a number of delays, given by sender and index. */
  private void start(ByzantineLog log, IntBinaryOperator delays) {
    start(log, SimWorld.of(log.processes() + 2, 3), delays);
  }

  private void start(ByzantineLog log, SimWorld.Settings world, IntBinaryOperator delays) {
    scene =
        new ClientScene(
            log, world, rules, ClientScene.HONEST, process -> late(process, delays), null);
  }

  /** The leader would take its late proposals for late signatures, and end the epoch itself. */
  private void leaveItToTheFollowers() {
    rules = BrokenRule.TRUST_THE_ACTIVES.rules();
  }

  private static ProcessContext late(ProcessContext process, IntBinaryOperator delays) {
    return new MessageInterceptor(
        process,
        (from, to, message, send) -> {
          int late =
              message.kind() == Kind.PROPOSE ? delays.applyAsInt(from, (int) message.index()) : 0;
          if (late == 0) {
            return message;
          }
          process.clock().after(late * Clock.DELAY_NANOS, send);
          return null;
        });
  }

  /** Lets a client send one command after the other. */
  private void load(ByzantineClient client) {
    var _ =
        client
            .append(Value.EMPTY)
            .thenRun(() -> {
              answered++;
              load(client);
            });
  }

  private void load(ByzantineReplica replica) {
    var _ = replica.append(Value.EMPTY).thenRun(() -> load(replica));
  }

  private void every(int delays, Runnable step) {
    step.run();
    scene.world.process(1).clock().after(delays * Clock.DELAY_NANOS, () -> every(delays, step));
  }

  /** Runs for a number of timeouts, and returns how many commands of the client were answered. */
  private int pass(int timeouts) {
    int before = answered;
    for (int i = 0; i < timeouts; i++) {
      scene.pass(TIMEOUT);
    }
    return answered - before;
  }

  private Core replica(int number) {
    return scene.replicas.get(number - 1).core;
  }

  private long epoch() {
    return replica(3).status.epoch();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void theLogRegainsItsSpeedUnderTheLiar(int replicas) {
    start(log(replicas), (from, index) -> 0);
    load(scene.client(1, 1));
    pass(1);
    int correct = pass(2);

    ByzantineLog log = log(replicas);
    SimWorld world = SimWorld.of(replicas + 1, 3).build();
    world.defineEverywhere(log.region());
    for (int p = 1; p <= replicas; p++) {
      ProcessContext member = ClientLinks.member(world.process(p), replicas);
      ClientLinks.serve(
          world.process(p),
          p == 1
              ? Liar.SLOW.start(log, member, Journal::new)
              : log.join(member, new Journal())::answer);
    }
    ProcessContext client = world.process(replicas + 1);
    load(new ByzantineClient(log, 1, client.signer(), 1, client.clock(), new ClientLinks(client)));
    world.run(() -> world.delays() >= 5 * TIMEOUT, 1_000_000);
    answered = 0;
    world.run(() -> world.delays() >= 7 * TIMEOUT, 1_000_000);

    assertThat(answered).isGreaterThanOrEqualTo(correct - 1);
    assertThat(world.epoch(1, log.region())).isBetween(2L, 3L);
  }

  @Test
  void theCommandsOfOneFollowerAreEnough() {
    leaveItToTheFollowers();
    start(LOG, (from, index) -> from == 1 ? TIMEOUT / 4 : 0);
    load(scene.replicas.get(1));
    pass(8);
    assertThat(epoch()).isEqualTo(2);
  }

  @Test
  void manyFastEntriesDoNotHideSlowOnes() {
    leaveItToTheFollowers();
    start(LOG, (from, index) -> from == 1 && index % 4 == 0 ? TIMEOUT / 4 : 0);
    load(scene.client(1, 1));
    pass(12);
    assertThat(epoch()).isEqualTo(2);
  }

  @Test
  void occasionalPausesCostNoVote() {
    leaveItToTheFollowers();
    start(LOG, (from, index) -> index % 150 == 0 ? 3 * TIMEOUT / 4 : 0);
    load(scene.client(1, 1));
    pass(15);
    assertNoVote();
  }

  @Test
  void aSlowNetworkCostsNoVote() {
    Latency slow = Latency.uniform(10 * Clock.DELAY_NANOS, 15 * Clock.DELAY_NANOS);
    start(LOG, SimWorld.of(5, 3).latency(slow), (from, index) -> 0);
    load(scene.client(1, 1));
    assertThat(pass(30)).isPositive();
    assertNoVote();
  }

  @Test
  void requestsThatTheLeaderDoesNotGetCostNoVote() {
    start(LOG, (from, index) -> 0);
    long[] number = {0};
    every(
        10,
        () -> {
          Value request = scene.signed(2, 1, ++number[0], "hidden");
          var unused = scene.ask(2, request);
          unused = scene.ask(3, request);
        });
    pass(20);
    assertThat(scene.journals.get(2).applied).hasSizeGreaterThan(700);
    assertNoVote();
  }

  private void assertNoVote() {
    assertThat(scene.replicas).allMatch(replica -> replica.core.votes.own() == 1);
  }

  /** Replica 1 also votes against every leader, so one vote of a correct replica ends an epoch. */
  @Test
  void changesEndIfAllLeadersAreSlow() {
    start(LOG, (from, index) -> TIMEOUT / 4);
    load(scene.client(1, 1));
    every(TIMEOUT / 4, () -> replica(1).votes.leave());
    pass(120);
    long settled = epoch();
    assertThat(settled).isBetween(2L, 1 + 2 * 3L * LeaderSpeed.DOUBLINGS_MAX);
    assertThat(pass(120)).isPositive();
    assertThat(epoch()).isEqualTo(settled);
  }

  @Search
  @Test
  void followersGetStrictAgainAfterAnOverload() {
    int[] delays = {TIMEOUT / 8};
    start(LOG, (from, index) -> delays[0]);
    ByzantineClient client = scene.client(1, 1);
    every(TIMEOUT / 10, () -> client.append(Value.EMPTY));
    pass(60);
    long settled = epoch();
    Core follower = replica(1 + replica(3).status.leader() % 3);
    int doublings = follower.speed.doublings();
    assertThat(doublings).isPositive();

    delays[0] = 0;
    pass(500);
    assertThat(follower.speed.doublings()).isLessThan(doublings);
    assertThat(epoch()).isEqualTo(settled);
  }

  /** All leaders are slow while the client sends much. Afterwards only replica 1 is. */
  @Test
  void aLongerDelayHoldsOnlyUnderItsLoadAndShows() {
    leaveItToTheFollowers();
    boolean[] overloaded = {true};
    start(LOG, (from, index) -> overloaded[0] || from == 1 ? TIMEOUT / 12 : 0);
    ByzantineClient client = scene.client(1, 1);
    every(TIMEOUT / 10, () -> client.append(Value.of(new byte[overloaded[0] ? 2_000 : 0])));
    pass(60);
    long settled = epoch();
    pass(20);
    assertThat(epoch()).isEqualTo(settled);
    var relaxed = scene.replicas.get(replica(3).status.leader() % 3).asLog().summary();
    pass(2);
    assertThat(relaxed.join().detail()).contains("all leaders were slow under this load");

    scene.replicas.forEach(each -> each.core.votes.chosen(settled + 3 - (settled + 2) % 3));
    pass(4);
    assertThat(replica(3).status.leader()).isOne();
    overloaded[0] = false;
    pass(10);
    assertThat(replica(3).status.leader()).isNotEqualTo(1);
    assertThat(scene.replicas).allMatch(each -> each.core.speed.relaxation().isEmpty());
  }

  /**
   * Each correct leader's epoch ends at once, as a memory that restarts again and again ends it.
   */
  @Test
  void epochsThatEndEarlyRelaxNothing() {
    leaveItToTheFollowers();
    start(LOG, (from, index) -> from == 1 ? TIMEOUT / 4 : 0);
    load(scene.client(1, 1));
    every(
        TIMEOUT,
        () -> {
          if (replica(3).status.leader() > 1) {
            long next = epoch() + 1;
            scene.replicas.forEach(each -> each.core.votes.chosen(next));
          }
        });
    pass(60);
    assertThat(epoch()).isGreaterThan(20);
    assertThat(scene.replicas).allMatch(each -> each.core.speed.doublings() == 0);
  }
}
