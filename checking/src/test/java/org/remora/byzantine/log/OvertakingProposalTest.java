package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;

/**
 * A proposal overtakes the previous one, at an active that holds the previous entry already. That
 * happens if the leader proposed the same entry in an earlier epoch.
 */
class OvertakingProposalTest {
  /** The first proposal arrives together with the second one, or much later. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theActiveSignsAndAccusesNobody(boolean together) {
    List<Message> held = new ArrayList<>();
    Scene scene =
        new Scene(
            ByzantineLog.of(0, 5),
            (from, to, message, send) -> {
              if (message.kind() == Kind.PROPOSE && to == 3) {
                held.add(message);
                return null;
              }
              return message;
            });
    scene.pass(30);
    for (String command : List.of("first", "second")) {
      var _ = scene.append(1, command);
      scene.pass(5);
    }
    Core active = scene.replica(3).core;
    active.history.extend(active.history.decided(), held.get(0).body());
    active
        .context
        .process()
        .execute(() -> {
          active.epoch().received(1, held.get(1));
          if (together) {
            active.epoch().received(1, held.get(0));
          }
        });
    scene.pass(10);

    assertThat(active.peers.findings()).isEmpty();
    assertThat(active.history.decided().index).isEqualTo(2);
  }
}
