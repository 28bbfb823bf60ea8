package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.StateMachine;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Query;
import org.remora.group.Service;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** The README's replicated map, as three processes that reach each other over sockets. */
@Integration
@Slow
class ReplicatedMapTest {
  private static final Path TOP = Path.of("").toAbsolutePath().getParent();
  private static final Path PROGRAM =
      TOP.resolve("examples/replicated-map/src/main/java/ReplicatedMap.java");

  /** So many changes that no memory holds the first ones any more. */
  private static final int CHANGES = 1_100;

  /** So long that no replica keeps the first changes for others either. */
  private static final String LONG = "x".repeat(16_000);

  private static final int COMMANDS = 100_000;
  private static final int KEYS = 3_000;

  /** So long that the commands fill the 64 MiB after which a replica writes a snapshot. */
  private static final String FILLER = "x".repeat(700);

  private final Jvm[] processes = new Jvm[4];

  @TempDir private Path directory;

  @AfterEach
  void end() throws IOException {
    for (Jvm process : processes) {
      if (process != null) {
        process.close();
      }
    }
    System.err.print(logOf(1) + logOf(2) + logOf(3));
  }

  @Test
  void isOneMapInThreeProcessesAlsoWhenOneIsKilled() throws Exception {
    init();
    startAll();

    assertThat(ask(1, "colour=red")).isEqualTo("was null");
    assertThat(ask(3, "colour")).isEqualTo("is red");
    assertThat(ask(2, "colour=blue")).isEqualTo("was red");

    // With the replica goes its memory.
    int before2 = logOf(2).length();
    int before3 = logOf(3).length();
    processes[1].kill();

    assertThat(ask(2, "colour")).isEqualTo("is blue");
    assertThat(ask(3, "shape={x}")).isEqualTo("was null");
    assertThat(ask(2, "shape")).isEqualTo("is {x}");
    await("a warning of the loss")
        .until(
            () -> logOf(2).substring(before2) + logOf(3).substring(before3),
            log -> log.lines().anyMatch(line -> line.matches(".*WARN.*memory 1\\b.*")));

    // The killed replica gets a snapshot of values that look like parts of a printed map.
    assertThat(ask(3, "sizes=1, 2=3")).isEqualTo("was null");
    for (int i = 0; i < CHANGES; i++) {
      ask(3, "colour=" + i + LONG);
    }
    start(1);
    processes[1].await("ready");
    assertThat(ask(1, "shape")).isEqualTo("is {x}");
    assertThat(ask(1, "sizes")).isEqualTo("is 1, 2=3");
    assertThat(ask(1, "colour")).isEqualTo("is " + (CHANGES - 1) + LONG);
  }

  /** The program waits for each answer. To be quick, a loader takes the place of member 1. */
  @Test
  void outlivesAKillOfAllMembersAfter100000Commands() throws Exception {
    writeGroupWithoutFsync();
    processes[1] = Jvm.start(Loader.class, directory.resolve("group.yaml"));
    start(2);
    start(3);
    processes[1].await("loaded");

    killAllAndReadBack(7);
  }

  @Nightly
  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void outlivesAKillOfAllMembersAfter100000LinesOfInput() throws Exception {
    writeGroupWithoutFsync();
    startAll();

    // A key always goes to the same member, which sends its commands one after the other.
    for (int from = 0; from < COMMANDS; from += KEYS) {
      int to = Math.min(COMMANDS, from + KEYS);
      for (int i = from; i < to; i++) {
        processes[1 + i % 3].say("key" + i % KEYS + "=" + i + FILLER);
      }
      for (int i = from; i < to; i++) {
        assertThat(processes[1 + i % 3].await("was "))
            .isEqualTo(i < KEYS ? "null" : (i - KEYS) + FILLER);
      }
    }

    killAllAndReadBack(1);
  }

  /** Member 1, with the program's state and command. It sends many commands at once. */
  static final class Loader {
    final Map<String, String> entries = new TreeMap<>();

    record Put(String key, String value) implements Command<Loader, String> {
      @Override
      public String applyTo(Loader map) {
        return "was " + map.entries.put(key, value);
      }
    }

