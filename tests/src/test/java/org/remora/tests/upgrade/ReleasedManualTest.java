package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.upgrade.GroupDirectory.remora;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;

/**
 * The programs and commands that the last release's manual and examples show still work. {@code
 * AsPrintedTest} runs its README and its tutorial.
 */
@Integration
class ReleasedManualTest {
  @TempDir private Path directory;

  /** The others need Curator, MicroRaft and Spring Boot. */
  @ParameterizedTest
  @ValueSource(strings = {"bank", "database", "own-algorithm", "replicated-map"})
  void anExampleCompilesWithItsTests(String example) throws Exception {
    Records.compile(Records.manual().resolve("examples").resolve(example), directory);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ALGORITHMS.md", "DECISIONS.md", "log/outbox.md"})
  void theProgramOfAPageCompiles(String page) throws Exception {
    List<MatchResult> programs = find("(?s)```java\n([^`]*?public class (\\w+).*?)```", page);
    assertThat(programs).isNotEmpty();
    for (MatchResult program : programs) {
      // The changelog has this step.
      String upgraded = program.group(1).replaceAll("\\.allowWhenFull\\(.*?\\)", "");
      Files.writeString(directory.resolve(program.group(2) + ".java"), upgraded);
    }
    Records.compile(directory, directory);
  }

  @Test
  void theFragmentsOfAllPagesCompile() throws Exception {
    Records.compile(Records.path("fragments"), directory);
  }

  @Test
  void everyCommandHasItsOptions() throws Exception {
    List<MatchResult> commands =
        find("(?ms)^#+ remora ([^\n]+)\n.*?^```\n(.*?)^```", "reference/commands.md");
    assertThat(commands).hasSizeGreaterThan(60);
    Pattern option = Pattern.compile("--[a-z][a-z0-9-]*");
    for (MatchResult command : commands) {
      String help = remora((command.group(1) + " --help").split(" ", -1));
      List<String> missing = new ArrayList<>(all(option, command.group(2)).toList());
      missing.removeAll(all(option, help).toList());
      assertThat(missing).as("the options that remora %s lacks", command.group(1)).isEmpty();
    }
  }

  private static Stream<String> all(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(MatchResult::group);
  }

  private static List<MatchResult> find(String pattern, String page) throws IOException {
    String text = Files.readString(Records.manual().resolve("docs").resolve(page));
    return Pattern.compile(pattern).matcher(text).results().toList();
  }
}
