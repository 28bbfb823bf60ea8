package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.core.Invariants;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;

/** Tests that a broken invariant is reported. */
class InvariantsTest {
  @Test
  void aSceneFailsWhenAReplicaLosesItsDecisions() {
    Scene scene = new Scene(Scene.LOG, (from, to, message, send) -> message);
    scene.append(1, "command");
    scene.pass(50);
    History history = scene.replica(3).core.history;
    history.restart(0, history.identity());
    assertThatThrownBy(() -> scene.pass(1))
        .hasMessageContaining("replica 3 breaks the invariant \"the decided history only grows\"");
  }

  /**
   * No checkpoint becomes stable. If {@code unsigned}, no cosigner's signature of an entry arrives.
   */
  @ParameterizedTest
  @CsvSource({
    "FORGET_BEFORE_STABLE, false, only entries before the stable checkpoint are discarded",
    "SIGN_WITHOUT_LIMIT, false, at most entriesMax entries are signed after the stable checkpoint",
    "OVERWRITE_UNCOVERED, true, the leader overwrites only entries that its marks cover"
  })
  void aBrokenRuleBreaksItsInvariant(BrokenRule rule, boolean unsigned, String invariant) {
    assertThat(leadersViolation(ByzantineLogRules.KEPT, unsigned)).isNull();
    assertThat(leadersViolation(rule.rules(), unsigned)).contains(invariant);
  }

  private static @Nullable String leadersViolation(ByzantineLogRules rules, boolean unsigned) {
    MessageInterceptor.Script losses =
        (from, to, message, send) ->
            message.kind() == Kind.CHECKPOINT
                    || (unsigned && message.kind() == Kind.SIGNED && message.index() > 0)
                ? null
                : message;
    Scene scene =
        new Scene(Scene.PATIENT.withCheckpoints(3, 6), new Delays.Script() {}, losses, rules);
    Invariants leader = new Invariants(scene.replica(1).core);
    scene.pass(20);
    for (int i = 0; i < 8 && leader.check() == null; i++) {
      scene.append(1, "command" + i);
      scene.pass(5);
    }
    return leader.check();
  }
}
