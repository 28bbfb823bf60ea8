package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;

/**
 * For each rule about disks, one execution in which all replicas are killed beside a liar. The log
 * survives it with the rule, and not without.
 */
class DiskRulesTest {
  private static final String STUCK = "the disk does not answer";

  private static void needs(BrokenRule rule, Predicate<ByzantineLogRules> survives) {
    assertThat(survives.test(ByzantineLogRules.KEPT)).as("with the rule").isTrue();
    assertThat(survives.test(rule.rules())).as("with %s", rule).isFalse();
  }

  private static DiskScene scene(ByzantineLogRules rules, long kill) {
    return new DiskScene(DiskScene.LOG, rules, DiskScene.kill(kill, 1, 2, 3));
  }

  @Test
  void anActiveMayBeTheOnlyCorrectSigner() {
    needs(
        BrokenRule.SIGN_BEFORE_KEPT,
        rules -> {
          DiskScene scene = scene(rules, 70);
          scene.mute.add(1); // The lying leader leaves its ring empty.
          scene.loss = (from, to, message) -> from == 1 && to == 3;
          scene.disks.get(2).trouble = STUCK;
          scene.append(2, "one");
          scene.awaitKill(70, 1);
          return scene.hasLostNothing();
        });
  }

  @Test
  void aLyingActiveCompletesTheCertificateOfTheLeader() {
    needs(
        BrokenRule.LEAD_BEFORE_KEPT,
        rules -> {
          DiskScene scene = scene(rules, 70);
          scene.disks.get(1).trouble = STUCK;
          scene.append(1, "one");
          scene.awaitKill(70, 2);
          return scene.hasLostNothing();
        });
  }

  @Test
  void theAdoptedTailIsNowhereElse() {
    needs(
        BrokenRule.BEGIN_BEFORE_KEPT,
        rules -> {
          DiskScene scene = scene(rules, 90);
          scene.loss = (from, to, message) -> from == 1;
          assertThat(scene.completes(1, "one")).as("decided by the leader alone").isTrue();
          scene.disks.get(2).trouble = STUCK;
          scene.disks.get(3).trouble = STUCK;
          scene.endEpoch();
          scene.awaitKill(90, 1);
          return scene.hasLostNothing();
        });
  }

  @Test
  void theRecordsAfterATransferNeedItsState() {
    needs(
        BrokenRule.SIGN_BEFORE_INSTALLED,
        rules -> {
          DiskScene scene = scene(rules, 1_000);
          scene.loss = (from, to, message) -> to == 3;
          for (int i = 0; i < 10; i++) {
            assertThat(scene.completes(1, "early " + i)).isTrue();
          }
          scene.pass(20);
          scene.loss = (from, to, message) -> to == 1;
          scene.endEpoch();
          assertThat(scene.completes(3, "signed after the transfer")).isTrue();
          assertThat(scene.completes(3, "and another")).isTrue();
          assertThat(scene.journals.get(3).restored).isPositive();
          scene.awaitKill(1_000, 2);
          return scene.hasLostNothing();
        });
  }

  /** The actives have the entries, too. So this asks only that the signer keep its own promise. */
  @Test
  void theSignerOfACheckpointCanMakeItsStateAgain() {
    needs(
        BrokenRule.CHECKPOINT_BEFORE_KEPT,
        rules -> {
          DiskScene scene = scene(rules, 90);
          scene.loss =
              (from, to, message) ->
                  from == 2 && (message.kind() == Kind.CHECKPOINT || message.kind() == Kind.STABLE);
          scene.disks.get(3).trouble = STUCK;
          assertThat(scene.completes(1, "one") && scene.completes(1, "two")).isTrue();
          scene.passUntil(85);
          long stableWithTheLiar = scene.replicas.get(1).core.checkpoints.index();
          scene.gone.add(2);
          scene.awaitKill(90, 1);
          return scene.journals.get(3).applied.size() >= stableWithTheLiar;
        });
  }

  @Test
  void aStateWithoutAProofConvincesNobody() {
    needs(
        BrokenRule.REPLACE_BY_UNSTABLE,
        rules -> {
          DiskScene scene = scene(rules, 90);
          scene.loss =
              (from, to, message) ->
                  to == 3 || message.kind() == Kind.CHECKPOINT || message.kind() == Kind.STABLE;
          scene.disks.get(2).wantsSnapshot = () -> true;
          assertThat(scene.completes(2, "one") && scene.completes(2, "two")).isTrue();
          scene.awaitKill(90, 1);
          return scene.hasLostNothing();
        });
  }

  @Test
  void aSnapshotKeepsTheCertifiedEntriesAfterIt() {
    needs(
        BrokenRule.DROP_SIGNED_TAIL,
        rules -> {
          DiskScene scene = scene(rules, 100);
          assertThat(scene.completes(2, "one") && scene.completes(2, "two")).isTrue();
          scene.passUntil(75);
          scene.loss = (from, to, message) -> to == 3;
          scene.mute.add(1); // So only the lying active decides the next entry.
          scene.disks.get(1).wantsSnapshot = () -> true;
          assertThat(scene.completes(2, "three")).isTrue();
          scene.awaitKill(100, 2);
          return scene.hasLostNothing();
        });
  }

  @Test
  void theNextEpochMayDropAStoredEntry() {
    needs(
        BrokenRule.APPLY_ALL_KEPT,
        rules -> {
          DiskScene scene = scene(rules, 95);
          scene.loss = (from, to, message) -> from == 1 || to == 1;
          scene.mute.add(1);
          scene.append(1, "dropped");
          scene.pass(5);
          scene.endEpoch();
          assertThat(scene.completes(2, "one")).isTrue();
          scene.awaitKill(95, 3);
          return scene.hasLostNothing();
        });
  }
}
