package org.remora.tests.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** Runs the programs of DECISIONS.md and ALGORITHMS.md as they are printed, in real processes. */
@Integration
@Slow
class DecisionProgramsTest {
  private static final Path TOP = Path.of("").toAbsolutePath().getParent();

  private final List<Jvm> started = new ArrayList<>();

  @TempDir private Path directory;

  @BeforeEach
  void needsACompiler() {
    assumeThat(ModuleFinder.ofSystem().find("jdk.compiler")).as("this is a JDK").isPresent();
  }

  @AfterEach
  void end() {
    started.forEach(Jvm::close);
  }

  @ParameterizedTest
  @CsvSource({"3, --members 3", "3, --byzantine", "4, --byzantine --members 4"})
  void allOwnersPrintTheSameAndEndAlsoAfterARestartOfAll(int members, String options)
      throws Exception {
    Path program = save("docs/DECISIONS.md", "Owner");
    assertThat(Files.readAllLines(program)).hasSizeLessThanOrEqualTo(10);
    Path group = directory.resolve("group");
    Object[] init =
        Stream.concat(Stream.of("init", group), Stream.of(options.split(" "))).toArray();
    assertThat(start("org.remora.apps.Main", init).awaitEnd()).isZero();
    Path file = group.resolve("group.yaml");

    List<Jvm> all = new ArrayList<>();
    for (int self = 1; self <= members; self++) {
      all.add(start(program, file, self));
    }
    String owner = all.get(0).await("owner: process ");
    for (Jvm other : all.subList(1, members)) {
      assertThat(other.await("owner: process ")).isEqualTo(owner);
    }
    assertAllEnd(all);

    // The winner starts only when the others have the decision, which must come from their disks.
    int winner = Integer.parseInt(owner);
    for (boolean kills : List.of(true, false)) {
      all.clear();
      for (int self = 1; self <= members; self++) {
        if (self != winner) {
          all.add(start(program, file, self));
        }
      }
      for (Jvm early : all) {
        assertThat(early.await("owner: process ")).isEqualTo(owner);
      }
      for (Jvm early : kills ? all : List.<Jvm>of()) {
        early.kill();
      }
    }
    Jvm late = start(program, file, winner);
    all.add(late);
    assertThat(late.await("owner: process ")).isEqualTo(owner);
    assertAllEnd(all);
  }

  private static void assertAllEnd(List<Jvm> processes) throws InterruptedException {
    for (Jvm process : processes) {
      assertThat(process.awaitEnd()).isZero();
    }
  }

  @Test
  void anyTwoProcessesOfTheAlgorithmKnowTheDecisionAfterAKillOfAll() throws Exception {
    Path program = save("docs/ALGORITHMS.md", "Agree");
    Files.writeString(directory.resolve("key"), "5e".repeat(16));
    Jvm one = start(program, directory, 1);
    Jvm two = start(program, directory, 2);
    String decided = one.await("decided: process ");
    assertThat(two.await("decided: process ")).isEqualTo(decided);
    Jvm late = start(program, directory, 3);
    assertThat(late.await("decided: process ")).isEqualTo(decided);
    for (Jvm each : List.of(one, two, late)) {
      each.kill();
    }

    int loser = decided.equals("1") ? 2 : 1;
    for (Jvm again : List.of(start(program, directory, loser), start(program, directory, 3))) {
      assertThat(again.await("decided: process ")).isEqualTo(decided);
    }
  }

  /** Saves the block of code in a page that has this class. */
  private Path save(String page, String name) throws IOException {
    String text = Files.readString(TOP.resolve(page));
    int at = text.indexOf("public class " + name + " {");
    int from = text.lastIndexOf("```java\n", at) + "```java\n".length();
    return Files.writeString(
        directory.resolve(name + ".java"), text.substring(from, text.indexOf("```", at)));
  }

  private Jvm start(Object program, Object... arguments) throws IOException {
    Jvm process = Jvm.start(program.toString(), arguments);
    started.add(process);
    return process;
  }
}
