package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/** Tests the text that a replica logs when it ignores a message. */
class FormatTest {
  @Test
  void anUnknownMessageIsNamed() {
    assertThatThrownBy(() -> LogMessage.decode(Value.of(new byte[] {99, 0})))
        .isInstanceOf(MalformedValueException.class)
        .hasMessage("a message of unknown kind 99");
  }
}
