package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.verbs.ByzantineCommands.remora;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.tests.support.Ports;

/**
 * Adds a replica to a group over RDMA, with the commands of the manual, each on a thread; {@link
 * PlayedCardTest} runs this.
 */
class GrowingCommands {
  @TempDir private Path directory;
  private final List<Thread> members = new ArrayList<>();

  /** Replica 2 has the member number of the memory's host. */
  @Test
  @Timeout(300)
  void anAddedReplicaTakesOverAtAMemoryThatWasNotRestarted() throws Exception {
    Files.writeString(directory.resolve("key"), "00".repeat(16));
    String yaml =
        """
        transport: rdma
        key-file: key
        log: {ring: 64, window: 8, entry-bytes: 4096}
        memories:
          - listen: tcp:%s:7701
        replicas:
        """
                .formatted(Pair.address())
            + replica(1);
    Path before = Files.writeString(directory.resolve("before.yaml"), yaml);
    Path after =
        Files.writeString(directory.resolve("after.yaml"), yaml + replica(2) + "    added: true\n");
    start(before, "memory", 1);
    Thread first = start(before, "replica", 1);
    remora(before, "client", "--patience=100", "put", "colour", "red");

    stop(first);
    first = start(after, "replica", 1);
    start(after, "replica", 2);
    remora(after, "client", "--patience=100", "members", "add-replica", "2");
    remora(after, "client", "--patience=100", "status", "--wait-ready");
    stop(first);

    remora(after, "client", "--patience=100", "cas", "colour", "red", "blue");
    assertThat(remora(after, "client", "--patience=100", "get", "colour")).isEqualTo("blue\n");
  }

  private static String replica(int number) {
    return "  - listen: tcp:%s:771%d\n    clients: %d\n    store: replica-%d\n"
        .formatted(Pair.address(), number, Ports.reserve(), number);
  }

  private Thread start(Path group, String command, int number) {
    Thread member = new Thread(() -> remora(group, command, "--number=" + number));
    members.add(member);
    member.start();
    return member;
  }

  private static void stop(Thread member) throws InterruptedException {
    member.interrupt();
    member.join(TimeUnit.MINUTES.toMillis(1));
    assertThat(member.isAlive()).isFalse();
  }

  @AfterEach
  void stopAll() throws InterruptedException {
    for (Thread member : members) {
      stop(member);
    }
  }
}
