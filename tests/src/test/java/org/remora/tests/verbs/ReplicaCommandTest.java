package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.tests.Jvm;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;

/**
 * The key-value store over RDMA: {@code remora memory} and {@code remora replica}, each in its own
 * JVM, and clients over HTTP.
 */
@SoftRoce
@Slow
class ReplicaCommandTest {
  private static final String SECRET = "00112233445566778899aabbccddeeff";
  private static final int MEMBERS = 3;
  private static final int PORT = 7_400;
  private static final int STEP = 20;
  private static final String KEY = "newest";
  private static final Duration PATIENCE = Duration.ofSeconds(100);

  private final List<Jvm> memories = new ArrayList<>();
  private final List<Jvm> replicas = new ArrayList<>();
  private final List<InetSocketAddress> doors = new ArrayList<>();
  private final AtomicInteger acknowledged = new AtomicInteger();
  private volatile boolean last;

  /**
   * SIGKILL ends a memory, then the leader, then a follower, then another memory. By then the first
   * memory has been restarted without its contents, and the log needs it for a majority.
   */
  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES) // seven JVMs start, under emulation
  void nothingAcknowledgedIsLost(@TempDir Path directory) throws Exception {
    Path group = group(directory);
    CompletableFuture<String> written = new CompletableFuture<>();
    try {
      for (int number = 1; number <= MEMBERS; number++) {
        memories.add(start("memory", group, number));
        replicas.add(start("replica", group, number));
      }
      for (int number = 1; number <= MEMBERS; number++) {
        memories.get(number - 1).await("memory " + number + " listens at ");
        replicas.get(number - 1).await("replica " + number + " at ");
      }
      Thread writer = new Thread(() -> write(written), "writer");
      writer.setDaemon(true);
      writer.start();
      awaitMore(written);

      memories.get(1).kill();
      memories.set(1, start("memory", group, 2));
      awaitMore(written);

      int first = leader();
      replicas.get(first - 1).kill();
      awaitMore(written);

      // One replica is enough.
      int second = leader();
      for (int number = 1; number <= MEMBERS; number++) {
        if (number != first && number != second) {
          replicas.get(number - 1).kill();
        }
      }
      awaitMore(written);

      memories.get(1).await("memory 2 listens at ");
      awaitContents(2);
      memories.get(2).kill();
      awaitMore(written);

      last = true;
      String newest = written.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      assertThat(client().get(KEY)).contains(newest);
    } finally {
      last = true;
      replicas.forEach(Jvm::close);
      memories.forEach(Jvm::close);
    }
  }

  private Path group(Path directory) throws Exception {
    Files.writeString(directory.resolve("key"), SECRET);
    // The memories share the replicas' hosts, so by default writes would wait for two replicas.
    StringBuilder yaml =
        new StringBuilder("key-file: key\nkept-by: leader\ntransport: rdma\nmemories:\n");
    for (int number = 1; number <= MEMBERS; number++) {
      yaml.append("  - listen: tcp:%s:%d\n".formatted(Pair.address(number), PORT + number));
    }
    yaml.append("replicas:\n");
    for (int number = 1; number <= MEMBERS; number++) {
      int door = PORT + 20 + number;
      yaml.append("  - listen: tcp:%s:%d\n".formatted(Pair.address(number), PORT + 10 + number));
      yaml.append("    clients: %d\n".formatted(door));
      doors.add(new InetSocketAddress(InetAddress.getLoopbackAddress(), door));
    }
    // An emulated card is slow.
    yaml.append("log:\n  ring: 64\n  window: 8\n  entry-bytes: 4096\n  heartbeat-micros: 100000\n");
    return Files.writeString(directory.resolve("group.yaml"), yaml);
  }

  private static Jvm start(String command, Path group, int number) throws Exception {
    return Jvm.start("org.remora.apps.Main", command, "--group", group, "--number", number);
  }

  private StoreClient client() {
    return new StoreClient(
        doors, 0, PATIENCE, StoreSecurity.ofGroup(HexFormat.of().parseHex(SECRET)));
  }

  /**
   * Replaces one value after the other, each only if the previous one is still there. Completes
   * with the last one, or fails if an acknowledged one was lost.
   */
  private void write(CompletableFuture<String> written) {
    try {
      StoreClient client = client();
      String newest = "first";
      client.set(KEY, newest);
      while (!last) {
        String next = "value" + acknowledged.get();
        // The client may send it several times, but it takes effect once.
        StoreClient.Changed changed = client.setIf(KEY, newest, next);
        if (!changed.done()) {
          throw new IllegalStateException(newest + " was lost: there is " + changed.before());
        }
        newest = next;
        acknowledged.incrementAndGet();
      }
      written.complete(newest);
    } catch (StoreClient.NoAnswerException | InterruptedException | RuntimeException e) {
      written.completeExceptionally(e);
    }
  }

  /** Waits until some more values are acknowledged. */
  private void awaitMore(CompletableFuture<String> written) throws Exception {
    int target = acknowledged.get() + STEP;
    await(target + " values")
        .within(Duration.ofMinutes(10))
        .until(acknowledged::get, count -> count >= target || written.isDone());
    assertThat(written).isNotDone();
  }

  private int leader() throws Exception {
    return await("a leader")
        .until(
            () -> {
              for (int number = 1; number <= MEMBERS; number++) {
                if (status(number).contains("\"leads\":true")) {
                  return number;
                }
              }
              return 0;
            },
            leader -> leader != 0);
  }

  /** The status of a replica as JSON; empty if it does not answer. */
  private String status(int replica) throws Exception {
    return client().status(replica - 1).orElse("");
  }

  /** Waits until a memory has everything that was written before the call. */
  private void awaitContents(int memory) throws Exception {
    Pattern applied = Pattern.compile("\"applied\":(\\d+)");
    Pattern entries = Pattern.compile("\"acknowledgedAt\":\\[([-\\d,]+)]");
    Matcher at =
        await("the leader's status").until(() -> applied.matcher(status(leader())), Matcher::find);
    long target = Long.parseLong(at.group(1));
    await("entry " + target + " at memory " + memory)
        .until(
            () -> status(leader()),
            status -> {
              Matcher has = entries.matcher(status);
              return has.find()
                  && Long.parseLong(has.group(1).split(",", -1)[memory - 1]) >= target;
            });
  }
}
