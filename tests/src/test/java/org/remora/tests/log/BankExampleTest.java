package org.remora.tests.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.remora.tests.support.Await.await;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Main;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** The bank of {@code examples/bank}, as three processes with the defaults of {@code init}. */
@Integration
@Slow
class BankExampleTest {
  private static final Path SOURCES = Path.of("../examples/bank/src/main/java/com/example/bank");
  private static final String CLASS_PATH = System.getProperty("java.class.path");
  private static final Pattern ENTRY = Pattern.compile("kind=(\\w+), reference=(\\w+), id=([^,]+)");
  private static final String ID = "[-0-9a-f]{36}";
  private static final int FUNDS = 1_000_000_000;

  /** The load keeps so many commands unanswered at each member. */
  private static final int WINDOW = 8;

  @TempDir private static Path classes;
  @TempDir private Path directory;

  private final Map<Integer, Teller> tellers = new TreeMap<>();
  private final List<String> sent = new ArrayList<>();
  private long sentAt = System.nanoTime();

  /** The ids that answered the load, by kind and reference. */
  private final Map<String, String> answered = new HashMap<>();

  @BeforeAll
  static void compile() throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    assumeThat(compiler).as("this is a JDK").isNotNull();
    try (Stream<Path> files = Files.list(SOURCES)) {
      Stream<Object> options = Stream.of("-proc:none", "-d", classes, "-cp", CLASS_PATH);
      String[] words = Stream.concat(options, files).map(Object::toString).toArray(String[]::new);
      assertThat(compiler.run(null, null, null, words)).isZero();
    }
  }

  @AfterEach
  void end() {
    tellers.values().forEach(teller -> Processes.kill(teller.process));
  }

  @ParameterizedTest(name = "byzantine: {0}")
  @ValueSource(booleans = {false, true})
  void goesThroughThreeVersionsUnderLoad(boolean byzantine) throws Exception {
    Object[] init = Stream.of("init", directory, "--byzantine").limit(byzantine ? 3 : 2).toArray();
    try (Jvm command = Jvm.start("org.remora.apps.Main", init)) {
      assertThat(command.awaitEnd()).isZero();
    }
    for (int n = 1; n <= 3; n++) {
      tellers.put(n, new Teller(n, "v1"));
    }
    assertThat(ask(1, "open ann " + FUNDS)).matches(ID);
    assertThat(ask(2, "open bob 0")).matches(ID);
    assertThat(ask(3, "open eve 500")).matches(ID);
    assertThat(ask(3, "open joe 0")).matches(ID);
    String capture = "capture " + ask(1, "hold hotel eve 500 3600") + " joe";
    load();

    upgrade(1, "v2");
    assertThat(ask(1, "transfer bug eve joe 150")).as("spends held money").matches(ID);
    load();

    // After the kill, version 2 replays the commands that version 1 has stored.
    assertThat(tellers.get(2).process.toHandle().destroyForcibly()).isTrue();
    awaitEnd(2, 9);
    load();
    tellers.put(2, new Teller(2, "v2"));
    load();
    assertThat(tellers.values()).noneMatch(teller -> "2".equals(teller.replies.get("version")));
    assertThat(ask(1, capture)).contains("UpgradePendingException");
    load();

    upgrade(3, "v2");
    loadUntil("version 2", () -> tellers.values().stream().allMatch(Teller::upgraded));
    load();
    assertThat(ask(2, "transfer mended eve joe 1")).endsWith("NoFunds: eve lacks 51");
    holdGoBackAndSwitch();
    assertThat(ask(3, capture)).matches(ID);
    audit();
  }

  private void holdGoBackAndSwitch() throws IOException {
    Files.writeString(
        directory.resolve("group.yaml"), "hold-upgrades: true\n", StandardOpenOption.APPEND);
    for (int n = 1; n <= 3; n++) {
      upgrade(n, "v3");
    }
    assertThat(operate(0, "status"))
        .contains("\"serviceVersion\":2,\"programVersion\":3", "remora client upgrade 3");
    upgrade(2, "v2");
    assertThat(operate(1, "upgrade", "3"))
        .contains("nothing was changed: replica 2 has a program of version 2");
    upgrade(2, "v3");
    assertThat(tellers.values()).noneMatch(Teller::upgraded);
    assertThat(operate(0, "upgrade", "3")).isEqualToIgnoringNewLines("changed");
    loadUntil("version 3", () -> tellers.values().stream().allMatch(Teller::upgraded));
    load();
    assertThat(operate(0, "reset-time")).isEqualToIgnoringNewLines("no change");
  }

  /** Runs an action of {@code remora client} beside the load, and returns what it has printed. */
  private String operate(int exitCode, String... action) {
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed, true);
    String[] words =
        Stream.concat(
                Stream.of("client", "--group", directory.resolve("group.yaml").toString()),
                Stream.of(action))
            .toArray(String[]::new);
    CompletableFuture<Integer> code =
        CompletableFuture.supplyAsync(() -> Main.run(out, out, words));
    loadUntil("the end of the command", code::isDone);
    assertThat(code.join()).as("%s", printed).isEqualTo(exitCode);
    return printed.toString();
  }

  private void audit() throws IOException {
    awaitAnswers();
    // All members have restarted, so only a rebuilt index knows the early references.
    List<String> transfers = sent.stream().filter(line -> line.startsWith("transfer")).toList();
    for (int i = 0; i < transfers.size(); i++) {
      tellers.get(1 + i % 3).say(transfers.get(i));
      if (i % 600 == 599) {
        awaitAnswers();
      }
    }
    awaitAnswers();
    await("all holds to expire").until(() -> ask(1, "balance ann"), s -> s.endsWith("held 0"));

    String text = ask(1, "ledger 0");
    Map<String, String> ledger = new HashMap<>();
    for (Matcher entry = ENTRY.matcher(text); entry.find(); ) {
      String key = entry.group(1) + " " + entry.group(2);
      assertThat(ledger.put(key, entry.group(3))).as("an earlier %s", key).isNull();
    }
    assertThat(ledger).containsAllEntriesOf(answered);
    for (int i = 0; i < sent.size(); i++) {
      assertThat(ledger.containsKey("expire r" + i))
          .as("the expiry of %s", sent.get(i))
          .isEqualTo(ledger.containsKey("hold r" + i));
    }
    int moved = 7 * transfers.size();
    for (int n = 1; n <= 3; n++) {
      assertThat(ask(n, "ledger 0")).isEqualTo(text);
      assertThat(ask(n, "balance ann")).isEqualTo("%d, held 0", FUNDS - moved);
      assertThat(ask(n, "balance bob")).isEqualTo("%d, held 0", moved);
      assertThat(ask(n, "balance eve")).isEqualTo("-150, held 0");
      assertThat(ask(n, "balance joe")).isEqualTo("650, held 0");
    }
  }

  private void upgrade(int n, String version) throws IOException {
    assertThat(tellers.get(n).process.toHandle().destroy()).isTrue();
    awaitEnd(n, 15);
    tellers.put(n, new Teller(n, version));
    load();
  }

  private void awaitEnd(int n, int signal) throws IOException {
    Teller teller = tellers.get(n);
    teller.ending = true;
    loadUntil("the end of member " + n, () -> !teller.process.isAlive());
    teller.read();
    assertThat(teller.process.exitValue()).isEqualTo(128 + signal);
    tellers.remove(n);
  }

  /** Runs the load until each running member has answered five more windows. */
  private void load() {
    tellers.values().forEach(teller -> teller.done = 0);
    loadUntil("answers", () -> tellers.values().stream().allMatch(t -> t.done >= 5 * WINDOW));
  }

  private void loadUntil(String what, BooleanSupplier condition) {
    await(what)
        .until(() -> {
          send();
          return condition.getAsBoolean();
        });
  }

  private void send() throws IOException {
    for (Teller teller : tellers.values()) {
      teller.read();
    }
    // A full load would take the cores from a JVM that starts.
    boolean starting = tellers.values().stream().anyMatch(t -> !t.replies.containsKey("member"));
    if (starting && System.nanoTime() - sentAt < TimeUnit.MILLISECONDS.toNanos(500)) {
      return;
    }
    sentAt = System.nanoTime();
    for (Teller teller : tellers.values()) {
      while (!teller.ending && teller.pending < WINDOW) {
        int i = sent.size();
        String hold = "hold r" + i + " ann 5 " + i % 3 + " &";
        sent.add(i % 2 == 0 ? "transfer r" + i + " ann bob 7 &" : hold);
        teller.say(sent.get(i));
      }
    }
  }

  private void awaitAnswers() {
    tellers.forEach(
        (n, teller) -> await("the answers of member " + n).until(() -> teller.read().pending == 0));
  }

  private String ask(int n, String line) throws IOException {
    Teller teller = tellers.get(n);
    teller.say(line);
    await("an answer to " + line).until(() -> teller.read().replies.containsKey(line));
    return teller.replies.remove(line);
  }

  /** One run of a member. Lines of the load end with an ampersand. */
  private final class Teller {
    final Process process;
    private final String program;
    final Map<String, String> replies = new HashMap<>();
    int pending;
    int done;
    boolean ending;

    Teller(int n, String version) throws IOException {
      program = version;
      List<String> options =
          List.of(
              "-Xmx256m",
              "-Dorg.slf4j.simpleLogger.defaultLogLevel=info",
              "-cp",
              classes + File.pathSeparator + CLASS_PATH);
      List<String> words = List.of(directory.resolve("group.yaml").toString(), "" + n, version);
      process = Processes.start(Processes.java(options, "com.example.bank.Teller", words));
    }

    boolean upgraded() {
      return program.equals("v" + replies.get("version"));
    }

    void say(String line) throws IOException {
      pending += line.endsWith("&") ? 1 : 0;
      process.outputWriter(UTF_8).append(line).append('\n').flush();
    }

    /** Reads the answers that have arrived. */
    Teller read() throws IOException {
      assertThat(ending || process.isAlive()).as("the member runs").isTrue();
      while (process.inputReader(UTF_8).ready()) {
        String[] line = process.inputReader(UTF_8).readLine().split(" -> ", 2);
        assertThat(line).hasSize(2);
        if (!line[0].endsWith("&")) {
          replies.put(line[0], line[1]);
        } else if (!(ending && line[1].contains("ClosedReplicaException"))) {
          String key = line[0].substring(0, line[0].indexOf(" ann"));
          answered.putIfAbsent(key, line[1]);
          assertThat(line[1]).as(line[0]).matches(ID).isEqualTo(answered.get(key));
          pending--;
          done++;
        }
      }
      return this;
    }
  }
}
