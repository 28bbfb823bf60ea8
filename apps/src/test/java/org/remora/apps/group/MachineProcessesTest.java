package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.remora.apps.group.Shop.manual;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.AdminClient;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** The manual's commands for machines, with real processes under load. */
@Integration
@Timeout(900)
@Slow
class MachineProcessesTest {
  private static final Duration WAIT = Duration.ofMinutes(2);

  @TempDir private Path directory;

  /** One client that counts by compare-and-set, so that a lost write fails the next one. */
  private static final class Load implements AutoCloseable {
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final AtomicLong count = new AtomicLong();
    private final AtomicLong longest = new AtomicLong();
    private final Future<?> writes;

    Load(KeyValueClient client) throws Exception {
      client.set("count", "0");
      writes = thread.scheduleWithFixedDelay(() -> write(client), 0, 30, TimeUnit.MILLISECONDS);
    }

    private void write(KeyValueClient client) {
      long start = System.nanoTime();
      assertThatCode(() ->
              assertThat(client.setIf("count", "" + count, "" + (count.get() + 1)).done()).isTrue())
          .doesNotThrowAnyException();
      longest.accumulateAndGet(System.nanoTime() - start, Math::max);
      count.incrementAndGet();
    }

    /** Waits for further writes, and returns the count. */
    long goesOn(String after) throws Exception {
      long goal = count.get() + 3;
      Await.await("writes after " + after).until(() -> writes.isDone() || count.get() >= goal);
      if (writes.isDone()) {
        writes.get();
      }
      System.err.println(
          "longest write, " + after + ": " + longest.getAndSet(0) / 1_000_000 + " ms");
      return count.get();
    }

    @Override
    public void close() {
      thread.shutdownNow();
    }
  }

  @Test
  void theStoreOnTheCrashLog() throws Exception {
    try (Shop shop = new Shop(directory, 3, "")) {
      long answered;
      try (Load load =
          new Load(
              new StoreClient(AdminClient.of(shop.group(), shop.group().clients(), 1, WAIT)))) {
        shop.succeed(manual("lead"));
        load.goesOn("lead");
        shop.cluster.kill(shop.hosts.get(2));
        load.goesOn("kill of the leader");
        for (String change :
            List.of(
                manual("machine replace"),
                "machine replace 1 x.example",
                "machine replace 3 x.example",
                manual("machine move"),
                manual("machine add"),
                manual("machine add"))) {
          shop.change(change);
          load.goesOn(change);
        }
        assertThat(shop.succeed("status --wait-ready")).hasLineCount(5);
        shop.succeed("lead 4");
        shop.succeed(manual("machine remove"));
        shop.succeed("machine remove 5");
        assertThat(shop.succeed("status --wait-ready")).hasLineCount(3);
        assertThat(shop.succeed(manual("machine list")))
            .hasLineCount(3)
            .contains(shop.hosts.get(2));
        answered = load.goesOn("machine remove");
        shop.succeed("backup monday.backup");
      }
      shop.cluster.kill(shop.hosts.get(2), shop.hosts.get(3));
      assertThat(shop.succeed(manual("--from-survivor"))).contains("1 keys", "Later entries");
      shop.cluster.killAll();
      assertThat(
              shop.succeed(
                  manual("--from-stores")
                      .replace("/var/lib/remora", directory + "/" + shop.hosts.get(1) + "/data")))
          .contains("1 keys", "Later entries");
      shop.succeed(manual("--on"));
      for (String host : shop.hosts.headMap(4).values()) {
        Files.move(directory.resolve(host + "/data"), directory.resolve(host + "/lost"));
        shop.copy("group.machines", host);
        shop.start(host, host.equals(shop.hosts.get(1)) ? " --restore ../monday.backup" : "");
      }
      Await.await("the restore")
          .until(() -> shop.cluster.log(shop.hosts.get(1)).contains("the store was restored"));
      assertThat(Long.parseLong(shop.succeed("get count").strip()))
          .isGreaterThanOrEqualTo(answered);
    }
  }

