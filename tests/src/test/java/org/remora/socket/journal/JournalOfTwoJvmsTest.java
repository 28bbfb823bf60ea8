package org.remora.socket.journal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.socket.Durability;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;

/**
 * A JVM copies the journal that its host uses, and so closes a descriptor of that file. Another JVM
 * must not be able to open the journal then.
 */
@Integration
final class JournalOfTwoJvmsTest {
  private static final String OPENED = "opened";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCopiedJournalIsOpenedByOneJvmOnlyIfTheLockIsBesideIt(boolean locksBeside) throws Exception {
    Path file = directory.resolve("journal");
    JournalRules rules =
        new JournalRules() {
          @Override
          boolean locksBeside() {
            return locksBeside;
          }
        };
    Journal journal = open(file, rules);
    Files.copy(file, directory.resolve("copy"));
    Process other =
        Processes.start(
            new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx64m",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                JournalOfTwoJvmsTest.class.getName(),
                file.toString()));
    String said = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    other.waitFor();
    journal.close();
    if (locksBeside) {
      assertThat(said).contains("is in use by another memory host");
    } else {
      assertThat(said).contains(OPENED);
    }
  }

  /** The other JVM. */
  public static void main(String[] arguments) {
    try {
      open(Path.of(arguments[0]), JournalRules.KEPT).close();
      System.out.println(OPENED);
    } catch (IOException refused) {
      System.out.println(refused.getMessage());
    }
  }

  private static Journal open(Path file, JournalRules rules) throws IOException {
    return Journal.open(
        new Durability(file, Durability.Policy.NONE),
        1,
        (type, region, register, value) -> {},
        copy -> {},
        rules);
  }
}
