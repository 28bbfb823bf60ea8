package org.remora.tests.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Reads the sources of all tests, also those that only other tiers build. They may have no chance
 * without a seed, no second attempt, and no test that Surefire would overlook.
 */
class TestRulesTest {
  /** Lower it when a sleep goes. */
  private static final int SLEEPS_MAX = 50;

  private static final String CLOCK = "(?:nanoTime|currentTimeMillis|\\.now|\\.millis)\\(\\)";

  /** Keys and secrets are no choices, so {@code SecureRandom} may fill an array. */
  private static final Pattern UNSEEDED =
      Pattern.compile(
          String.join(
              "|",
              "new\\s+(?:java\\.util\\.)?(?:Splittable)?Random\\(\\s*\\)",
              "SecureRandom\\(\\)\\s*\\.next(?!Bytes)",
              "ThreadLocalRandom|Math(?:\\.|::)random|randomUUID\\(|RandomGenerator\\.(?:of|getDefault)",
              "shuffle\\(\\w+\\)",
              "(?:[sS]eed\\w*|SEED\\w*)\\s*[=(][^;{]*" + CLOCK,
              "Random\\([^;{]*" + CLOCK));

  private static final Pattern SECOND_ATTEMPT =
      Pattern.compile("rerunFailingTests|--reruns|RetryingTest|RANDOM_SEED");

  private static final Pattern HAS_TESTS =
      Pattern.compile("(?m)^\\s*@(?:Test|ParameterizedTest|Property|TrialTest)\\b");

  /** Files that show mistakes on purpose. */
  private static final Pattern EXAMPLES =
      Pattern.compile(".*/(?:TestRulesTest|violation/Impure)\\.java");

  private static final String TEST_SOURCES = ".*(?:/src/test/java|/tests/src/main)/.*\\.java";

  @Test
  void noTestHasChanceWithoutASeed() throws IOException {
    assertThat(findings(TEST_SOURCES, UNSEEDED)).as("use Seeds.SEED").isEmpty();
  }

  /** The remaining sleeps give a fault its length, pace a load, or show that nothing happens. */
  @Test
  void sleepsStayFew() throws IOException {
    // TestMachine.settle pauses on real backends, so its calls count.
    Pattern sleep =
        Pattern.compile(
            "\\b(?:sleep|sleepUninterruptibly|parkNanos|parkUntil)\\(|test\\.settle\\(\\)");
    assertThat(findings(TEST_SOURCES + "|.*/tests/support/.*\\.java", sleep))
        .as("sleeps; wait for a condition with Await")
        .hasSizeLessThanOrEqualTo(SLEEPS_MAX);
  }

  @Test
  void noFailedTestIsRunAgain() throws IOException {
    String builds = ".*/(?:pom\\.xml|\\.ci/.*|\\.mvn/.*|tests/(?:soft-roce|zookeeper)/[^/]*)";
    assertThat(findings(builds + "|" + TEST_SOURCES, SECOND_ATTEMPT)).isEmpty();
  }

  /**
   * Surefire finds only classes whose names end in "Test". Such a class may extend or run others.
   */
  @Test
  void everyClassWithTestsIsFound() throws IOException {
    StringBuilder found = new StringBuilder();
    for (Path file : files(".*/src/test/java/.*Test\\.java")) {
      found.append(Files.readString(file));
    }
    for (Path file : files(".*/src/test/java/.*(?<!Test)\\.java")) {
      String name = file.getFileName().toString().replace(".java", "");
      if (HAS_TESTS.matcher(Files.readString(file)).find()) {
        assertThat(found.indexOf(name)).as("a test that uses %s", file).isNotNegative();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "new Random().nextLong();",
        "var random = new java.util.SplittableRandom();",
        "new SecureRandom().nextLong();",
        "ThreadLocalRandom.current();",
        "Collections.shuffle(list);",
        "long seed = System.nanoTime();",
        "long SEED =\n Long.getLong(\"seed\", System.currentTimeMillis());",
        "world.seed(Instant.now().toEpochMilli());",
        "new Random(System.nanoTime());"
      })
  void chanceWithoutASeedIsFound(String source) {
    assertThat(source).containsPattern(UNSEEDED);
  }

  private static List<String> findings(String paths, Pattern mistake) throws IOException {
    List<String> findings = new ArrayList<>();
    for (Path file : files(paths)) {
      mistake
          .matcher(Files.readString(file))
          .results()
          .forEach(found -> findings.add(file + ": " + found.group()));
    }
    return findings;
  }

  /** The files of the repository whose paths match, without those that a build writes. */
  static List<Path> files(String paths) throws IOException {
    Pattern wanted = Pattern.compile(paths);
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        Path.of(".."),
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            boolean generated = folder.endsWith("target") || folder.endsWith(".git");
            return generated ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            String path = file.toString().replace('\\', '/');
            if (wanted.matcher(path).matches() && !EXAMPLES.matcher(path).matches()) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    assertThat(files).as("files that match %s", paths).hasSizeGreaterThan(50);
    return files;
  }
}
