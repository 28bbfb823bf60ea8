package org.remora.tests.upgrade;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;
import org.remora.tests.upgrade.Jvms.Jvm;

/**
 * Programs that were compiled with earlier releases run with today's classes, and their sources
 * still compile.
 */
@Integration
class EarlierProgramsTest {
  private static final String OF_01 = "programs-0.1";
  private static final String OF_7143F597 = "programs-7143f597";
  private static final String OF_45A2114B = "programs-45a2114b";
  private static final String OF_8C2D4B42 = "programs-8c2d4b42";

  @TempDir private Path directory;
  private Jvms jvms;

  @BeforeEach
  void begin() {
    jvms = new Jvms(directory);
  }

  @AfterEach
  void end() {
    jvms.close();
  }

  private Jvm start(String programs, String main, String... arguments) throws Exception {
    return jvms.start(Records.path(programs), main, arguments);
  }

  /** Runs a program to its end, and returns its output. */
  private String run(String programs, String main, String... arguments) throws Exception {
    return start(programs, main, arguments).awaitExit(0);
  }

  @ParameterizedTest
  @ValueSource(strings = {OF_01, OF_7143F597, OF_45A2114B, OF_8C2D4B42})
  void theSourcesCompile(String programs) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", directory.toString()));
    arguments.addAll(List.of("-cp", System.getProperty("java.class.path")));
    try (Stream<Path> files = Files.list(Records.path(programs))) {
      files.map(Path::toString).filter(file -> file.endsWith(".java")).forEach(arguments::add);
    }
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    int code =
        ToolProvider.getSystemJavaCompiler()
            .run(null, printed, printed, arguments.toArray(String[]::new));
    assertThat(code).as(printed.toString(Charset.defaultCharset())).isZero();
  }

  @Test
  void decideWithProtectedMemoryPaxos() throws Exception {
    assertThat(run(OF_01, "Decide")).matches("decided: (red|blue) and \\1");
  }

  @Test
  void decideAmongByzantineProcesses() throws Exception {
    assertThat(run(OF_01, "DecideAmongLiars"))
        .isEqualTo("decided: red\ndecided: red\ndecided: red");
  }

  /** The journals were written by the same program, with that release. */
  @Test
  void goOnWithTheLogInTheirJournals() throws Exception {
    Records.unpack("log-0.1", directory);
    String words = IntStream.rangeClosed(1, 30).mapToObj(i -> " " + i).collect(joining());
    assertThat(run(OF_01, "LogOnDisk", directory.toString())).isEqualTo("words:" + words);
    assertThat(run(OF_01, "LogOnDisk", directory.toString(), "more"))
        .isEqualTo("words:" + words + " more");
  }

  /** The README's map. That of release 0.1 printed no "ready". */
  @ParameterizedTest
  @ValueSource(strings = {OF_01, OF_7143F597})
  void shareAMapThatSurvivesOneOfThem(String programs) throws Exception {
    List<Jvm> maps = new ArrayList<>();
    for (String self : List.of("1", "2", "3")) {
      maps.add(
          start(programs, "ReplicatedMap", self, directory.toString(), "a secret of the three"));
    }
    for (Jvm map : programs.equals(OF_01) ? List.<Jvm>of() : maps) {
      assertThat(map.readLine()).startsWith("waiting");
      assertThat(map.readLine()).startsWith("ready");
    }
    assertThat(maps.get(0).ask("colour=red")).isEqualTo("was null");
    assertThat(maps.get(2).ask("colour")).isEqualTo("is red");

    maps.get(0).kill();

    assertThat(maps.get(1).ask("colour=blue")).isEqualTo("was red");
    assertThat(maps.get(2).ask("colour")).isEqualTo("is blue");
  }

  @Test
  void restartTheCrashLog() throws Exception {
    assertThat(run(OF_7143F597, "CrashLog"))
        .isEqualTo("leader 1, failed true, words: one\nleader 1, failed true, words: one two");
  }

  @Test
  void runTheByzantineLogWithALiar() throws Exception {
    assertThat(run(OF_7143F597, "LogWithALiar")).isEqualTo("words: one two");
  }

  @Test
  void serveTheStoreOnBothLogs() throws Exception {
    assertThat(run(OF_7143F597, "Stores"))
        .isEqualTo("true red blue\nkeys in the backup: 1\ntrue red blue");
  }

  @Test
  void embedTheCoordinationService() throws Exception {
    Jvm program = start(OF_7143F597, "Coordinate");
    InetSocketAddress testing = program.awaitClientAddress();
    try (ZooClient client = ZooClient.await(testing, ZooClient.NEW_SESSION)) {
      client.create("/colour", "red", 0);
    }
    assertThat(program.ask("")).isEqualTo("restarted");
    try (ZooClient client = ZooClient.await(testing, ZooClient.NEW_SESSION)) {
      assertThat(client.dump("/colour").get(0)).startsWith("/colour 'red'");
    }
    program.writeLine("");
    try (ZooClient client = ZooClient.await(program.awaitClientAddress(), ZooClient.NEW_SESSION)) {
      assertThat(client.create("/colour", "blue", 0)).isEqualTo("/colour");
    }
    program.writeLine("");
    assertThat(program.awaitExit(0)).isEqualTo("UP");
  }

  /** {@link EarlierServicesTest} runs the other programs of that commit, on their files. */
  @Test
  void checkATypedServiceWithTheTestingKit() throws Exception {
    assertThat(run(OF_45A2114B, "ShopTrials")).isEqualTo("1 orders [tea] [1, 0] [1]");
  }

  /** {@link EarlierServicesTest} runs the other programs of that commit, on their files. */
  @Test
  void checkExistingCodeAndAnUpgradeWithTheTestingKit() throws Exception {
    assertThat(run(OF_8C2D4B42, "BankTrials"))
        .isEqualTo("once: breaks termination\nremoved: true 1\n{ann=5} holds [] migrations [2]");
  }

  @Test
  void findABugWithTheTestingKit() throws Exception {
    assertThat(run(OF_7143F597, "Claim"))
        .isEqualTo("careful: holds\ncareless: breaks agreement, minimal true");
  }
}
