package org.remora.memory.files;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;

/** On macOS a command prints the boot id. */
@Integration
final class BootIdTest {
  private static Value printedBy(String... command) {
    return BootId.of(() -> BootId.output(command));
  }

  @Test
  void theSameOutputIsTheSameBoot() {
    assertThat(printedBy("echo", "a"))
        .isEqualTo(printedBy("echo", "a"))
        .isNotEqualTo(printedBy("echo", "b"));
  }

  @Test
  void anUnknownBootEqualsNoOther() {
    assertThat(printedBy("false")).isNotEqualTo(printedBy("false"));
    assertThat(printedBy("/no/such/command")).isNotEqualTo(printedBy("/no/such/command"));
  }
}
