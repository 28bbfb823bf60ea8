package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;

/** Tests that the requests and reads of others take bounded room at a replica. */
class WaitingRequestsTest {
  private static final ByzantineLog LOG =
      Scene.LOG.withClients(2).withEntryBytes(1024).withCheckpointBytes(10 * 1024);

  /** The memories are down, so no read is answered. */
  @ParameterizedTest(name = "rule broken: {0}")
  @ValueSource(booleans = {false, true})
  void theReadsOfAClientWaitOnlyUpToItsQuota(boolean broken) {
    ByzantineLogRules rules =
        broken ? BrokenRule.KEEP_ALL_REQUESTS.rules() : ByzantineLogRules.KEPT;
    ClientScene scene = new ClientScene(LOG, SimWorld.of(5, 3), rules, ClientScene.HONEST);
    scene.pass(20);
    scene.world.crashMemory(1);
    scene.world.crashMemory(2);
    Operation question = new Operation(Operation.Kind.QUESTION, Value.of(new byte[800]));
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int session = 1; session <= 60; session++) {
      answers.add(scene.ask(2, scene.signed(1, session, 0, question)));
    }
    CompletableFuture<Value> other = scene.ask(2, scene.signed(2, 1, 0, question));
    scene.pass(10);
    long waiting = answers.stream().filter(answer -> !answer.isDone()).count();
    assertThat(800 * waiting <= LOG.config().waitingBytes() + 800).isEqualTo(!broken);
    assertThat(answers).allMatch(a -> !a.isDone() || a.join().equals(Reply.LATER.encode()));
    assertThat(other).isNotDone();
  }

  @Test
  void aBundleOfAMillionEmptyRequestsIsCutShort() {
    int[] parts = {0};
    Bundles.open(Value.of(new byte[12_000_000]), (number, content) -> parts[0]++);
    assertThat(parts[0]).isBetween(5_000, 6_000);
  }

  @Search
  @Test
  void theRandomRunsFindAReplicaWithoutQuotas() {
    Trial trial =
        ReplicasProgram.trial(
            3, BrokenRule.KEEP_ALL_REQUESTS.rules(), List.of(Liar.FLOODS_REQUESTS));
    assertThat(
            trial
                .worlds(trial.worlds().setting("large", 1, 1))
                .require(ReplicasProgram.SAFETY)
                .eventsMax(4_000)
                .find(1, 20))
        .get()
        .asString()
        .contains("quota");
  }

  @Test
  void aShortRequestDoesNotWaitForAnotherSendersBacklog() {
    ByzantineLog log = ByzantineLog.of(0, 3).withRing(4).withEntryBytes(1_024);
    Scene scene = new Scene(log, (from, to, message, send) -> message);
    scene.pass(20);
    for (int i = 0; i < 100; i++) {
      scene.append(1, "x".repeat(800) + i);
    }
    scene.run(scene.append(2, "short")::isDone, 100_000);
    assertThat(scene.journals.get(1).applied.indexOf("short")).isBetween(0, 2 * log.ring());
  }
}
