package org.remora.tests.migration;

import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.remora.tests.support.Ports;

/** A group of three coordination servers with their memories, stores and admin ports. */
final class Servers implements AutoCloseable {
  static final List<Integer> NUMBERS = List.of(1, 2, 3);

  final Path file;
  private final int[] clients = IntStream.generate(Ports::reserve).limit(3).toArray();
  private final int[] admins = IntStream.generate(Ports::reserve).limit(3).toArray();
  private final List<Remora> started = new ArrayList<>();

  /** Writes the group file into a new directory, which will also hold the stores. */
  Servers(Path directory, String fsync) throws IOException {
    Files.createDirectories(directory);
    Files.writeString(directory.resolve("group.key"), "00112233445566778899aabbccddeeff");
    StringBuilder memories = new StringBuilder("memories:\n");
    StringBuilder replicas = new StringBuilder("replicas:\n");
    for (int server : NUMBERS) {
      memories.append(
          "  - {listen: 'tcp:127.0.0.1:%s', fsync: %s}\n".formatted(Ports.reserve(), fsync));
      replicas.append(
          "  - {listen: 'tcp:127.0.0.1:%s', clients: %s, admin: %s}\n"
              .formatted(Ports.reserve(), port(server), admin(server)));
    }
    String head = "service: coordination\nkey-file: group.key\ndirectory: data\n";
    file =
        Files.writeString(
            directory.resolve("group.yaml"),
            head + "log: {heartbeat-micros: 100000}\n" + memories + replicas);
  }

  int port(int server) {
    return clients[server - 1];
  }

  int admin(int server) {
    return admins[server - 1];
  }

  /** Starts a server with further options, and does not wait. */
  Remora start(int server, String... options) {
    Remora run =
        Remora.start(
            "coordination --json --with-memory --tick-millis 500 --session-millis-max 600000"
                + " --group %s --number %s%s",
            file, server, options.length == 0 ? "" : " " + String.join(" ", options));
    started.add(run);
    return run;
  }

  /** Starts all servers, and waits until each is healthy. */
  List<Remora> startAll() throws Exception {
    List<Remora> all = NUMBERS.stream().map(this::start).toList();
    for (int server : NUMBERS) {
      all.get(server - 1).awaitServing();
      awaitHealth(server);
    }
    return all;
  }

  void awaitHealth(int server) throws Exception {
    await("health")
        .until(() -> Remora.get(admin(server), "/health"), seen -> seen.startsWith("HTTP/1.1 200"));
  }

  /** Stops all servers. They can be started again. */
  void stopAll() {
    started.forEach(Remora::stop);
    started.clear();
  }

  @Override
  public void close() {
    stopAll();
  }
}
