package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;
import org.remora.verbs.CardProbe;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** {@code remora qualify} and {@code remora bench log --over rdma} on the played card. */
@Integration
@Slow
class QualifyTest {
  @TempDir private static Path library;
  private static PlayedCard card;

  @TempDir private Path directory;

  /** The command also uses TCP at the cards' addresses, so this card gets those of loopback. */
  @BeforeAll
  static void compile() throws Exception {
    assumeThat(PlayedCard.isPossible()).isTrue();
    card = PlayedCard.in(library);
    String source = Files.readString(Path.of("src/test/native/provider.c"));
    Path moved =
        Files.writeString(
            library.resolve("provider.c"), source.replace("0x0A4D0000", "0x7F000000"));
    Path include = Path.of(System.getProperty("java.home"), "include");
    ProcessBuilder cc =
        new ProcessBuilder(
            "cc",
            "-D_GNU_SOURCE",
            "-fPIC",
            "-shared",
            "-pthread",
            "-I" + include,
            "-I" + include.resolve("linux"),
            "-Wl,--version-script=src/test/native/provider.map,-soname,libibverbs.so.1",
            "-o" + library.resolve("libibverbs.so.1"),
            moved.toString());
    assertThat(Processes.start(cc).waitFor()).isZero();
  }

  /** Three machines as threads, because the played card works within one JVM. */
  static final class Machines {
    private Machines() {}

    public static void main(String[] args) throws Exception {
      ExecutorService threads = Executors.newCachedThreadPool();
      List<Future<Integer>> codes = new ArrayList<>();
      for (int number = 1; number <= 3; number++) {
        List<String> words = new ArrayList<>(List.of(args).subList(1, args.length));
        words.addAll(
            List.of("--number=" + number, "--output=" + Path.of(args[0], number + ".json")));
        PrintWriter out = new PrintWriter(System.out, false, StandardCharsets.UTF_8);
        PrintWriter report = number == 1 ? out : new PrintWriter(new StringWriter());
        codes.add(threads.submit(() -> Main.run(report, out, words.toArray(String[]::new))));
      }
      System.out.println("codes " + codes.get(0).get() + codes.get(1).get() + codes.get(2).get());
      System.exit(0);
    }
  }

  @Test
  void threeMachinesGetOneReport() throws Exception {
    Path disk = disk();
    assertThat(
            qualify("inline=101 keys=1 reads=1 resets=0 lingers=1", "disk", "--directory=" + disk))
        .contains("codes 000", "passed: no check saw a violation", "MTU", "from their disks");
    assertComplete(directory);
    Files.delete(disk); // Fails unless it is empty.
  }

  @Nightly
  @Test
  void theLogsAnswerFromRamIfTheGroupDoes() throws Exception {
    assertThat(qualify("inline=0 atomics=0", "ram")).contains("codes 000", "from RAM", "ABSENT");
    assertComplete(directory);
  }

  @Nightly
  @Test
  void aCardThatLosesUpdatesFails() throws Exception {
    assertThat(qualify("races=1", "ram", "--allow-torn-words"))
        .contains("codes 111", "FAILED")
        .containsPattern("BROKEN .* compare-and-swap loses no update");
  }

  @Nightly
  @Test
  void aCardWhoseNoticesOvertakeTheirWritesFails() throws Exception {
    assertThat(qualify("lingers=2", "ram"))
        .contains("codes 111", "FAILED")
        .containsPattern("BROKEN .* an acknowledged write survives a restart of the host");
  }

  @Test
  void benchMeasuresBothLogsBesideABareWrite() throws Exception {
    bench("");
  }

  @Nightly
  @Test
  void benchMeasuresBothLogsWithTheirDisks() throws Exception {
    Path disk = disk();
    bench(" --durable --directory " + disk);
    Files.delete(disk);
  }

  /** In the build's directory, because the temporary one may be in RAM. */
  private static Path disk() throws IOException {
    return Files.createTempDirectory(Files.createDirectories(Path.of("target")), "disk");
  }

  private static void bench(String more) throws Exception {
    String line =
        " bench log --over rdma --byzantine --rounds 1 --warm-up 0 --seconds 0.1 --bytes 64";
    PlayedCard.Ran ran = card.run("", List.of((Main.class.getName() + line + more).split(" ")));
    assertThat(ran.code()).as(ran.said()).isZero();
    assertThat(ran.said()).contains("floor: RDMA write", "Remora, RDMA", "Remora Byzantine, RDMA");
  }

  private String qualify(String provider, String answerFrom, String... more) throws Exception {
    Path group = init(directory, "127.0.0.1,127.0.0.2,127.0.0.3");
    Files.writeString(
        group, Files.readString(group).replace("answer-from: disk", "answer-from: " + answerFrom));
    List<Path> before = files(group.getParent());
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    List<String> program =
        new ArrayList<>(
            List.of(
                "-Djava.io.tmpdir=" + temporary,
                Machines.class.getName(),
                directory.toString(),
                "qualify",
                "--group=" + group,
                "--port=" + Ports.reserve(9),
                "--seconds=0.05",
                "--region-mib=8"));
    program.addAll(List.of(more));
    String said = card.run(provider, program).said();
    System.out.println(said);
    assertThat(files(group.getParent())).isEqualTo(before);
    assertThat(temporary).isDirectoryNotContaining("glob:**/remora-qualify-*");
    return said;
  }

  private static List<Path> files(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      return all.sorted().toList();
    }
  }

  /** Returns the file of a new group. */
  static Path init(Path directory, String cards) {
    Path folder = directory.resolve("group");
    List<String> words = List.of("init", folder.toString(), "--transport=rdma", "--cards=" + cards);
    StringWriter said = new StringWriter();
    int code = Main.run(new PrintWriter(said), new PrintWriter(said), words.toArray(String[]::new));
    assertThat(code).as(said.toString()).isZero();
    return folder.resolve("group.yaml");
  }

  /** Checks the reports of three machines, for one size of regions. */
  static void assertComplete(Path directory) throws IOException {
    String text = Files.readString(directory.resolve("1.json"));
    assertThat(directory.resolve("2.json")).content(StandardCharsets.UTF_8).isEqualTo(text);
    assertThat(directory.resolve("3.json")).content(StandardCharsets.UTF_8).isEqualTo(text);
    JsonNode report = new ObjectMapper().readTree(text);
    assertThat(report.get("passes").asBoolean()).as(text).isTrue();
    assertThat(report.get("machines").findValues("mtu")).hasSize(3);
    assertThat(report.at("/checks/0/samples").asInt()).as("conformance tests").isGreaterThan(30);
    // Conformance, a restart and a revocation for each machine, six probes, and four logs.
    assertThat(report.get("checks").size()).isEqualTo(3 * 3 + 6 * CardProbe.CHECKS + 4);
    assertThat(report.get("times").findValues("bareWrites"))
        .hasSize(3 + 6 + 4 * 5)
        .allMatch(ratio -> ratio.asDouble() > 0);
  }
}
