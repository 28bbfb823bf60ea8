package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Value;

/** An active that stops in good order costs no timeout, and no other replica can end an epoch. */
class ResignationTest {
  private static Scene scene(ByzantineLogRules rules) {
    Scene scene = new Scene(new Delays.Script() {}, rules);
    scene.pass(50);
    return scene;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void theOthersGoOnWithinAThirdOfTheTimeout(int active) {
    Scene scene = scene(ByzantineLogRules.KEPT);
    var _ = scene.replica(active).asLog().close();
    var answer = scene.append(3, "next");
    scene.pass(33);
    assertThat(answer).isCompleted();
  }

  private static long epochAfterNote(ByzantineLogRules rules, int from, long epoch) {
    Scene scene = scene(rules);
    scene.replica(from).core.peers.broadcast(Message.of(Kind.RESIGNS, epoch, Value.EMPTY));
    scene.pass(50);
    return scene.replica(2).core.status.epoch();
  }

  @Test
  void aPassiveCannotEndTheEpoch() {
    ByzantineLogRules mutation = ByzantineLogRules.without(Rule.LETS_ONLY_ACTIVES_RESIGN);
    assertThat(epochAfterNote(ByzantineLogRules.KEPT, 3, 1)).isEqualTo(1);
    assertThat(epochAfterNote(mutation, 3, 1)).isGreaterThan(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 3, Long.MAX_VALUE})
  void aNoteOfAnotherEpochIsIgnored(long epoch) {
    assertThat(epochAfterNote(ByzantineLogRules.KEPT, 1, epoch)).isEqualTo(1);
  }
}
