package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.remora.group.Group;
import org.remora.store.StoreClient;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.fabric.DemoChannel;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;
import org.remora.tests.upgrade.GroupDirectory;
import org.remora.tests.upgrade.ZooClient;

/**
 * A group of real processes whose machine 1 lies with unchanged programs: a copy has its keys,
 * replica, memory and disk. Machine 2 meets only the original, and machine 3 only the copy. Both
 * reach machine 4.
 *
 * <p>Each machine has a directory and a group file of its own. That file gives unused ports to the
 * machines that are out of reach.
 */
final class TwinMachines implements AutoCloseable {
  private static final String COPY = "1-copy";
  private static final Pattern PORT = Pattern.compile("(?<=127\\.0\\.0\\.1:)\\d+");

  private final Path root;
  private final String service;
  private final GroupDirectory written;
  private final Group group;
  private final Cluster processes;

  /** By a port of machine 1, that of its copy. */
  private final Map<String, String> copyPorts = new HashMap<>();

  private final ExecutorService background = Executors.newSingleThreadExecutor();

  TwinMachines(Path root, String service, String options) {
    this.root = root;
    this.service = service;
    written = new GroupDirectory(root.resolve("init"));
    GroupDirectory.remora(
        Stream.concat(
                Stream.of("init", written.path().toString(), "--byzantine", "--service=" + service),
                Stream.of(options.split(" ", -1)))
            .toArray(String[]::new));
    group = Group.read(written.file());
    processes = new Cluster(root);
  }

  /**
   * Copies machine 1. Then writes at machine 2 beside the original, and at machine 3 beside the
   * copy.
   *
   * @param atOnce whether the original and machine 2 run on. Otherwise the copy takes the
   *     original's place, as after a restore
   * @param wait how much longer than machine 2 machine 3 may take. It need not succeed, because it
   *     lacks a correct replica
   * @return the history that each answered write has seen
   */
  List<List<String>> split(boolean atOnce, Duration wait) throws Exception {
    for (int machine = 1; machine <= group.memories().size(); machine++) {
      written.copyTo(root.resolve("" + machine));
      start("" + machine, 0);
    }
    if (service.equals("coordination")) {
      written.client("allow", "replica-2", "world:anyone");
      written.client("allow", "replica-3", "world:anyone");
    }
    List<List<String>> seen = new ArrayList<>(List.of(write(2), write(3)));
    written.client("status", "--wait-ready");
    processes.kill("1", "2", "3");
    new GroupDirectory(root.resolve("1")).copyTo(root.resolve(COPY));
    start("1", 3);
    start("2", 3);
    processes.awaitReady("2");
    long began = System.nanoTime();
    seen.add(write(2));
    long took = System.nanoTime() - began;
    if (!atOnce) {
      processes.kill("1", "2");
    } else {
      ports(1).forEach(port -> copyPorts.put(port, "" + Ports.reserve()));
      Path orderer = root.resolve(COPY).resolve("orderer-1.yaml");
      if (Files.exists(orderer)) {
        Files.writeString(
            orderer,
            PORT.matcher(Files.readString(orderer)).replaceAll(port -> "" + Ports.reserve()));
      }
    }
    start(COPY, 2);
    start("3", 2);
    processes.awaitReady(COPY);
    processes.awaitReady("3");
    Future<List<String>> beside = background.submit(() -> write(3));
    try {
      seen.add(beside.get(took + wait.toNanos(), TimeUnit.NANOSECONDS));
    } catch (TimeoutException unanswered) {
      beside.cancel(true);
    }
    return seen;
  }

  /** Lets machines 2 and 3 reach each other again. Each keeps its own machine 1. */
  void reunite() throws IOException {
    assertThat(processes.runs("3")).as("machine 3 runs").isTrue();
    processes.kill("2", "3");
    start("2", 0);
    start("3", 0);
  }

  /** Runs the command of the service's systemd unit, out of reach of a machine unless that is 0. */
  private void start(String name, int unreachable) throws IOException {
    Map<String, String> moved = new HashMap<>();
    if (name.equals(COPY) || name.equals("3")) {
      moved.putAll(copyPorts);
    }
    if (unreachable > 0) {
      ports(unreachable).forEach(port -> moved.put(port, "" + Ports.reserve()));
    }
    Path home = root.resolve(name);
    Files.writeString(
        home.resolve("group.yaml"),
        PORT.matcher(Files.readString(written.file()))
            .replaceAll(port -> moved.getOrDefault(port.group(), port.group())));
    List<String> command =
        new ArrayList<>(
            List.of(
                service.equals("store") ? "replica" : service,
                "--group=group.yaml",
                "--number=" + name.charAt(0),
                "--auto-memory"));
    if (service.equals("ordering")) {
      command.add("--join=demo.block");
    }
    processes.start(
        name,
        Processes.java(List.of("-Xmx192m"), "org.remora.apps.Main", command)
            .directory(home.toFile()));
  }

  private Stream<String> ports(int machine) {
    int i = machine - 1;
    return Stream.of(
            group.memories().get(i).port(),
            group.replicas().get(i).port(),
            group.clients().get(i).getPort(),
            group.admins().get(i).getPort())
        .distinct()
        .map(String::valueOf);
  }

  /** Writes as a client at a correct machine, and returns the history up to that write. */
  List<String> write(int machine) throws Exception {
    InetSocketAddress server = group.clients().get(machine - 1);
    return switch (service) {
      case "ordering" -> DemoChannel.order(written.path(), server.getPort());
      // A server closes its connections while the log is slow, and ZooKeeper's clients reconnect.
      case "coordination" ->
          await("a new node")
              .ignoring(IOException.class)
              .untilReturns(() -> createNode(server, machine));
      default -> extendValue(machine);
    };
  }

  private static List<String> createNode(InetSocketAddress server, int machine) throws IOException {
    try (ZooClient client = ZooClient.await(server, ZooClient.NEW_SESSION)) {
      client.create("/write-", "at " + machine, ZooClient.SEQUENTIAL);
      return client.dump("/").stream().filter(node -> node.startsWith("/write-")).toList();
    }
  }

  private List<String> extendValue(int machine) throws Exception {
    Group view = Group.read(root.resolve(machine + "/group.yaml"));
    try (ByzantineStoreClient client = ByzantineStoreClient.of(view, 1, Duration.ofMinutes(2))) {
      String before = null;
      while (true) {
        String after = before == null ? "" + machine : before + " " + machine;
        StoreClient.Changed changed = client.setIf("history", before, after);
        if (changed.done()) {
          return List.of(after.split(" ", -1));
        }
        before = changed.before();
      }
    }
  }

  @Override
  public void close() {
    background.shutdownNow();
    processes.close();
  }
}
