package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/** Tests the text that a replica logs when it ignores a message from a newer release. */
class FormatTest {
  @ParameterizedTest
  @CsvSource({
    "33, a message in format 2; this release knows format 1",
    "31, 'a message of unknown kind 31; it was probably written by a newer release'"
  })
  void aNewerMessageIsNamed(int firstByte, String named) {
    assertThatThrownBy(() -> LogMessage.decode(Value.of(new byte[] {(byte) firstByte, 0})))
        .isInstanceOf(MalformedValueException.class)
        .hasMessage(named);
  }
}
