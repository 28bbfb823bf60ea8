package org.remora.memory.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.Memory;

class IncarnationFileTest {
  @TempDir Path directory;

  @Test
  void aLaterIncarnationIsReportedByASmallNumber() throws Exception {
    Path file = directory.resolve("reported");
    assertThat(IncarnationFile.reported(file, 1, -5)).isEqualTo(-5);
    for (long later : new long[] {-1, Long.MIN_VALUE, Long.MAX_VALUE, Memory.RESTARTED_MAX - 1}) {
      assertThat(IncarnationFile.reported(file, 1, later))
          .isBetween(2L, Memory.RESTARTED_MAX)
          .isEqualTo(IncarnationFile.reported(file, 1, later));
    }
    assertThat(IncarnationFile.reported(file, 1, -5)).isEqualTo(-5);
  }

  @Test
  void aRecordThatHasLostItsEndReportsARestart() throws IOException {
    Path file = directory.resolve("first");
    IncarnationFile.reported(file, 1, -5);
    String whole = Files.readString(file);
    for (int kept = 1; kept < whole.length() - 1; kept++) {
      for (int zeros : new int[] {0, whole.length() - kept}) {
        Files.writeString(file, whole.substring(0, kept) + "\0".repeat(zeros));
        assertThat(IncarnationFile.reported(file, 1, -5)).isEqualTo(IncarnationFile.restarted(-5));
      }
    }
  }

  @Test
  void onlyTheFirstIncarnationMayStart() throws IOException {
    Path file = directory.resolve("first");
    IncarnationFile.check(file, 2, -5);
    assertThatIOException()
        .isThrownBy(() -> IncarnationFile.check(file, 2, 7))
        .withMessageStartingWith("memory 2 has lost its contents");
    IncarnationFile.check(file, 2, -5);
    assertThat(file).hasContent("remora incarnation 1 fffffffffffffffb");
  }

  /** A host that crashed while it made the file has served nobody. */
  @Test
  void anEmptyFileRecordsNothing() throws IOException {
    Path file = Files.createFile(directory.resolve("first"));
    IncarnationFile.check(file, 1, 7);
    assertThat(file).hasContent("remora incarnation 1 7");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a secret | is not an incarnation file (the record of a memory's first start):"
            + " check the path; for a new memory, use an unused path or an empty file",
        "remora incarnation 2 7 | has format 2; this release knows format 1"
      })
  void anotherFileIsRefusedAndStaysUnchanged(String text, String reason) throws IOException {
    Path file = Files.writeString(directory.resolve("other"), text);
    assertThatIOException()
        .isThrownBy(() -> IncarnationFile.check(file, 1, 7))
        .withMessageEndingWith(reason);
    assertThat(file).hasContent(text);
  }

  @Test
  void aMissingDirectoryIsNamed() {
    assertThatIOException()
        .isThrownBy(() -> IncarnationFile.check(directory.resolve("nowhere/first"), 1, 7))
        .withMessageEndingWith("does not exist");
  }
}
