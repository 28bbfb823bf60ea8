package org.remora.tests.upgrade;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;

/**
 * Programs that were compiled with release 0.1, commit {@code af19900}, run with today's classes.
 * Their sources stand beside them, in {@code programs-0.1}.
 */
@Integration
class EarlierProgramsTest {
  private final List<Process> processes = new ArrayList<>();

  @TempDir private Path directory;

  @AfterEach
  void end() throws InterruptedException {
    for (Process process : processes) {
      process.destroyForcibly().waitFor();
    }
  }

  private static Path resource(String name) throws Exception {
    return Path.of(
        Objects.requireNonNull(EarlierProgramsTest.class.getResource(name), name).toURI());
  }

  private Process start(String program, String... arguments) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-cp",
                resource("programs-0.1")
                    + File.pathSeparator
                    + System.getProperty("java.class.path"),
                program));
    command.addAll(List.of(arguments));
    Process started = Processes.start(new ProcessBuilder(command));
    processes.add(started);
    return started;
  }

  /** What a program prints until it ends. */
  private String run(String program, String... arguments) throws Exception {
    Process process = start(program, arguments);
    try (BufferedReader out = process.inputReader(StandardCharsets.UTF_8)) {
      String printed = out.lines().collect(joining("\n"));
      assertThat(process.waitFor()).as(printed).isZero();
      return printed;
    }
  }

  @Test
  void decideWithProtectedMemoryPaxos() throws Exception {
    assertThat(run("Decide")).matches("decided: (red|blue) and \\1");
  }

  @Test
  void decideAmongByzantineProcesses() throws Exception {
    assertThat(run("DecideAmongLiars")).isEqualTo("decided: red\ndecided: red\ndecided: red");
  }

  /** The journals were written by the same program, with that release. */
  @Test
  void goOnWithTheLogInTheirJournals() throws Exception {
    for (int m = 1; m <= 3; m++) {
      Files.copy(resource("log-0.1/memory-" + m), directory.resolve("memory-" + m));
    }
    String words = IntStream.rangeClosed(1, 30).mapToObj(i -> " " + i).collect(joining());
    assertThat(run("LogOnDisk", directory.toString())).isEqualTo("words:" + words);
    assertThat(run("LogOnDisk", directory.toString(), "more"))
        .isEqualTo("words:" + words + " more");
  }

  /** The README's map, which had no "ready" yet. */
  @Test
  void shareAMapThatSurvivesOneOfThem() throws Exception {
    for (int self = 1; self <= 3; self++) {
      start("ReplicatedMap", Integer.toString(self), directory.toString(), "a secret of the three");
    }
    assertThat(ask(1, "colour=red")).isEqualTo("was null");
    assertThat(ask(3, "colour")).isEqualTo("is red");

    processes.get(0).destroyForcibly().waitFor();

    assertThat(ask(2, "colour=blue")).isEqualTo("was red");
    assertThat(ask(3, "colour")).isEqualTo("is blue");
  }

  private String ask(int self, String line) throws IOException {
    Process process = processes.get(self - 1);
    new PrintWriter(process.outputWriter(StandardCharsets.UTF_8), true).println(line);
    return process.inputReader(StandardCharsets.UTF_8).readLine();
  }
}
