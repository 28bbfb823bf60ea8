package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.remora.group.Group;
import org.remora.tests.fabric.DemoChannel;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Processes;
import org.remora.tests.upgrade.GroupDirectory;
import org.remora.tests.upgrade.NodeWriters;
import org.remora.tests.upgrade.Traffic;

/**
 * Follows the procedure of docs/UPGRADING.md with a group that an earlier release's {@code init}
 * has made. Clients work all the time. At the end all machines crash, and start from files that
 * both releases have written.
 */
final class ServiceUpgrade implements AutoCloseable {
  private static final String TODAY = System.getProperty("java.class.path");
  private static final String FEATURES_ON = "\"featuresSince\":{\"limits\":";

  private final Path directory;
  private final String service;
  private final boolean byzantine;
  private final int[] machines;
  private final GroupDirectory group;
  private final Cluster processes;

  /** A Byzantine group has four machines, and trusts none. */
  ServiceUpgrade(Path directory, String service, boolean byzantine) {
    this.directory = directory;
    this.service = service;
    this.byzantine = byzantine;
    machines = IntStream.rangeClosed(1, byzantine ? 4 : 3).toArray();
    group = new GroupDirectory(directory.resolve("group"));
    processes = new Cluster(directory);
  }

  /**
   * Runs the upgrade.
   *
   * @param earlier the class path of the earlier release
   */
  void from(String earlier) throws Exception {
    String init = "init group --service=%s --members=%d".formatted(service, machines.length);
    assertThat(remora("init", earlier, init + (byzantine ? " --byzantine" : "")).waitFor())
        .isZero();
    start(earlier, machines);
    try (Traffic traffic = traffic()) {
      awaitAll(traffic);
      for (int machine : machines) {
        assertThat(status()).doesNotContain(FEATURES_ON);
        if (machine % 2 == 1) {
          Processes.terminate(processes.process("" + machine));
        } else {
          processes.kill("" + machine);
        }
        traffic.awaitProgress(machine % machines.length + 1);
        start(TODAY, machine);
        awaitAll(traffic);
      }
      await("the new features").until(this::status, json -> json.contains(FEATURES_ON));
      awaitAll(traffic);
      processes.killAll();
      start(TODAY, machines);
      awaitAll(traffic);
      System.out.printf(
          "  %s, %s log: %,d answers%n",
          service, byzantine ? "Byzantine" : "crash", traffic.verify());
    }
  }

  private Traffic traffic() throws Exception {
    List<InetSocketAddress> servers = Group.read(group.file()).clients();
    if (service.equals("store")) {
      return new StoreTraffic(group.file());
    }
    if (service.equals("ordering")) {
      return DemoChannel.traffic(
          group.path(), servers.stream().map(InetSocketAddress::getPort).toList());
    }
    if (byzantine) {
      for (int machine : machines) {
        group.client("allow", "replica-" + machine, "world:anyone");
      }
    }
    return new NodeWriters(servers);
  }

  private void awaitAll(Traffic traffic) throws Exception {
    group.client("status", "--wait-ready");
    for (int machine : machines) {
      traffic.awaitProgress(machine);
    }
  }

  private String status() {
    return group.client("status", "--json");
  }

  private void start(String classPath, int... numbers) throws IOException {
    String command =
        switch (service) {
          case "store" -> "replica";
          case "ordering" -> "ordering --join=group/demo.block";
          default -> service;
        };
    for (int number : numbers) {
      remora(
          "" + number,
          classPath,
          command + " --group=group/group.yaml --with-memory --number=" + number);
    }
    for (int number : numbers) {
      processes.awaitReady("" + number);
    }
  }

  private Process remora(String name, String classPath, String words) throws IOException {
    List<String> options = List.of("-Xmx256m", "-cp", classPath);
    return processes.start(
        name,
        Processes.java(options, "org.remora.apps.Main", List.of(words.split(" ", -1)))
            .directory(directory.toFile()));
  }

  @Override
  public void close() {
    processes.close();
  }
}
