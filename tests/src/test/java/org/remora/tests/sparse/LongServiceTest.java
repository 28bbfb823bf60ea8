package org.remora.tests.sparse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.plan.GraphOption;
import org.remora.crash.HybridSequence.Entry;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseClient;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;
import org.remora.topology.GraphFiles;
import org.remora.topology.PlanJson;

/** A sparse cluster stays in service. Each node is a process of {@code remora node}. */
@Integration
@Timeout(3_600)
@Slow
class LongServiceTest {
  private static final int DECISIONS = Integer.getInteger("remora.decisions", 5_000);

  /** A journal is compacted at 64 MiB, and grows in steps. */
  private static final long JOURNAL_BYTES_MAX = 72L << 20;

  private static final Duration PATIENCE = Duration.ofMinutes(10);

  @TempDir private Path folder;
  private Deployment files;
  private final Map<Integer, Jvm> nodes = new TreeMap<>();
  private final Map<Long, Entry> answered = new ConcurrentSkipListMap<>();
  private final ExecutorService clients = Executors.newCachedThreadPool();
  private int proposed;

  @AfterEach
  void stop() {
    clients.shutdownNow();
    nodes.values().forEach(Jvm::close);
  }

  @Test
  void throughRestartsAReplacedMachineAndGrowth(TestReporter reporter) throws Exception {
    files = new Deployment(folder.resolve("plan.json"));
    GraphFiles.write(GraphOption.planned(12, 4), files.plan());
    files.write("unix:" + folder);
    start(1, 12);
    List<Long> journals = new ArrayList<>();
    step(journals, () -> {});
    step(
        journals,
        () -> {
          for (int node = 1; node <= 12; node++) {
            nodes.get(node).terminate();
            nodes.get(node).awaitEnd();
            start(node, node);
          }
        });
    step(
        journals,
        () -> {
          kill(1, 12);
          start(1, 12);
        });
    step(
        journals,
        () -> {
          kill(3, 3);
          Files.move(files.directory().resolve("node-3"), folder.resolve("lost"));
          run("cluster", "--plan", files.plan(), "change", "--replace", 3, "--timeout", 600);
          start(3, 3);
        });
    Path grown = folder.resolve("grown.json");
    step(
        journals,
        () -> {
          run("plan", "grow", files.plan(), "--add", "13,14,15,16", "--output", grown);
          run(
              "cluster",
              "--plan",
              files.plan(),
              "change",
              grown,
              "--listen",
              "unix:" + folder,
              "--timeout",
              600);
          start(13, 16);
        });
    assertLearned(1, 16);
    reporter.publishEntry("bytes in the journal of memory 1, after each step", journals.toString());
    assertThat(journals).allMatch(bytes -> bytes < JOURNAL_BYTES_MAX);

    int certified =
        PlanJson.read(new StringReader(Files.readString(grown))).tolerance().certified();
    assertThat(certified).isGreaterThan(8);
    kill(1, certified);
    start(1, certified, "--only", "memory");
    propose(10).get();
    assertLearned(certified + 1, 16);

    // These exceed the room in the memories, and so wait for most processes.
    Future<?> more = propose(10);
    try (SparseClient client = files.read().client(ProcessSet.of(16), PATIENCE)) {
      await("full memories")
          .until(() -> client.statuses().toString(), status -> status.contains("no room"));
    }
    kill(1, certified);
    start(1, certified);
    more.get();
    assertLearned(1, 16);
  }

  private interface Step {
    void run() throws Exception;
  }

  /** Makes a fifth of the decisions, with two clients at once, while an operator acts. */
  private void step(List<Long> journals, Step operator) throws Exception {
    long before = answered.size();
    List<Future<?>> work = List.of(propose(DECISIONS / 10), propose(DECISIONS / 10));
    await("the first decisions").within(PATIENCE).until(() -> answered.size() > before + 10);
    operator.run();
    for (Future<?> client : work) {
      client.get();
    }
    try (Stream<Path> all = Files.walk(files.directory().resolve("node-1"))) {
      journals.add(
          all.filter(file -> file.toString().contains("journal"))
              .map(Path::toFile)
              .mapToLong(File::length)
              .sum());
    }
  }

  private Future<?> propose(int count) {
    int first = proposed;
    proposed += count;
    return clients.submit(() -> {
      // Each client asks its own nodes, so their proposals compete.
      ProcessSet asked =
          ProcessSet.of(
              IntStream.rangeClosed(1, files.read().nodes())
                  .filter(node -> node % 2 == first / count % 2)
                  .toArray());
      try (SparseClient client = files.read().client(asked, PATIENCE)) {
        for (int i = first; i < first + count; i++) {
          Value value = Value.of("%-1024d".formatted(i));
          Entry entry = client.propose(value);
          assertThat(entry.value()).isEqualTo(value);
          assertThat(answered.put(entry.index(), entry)).isNull();
        }
      }
      return null;
    });
  }

  /** These nodes have each answered value once, both changes of plan, and nothing else. */
  private void assertLearned(int first, int last) throws Exception {
    for (int node = first; node <= last; node++) {
      List<Entry> all = new ArrayList<>();
      try (SparseClient client = files.read().client(ProcessSet.of(node), PATIENCE)) {
        await("all decisions at node " + node)
            .within(PATIENCE)
            .until(() -> {
              all.addAll(client.decisions(all.size()));
              return all.size() >= proposed + 2;
            });
      }
      assertThat(all.stream().filter(entry -> !entry.changesPlan()).toList())
          .isEqualTo(List.copyOf(answered.values()));
    }
  }

  private void start(int first, int last, String... options) throws Exception {
    for (int node = first; node <= last; node++) {
      nodes.put(
          node,
          remora(
              Stream.concat(
                      Stream.of("node", "--plan", files.plan(), "--number", node),
                      Stream.of(options))
                  .toArray()));
    }
    for (int node = first; node <= last; node++) {
      assertThat(nodes.get(node).await("node ")).contains(" listens: ");
    }
  }

  private void kill(int first, int last) throws InterruptedException {
    for (int node = first; node <= last; node++) {
      nodes.get(node).kill();
    }
  }

  private static void run(Object... words) throws Exception {
    try (Jvm command = remora(words)) {
      assertThat(command.awaitEnd()).isZero();
    }
  }

  private static Jvm remora(Object... words) throws IOException {
    return Jvm.start("org.remora.apps.Main", words);
  }
}
