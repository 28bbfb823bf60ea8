package org.remora.tests.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Removes each forced write of the main code in turn: the disk ignores every force that has that
 * line on its stack. A scenario of {@link DiskFaultsTest} must then fail. The lines come from the
 * sources, so a new force fails this test until a scenario needs it.
 *
 * <p>Four forces only spread the disk's work: those of snapshots, compactions, and a journal's new
 * room and reserve. Their scenarios count forces. A fifth one is left out: it forces a step of a
 * snapshot through a mapping, which the simulated disk lacks.
 */
@Search
@Slow
final class ForcedWritesTest {
  private static final int ROUNDS = 10;
  private static final Pattern FORCE =
      Pattern.compile(
          "(?<!void |long )\\bforce(?!Flush|Time)([A-Z]\\w*)?\\(|::force\\b|\\bDurableFiles(\\.|::)(?!ownerOnly|newDraft)[a-z]|(?<!disk)\\.sync\\(\\)|\"rw[sd]\"");
  private static final Pattern OPTION = Pattern.compile("\\bD?SYNC\\b");

  private record Run(DiskFaultsTest.Case of, int seed) {
    void ignoring(BooleanSupplier force) {
      Trial.run(
          seed,
          trial -> {
            trial.disk.ignoreForces(force);
            of.scenario().run(trial);
          });
    }

    boolean catches(String site) {
      try {
        ignoring(() -> stack().contains(site));
        return false;
      } catch (AssertionError caught) {
        ignoring(() -> false); // The same run must pass with the force.
        return true;
      }
    }
  }

  /** Each forced write, synchronous file and call of a forcing helper is disabled in turn. */
  @Test
  void everyForcedWriteIsNeeded() throws IOException {
    Set<String> left = sites();
    assertThat(left).as("the search finds the sources").hasSizeGreaterThan(50);
    Map<DiskFaultsTest.Case, Set<String>> reached = new HashMap<>();
    List<DiskFaultsTest.Case> cases = DiskFaultsTest.cases();
    for (int seed = 0; seed < ROUNDS * 30 && !left.isEmpty(); seed++) {

      for (DiskFaultsTest.Case each : cases) {
        Run run = new Run(each, seed);
        Set<String> lines = reached.computeIfAbsent(each, _ -> ConcurrentHashMap.newKeySet());
        if (seed <= each.seeds() / 4) {
          run.ignoring(() -> {
            lines.addAll(stack());
            return false;
          });
        }
        if (seed == 0 || seed < ROUNDS * (each.seeds() - 1)) {
          left.removeIf(site -> lines.contains(site) && run.catches(site));
        }
      }
    }
    assertThat(left).as("forced writes that no scenario needs").isEmpty();
  }

  private static List<String> stack() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames
                .takeWhile(frame ->
                    !frame.getClassName().equals(Run.class.getName())
                        || !frame.getMethodName().equals("ignoring"))
                .map(frame -> frame.getClassName().split("\\$", 2)[0] + ":" + frame.getLineNumber())
                .toList());
  }

  /** The lines as CLASS:NUMBER. Benchmarks, the campaign and the simulated disk keep no data. */
  private static Set<String> sites() throws IOException {
    Path root = Path.of(System.getProperty("build.root"));
    Set<String> sites = new TreeSet<>();
    for (Path parent : List.of(root, root.resolve("services"))) {
      try (Stream<Path> modules = Files.list(parent)) {
        for (Path sources :
            modules
                .map(each -> each.resolve("src/main/java"))
                .filter(Files::isDirectory)
                .toList()) {
          search(sources, sites);
        }
      }
    }
    sites.removeIf(site -> site.matches("org\\.remora\\.(sim\\.disk|campaign)\\..*"));
    return sites;
  }

  private static void search(Path sources, Set<String> sites) throws IOException {
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
        String type =
            sources.relativize(file).toString().replace(".java", "").replaceAll("[/\\\\]", ".");
        List<String> lines = Files.readAllLines(file);
        boolean opens = lines.stream().anyMatch(line -> line.contains("StandardOpenOption"));
        for (int i = 0; i < lines.size(); i++) {
          String line = lines.get(i);
          if ((FORCE.matcher(line).find() || (opens && OPTION.matcher(line).find()))
              && !(type.endsWith(".SnapshotWriter") && line.strip().equals("step.force();"))
              && !line.matches("\\s*(import |[/*]).*")) {
            sites.add(type + ":" + (i + 1));
          }
        }
      }
    }
  }
}
