package org.remora.tests.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;
import org.remora.tests.upgrade.Records;

/**
 * Follows README.md and the tutorial: saves their programs, types their commands into bash, and
 * compares the output. A temporary folder stands for the checkout and for /tmp. Each machine is a
 * loopback address and a folder.
 */
@Integration
class AsPrintedTest {
  private static final Path TOP = Path.of("").toAbsolutePath().getParent();
  private static final String ENDED = "the command has ended with ";
  private static final String BLOCK = "(?ms)^```(\\w*)\n(.*?)^```$";

  private final Map<String, Jvm> terminals = new HashMap<>();
  private final int unique = Ports.reserve();
  private final String network = "127." + (unique >> 8) + "." + (unique & 255) + ".";

  @TempDir private Path home;

  /** The real {@code ./remora} could start a build within this one, so it is left out. */
  @BeforeEach
  void checkOut() throws IOException {
    assumeThat(ModuleFinder.ofSystem().find("jdk.compiler")).as("this is a JDK").isPresent();
    Path jar = Files.createDirectories(home.resolve("apps/target")).resolve("remora-apps.jar");
    Files.createSymbolicLink(jar, TOP.resolve("apps/target/remora-apps.jar").toRealPath());
    Files.createSymbolicLink(jar.resolveSibling("lib"), TOP.resolve("apps/target/lib"));
    Path script = home.resolve("remora");
    Files.writeString(script, "#!/bin/sh\nexec java -jar '" + jar + "' \"$@\"\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
  }

  @AfterEach
  void closeTheTerminals() {
    for (Jvm terminal : terminals.values()) {
      List<ProcessHandle> programs = terminal.descendants();
      programs.forEach(ProcessHandle::destroyForcibly);
      programs.forEach(program -> program.onExit().join());
      terminal.close();
    }
  }

  static Stream<Path> readmes() throws IOException {
    return editions("README.md");
  }

  static Stream<Path> tutorials() throws IOException {
    return editions("docs/TUTORIAL.md");
  }

  /** Today's page, and that of the last release if its blocks of code differ. */
  private static Stream<Path> editions(String page) throws IOException {
    Path released = Records.manual().resolve(page);
    return code(TOP.resolve(page)).equals(code(released))
        ? Stream.of(TOP.resolve(page))
        : Stream.of(TOP.resolve(page), released);
  }

  private static List<String> code(Path page) throws IOException {
    return find(BLOCK, Files.readString(page)).stream().map(MatchResult::group).toList();
  }

  @ParameterizedTest
  @MethodSource("readmes")
  void theReadme(Path page) throws Exception {
    List<MatchResult> blocks = blocks(page);
    List<String> output = new ArrayList<>();
    for (MatchResult block : blocks) {
      if (block.group(1).equals("java")) {
        save(home, block.group(2));
      }
    }
    for (MatchResult block : blocks) {
      if (block.group(1).equals("console")) {
        play(block.group(2));
      }
      for (String line :
          block.group(1).isEmpty() ? block.group(2).lines().toList() : List.<String>of()) {
        String command = line.replaceFirst(" +#.*", "");
        if (command.startsWith("./remora up")) {
          terminal("up").say(command);
          terminal("up").await("ready");
        } else if (command.startsWith("java")) {
          useTheMap(command);
        } else if (!command.startsWith("./mvnw")) { // that one runs these tests
          output.addAll(run(terminal(""), command, 0));
        }
      }
    }
    assertThat(output).contains("red").anyMatch(line -> line.matches(" *agreement +holds.*"));
    assertThat(terminals).containsKeys("up", "3");
  }

  private void useTheMap(String command) throws IOException, InterruptedException {
    for (String self : List.of("1", "2", "3")) {
      terminal(self).say(command.replaceFirst("1$", self));
    }
    for (String self : List.of("1", "2", "3")) {
      terminal(self).await("ready");
    }
    terminal("1").say("colour=blue");
    assertThat(terminal("1").await("was ")).isEqualTo("null");
    terminal("3").say("colour");
    assertThat(terminal("3").await("is ")).isEqualTo("blue");
  }

  @ParameterizedTest
  @MethodSource("tutorials")
  @Slow
  void theTutorial(Path page) throws Exception {
    run(terminal(""), "ssh() { (cd '" + home + "'/\"$1\" && eval \"$2\"); }", 0);
    for (String machine : List.of("a", "b", "c")) {
      Path folder = Files.createDirectory(home.resolve(onThisMachine(machine + ".example")));
      String jar = home + "/apps/target/remora-apps.jar";
      run(terminal(machine), "cd '" + folder + "' && export CLASSPATH='" + jar + ":.'", 0);
    }
    Path folder = home.resolve("seats");
    for (MatchResult block : blocks(page)) {
      switch (block.group(1)) {
        case "java" -> save(folder, block.group(2));
        case "diff" -> patch(folder, block.group(2));
        case "console" -> play(block.group(2));
        default -> throw new AssertionError("a block that is not run: " + block.group());
      }
    }
    assertThat(home.resolve(network + "3/seats/data/member-3")).isNotEmptyDirectory();
  }

  /** Types each command at its prompt, and expects the lines after it among its output. */
  private void play(String session) throws IOException, InterruptedException {
    for (MatchResult step : find("(?m)^(\\w?)\\$ (.*)\n((?:(?!\\w?\\$ ).*\n)*)", session)) {
      Jvm terminal = terminal(step.group(1));
      String command = step.group(2);
      List<String> printed = step.group(3).lines().toList();
      if (command.equals("^C")) {
        // SIGTERM, because a build in the background inherits an ignored SIGINT.
        assertThat(terminal.descendants()).isNotEmpty().allMatch(ProcessHandle::destroy);
        run(terminal, "true", 0);
      } else if (command.contains("java Server")) {
        terminal.say(command);
        for (String line : printed) {
          assertThat(terminal.await(line)).isEmpty();
        }
      } else {
        boolean fails = step.group(3).matches("(?s)(Exception in thread|disagreement).*");
        List<String> output = run(terminal, command, fails ? 1 : 0);
        for (String line : printed) {
          String pattern = Pattern.quote(line).replace("…", "\\E.*\\Q");
          assertThat(output).as("%s prints %s", command, line).anyMatch(s -> s.matches(pattern));
        }
      }
    }
  }

  private static List<String> run(Jvm terminal, String command, int code)
      throws InterruptedException {
    terminal.say(command + "; echo \"" + ENDED + "$?\"");
    List<String> output = new ArrayList<>();
    String line = terminal.await("");
    for (; !line.startsWith(ENDED); line = terminal.await("")) {
      output.add(line);
    }
    assertThat(line).as("%s: %s", command, output).isEqualTo(ENDED + code);
    return output;
  }

  private Jvm terminal(String name) throws IOException {
    Jvm terminal = terminals.get(name);
    if (terminal == null) {
      ProcessBuilder bash = new ProcessBuilder("bash").directory(home.toFile());
      Map<String, String> environment = bash.environment();
      environment.put("PATH", System.getProperty("java.home") + "/bin:" + System.getenv("PATH"));
      environment.put("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
      terminal = Jvm.start(bash.redirectErrorStream(true));
      terminals.put(name, terminal);
    }
    return terminal;
  }

  private static void save(Path folder, String program) throws IOException {
    String name = find("public class (\\w+)", program).get(0).group(1);
    Files.writeString(folder.resolve(name + ".java"), program);
  }

  /** Applies a change to the one program that has its former lines. */
  private static void patch(Path folder, String diff) throws IOException {
    int changed = 0;
    try (var programs = Files.newDirectoryStream(folder, "*.java")) {
      for (Path program : programs) {
        String text = Files.readString(program);
        if (text.contains(without("+", diff))) {
          Files.writeString(program, text.replace(without("+", diff), without("-", diff)));
          changed++;
        }
      }
    }
    assertThat(changed).as(diff).isOne();
  }

  private static String without(String sign, String diff) {
    return diff.lines()
        .filter(line -> !line.startsWith(sign))
        .map(line -> line.substring(1) + "\n")
        .collect(Collectors.joining());
  }

  /** The blocks of code in a page: each with its language, and its text. */
  private List<MatchResult> blocks(Path page) throws IOException {
    return find(BLOCK, onThisMachine(Files.readString(page)));
  }

  private String onThisMachine(String text) {
    return text.replace("/tmp/", home + "/")
        .replace("a.example", network + 1)
        .replace("b.example", network + 2)
        .replace("c.example", network + 3);
  }

  private static List<MatchResult> find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().toList();
  }
}
