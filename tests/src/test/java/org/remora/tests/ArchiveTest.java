package org.remora.tests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.release.Release;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/**
 * Uses the archive that the build of {@code apps} has made, as a new user does: outside the
 * checkout, through a link, in paths with spaces, and without openssl or keytool on the PATH.
 */
@Integration
class ArchiveTest {
  private static final Path ROOT = Path.of(System.getProperty("build.root"));
  private static final String QUICK = "-XX:TieredStopAtLevel=1 -XX:-UsePerfData";

  @TempDir static Path installed;
  private static Path archive;
  private static Path home;
  private static Path tools;

  @TempDir Path work;
  private final List<Process> started = new ArrayList<>();
  private final Map<String, String> environment = new HashMap<>();

  private record Ran(int code, String out, String err) {}

  @BeforeAll
  static void unpack() throws Exception {
    String name = "remora-" + Release.CURRENT.version();
    archive = ROOT.resolve("apps/target/" + name + ".tar.gz");
    assertThat(archive).as("made by the phase 'package' of apps").exists();
    Path into = Files.createDirectory(installed.resolve("my programs"));
    ProcessBuilder tar = new ProcessBuilder("tar", "-xzf", archive.toString());
    assertThat(Processes.start(tar.directory(into.toFile())).waitFor()).isZero();
    home = into.resolve(name);
    tools = Files.createDirectory(installed.resolve("tools"));
    for (String tool :
        List.of(
            "bash", "dirname", "readlink", "sed", "grep", "mktemp", "mv", "rm", "sync", "cksum")) {
      Files.createSymbolicLink(
          tools.resolve(tool),
          Stream.of(System.getenv("PATH").split(":"))
              .map(directory -> Path.of(directory, tool))
              .filter(Files::isExecutable)
              .findFirst()
              .orElseThrow());
    }
    Files.createSymbolicLink(
        tools.resolve("java"), Path.of(System.getProperty("java.home"), "bin", "java"));
    Files.createSymbolicLink(tools.resolve("remora"), tools.relativize(home.resolve("bin/remora")));
  }

