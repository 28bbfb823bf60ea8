package org.remora.tests.verbs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.admin.Access;
import org.remora.apps.Main;
import org.remora.group.config.GroupFile;
import org.remora.memory.release.Release;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;

/**
 * A store of {@code remora init --transport rdma}, with a process from an unpacked archive for each
 * machine. Three machines run the crash log, and four the Byzantine log. One client counts up by
 * compare-and-set all the time, so it notices a command that is lost or applied twice. Clients run
 * in the test's JVM, because each start of a JVM is slow under emulation.
 */
final class ArchiveGroup {
  private static final int KILLED = 128 + 9;
  private static final Duration TIMEOUT = Duration.ofMinutes(6);

  /** More than the ring of the Byzantine log has. */
  private static final int ANSWERS = 20;

  final int machines;

  /** The unpacked archive. */
  private final Path home;

  private final Path directory;
  private final Path file;
  private final Map<Integer, Process> members = new ConcurrentSkipListMap<>();
  private final Map<Integer, Path> folders = new ConcurrentSkipListMap<>();
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean counts = true;
  private Future<?> load;

  /** Creates the group's files with the command in {@code home}, and edits the group file. */
  ArchiveGroup(Path directory, Path home, int machines, UnaryOperator<String> edit)
      throws Exception {
    this.directory = directory;
    this.home = home;
    this.machines = machines;
    file = directory.resolve("init/group.yaml");
    String init =
        "init init --transport rdma --hosts %s --cards %s"
            .formatted(each(n -> "127.0.0." + n), each(Pair::address));
    int code = remora(directory, init + (machines > 3 ? " --byzantine --clients 2" : "")).waitFor();
    assertThat(code).as(logged()).isZero();
    Files.writeString(file, edit.apply(Files.readString(file)));
    for (int number = 1; number <= machines; number++) {
      install(number, "machine-" + number);
    }
  }

  /** The archive of this build. */
  static Path archive() {
    Path archive =
        Path.of(System.getProperty("build.root"))
            .resolve("apps/target/remora-" + Release.CURRENT.version() + ".tar.gz");
    assertThat(archive).as("made by the phase 'package' of apps").exists();
    return archive;
  }

