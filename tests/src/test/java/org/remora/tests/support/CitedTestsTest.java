package org.remora.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * {@code .ci/run} runs each test class that the table of guarantees cites, at least in part. This
 * test reads the sources, because it cannot load the tests of other modules.
 */
class CitedTestsTest {
  private static final List<String> ALSO_REQUIRED = List.of("ExcusesTest");

  private static final String SOURCES = ".*/src/.*\\.java";

  private static final Pattern LONG_FORM =
      Pattern.compile("@(?:Slow|Nightly|Exhaustive|Disabled)\\b");

  /** The annotations of a class, its name, and its superclass. */
  private static final Pattern CLASS =
      Pattern.compile("(?m)((?:^@.*\n)*)^(?:\\w+ )*class (\\w+)(?:\\s+extends (\\w+))?");

  /** The annotations of a method, and its name. */
  private static final Pattern METHOD =
      Pattern.compile("(?m)((?:^  [@ })].*\n)+)^  (?:\\w+ )*void (\\w+)\\(");

  private static final Pattern TEST = Pattern.compile("@(?:Test|ParameterizedTest|Property)\\b");

  @Test
  void ciRunsEveryCitedTest() throws IOException {
    assertThat(Files.readString(Path.of("../.ci/run")))
        .containsPattern("(?m)^parts=\\(default .*search integration .*soft-roce");
    List<Path> sources = TestRulesTest.files(SOURCES);
    for (String name : Stream.concat(cited().stream(), ALSO_REQUIRED.stream()).toList()) {
      assertThat(shortTests(sources, source(sources, name)))
          .as("the tests of %s that are neither @Slow nor @Nightly", name)
          .isNotEmpty();
    }
  }

  @Test
  void ciRunsEveryTestOfStoredData() throws IOException {
    assertThat(TestRulesTest.files(SOURCES))
        .filteredOn(file -> file.toString().matches(".*/tests/upgrade/\\w+Test[.]java"))
        .isNotEmpty()
        .allSatisfy(file -> assertThat(file).content().doesNotContainPattern(LONG_FORM));
  }

  private static List<String> cited() throws IOException {
    String page = Files.readString(Path.of("../docs/CONCEPTS.md"));
    Matcher table = Pattern.compile("\\| shown by \\|\n(?:\\|.*\n)+").matcher(page);
    assertThat(table.find()).as("CONCEPTS.md has the table of guarantees").isTrue();
    Matcher tests = Pattern.compile("\\w+Test\\b").matcher(table.group());
    List<String> cited = tests.results().map(MatchResult::group).distinct().toList();
    assertThat(cited).isNotEmpty();
    return cited;
  }

  /** The test methods of a class and its superclasses that {@code .ci/run} runs. */
  private static List<String> shortTests(List<Path> sources, Path file) throws IOException {
    String text = Files.readString(file);
    Matcher type = CLASS.matcher(text);
    assertThat(type.find()).as("%s has a class", file).isTrue();
    List<String> tests = new ArrayList<>();
    if (LONG_FORM.matcher(type.group(1)).find()) {
      return tests;
    }
    for (MatchResult method : METHOD.matcher(text).results().toList()) {
      if (TEST.matcher(method.group(1)).find() && !LONG_FORM.matcher(method.group(1)).find()) {
        tests.add(method.group(2));
      }
    }
    if (type.group(3) != null) {
      tests.addAll(shortTests(sources, source(sources, type.group(3))));
    }
    return tests;
  }

  private static Path source(List<Path> sources, String name) {
    List<Path> found = sources.stream().filter(file -> file.endsWith(name + ".java")).toList();
    assertThat(found).as("the source of %s", name).hasSize(1);
    return found.get(0);
  }
}