  @AfterEach
  void stopAll() throws InterruptedException {
    for (Process process : started) {
      process.destroyForcibly().waitFor();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--tls", "--byzantine"})
  @Slow
  void aStoreHasItsDataAgainAfterKill9(String option) throws Exception {
    Process up = initAndPut(option);
    assertRefused(run("remora up 'my group'"), "another 'remora up' runs the group in my group");
    up.destroyForcibly().waitFor();
    up = up();
    assertThat(output("remora client --group 'my group/group.yaml' get colour")).isEqualTo("red\n");
    up.getOutputStream().close();
    assertThat(up.waitFor()).isZero();
  }

  @Test
  void theOrderingServiceIsLoadedFromItsOwnFolder() throws Exception {
    assertThat(output("remora init 'my group' --service ordering")).contains("peer channel join");
    Process up = start("exec remora up 'my group' --until-input-ends");
    assertThat(up.inputReader(UTF_8).readLine())
        .startsWith("ready: ")
        .endsWith("peer channel join -b 'my group/demo.block'");
    up.getOutputStream().close();
    assertThat(up.waitFor()).isZero();
    try (JarFile jar = new JarFile(home.resolve("remora-apps.jar").toFile())) {
      assertThat(jar.getManifest().getMainAttributes().getValue("Class-Path"))
          .doesNotContain("ordering", "grpc", "protobuf");
    }
    assertThat(home.resolve("lib/ordering").toFile().list())
        .doesNotContain(home.resolve("lib").toFile().list());
  }

  /**
   * Runs the command of the StatefulSet of release 0.4 in three "pods". At first each knows only
   * its own name, as when pods start in parallel. Their ports are this test's. The group's folder
   * is read-only.
   */
  @ParameterizedTest
  @ValueSource(strings = {"store --tls", "coordination"})
  @Slow
  void podsStartBeforeTheNamesOfTheOthersResolve(String service) throws Exception {
    output(
        "remora init group --data ../volume --hosts remora-0.test,remora-1.test,remora-2.test"
            + " --service "
            + service);
    Path file = work.resolve("group/group.yaml");
    Files.writeString(
        file,
        Pattern.compile("(?m):\\d+$")
            .matcher(Files.readString(file))
            .replaceAll(port -> ":" + Ports.reserve()));
    String script =
        """
        service=$(sed -n 's/^service *:[^a-z]*\\([a-z]*\\).*/\\1/p' group/group.yaml)
        case $service in coordination | ordering) ;; *) service=replica ;; esac
        ordinal=${HOSTNAME##*-}
        exec remora "$service" --group group/group.yaml --number $((ordinal + 1)) --with-memory
        """;
    if (Files.exists(work.resolve("group/authority"))) { // No Secret has it.
      Files.move(work.resolve("group/authority"), work.resolve("authority"));
    }
    String readOnly = makeReadOnly(work.resolve("group"));
    environment.put("POD", script);
    // Java would remember a failed lookup for 10 seconds.
    Files.writeString(work.resolve("security"), "networkaddress.cache.negative.ttl=1\n");
    List<Process> pods = new ArrayList<>();
    for (int pod = 0; pod < 3; pod++) {
      Files.writeString(work.resolve("hosts-" + pod), "127.0.0.1 remora-" + pod + ".test\n");
      environment.put("HOSTNAME", "remora-" + pod);
      environment.put(
          "REMORA_JAVA_OPTIONS",
          QUICK + " -Djava.security.properties=security -Djdk.net.hosts.file=hosts-" + pod);
      pods.add(start("exec " + readOnly + "bash -ec \"$POD\""));
    }
    for (Process pod : pods) {
      assertThat(pod.inputReader(UTF_8).readLine()).as("the line of a started member").isNotNull();
    }
    for (int pod = 0; pod < 3; pod++) {
      Files.writeString(
          work.resolve("hosts-" + pod),
          "127.0.0.1 remora-0.test remora-1.test remora-2.test\n127.0.0.2 remora-3.test\n");
    }
    await("the refusal to found a log")
        .until(
            () -> run("remora client --group group/group.yaml status").out,
            status -> status.contains("begins no new log"));
    assertThat(output("remora client --group group/group.yaml accept-loss --yes"))
        .contains("Accepted.");
    output("remora client --group group/group.yaml status --wait-ready --patience 120");
    assertThat(work.resolve("group").toFile().list()).noneMatch(name -> name.endsWith(".founded"));
    String port = Files.readString(file).replaceAll("(?s).*admin: \\S+:(\\d+).*", "$1");
    HttpRequest probe =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/ready")).build();
    HttpClient kubelet = HttpClient.newHttpClient();
    // On a loaded machine the leader may change just now.
    int code =
        await("the probe")
            .until(
                () -> kubelet.send(probe, BodyHandlers.discarding()).statusCode(),
                seen -> seen != 503);
    assertThat(code).isEqualTo(200);
    addFourthPod(readOnly);
  }

  /** Adds a machine to a group whose folder is read-only. */
  private void addFourthPod(String readOnly) throws Exception {
    String add = readOnly + "remora client --group group/group.yaml machine add remora-3.test";
    Ran added = run(add + " --wait 0");
    assertThat(added.err).contains("warning: ", ".machines");
    assertThat(added.out).contains("Machine 4 is remora-3.test");
    environment.put("HOSTNAME", "remora-3");
    String pod = "exec " + readOnly + "bash -ec \"$POD\"";
    assertRefused(run(pod), "such as group/group.machines");

    Path folder = work.resolve("group");
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
    Files.copy(work.resolve("volume/member-1/replica/.machines"), folder.resolve("group.machines"));
    if (Files.exists(work.resolve("authority"))) {
      output("remora certificates group --authority authority");
    }
    makeReadOnly(folder);
    start(pod);

    assertThat(output(add)).contains("Machine 4 is ready.");
  }

  @Test
  void theOptionsOfTheUserTakePrecedenceOverThoseOfServers() throws Exception {
    Path conf = home.resolve("conf/server.options");
    String shipped = Files.readString(conf);
    try {
      Files.writeString(
          conf, "# Ours.\n-Dboth=file\n-XX:+UseSerialGC\n-Xss2m\n-Xmx100m\n-XX:NewRatio=5");
      environment.put("JAVA_TOOL_OPTIONS", "-XX:+UseParallelGC -Xmx200m -Dboth=own -Dsecret=own");
      environment.put("REMORA_JAVA_OPTIONS", "-XX:NewRatio=7 -XX:+PrintCommandLineFlags");
      assertThat(output("remora up --version"))
          .contains("+UseParallelGC", "MaxHeapSize=209715200", "NewRatio=7", "StackSize=2048");
      assertThat(output("remora init --version")).doesNotContain("StackSize=2048");

      Path java = Files.createDirectory(work.resolve("bin")).resolve("java");
      Files.writeString(java, "#!/bin/sh\necho \"$@\"\n");
      assertThat(java.toFile().setExecutable(true)).isTrue();
      Files.writeString(work.resolve("release"), "JAVA_VERSION=\"25\"\n");
      environment.put("JAVA_HOME", work.toString());
      assertThat(output("remora up")).contains("-Dboth=own").doesNotContain("secret");
    } finally {
      Files.writeString(conf, shipped);
    }
  }

  @Test
  @Slow
  void theClassDataArchiveIsUsedOnlyWhileItFits() throws Exception {
    // A copy of its own, because this test damages the files.
    Path plain = Files.createDirectory(work.resolve("plain"));
    ProcessBuilder tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "--strip-components=1");
    assertThat(Processes.start(tar.directory(plain.toFile())).waitFor()).isZero();
    String shared = "ClientCommand source: shared objects file";
    String loaded = "REMORA_JAVA_OPTIONS=-Xlog:class+load plain/bin/remora client --help";
    assertThat(run("plain/bin/remora --version").err).isEmpty();
    assertThat(output(loaded)).contains(shared);

    Files.setLastModifiedTime(plain.resolve("remora-apps.jar"), FileTime.fromMillis(1_000_000));
    assertThat(output("plain/bin/remora client --help")).startsWith("Usage:");
    assertThat(output(loaded)).doesNotContain(shared);
    output("plain/bin/remora --version");
    assertThat(output(loaded)).contains(shared);

    try (DirectoryStream<Path> files = Files.newDirectoryStream(plain, "*.jsa")) {
      Path classes = files.iterator().next();
      byte[] whole = Files.readAllBytes(classes);
      Files.delete(classes);
      Files.write(classes, Arrays.copyOf(whole, whole.length / 2));
      assertThat(output(loaded)).doesNotContain(shared);
      Arrays.fill(whole, whole.length / 8, whole.length / 2, (byte) 0);
      Files.write(classes, whole);
      assertThat(output(loaded)).doesNotContain(shared);
    }
  }

  @Test
  void theImageKeepsItsShareOfMemoryBesideOtherOptions() throws Exception {
    Path conf = home.resolve("conf/server.options");
    String shipped = Files.readString(conf);
    try {
      environment.put("TOP", home.toString());
      output(
          Files.readString(home.resolve("Containerfile"))
              .replaceAll("(?s).*\nRUN ([^\n]*MaxRAM[^\n]*).*", "$1")
              .replace("/opt/remora", "\"$TOP\""));
      environment.put("REMORA_JAVA_OPTIONS", "-XX:+UseG1GC -XX:+PrintCommandLineFlags -version");
      assertThat(output("remora replica")).contains("MaxRAMPercentage=60");
      environment.put("JAVA_TOOL_OPTIONS", "-XX:MaxRAMPercentage=40");
      assertThat(output("remora replica")).contains("MaxRAMPercentage=40");
    } finally {
      Files.writeString(conf, shipped);
    }
  }

  /** The first case has no program {@code locale} on its PATH. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "LC_CTYPE=UTF-8",
        "PATH=$PATH:/usr/bin LANG=xx_XX.UTF-8",
        "PATH=$PATH:/usr/bin LANG=C.UTF-8 LC_TIME=xx_XX"
      })
  void argumentsSurviveALocaleThatIsNotInstalled(String settings) throws Exception {
    assertRefused(
        run(settings + " remora init g --service $'\\xe6\\x9d\\xb1\\xef\\xbf\\xbd'"),
        "not 東\uFFFD");
  }

  @Test
  void anArgumentThatCannotBeDecodedIsRefused() throws Exception {
    assertRefused(
        run("remora client put $'gr\\xf6n' v"),
        "argument 3 is not valid in the character set UTF-8");
    environment.put("JAR", home.resolve("remora-apps.jar").toString());
    assertRefused(
        run("LC_ALL=C java -jar \"$JAR\" client put k $'\\xc3\\xb6'"), "argument 4 is not valid");
  }

  @Test
  void everyLibraryHasItsLicenceListed() throws IOException {
    List<String> listed =
        Pattern.compile("`([\\w*-]+)`(,| \\|)")
            .matcher(Files.readString(home.resolve("licenses/README.md")))
            .results()
            .map(name -> name.group(1).replace("*", ".*") + "-\\d.*")
            .toList();
    try (Stream<Path> files = Files.walk(home.resolve("lib"))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .filteredOn(name -> name.endsWith(".jar") && !name.startsWith("remora-"))
          .isNotEmpty()
          .allMatch(name -> listed.stream().anyMatch(name::matches));
    }
  }

  @Test
  void anOrdererTakesItsOwnOptionsOverThoseOfServers() throws Exception {
    environment.put("REMORA_JAVA_OPTIONS", "-XX:+PrintCommandLineFlags");
    assertThat(output("remora ordering --version"))
        .contains("+ExitOnOutOfMemoryError", "NewRatio=1");
    assertThat(output("remora replica --version")).contains("NewRatio=3");
  }

  @Test
  void onlyMembersOverRdmaGetMoreDirectMemory() throws Exception {
    environment.put("REMORA_JAVA_OPTIONS", "-XX:+PrintCommandLineFlags -version");
    Files.writeString(work.resolve("group.yaml"), "id: 1\ntransport: rdma\n");
    Files.writeString(work.resolve("tcp.yaml"), "# transport: rdma\n");
    for (String words : List.of("up .", "replica --group group.yaml", "memory --transport=rdma")) {
      assertThat(output("remora " + words)).contains("MaxDirectMemorySize");
    }
    assertThat(output("remora replica --group tcp.yaml")).doesNotContain("MaxDirectMemorySize");
  }

  @Test
  void aScriptThatWasCopiedOrLacksJavaSaysSo() throws Exception {
    Files.copy(ROOT.resolve("remora"), work.resolve("of-checkout"));
    assertRefused(run("bash of-checkout --version"), "works only in Remora's checkout");
    Files.copy(home.resolve("bin/remora"), work.resolve("of-archive"));
    assertRefused(run("bash of-archive --version"), "works only in the unpacked archive");

    Path old = Files.createDirectories(work.resolve("old java/bin")).getParent();
    environment.put("JAVA_HOME", old.toString());
    assertRefused(run("remora --version"), "JAVA_HOME has no bin/java");
    Files.createSymbolicLink(old.resolve("bin/java"), tools.resolve("bash"));
    Files.writeString(old.resolve("release"), "JAVA_VERSION=\"21.0.2\"\n");
    assertRefused(run("remora --version"), "needs Java 25 or later");
  }

  @Test
  void theArchiveHasEveryLibraryAndCompletesCommands() throws Exception {
    try (JarFile jar = new JarFile(home.resolve("remora-apps.jar").toFile())) {
      assertThat(jar.getManifest().getMainAttributes().getValue("Class-Path").split(" "))
          .allSatisfy(library -> assertThat(home.resolve(library)).exists());
    }
    assertThat(List.of("LICENSE", "Containerfile", "docs/OPERATING.md", "systemd"))
        .allSatisfy(name -> assertThat(home.resolve(name)).exists());
    environment.put("COMPLETION", home.resolve("completion/remora.bash").toString());
    assertThat(
            output(
                """
                source "$COMPLETION"
                COMP_LINE='remora init --by' COMP_WORDS=(remora init --by) COMP_CWORD=2
                _complete_remora
                echo "${COMPREPLY[@]}"
                """))
        .isEqualTo("--byzantine\n");
  }

  /** Returns the prefix for a command that cannot write to the folder, even as root. */
  private static String makeReadOnly(Path folder) throws IOException {
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("r-x------"));
    return Files.isWritable(folder)
        ? "/usr/bin/setpriv --bounding-set=-dac_override --inh-caps=-dac_override "
        : "";
  }

