package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.adversary.Liar;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Tests that a request that reaches one correct replica is ordered. */
class CensorshipTest {
  /** Whether a request at one replica is answered, although the first leader ignores it. */
  private static boolean isAnswered(int replicas, int asked, ByzantineLogRules rules) {
    ByzantineLog log =
        ByzantineLog.of(0, replicas).withClients(1).withPatienceNanos(Scene.LOG.patienceNanos());
    ClientScene scene =
        new ClientScene(log, SimWorld.of(replicas + 1, 3), rules, ClientScene.HONEST);
    for (int p = 1; p <= replicas; p++) {
      scene.replicas.get(0).core.requests.ignore(p);
    }
    scene.pass(30);
    CompletableFuture<Value> answer = scene.ask(asked, scene.signed(1, 1, 1, "unwelcome"));
    scene.pass(300);
    return answer.isDone();
  }

  @ParameterizedTest(name = "{0} replicas, asked at {1}")
  @CsvSource({"3, 2", "3, 3", "5, 2", "5, 5"})
  void aCensorLosesItsEpoch(int replicas, int asked) {
    assertThat(isAnswered(replicas, asked, ByzantineLogRules.KEPT)).isTrue();
  }

  @Test
  void unlessLateRequestsGoToTheLeaderAlone() {
    assertThat(isAnswered(3, 3, BrokenRule.FORWARD_TO_THE_LEADER_ONLY.rules())).isFalse();
  }

  @Search
  @Test
  void theRandomRunsFindThat() {
    ByzantineLogRules broken = BrokenRule.FORWARD_TO_THE_LEADER_ONLY.rules();
    assertThat(
            ReplicasProgram.trial(3, broken, List.of(Liar.CENSORS_ONE_REQUEST))
                .eventsMax(30_000)
                .shrinkEventsMax(1)
                .find(1, Seeds.enoughFor(100)))
        .get()
        .asString()
        .contains("liveness");
  }
}