    public static void main(String[] args) throws Exception {
      Service<Loader> service = Service.of(Loader::new, Put.class);
      try (var member = Group.read(Path.of(args[0])).member(1).start(service)) {
        for (int from = 0; from < COMMANDS; from += 500) {
          IntStream.range(from, from + 500)
              .mapToObj(
                  i -> member.submit(new Put("key" + i % KEYS, i + FILLER), Duration.ofMinutes(4)))
              .toList()
              .forEach(CompletableFuture::join);
        }
        System.out.println("loaded");
        System.in.readAllBytes();
      }
    }
  }

  /** Forced writes would take minutes, and matter only if the machine fails. */
  private void writeGroupWithoutFsync() throws IOException {
    GroupBuilder group = Group.builder().set("key-file", "group.key");
    group.set("log.ring", 128); // 1,024 full entries would take half of a test JVM's heap
    for (int self = 1; self <= 3; self++) {
      group.member(unix("r" + self), unix("m" + self)).set("memories." + self + ".fsync", "none");
    }
    Files.writeString(directory.resolve("group.key"), "5e".repeat(32));
    Files.writeString(directory.resolve("group.yaml"), group.toYaml());
  }

  /** Reads the keys of the newest commands, each {@code step}-th one from the last on. */
  private void killAllAndReadBack(int step) throws IOException, InterruptedException {
    for (int self = 1; self <= 3; self++) {
      processes[self].kill();
    }
    startAll();
    for (int i = COMMANDS - 1; i >= COMMANDS - KEYS; i -= step) {
      assertThat(ask(1 + (i + 1) % 3, "key" + i % KEYS)).isEqualTo("is " + i + FILLER);
    }
    assertThat(ask(1, "key0=again")).isEqualTo("was 99000" + FILLER);
  }

  @Test
  void runsUnchangedOnTheByzantineLog() throws Exception {
    init("--byzantine");
    assertThat(Group.read(directory.resolve("group.yaml")).toleratesLies()).isTrue();
    startAll();

    assertThat(ask(1, "colour=red")).isEqualTo("was null");
    assertThat(ask(3, "colour")).isEqualTo("is red");

    processes[1].kill();

    assertThat(ask(2, "colour=blue")).isEqualTo("was red");
    assertThat(ask(3, "colour")).isEqualTo("is blue");
  }

  @Test
  void isWhatTheReadmeShowsAndHasAtMost25Lines() throws IOException {
    String program = Files.readString(PROGRAM);
    assertThat(Files.readString(TOP.resolve("README.md"))).contains("```java\n" + program + "```");
    assertThat(program.lines().dropWhile(line -> line.startsWith("import ") || line.isEmpty()))
        .hasSizeLessThanOrEqualTo(25)
        .filteredOn(line -> line.matches(".*\\b(Command|Query|Service|Group|member)\\b.*"))
        .hasSizeLessThanOrEqualTo(10);
  }

  @Test
  void itsSnapshotIsRightForEveryString() throws Exception {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    assumeThat(compiler).as("this is a JDK").isNotNull();
    String classPath = System.getProperty("java.class.path");
    String[] options = {"-d", directory.toString(), "-cp", classPath, PROGRAM.toString()};
    assertThat(compiler.run(null, null, null, options)).isZero();

    Subject program = typed(load(directory));
    Subject printed =
        new Subject(
            PrintedMap::new,
            (key, value) -> Value.of(key + "=" + value),
            (map, key) -> map.query(Value.of(key)).asText());
    assertThat(LongStream.range(0, 200)).allMatch(seed -> keepsItsState(program, seed));
    assertThat(LongStream.range(0, 200)).anyMatch(seed -> !keepsItsState(printed, seed));
  }

  /** Its snapshot is its printed text, which is wrong for texts that look like parts of it. */
  private static final class PrintedMap implements StateMachine {
    private final Map<String, String> entries = new TreeMap<>();

    @Override
    public Value apply(long index, Value command) {
      put(command.asText());
      return Value.EMPTY;
    }

    private void put(String entry) {
      String[] parts = entry.split("=", 2);
      entries.put(parts[0], parts[1]);
    }

    @Override
    public Value query(Value key) {
      return Value.of("is " + entries.get(key.asText()));
    }

    @Override
    public Value snapshot() {
      return Value.of(entries.toString());
    }