  @Test
  void theStoreOnTheByzantineLog() throws Exception {
    long answered;
    try (Shop shop = new Shop(directory, 4, " --byzantine --clients 2");
        ByzantineStoreClient client = ByzantineStoreClient.of(shop.group(), 2, WAIT);
        Load load = new Load(client)) {
      shop.succeed("lead 3");
      assertThat(shop.succeed(manual("lead"))).startsWith("changed");
      assertThat(shop.succeed("status")).contains("\"confirmed\":{\"leader\":2,");
      load.goesOn("lead");
      shop.cluster.kill(shop.hosts.get(2));
      for (String change :
          List.of(
              manual("machine replace"),
              manual("machine move"),
              "machine replace 1 x.example",
              "machine replace 4 x.example",
              manual("machine add"),
              manual("machine add"))) {
        shop.change(change);
        load.goesOn(change);
      }
      shop.succeed(manual("machine remove"));
      Await.await("the stop of machine 4").until(() -> !shop.cluster.runs(shop.hosts.get(4)));
      shop.cluster.kill(shop.hosts.get(1));
      shop.succeed("machine remove 1");
      assertThat(shop.succeed("status --wait-ready")).hasLineCount(5).contains("1 of 4 replicas");
      assertThat(shop.client("machine remove 2").err()).contains("would tolerate no liar");
      shop.cluster.kill(shop.hosts.get(2));
      answered = load.goesOn("machine remove");
      shop.succeed("backup monday.backup");
    }
    try (Shop next = new Shop(directory.resolve("next"), 4, " --byzantine")) {
      next.succeed("restore " + directory + "/monday.backup");
      assertThat(Long.parseLong(next.succeed("get count").strip()))
          .isGreaterThanOrEqualTo(answered);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --byzantine --clients 2"})
  void memoriesOnOtherHosts(String log) throws Exception {
    try (Shop shop = new Shop(directory, 3, 3, log, null);
        ByzantineStoreClient signed =
            log.isEmpty() ? null : ByzantineStoreClient.of(shop.group(), 2, WAIT);
        Load load =
            new Load(
                signed != null
                    ? signed
                    : new StoreClient(
                        AdminClient.of(shop.group(), shop.group().clients(), 1, WAIT)))) {
      assertThat(shop.client("machine add --memory " + shop.hosts.get(-2)).err())
          .contains("has that address");
      assertThat(shop.client("machine replace memory-2 " + shop.hosts.get(2)).err())
          .contains("machine 2 has that address");
      shop.cluster.kill(shop.hosts.get(-2));
      String former = shop.hosts.get(-1);
      for (String change :
          List.of(
              manual("machine replace memory"),
              "machine move memory-1 x.example",
              manual("machine replace"),
              manual("machine move"))) {
        shop.change(change);
        load.goesOn(change);
      }
      shop.change(manual("machine add --memory"));
      shop.change(manual("machine add"));
      shop.succeed(manual("machine remove memory"));
      shop.succeed("machine remove 1");
      // Only the new memories are left.
      shop.cluster.kill(former, shop.hosts.get(-1), shop.hosts.get(-3), shop.hosts.get(1));
      load.goesOn("the loss of memory 3");
      shop.cluster.kill(shop.hosts.get(2));
      assertThat(shop.client("machine replace 3 " + shop.nextHost() + " --patience 5").err())
          .contains("2 replicas", "nothing was changed");
      shop.start(shop.hosts.get(2), "");
      load.goesOn("the restart of replica 2");
      assertThat(shop.succeed("machine list"))
          .doesNotContain("memory-1")
          .hasLineCount(6)
          .contains("memory-2 tcp:" + shop.hosts.get(-2))
          .startsWith("2 tcp:" + shop.hosts.get(2));
    }
  }

  @Test
  void aByzantineMachineWithOnlyAMemory() throws Exception {
    try (Shop shop = new Shop(directory, 4, " --byzantine --replicas 3 --clients 2");
        ByzantineStoreClient client = ByzantineStoreClient.of(shop.group(), 2, WAIT);
        Load load = new Load(client)) {
      assertThat(shop.client("machine replace memory-2 " + shop.nextHost()).err())
          .contains("memory-2 is part of machine 2");
      shop.cluster.kill(shop.hosts.get(-4));
      assertThat(shop.client("machine replace 2 " + shop.nextHost() + " --patience 5").err())
          .contains("2 replicas with 3 memories");
      assertThat(shop.client("machine replace 4 " + shop.nextHost()).err())
          .contains("no machine 4, but memory-4");
      shop.change("machine replace memory-4 x.example");
      assertThat(shop.client("machine remove memory-4").err()).contains("fewer than 4 memories");
      shop.change(manual("machine add --memory"));
      shop.succeed("machine remove memory-5");
      shop.change(manual("machine add"));
      // The shipped service unit does not know that this number has got a replica elsewhere.
      shop.cluster.kill(shop.hosts.get(-4));
      shop.start(shop.hosts.get(-4), "replica --group group.yaml --number 4 --auto-memory", "");
      shop.succeed("machine remove 4");
      shop.change(manual("machine replace"));
      shop.cluster.kill(shop.hosts.get(1));
      load.goesOn("the loss of machine 1");
      assertThat(shop.succeed("machine list")).contains("memory-4 tcp:" + shop.hosts.get(-4));
    }
  }

  @Test
  void theCoordinationService() throws Exception {
    try (Shop shop = new Shop(directory, 3, " --service coordination")) {
      shop.change(manual("machine replace"));
      shop.change(manual("machine add"));
      shop.succeed("machine remove 3");
      assertThat(shop.succeed("status --wait-ready")).hasLineCount(3);
      Await.await("the new hosts in /zookeeper/config")
          .until(
              () -> {
                shop.succeed("backup monday.backup --force");
                return Files.readString(
                    directory.resolve("monday.backup"), StandardCharsets.ISO_8859_1);
              },
              tree ->
                  tree.contains("server.2=" + shop.hosts.get(2))
                      && tree.contains("server.4=" + shop.hosts.get(4))
                      && !tree.contains("server.3="));
      shop.cluster.killAll();
      shop.succeed(
          "backup stopped.backup --from-stores "
              + directory
              + "/"
              + shop.hosts.get(4)
              + "/data/member-4");
      shop.succeed("restore stopped.backup --on 1,4");
    }
  }
}
