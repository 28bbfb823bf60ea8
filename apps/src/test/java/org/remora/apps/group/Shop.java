package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.tests.support.Await;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;

/**
 * The group {@code shop} of the manual, with TLS. Each machine is a process with an address and a
 * folder of its own, and has only the files that the commands list for it. The addresses are
 * loopback ones, except under {@code tests/machines/run}.
 */
final class Shop implements AutoCloseable {
  private static final boolean IN_NAMESPACES = System.getenv("REMORA_NAMESPACES") != null;
  private static final Pattern COMMAND =
      Pattern.compile("(?:[$] )?remora client --group \\w+/group[.]yaml (.*)");
  private static final Pattern STEPS =
      Pattern.compile("  copy: (.*)\\R  run:  remora (.* --number (\\d+).*)");

  final Path directory;
  final Cluster cluster;

  /** By number: the host of the machine. Those with only a memory have negative numbers. */
  final SortedMap<Integer, String> hosts = new TreeMap<>();

  private final Map<String, String> commands = new HashMap<>();
  private final String network;
  private final Path classes;
  private int used;

  Shop(Path directory, int size, String options) throws IOException {
    this(directory, size, 0, options, null);
  }

  /**
   * {@code classes} has the tutorial's {@code Server}, which then runs the replicas; or is null.
   */
  Shop(Path directory, int size, int memoryHosts, String options, Path classes) throws IOException {
    this.classes = classes;
    this.directory = Files.createDirectories(directory);
    cluster = new Cluster(directory);
    int unique = Ports.reserve();
    network = IN_NAMESPACES ? "10.77.0." : "127." + (unique >> 8) + "." + (unique & 255) + ".";
    List<String> first = Stream.generate(this::nextHost).limit(size + memoryHosts).toList();
    String layout =
        String.join(",", first.subList(0, size))
            + (memoryHosts == 0 ? "" : " --memory-hosts ")
            + String.join(",", first.subList(size, first.size()));
    Ran init = Ran.remora("init --tls --hosts " + layout + options, directory + "/shop");
    assertThat(init.code()).as(init.err()).isZero();
    Matcher steps = STEPS.matcher(init.out());
    for (String host : first) {
      assertThat(steps.find()).isTrue();
      install(host, steps);
    }
    succeed("status --wait-ready");
  }

  /** The action of the manual's first command of the client that has these words. */
  static String manual(String words) throws IOException {
    List<String> lines = new ArrayList<>();
    for (String task : List.of("status", "restart", "change-machines", "backup", "restore")) {
      lines.addAll(Files.readAllLines(Path.of("../docs/operate", task + ".md")));
    }
    return lines.stream()
        .map(line -> COMMAND.matcher(line.strip()))
        .filter(Matcher::matches)
        .map(command -> command.group(1))
        .filter(action -> action.contains(words))
        .findFirst()
        .orElseThrow();
  }

  String nextHost() {
    return network + ++used;
  }

  Group group() {
    return Group.read(directory.resolve("shop/group.yaml"));
  }

  Ran client(String action) {
    return Ran.remora(
        (action.contains("--patience") ? "client --group " : "client --patience 120 --group ")
            + directory
            + "/shop/group.yaml "
            + action.replaceAll(" (\\w+[.]backup)", " " + directory + "/$1"));
  }

  String succeed(String action) {
    Ran ran = client(action);
    assertThat(ran.code()).as(action + ": " + ran.out() + ran.err()).isZero();
    return ran.out();
  }

  /** Runs a change with a new host, does what it prints, and runs it again. */
  void change(String action) throws Exception {
    String host = nextHost();
    String line = action.replaceAll("\\w[.]example", host);
    Ran first = client(line + " --wait 0");
    Matcher steps = STEPS.matcher(first.out());
    assertThat(steps.find()).as(first.err()).isTrue();
    assertThat(first.code()).isEqualTo(first.out().contains("group is unchanged") ? 1 : 0);
    String old = hosts.get(number(steps));
    if (old != null && number(steps) > 0) {
      Await.await("the stop of " + old).until(() -> !cluster.runs(old));
    }
    if (first.out().contains("  move: ")) {
      Files.move(directory.resolve(old), directory.resolve(host));
    }
    install(host, steps);
    assertThat(succeed(line + " --wait 120")).contains(" is ready.");
  }

  private static int number(Matcher steps) {
    return Integer.parseInt((steps.group(2).startsWith("memory ") ? "-" : "") + steps.group(3));
  }

  private void install(String host, Matcher steps) throws IOException {
    for (String file : steps.group(1).split(" ", -1)) {
      copy(file, host);
    }
    hosts.put(number(steps), host);
    commands.put(host, steps.group(2));
    start(host, "");
  }

  void copy(String file, String host) throws IOException {
    Path target = directory.resolve(host).resolve(file);
    Files.createDirectories(target.getParent());
    Files.copy(
        directory.resolve("shop").resolve(file), target, StandardCopyOption.REPLACE_EXISTING);
  }

  void start(String host, String options) throws IOException {
    start(host, commands.get(host), options);
  }

  void start(String host, String command, String options) throws IOException {
    String ending = command.startsWith("memory ") ? "" : " --until-input-ends";
    ProcessBuilder program =
        classes != null
            ? own("Server", "group.yaml", command.replaceAll(".* --number (\\d+).*", "$1"))
            : Processes.java(
                List.of("-Xmx256m"),
                "org.remora.apps.Main",
                List.of((command + ending + options).split(" ", -1)));
    if (IN_NAMESPACES) {
      program.command().addAll(0, List.of("ip", "netns", "exec", host));
    }
    cluster.start(
        host, program.directory(directory.resolve(host).toFile()).redirectErrorStream(true));
  }

  /** One of the tutorial's programs. */
  ProcessBuilder own(String main, String... arguments) {
    String path = classes + File.pathSeparator + System.getProperty("java.class.path");
    return Processes.java(List.of("-Xmx256m", "-cp", path), main, List.of(arguments));
  }

  @Override
  public void close() {
    cluster.close();
  }
}
