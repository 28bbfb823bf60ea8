package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.lang.reflect.Constructor;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;

/** The README's replicated map, as three processes that reach each other over sockets. */
@Integration
class ReplicatedMapTest {
  private static final Path TOP = Path.of("").toAbsolutePath().getParent();
  private static final Path PROGRAM =
      TOP.resolve("examples/replicated-map/src/main/java/ReplicatedMap.java");

  /** So many changes that no memory holds the first ones any more. */
  private static final int CHANGES = 1_100;

  /** So long that no replica keeps the first changes for others either. */
  private static final String LONG = "x".repeat(16_000);

  private final Jvm[] processes = new Jvm[4];

  @TempDir private Path directory;

  @AfterEach
  void end() {
    for (Jvm process : processes) {
      if (process != null) {
        process.close();
      }
    }
  }

  @Test
  void isOneMapInThreeProcessesAlsoWhenOneIsKilled() throws Exception {
    assumeThat(ModuleFinder.ofSystem().find("jdk.compiler")).as("this is a JDK").isPresent();
    for (int self = 1; self <= 3; self++) {
      start(self);
      processes[self].await("waiting");
    }
    for (int self = 1; self <= 3; self++) {
      processes[self].await("ready");
    }

    assertThat(ask(1, "colour=red")).isEqualTo("was null");
    assertThat(ask(3, "colour")).isEqualTo("is red");
    assertThat(ask(2, "colour=blue")).isEqualTo("was red");

    // With the replica goes its memory.
    processes[1].kill();

    assertThat(ask(2, "colour")).isEqualTo("is blue");
    assertThat(ask(3, "shape={x}")).isEqualTo("was null");
    assertThat(ask(2, "shape")).isEqualTo("is {x}");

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

  @Test
  void isWhatTheReadmeShows() throws IOException {
    assertThat(Files.readString(TOP.resolve("README.md")))
        .contains("```java\n" + Files.readString(PROGRAM) + "```");
  }

  /**
   * The map of release 0.1 had its printed text for a snapshot, which is wrong for texts that look
   * like parts of it.
   */
  @Test
  void itsSnapshotIsRightForEveryString() throws Exception {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    assumeThat(compiler).as("this is a JDK").isNotNull();
    String classPath = System.getProperty("java.class.path");
    String[] options = {"-d", directory.toString(), "-cp", classPath, PROGRAM.toString()};
    assertThat(compiler.run(null, null, null, options)).isZero();
    URL resource =
        ReplicatedMapTest.class.getResource(
            "/org/remora/tests/upgrade/programs-0.1/ReplicatedMap.class");
    Path earlier = Path.of(Objects.requireNonNull(resource).toURI()).getParent();

    Class<?> today = load(directory);
    Class<?> before = load(earlier);
    assertThat(LongStream.range(0, 200)).allMatch(seed -> keepsItsState(today, seed));
    assertThat(LongStream.range(0, 200)).anyMatch(seed -> !keepsItsState(before, seed));
  }

  private static Class<?> load(Path classes) throws IOException, ClassNotFoundException {
    URL[] where = {classes.toUri().toURL()};
    return new URLClassLoader(where, StateMachine.class.getClassLoader())
        .loadClass("ReplicatedMap");
  }

  /** Changes a map at random. Now and then another replica takes over from its snapshot. */
  private static boolean keepsItsState(Class<?> type, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, String> expected = new TreeMap<>();
    StateMachine map = newMap(type);
    for (int i = 1; i <= 20; i++) {
      String key = text(random).replace("=", "");
      String value = text(random);
      map.apply(i, Value.of(key + "=" + value));
      expected.put(key, value);
      if (random.nextInt(4) == 0) {
        StateMachine next = newMap(type);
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
            entry ->
                last.query(Value.of(entry.getKey())).equals(Value.of("is " + entry.getValue())));
  }

  private static StateMachine newMap(Class<?> type) {
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(Map.class);
      constructor.setAccessible(true);
      return (StateMachine) constructor.newInstance(new TreeMap<>());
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

  /** Java compiles the program as it starts it, as the README has it. */
  private void start(int self) throws IOException {
    processes[self] = Jvm.start(PROGRAM.toString(), self, directory, "a secret of the three");
  }

  private String ask(int self, String line) throws InterruptedException {
    processes[self].say(line);
    return processes[self].await("");
  }
}
