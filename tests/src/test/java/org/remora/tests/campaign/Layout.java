package org.remora.tests.campaign;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.remora.apps.Main;

/** A group that {@code remora init} makes. Its first machines have the replicas. */
enum Layout {
  ONE(false, 1, 1, ""),
  THREE(false, 3, 3, ""),
  FIVE(false, 5, 5, ""),
  MEMORIES_APART(false, 3, 6, ""),
  BYZANTINE_FOUR(true, 4, 4, " --byzantine"),
  BYZANTINE_LONE_MEMORY(true, 3, 4, " --byzantine --replicas 3"),
  BYZANTINE_TRUSTED_MEMORIES(true, 3, 6, " --byzantine");

  private static final Map<Layout, String> FILES = new ConcurrentHashMap<>();

  final boolean byzantine;
  final int replicas;
  final int machines;
  private final String options;

  Layout(boolean byzantine, int replicas, int machines, String options) {
    this.byzantine = byzantine;
    this.replicas = replicas;
    this.machines = machines;
    this.options = options;
  }

  int memories() {
    return machines == 2 * replicas ? replicas : machines;
  }

  /** How many machines may fail. */
  int tolerated() {
    return (replicas - 1) / 2;
  }

  /**
   * The file of {@code init}, for a service of the application. It has a shared key in place of
   * TLS, whose handshakes do not follow a seed.
   */
  String file() {
    return FILES
        .computeIfAbsent(this, Layout::init)
        .replaceAll("(?m)^(id|service|key-file|tls| +stores| +clients):.*\n", "")
        .replace("members: members", "members: keys/members")
        .concat("service: ledger\nkey-file: group.key\n")
        .concat(byzantine ? "" : "id: \"5eeded01\"\n");
  }

  private String init() {
    String hosts =
        machines == 2 * replicas
            ? hosts(1, replicas) + " --memory-hosts " + hosts(replicas + 1, machines)
            : hosts(1, machines);
    try {
      Path directory = Files.createTempDirectory("remora-layout");
      try {
        StringWriter printed = new StringWriter();
        PrintWriter out = new PrintWriter(printed, true);
        String[] command = ("init " + directory + options + " --hosts " + hosts).split(" ", -1);
        assertThat(Main.run(out, out, command)).as("%s", printed).isZero();
        return Files.readString(directory.resolve("group.yaml"));
      } finally {
        Deployment.delete(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String hosts(int first, int last) {
    return IntStream.rangeClosed(first, last)
        .mapToObj(number -> "192.0.2." + number)
        .collect(Collectors.joining(","));
  }
}
