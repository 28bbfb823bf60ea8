package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;

/** A liar ends an epoch at the memories, and no idle replica hears its wish. */
class HiddenWishTest {
  /** A client needs the answers of both correct replicas. */
  private static boolean bothCorrectReplicasDecide(ByzantineLogRules rules) {
    Scene scene =
        new Scene(
            Scene.LOG,
            new Delays.Script() {},
            (from, to, message, send) -> from == 1 && to == 3 ? null : message,
            rules);
    var _ = scene.append(2, "x");
    scene.run(() -> !scene.decided(2, 1).isBottom(), 10_000);
    for (int memory = 1; memory <= 3; memory++) {
      scene.world.process(1).memory(memory).wish(scene.log.region(), 2, (outcome, epoch) -> {});
    }
    scene.world.crashProcess(1);
    scene.replica(3).core.votes.leave();

    scene.passUntil(2_000);

    return scene.decided(3, 1).equals(scene.decided(2, 1));
  }

  @Test
  void anIdleReplicaFollowsTheOneThatWaits() {
    assertThat(bothCorrectReplicasDecide(ByzantineLogRules.KEPT)).isTrue();
    assertThat(bothCorrectReplicasDecide(BrokenRule.IGNORE_REPEATED_WISHES.rules())).isFalse();
  }
}