    @Override
    public void restore(Value snapshot) {
      String text = snapshot.asText();
      Stream.of(text.substring(1, text.length() - 1).split(", ", -1)).forEach(this::put);
    }
  }

  /** How to create, change and read a map. */
  private record Subject(
      Supplier<StateMachine> machines,
      BiFunction<String, String, Value> put,
      BiFunction<StateMachine, String, String> get) {}

  @SuppressWarnings("unchecked") // The program's types are not known here.
  private static Subject typed(Class<?> program) throws ReflectiveOperationException {
    Field field = program.getDeclaredField("MAP");
    field.setAccessible(true);
    Service<Object> service = (Service<Object>) field.get(null);
    ClassLoader loader = program.getClassLoader();
    Constructor<?> put = loader.loadClass("ReplicatedMap$Put").getDeclaredConstructors()[0];
    Constructor<?> get = loader.loadClass("ReplicatedMap$Get").getDeclaredConstructors()[0];
    return new Subject(
        service::machine,
        (key, value) -> service.encode((Command<Object, ?>) create(put, key, value)),
        (map, key) -> {
          Query<Object, String> query = (Query<Object, String>) create(get, key);
          return service.result(query, map.query(service.encode(query)));
        });
  }

  private static Class<?> load(Path classes) throws IOException, ClassNotFoundException {
    URL[] where = {classes.toUri().toURL()};
    return new URLClassLoader(where, StateMachine.class.getClassLoader())
        .loadClass("ReplicatedMap");
  }

  /** Changes a map at random. Now and then another replica takes over from its snapshot. */
  private static boolean keepsItsState(Subject subject, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, String> expected = new TreeMap<>();
    StateMachine map = subject.machines().get();
    for (int i = 1; i <= 20; i++) {
      String key = text(random).replace("=", "");
      String value = text(random);
      map.apply(i, subject.put().apply(key, value));
      expected.put(key, value);
      if (random.nextInt(4) == 0) {
        StateMachine next = subject.machines().get();
        try {
          next.restore(map.snapshot());
        } catch (RuntimeException notReadable) { // a replica would end with it
          return false;
        }
        map = next;
      }
    }
    StateMachine last = map;
    return expected.entrySet().stream()
        .allMatch(
            entry -> subject.get().apply(last, entry.getKey()).equals("is " + entry.getValue()));
  }

  private static Object create(Constructor<?> constructor, Object... arguments) {
    try {
      constructor.setAccessible(true);
      return constructor.newInstance(arguments);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(String.valueOf(e.getMessage()), e);
    }
  }

  private static String text(SplittableRandom random) {
    int[] signs = "{}=, \n\u00e4\ud83d\ude00a".codePoints().toArray();
    return IntStream.range(0, random.nextInt(5))
        .map(i -> signs[random.nextInt(signs.length)])
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  private Endpoint unix(String name) {
    return Endpoint.unix(directory.resolve(name));
  }

  /** Runs {@code remora init}. */
  private void init(String... options) throws IOException, InterruptedException {
    Stream<Object> arguments = Stream.concat(Stream.of("init", directory), Stream.of(options));
    try (Jvm command = Jvm.start("org.remora.apps.Main", arguments.toArray())) {
      assertThat(command.awaitEnd()).isZero();
    }
  }

  private void startAll() throws IOException, InterruptedException {
    assumeThat(ModuleFinder.ofSystem().find("jdk.compiler")).as("this is a JDK").isPresent();
    for (int self = 1; self <= 3; self++) {
      start(self);
    }
    for (int self = 1; self <= 3; self++) {
      processes[self].await("ready");
    }
  }

  /** Java compiles the program as it starts it, as the README has it. */
  private void start(int self) throws IOException {
    List<String> arguments = List.of(directory.resolve("group.yaml").toString(), "" + self);
    processes[self] =
        Jvm.start(
            Processes.java(List.of("-Xmx128m"), PROGRAM.toString(), arguments)
                .redirectError(Redirect.appendTo(directory.resolve(self + ".log").toFile())));
  }

  private String logOf(int self) throws IOException {
    Path file = directory.resolve(self + ".log");
    return Files.exists(file) ? Files.readString(file) : "";
  }

  private String ask(int self, String line) throws InterruptedException {
    processes[self].say(line);
    return processes[self].await("");
  }
}
