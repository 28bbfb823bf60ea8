package org.remora.tests;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** The page of explored worlds and broken rules shows what the tests assert. */
class CheckedPageTest {
  private static final Path TOP = Path.of("..");

  @Test
  void isUpToDate() throws IOException {
    assertThat(Files.readString(TOP.resolve(CheckedPage.PAGE)))
        .withFailMessage("%s is out of date. Run: %s", CheckedPage.PAGE, CheckedPage.COMMAND)
        .isEqualTo(CheckedPage.of(TOP));
  }
}
