package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.SocketTransport;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/**
 * Three replicas with real files and sockets, in a JVM whose heap is smaller than one state. They
 * make checkpoints, transfer a state, and all restart. Then one loses its disk.
 */
@Integration
@Slow
class ReplicasWithFilesTest {
  private static final int HEAP_MIB = 48;
  private static final int PART_BYTES = 256 << 10;
  private static final int PARTS = (HEAP_MIB << 20) / PART_BYTES + 1;
  private static final long SECONDS_MAX = 240;

  @Test
  void aStateThatIsLargerThanTheHeapIsStoredTransferredAndRecovered(@TempDir Path folder)
      throws Exception {
    Path output = folder.resolve("output");
    Process child =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + HEAP_MIB + "m",
                "-XX:+ExitOnOutOfMemoryError",
                "-cp",
                System.getProperty("java.class.path"),
                Cluster.class.getName(),
                folder.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean ended = child.waitFor(SECONDS_MAX, TimeUnit.SECONDS);
      assertThat(ended && child.exitValue() == 0).as(Files.readString(output)).isTrue();
    } finally {
      child.destroyForcibly();
    }
  }

  /** Counts commands. Its large state is computed part by part, so that it takes no heap itself. */
  private static final class Counter implements StateMachine {
    private final ProcessContext process;
    private long count;
    volatile int restored;

    Counter(ProcessContext process) {
      this.process = process;
    }

    @Override
    public Value apply(long index, Value command) {
      return Value.ofWord(++count);
    }

    @Override
    public Value query(Value question) {
      return Value.ofWord(count);
    }

    @Override
    public Iterator<Value> capture() {
      long now = count;
      return IntStream.range(0, PARTS)
          .mapToObj(number -> {
            assertThat(process.isEventLoop()).as("parts are taken on the event loop").isFalse();
            return part(now, number);
          })
          .iterator();
    }

    private static Value part(long count, int number) {
      if (number == 0) {
        return Value.ofWord(count);
      }
      byte[] bytes = new byte[PART_BYTES];
      Arrays.fill(bytes, (byte) (count + number));
      return Value.of(bytes);
    }

    @Override
    public void restore(Iterator<Value> parts) {
      count = parts.next().word();
      for (int number = 1; number < PARTS; number++) {
        assertThat(parts.next().equals(part(count, number))).isTrue();
      }
      restored = 1;
    }

    @Override
    public void restore(Value snapshot) {
      throw new AssertionError("the state does not fit into one value");
    }

    @Override
    public Value snapshot() {
      throw new AssertionError("the state does not fit into one value");
    }
  }

  /** The program of the small JVM. */
  static final class Cluster {
    private static final PreSharedKeys KEYS =
        PreSharedKeys.ofGroup("of this test alone".getBytes(StandardCharsets.UTF_8));
    private static final ByzantineLog LOG =
        ByzantineLog.of(0, 3).withCheckpoints(10, 20).withPatienceNanos(500_000_000);

    private record Running(
        SocketProcess process, FileArchive archive, Counter counter, ByzantineReplica replica) {}

    private final List<PrivateKey> keys =
        IntStream.range(0, 3).mapToObj(p -> PrivateKey.generate()).toList();
    private final Membership members =
        new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    private final Path sockets = SocketTransport.directory();
    private final List<MemoryHost> hosts = new ArrayList<>();
    private final Map<Integer, Running> running = new TreeMap<>();
    private final Path folder;
    private long answered;

    private Cluster(Path folder) {
      this.folder = folder;
    }

    public static void main(String[] arguments) throws Exception {
      Cluster cluster = new Cluster(Path.of(arguments[0]));
      try {
        cluster.run();
      } finally {
        List.copyOf(cluster.running.keySet()).forEach(cluster::stop);
        cluster.hosts.forEach(MemoryHost::close);
      }
    }

    private void run() throws Exception {
      for (int memory = 1; memory <= 3; memory++) {
        hosts.add(
            MemoryHost.of(memory, Endpoint.unix(sockets.resolve("memory-" + memory)), KEYS)
                .regions(List.of(LOG.region()))
                .start());
      }
      start(1);
      start(2);
      append(1, 45);
      await("two snapshots")
          .within(Duration.ofSeconds(SECONDS_MAX))
          .until(() -> hasSnapshot(1) && hasSnapshot(2));
      stop(1);
      stop(2);

      // Replica 3 begins with nothing, and then must sign, because replica 1 does not return.
      start(2);
      Running third = start(3);
      append(3, 2);
      assertThat(third.counter.restored).isPositive();
      await("replica 3 to rejoin")
          .within(Duration.ofSeconds(SECONDS_MAX))
          .until(third.replica::hasRejoined);
      stop(2);
      stop(3);

      start(1);
      start(3);
      append(1, 1);
      assertThat(running.values()).noneMatch(each -> each.replica.countsAsFaulty());

      // The next checkpoint of a replica without a disk must not exhaust the heap.
      ByzantineReplica second = start(2).replica;
      append(2, 1);
      Files.move(folder.resolve("replica-2"), folder.resolve("gone"));
      Files.createFile(folder.resolve("replica-2")); // or the store would repair itself
      append(1, 12);
      await("replica 2 to fail")
          .within(Duration.ofSeconds(SECONDS_MAX))
          .until(() -> second.failure().isPresent());
      assertThat(second.failure().orElseThrow()).hasMessageContaining("is full or has failed");
    }

    private Running start(int number) throws IOException {
      SocketProcess.Group group =
          new SocketProcess.Group(
              IntStream.rangeClosed(1, 3)
                  .mapToObj(p -> Endpoint.unix(sockets.resolve("process-" + p)))
                  .toList(),
              hosts.stream().map(MemoryHost::endpoint).toList());
      SocketProcess process =
          SocketProcess.of(number, group, KEYS)
              .signer(new Ed25519Signer(Ed25519.best(), number, keys.get(number - 1), members))
              .start();
      FileArchive archive = FileArchive.open(folder.resolve("replica-" + number), true);
      archive.snapshotAfter(2_000);
      Counter counter = new Counter(process);
      ByzantineReplica replica = LOG.replica(process, counter).archive(archive).start();
      running.put(number, new Running(process, archive, counter, replica));
      return running.get(number);
    }

    private void stop(int number) {
      Running stopped = running.remove(number);
      stopped.process.close();
      stopped.archive.close();
    }

    private void append(int replica, int commands) throws Exception {
      for (int i = 0; i < commands; i++) {
        Value count =
            running.get(replica).replica.append(Value.EMPTY).get(SECONDS_MAX, TimeUnit.SECONDS);
        assertThat(count.word()).isEqualTo(++answered);
      }
    }

    private boolean hasSnapshot(int replica) {
      try (Stream<Path> files = Files.list(folder.resolve("replica-" + replica))) {
        return files.anyMatch(file ->
            file.getFileName().toString().matches("snapshot-[0-9]+")
                && file.toFile().length() > (long) HEAP_MIB << 20);
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
  }
}