  private Process initAndPut(String option) throws Exception {
    assertThat(output("remora init 'my group' " + option)).contains("\n  remora up 'my group'\n");
    Process up = up();
    output("remora client --group 'my group/group.yaml' put colour red");
    return up;
  }

  private Process up() throws IOException {
    Process up = start("exec remora up 'my group' --until-input-ends");
    assertThat(up.inputReader(UTF_8).readLine())
        .startsWith("ready: ")
        .endsWith("remora client --group 'my group/group.yaml' put colour red");
    return up;
  }

  private static void assertRefused(Ran ran, String message) {
    assertThat(ran.err.lines()).singleElement().asString().contains(message);
    assertThat(ran.code).isEqualTo(2);
  }

  private String output(String line) throws Exception {
    Ran ran = run(line);
    assertThat(ran.code).as(line + ": " + ran.err).isZero();
    return ran.out;
  }

  private Ran run(String line) throws Exception {
    Path out = work.resolve("out");
    Path err = work.resolve("err");
    Process process = shell(line).redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    started.add(process);
    assertThat(process.waitFor(3, TimeUnit.MINUTES)).as(line).isTrue();
    return new Ran(process.exitValue(), Files.readString(out), Files.readString(err));
  }

  private Process start(String line) throws IOException {
    Process process = Processes.start(shell(line));
    started.add(process);
    return process;
  }

  private ProcessBuilder shell(String line) {
    ProcessBuilder shell = new ProcessBuilder(tools.resolve("bash").toString(), "-c", line);
    shell.environment().clear();
    shell.environment().put("PATH", tools.toString());
    shell.environment().put("REMORA_JAVA_OPTIONS", QUICK);
    shell.environment().putAll(environment);
    return shell.directory(work.toFile());
  }
}
