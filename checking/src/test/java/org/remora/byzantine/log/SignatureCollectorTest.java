package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Value;

/** The signatures that a process keeps do not grow with the log. */
class SignatureCollectorTest {
  private static final int ENTRIES = 100;
  private static final int INDEXES_MAX = 4 * Scene.LOG.ring() + 1;

  /** Appends entries in epoch 1. Process 3 is passive there. */
  private static Scene run(MessageInterceptor.Script script) {
    Scene scene = new Scene(Scene.LOG, script);
    for (int i = 1; i <= ENTRIES; i++) {
      var answer = scene.append(1, "command" + i);
      scene.run(answer::isDone, 20_000);
    }
    scene.pass(10);
    assertThat(scene.replica(3).core.history.decided().index).isEqualTo(ENTRIES);
    return scene;
  }

  @Test
  void aPassiveProcessForgetsThoseOfOldEntries() {
    Scene scene = run((from, to, message, send) -> message);
    assertThat(scene.replica(3).core.status.epoch()).isEqualTo(1);
    assertThat(scene.replica(3).core.epoch().signatures.size()).isBetween(1, INDEXES_MAX);
  }

  /** Process 3 is an active of epoch 2, and lies: it signs all indexes but not the beginning. */
  @Test
  void aLeaderIgnoresThoseOfOldEntriesBeforeTheEpochHasBegun() {
    Scene scene =
        run((from, to, message, send) ->
            message.kind() == Kind.START && message.epoch() == 2 ? null : message);
    scene.endEpoch();
    scene.pass(20);
    Core leader = scene.replica(2).core;
    assertThat(leader.status.epoch()).isEqualTo(2);
    assertThat(leader.status.hasBegun()).isFalse();
    for (int i = 0; i <= 2 * ENTRIES; i++) {
      LogHead head = new LogHead(2, i, leader.history.identity());
      scene
          .replica(3)
          .core
          .peers
          .send(2, Message.about(Kind.SIGNED, head, Value.EMPTY, Value.EMPTY));
    }
    scene.pass(2);
    assertThat(leader.epoch().signatures.size()).isBetween(1, INDEXES_MAX);
  }
}
