package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntBinaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.checking.liars.SkippedWrites;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Tests that actives that do not lead cannot keep the log slow. The f liars delay their signatures,
 * write no marks, report no decisions, and answer no client.
 */
class SlowActiveTest {
  /** In delays. */
  private static final int TIMEOUT = 640;

  /** A command takes 5 delays without liars, and 7 if its certificate is passed on. */
  private static final double DELAYS_MAX = 10;

  /** Twice the allowed delay of 8 round trips: below that, a liar is not replaced. */
  private static final double TOLERATED = 32;

  private int answered;

  /** The mean delays of a command, once the replicas have had time to react. */
  private double delays(int replicas, ByzantineLogRules rules, IntBinaryOperator lateTowards) {
    ByzantineLog log =
        ByzantineLog.of(0, replicas)
            .withClients(1)
            .withRing(16)
            .withPatienceNanos(TIMEOUT * Clock.DELAY_NANOS);
    int faults = log.faults();
    // Replica 2 is active in the first epoch; with five replicas, replica 4 is not.
    ClientScene scene =
        new ClientScene(
            log,
            SimWorld.of(replicas + 1, 3),
            rules,
            (replica, answer) -> lies(replica, faults) ? Value.EMPTY : answer,
            process -> lies(process.self(), faults) ? slow(process, lateTowards) : process,
            null);
    load(scene.client(1, 1));
    for (int i = 0; i < 12 * faults * faults; i++) {
      scene.pass(TIMEOUT);
    }
    answered = 0;
    for (int i = 0; i < 8; i++) {
      scene.pass(TIMEOUT);
    }
    return 8.0 * TIMEOUT / answered;
  }

  private static boolean lies(int replica, int faults) {
    return replica % 2 == 0 && replica <= 2 * faults;
  }

  private static ProcessContext slow(ProcessContext process, IntBinaryOperator lateTowards) {
    ProcessContext unmarked =
        new Delays(
            new SkippedWrites(process, memory -> true),
            new Delays.Script() {
              @Override
              public boolean delaysWish(int memory, long epoch) {
                return epoch > 1;
              }
            });
    return new MessageInterceptor(
        unmarked,
        (from, to, message, send) ->
            switch (message.kind()) {
              case WISH, DECIDED, CERTIFIED, LATE -> null;
              case SIGNED -> {
                process.clock().after(lateTowards.applyAsInt(from, to) * Clock.DELAY_NANOS, send);
                yield null;
              }
              default -> message;
            });
  }

  private void load(ByzantineClient client) {
    var _ =
        client
            .append(Value.EMPTY)
            .thenRun(() -> {
              answered++;
              load(client);
            });
  }

  @Search
  @ParameterizedTest(name = "{0} delays late at the leader, {1} at the third replica")
  @CsvSource({"0, 0", "0, 300", "155, 155", "580, 580", "300, 0"})
  @Slow
  void theLogRegainsItsSpeed(int atLeader, int atThird) {
    assertThat(delays(3, ByzantineLogRules.KEPT, (from, to) -> to == 1 ? atLeader : atThird))
        .isLessThan(DELAYS_MAX);
  }

  @Search
  @Test
  void theLeaderAndTheThirdReplicaEndTheEpoch() {
    assertThat(delays(3, ByzantineLogRules.KEPT, (from, to) -> 130)).isLessThan(DELAYS_MAX);
  }

  /** The leader has an entry that the other active does not sign. That one forges certificates. */
  @Search
  @Test
  void forgedCertificatesDecideNothingAndCostOneCheck() {
    Scene scene =
        new Scene(
            Scene.LOG,
            (from, to, message, send) ->
                from == 1 && to == 2 && message.kind() == Kind.PROPOSE ? null : message);
    scene.pass(20);
    var _ = scene.append(1, "unsigned");
    scene.pass(5);
    Value head = new LogHead(1, 1, scene.decided(1, 1)).encode();
    long before = scene.world.costs().verifications();
    for (int i = 0; i < 20; i++) {
      Value forged = Value.ofWord(i);
      Certificate certificate = new Certificate(head, new TreeMap<>(Map.of(1, forged, 2, forged)));
      scene.replica(2).core.peers.send(3, Message.of(Kind.CERTIFIED, 1, certificate.encode()));
    }
    scene.pass(5);
    assertThat(scene.journals.get(2).applied).isEmpty();
    assertThat(scene.world.costs().verifications() - before).isOne();
    assertThat(scene.replica(3).core.peers.findings())
        .extracting(Finding::process)
        .containsExactly(2);
  }

  @Test
  void withoutCertificatesFromTheLeaderItDoesNot() {
    assertThat(delays(3, BrokenRule.KEEP_CERTIFICATES.rules(), (from, to) -> to == 1 ? 0 : 300))
        .isGreaterThan(100);
  }

  @Test
  void withoutTheLeadersVoteItDoesNot() {
    assertThat(delays(3, BrokenRule.TRUST_THE_ACTIVES.rules(), (from, to) -> 130))
        .isGreaterThan(100);
  }

  @Search
  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"3, 6", "5, 1"})
  @Slow
  void noChoiceOfDelaysKeepsItSlow(int replicas, int runs) {
    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int[] late =
          random.ints(64, -TIMEOUT / 2, TIMEOUT * 9 / 10).map(n -> Math.max(0, n)).toArray();
      assertThat(delays(replicas, ByzantineLogRules.KEPT, (from, to) -> late[8 * from + to]))
          .as("seed %d", seed)
          .isLessThan(TOLERATED + DELAYS_MAX);
    }
  }
}