  static Path unpack(Path archive, Path to) throws Exception {
    ProcessBuilder tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "--strip-components=1");
    assertThat(Processes.start(tar.directory(Files.createDirectories(to).toFile())).waitFor())
        .isZero();
    return to;
  }

  private String each(IntFunction<String> text) {
    return IntStream.rangeClosed(1, machines).mapToObj(text).collect(Collectors.joining(","));
  }

  /** Gives a machine an empty folder with the operator's files. */
  private void install(int number, String name) throws IOException {
    Path folder = directory.resolve(name);
    try (Stream<Path> files = Files.walk(file.getParent())) {
      for (Path each : files.toList()) {
        Path copy = folder.resolve(file.getParent().relativize(each));
        Files.copy(each, copy, StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
    folders.put(number, folder);
  }

  /** Starts all machines, and then the client unless it runs. */
  void startAll() throws Exception {
    for (int number = 1; number <= machines; number++) {
      launch(number, "");
    }
    for (Process member : members.values()) {
      awaitStart(member);
    }
    load = load == null ? thread.submit(this::runClient) : load;
  }

  /** Starts a machine with further options, each after a space. */
  void start(int number, String options) throws IOException {
    awaitStart(launch(number, options));
  }

  private Process launch(int number, String options) throws IOException {
    String command = "replica --group group.yaml --with-memory --number " + number + options;
    members.put(number, remora(folders.get(number), command));
    return members.get(number);
  }

  private static void awaitStart(Process member) throws IOException {
    assertThat(member.inputReader(UTF_8).readLine()).startsWith("replica ");
  }

  void stop(int number) throws InterruptedException {
    Processes.terminate(members.remove(number));
  }

  void kill(int number) throws InterruptedException {
    assertThat(members.remove(number).destroyForcibly().waitFor()).isEqualTo(KILLED);
  }

  void killAll() throws InterruptedException {
    // All get the signal before the first wait, so that none has time to save the last command.
    members.values().forEach(member -> member.toHandle().destroyForcibly());
    for (int number : List.copyOf(members.keySet())) {
      kill(number);
    }
  }

  /** Replaces a machine that is down with an empty one on a new host, which has the same card. */
  void replace(int number, int host) throws Exception {
    String replace =
        "machine replace %s 127.0.0.%s --card %s --first-port %s"
            .formatted(number, host, Pair.address(number), Ports.reserve(5));
    StringWriter said = new StringWriter();
    String first =
        "client --group %s --patience %s %s --wait 0".formatted(file, TIMEOUT.toSeconds(), replace);
    Main.run(new PrintWriter(said), new PrintWriter(said), first.split(" "));
    assertThat(said.toString()).contains("run:");
    install(number, "machine-" + host);
    start(number, "");
    assertThat(client(replace)).contains("Machine " + number + " is ready.");
  }

  /** Waits until the next member may be stopped. Returns the status. */
  String awaitWhole() {
    return client("status --wait-ready");
  }

  private String client(String action) {
    String words = "client --patience=" + TIMEOUT.toSeconds() + " " + action;
    return ByzantineCommands.remora(file, words.split(" "));
  }

  private Void runClient() throws Exception {
    GroupFile group = GroupFile.read(file);
    // A request can span the start of all JVMs. awaitAnswers bounds the time after that.
    Duration timeout = TIMEOUT.multipliedBy(3);
    if (machines == 3) {
      count(new StoreClient(group.clients(), 0, timeout, StoreSecurity.of(Access.ofClient(group))));
    } else {
      try (ByzantineStoreClient client = ByzantineStoreClient.of(group, 2, timeout)) {
        count(client);
      }
    }
    return null;
  }

  private void count(KeyValueClient client) throws Exception {
    // Some values take many packets, so that a kill can tear them.
    IntFunction<String> value = n -> n + " ".repeat(n % 4 == 0 ? 20_000 : 0);
    client.set("count", value.apply(0));
    for (int n = 1; counts; n = count.incrementAndGet() + 1) {
      assertThat(client.setIf("count", value.apply(n - 1), value.apply(n)).done())
          .as("command %s finds the value of the one before it", n)
          .isTrue();
      assertThat(client.get("count").orElseThrow().strip()).isEqualTo("" + n);
    }
  }

  /** Waits until the client has got further answers, all of them right. */
  void awaitAnswers() throws Exception {
    int wanted = count.get() + ANSWERS;
    await(wanted + " answers")
        .within(TIMEOUT)
        .until(count::get, got -> load.isDone() || got >= wanted);
    if (load.isDone()) {
      load.get();
    }
    assertThat(members.values()).allMatch(Process::isAlive);
  }

  /** Checks the client's last answers, and ends it. */
  void endLoad() throws Exception {
    awaitAnswers();
    counts = false;
    load.get();
  }

  /** The messages of all members so far. */
  String logged() throws IOException {
    return Files.readString(directory.resolve("log"));
  }

  /** Ends all processes, and prints their messages. */
  void close() throws IOException, InterruptedException {
    thread.shutdownNow();
    for (Process member : members.values()) {
      member.destroyForcibly().waitFor();
    }
    System.err.print(logged());
  }

  /** The script replaces itself with the JVM, so a signal to the process reaches the member. */
  private Process remora(Path folder, String words) throws IOException {
    ProcessBuilder command = new ProcessBuilder(home.resolve("bin/remora").toString());
    command.command().addAll(List.of(words.split(" ")));
    // The tests' class data archive fits no other class path, and would displace that of the JDK.
    command.environment().remove("JAVA_TOOL_OPTIONS");
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));
    // The heap is smaller than a region, so a member needs the archive's limit for direct memory.
    // With -Xshare, init writes no class data archive, which would take minutes under emulation.
    command
        .environment()
        .put(
            "REMORA_JAVA_OPTIONS",
            "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx200m -Xshare:auto");
    command.redirectError(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()));
    return command.directory(folder.toFile()).start();
  }
}
