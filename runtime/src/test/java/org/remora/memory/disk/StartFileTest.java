package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.EarlierRuns;

class StartFileTest {
  @TempDir Path directory;

  @Test
  void onlyTheFirstStartHasNoEarlierRun() throws IOException {
    Path file = directory.resolve("started");
    assertThat(StartFile.record(file)).isEqualTo(EarlierRuns.NONE);
    assertThat(StartFile.record(file)).isEqualTo(EarlierRuns.SOME);
  }

  @Test
  void anExistingFileStaysUnchanged() throws IOException {
    Path file = Files.writeString(directory.resolve("key"), "secret");
    assertThat(StartFile.record(file)).isEqualTo(EarlierRuns.SOME);
    assertThat(file).hasContent("secret");
  }

  @Test
  void aFailureNamesItsCause() {
    assertThatIOException()
        .isThrownBy(() -> StartFile.record(directory))
        .withMessageEndingWith("it is a directory");
    assertThatIOException()
        .isThrownBy(() -> StartFile.record(directory.resolve("nowhere/started")))
        .withMessageEndingWith("does not exist");
  }
}
