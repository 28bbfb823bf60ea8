package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Roster;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Value;

/**
 * Tests that an oversized message is rejected on arrival. It must not be queued until its epoch
 * begins or its history is known.
 */
class LongMessagesTest {
  private static final Value UNKNOWN = Value.of(new byte[History.HASH_BYTES]);
  private static final Value LONG_BODY = Value.of(new byte[Scene.LOG.entryBytes() + 1]);
  private static final Value LONG_SIGNATURE = Value.of(new byte[Roster.SIGNED_BYTES_MAX + 1]);

  static Stream<Message> tooLong() {
    return Stream.of(
        new Message(Kind.PROPOSE, 1, 2, UNKNOWN, LONG_BODY, Value.EMPTY),
        new Message(Kind.PROPOSE, 9, 2, UNKNOWN, LONG_BODY, Value.EMPTY),
        new Message(Kind.INPUT, 9, 0, UNKNOWN, LONG_BODY, Value.EMPTY),
        new Message(Kind.START, 9, 0, UNKNOWN, LONG_BODY, Value.EMPTY),
        new Message(Kind.SIGNED, 9, 0, UNKNOWN, Value.of("body"), Value.EMPTY),
        new Message(Kind.SIGNED, 1, 1, UNKNOWN, Value.EMPTY, LONG_SIGNATURE));
  }

  @ParameterizedTest
  @MethodSource("tooLong")
  void itsSenderIsFoundOut(Message message) {
    Scene scene = new Scene(Scene.LOG, (from, to, sent, send) -> sent);
    scene.pass(20);
    scene.world.process(1).links(1, Message::notation).send(2, message.encode());
    scene.pass(2);
    assertThat(scene.replica(2).core.peers.findings())
        .extracting(Finding::process, Finding::guilt)
        .containsExactly(tuple(1, Finding.Guilt.MALFORMED_MESSAGE));
  }
}
