package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.admin.Access;
import org.remora.coordination.wire.Errors;
import org.remora.group.Group;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.upgrade.GroupDirectory;
import org.remora.tests.upgrade.ZooClient;

/** Clients write without end to groups from {@code init} whose members have heaps of 128 MiB. */
@Integration
@Nightly
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class SmallHeapTest {
  private static final int WRITERS = 8;
  private static final List<String> JVM =
      List.of("-Xmx128m", "-XX:NewRatio=3", "-XX:+ExitOnOutOfMemoryError");
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @TempDir Path directory;
  private Group group;
  private final List<String> written = Collections.synchronizedList(new ArrayList<>());

  /** A client of either service. A write returns false if the limit has refused it. */
  private interface Client extends Closeable {
    boolean create(String key, String value) throws Exception;

    boolean replace(String key, String value) throws Exception;

    void readAndDelete(String key) throws Exception;
  }

  @ParameterizedTest
  @CsvSource({
    "coordination, false, 1000000",
    "coordination, true, 1000000",
    "store, true, 60000",
    "store, false, 1",
    "coordination, false, 1",
    "store, true, 1",
    "coordination, true, 1",
    "store, false, 30000"
  })
  void writersAreRefusedAndNoMemberDies(String service, boolean byzantine, int bytes)
      throws Exception {
    GroupDirectory files = new GroupDirectory(directory.resolve("group"));
    GroupDirectory.remora(
        "init", files.path().toString(), "--service=" + service, "--byzantine=" + byzantine);
    if (!byzantine) {
      Files.writeString(
          files.file(), Files.readString(files.file()) + "log: {heartbeat-micros: 200000}\n");
    }
    group = Group.read(files.file());
    boolean isStore = service.equals("store");
    boolean restores = isStore && bytes == 1;
    Path backup = restores ? tinyKeys() : directory;
    String value = "x".repeat(bytes);
    try (Cluster cluster = new Cluster(directory)) {
      for (String member : List.of("1", "2", "3")) {
        List<String> words =
            new ArrayList<>(
                List.of(
                    isStore ? "replica" : service,
                    "--group=" + files.file(),
                    "--number=" + member,
                    "--with-memory"));
        if (restores && !byzantine && member.equals("2")) {
          words.add("--restore=" + backup);
        }
        cluster.start(
            member, Processes.java(JVM, "org.remora.apps.Main", words).redirectErrorStream(true));
      }
      files.client("status", "--wait-ready");
      if (byzantine && !isStore) {
        files.client("allow", "replica-2", "digest:*");
      } else if (byzantine && restores) {
        files.client("restore", backup.toString());
      }
      try (Client client = connect()) {
        assertThat(client.create("first", value)).isTrue();
        if (bytes == 1 && client instanceof OfTree tree) {
          tree.createTinyNodes();
        }
      }
      AtomicInteger keys = new AtomicInteger();
      repeat(client -> {
        String key = "k" + keys.incrementAndGet();
        return client.create(key, value) && written.add(key);
      });
      cluster.assertAllRun();
      assertThat(written).hasSizeGreaterThan(10);

      // Member 1 misses so much that it needs a snapshot, and fetches it under load.
      cluster.kill("1");
      boolean wrapsRing = bytes > 1 && !byzantine;
      writeOn(value, wrapsRing ? 100 : 30);
      cluster.restart("1");
      writeOn(value, wrapsRing ? 60 : 10);
      assertThat(files.backup("full.backup")).isNotEmptyFile();
      files.client("status", "--wait-ready");
      cluster.assertAllRun();

      cluster.killAll();
      for (String member : List.of("1", "2", "3")) {
        cluster.restart(member);
      }
      assertThat(files.client("status", "--wait-ready")).contains("stateBytes", "stateLimitBytes");
      try (Client client = connect()) {
        assertThat(client.create("one-too-many", value)).isFalse();
        client.readAndDelete("first");
        assertThat(client.create("again", value)).isTrue();
      }
      cluster.assertAllRun();
      assertThat(cluster.log("2")).contains("the state is nearly full", "the state is full");
    }
  }

  /** A backup that nearly fills a store. Single requests for its keys would take minutes. */
  private Path tinyKeys() throws IOException {
    KeyValueStore store = new KeyValueStore();
    for (int key = 0; store.stateLimit().size() < 13_300_000; key++) {
      store.apply(1, StoreCommand.set("t" + key, Value.of("x")).encode());
    }
    Path file = directory.resolve("tiny.backup");
    try (OutputStream out = Files.newOutputStream(file)) {
      StateFile.write(out, 1, store.capture());
    }
    return file;
  }

  /** Sends refused writes. Others replace values, so that snapshots hold older versions. */
  private void writeOn(String value, int megabytes) throws Exception {
    String large = "x".repeat(Math.max(30_000, value.length()));
    AtomicInteger left =
        new AtomicInteger(megabytes * 1_000_000 / (large.length() + value.length()));
    repeat(client -> {
      int turn = left.decrementAndGet();
      assertThat(client.create("one-too-many", large)).isFalse();
      assertThat(client.replace(written.get(Math.floorMod(turn, written.size())), value)).isTrue();
      return turn > 0;
    });
  }

  private interface Step {
    boolean goesOn(Client client) throws Exception;
  }

  private void repeat(Step step) throws Exception {
    Callable<Boolean> writer =
        () -> {
          try (Client client = connect()) {
            boolean goesOn;
            do {
              goesOn = step.goesOn(client);
            } while (goesOn);
            return true;
          }
        };
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(WRITERS, writer))) {
        done.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private Client connect() throws IOException {
    if (group.service().orElseThrow().equals("coordination")) {
      return new OfTree(group.clients().get(1));
    }
    return new OfStore(
        group.toleratesLies()
            ? ByzantineStoreClient.of(group, 1, PATIENCE)
            : new StoreClient(
                group.clients(), 1, PATIENCE, StoreSecurity.of(Access.ofClient(group))));
  }

  private record OfStore(KeyValueClient store) implements Client {
    @Override
    public boolean create(String key, String value) throws Exception {
      try {
        assertThat(store.set(key, value).done()).isTrue();
        return true;
      } catch (StoreClient.FullException full) {
        assertThat(full).hasMessageStartingWith("the state is full");
        return false;
      }
    }

    @Override
    public boolean replace(String key, String value) throws Exception {
      return create(key, value);
    }

    @Override
    public void readAndDelete(String key) throws Exception {
      assertThat(store.get(key)).isPresent();
      assertThat(store.set(key, null).done()).isTrue();
    }

    @Override
    public void close() {
      if (store instanceof ByzantineStoreClient signed) {
        signed.close();
      }
    }
  }

  private static final class OfTree implements Client {
    private final InetSocketAddress server;
    private ZooClient tree;

    OfTree(InetSocketAddress server) throws IOException {
      this.server = server;
      tree = ZooClient.await(server, ZooClient.NEW_SESSION);
    }

    /**
     * Connects again, as ZooKeeper's client does: a server closes connections in a slow failover.
     */
    private int attempt(int operation, Object... fields) throws IOException {
      for (boolean repeats = false; ; repeats = true) {
        try {
          int error = tree.attempt(operation, fields);
          return repeats && error == Errors.NODE_EXISTS ? Errors.OK : error;
        } catch (IOException closed) {
          tree.close();
          tree = ZooClient.await(server, ZooClient.NEW_SESSION);
        }
      }
    }

    /** Nearly fills the tree, with few requests. */
    void createTinyNodes() throws IOException {
      for (int batch = 0; batch < 65; batch++) {
        List<Object> create =
            List.of(ZooClient.CREATE, false, -1, "/", "x", ZooClient.OPEN, ZooClient.SEQUENTIAL);
        assertThat(attempt(ZooClient.MULTI, Collections.nCopies(500, create), -1, true, -1))
            .isZero();
      }
    }

    private static boolean isDone(int error) {
      assertThat(error).isIn(0, -125);
      return error == 0;
    }

    @Override
    public boolean create(String key, String value) throws IOException {
      return isDone(attempt(ZooClient.CREATE, "/" + key, value, ZooClient.OPEN, 0));
    }

    @Override
    public boolean replace(String key, String value) throws IOException {
      return isDone(attempt(ZooClient.SET_DATA, "/" + key, value, -1));
    }

    @Override
    public void readAndDelete(String key) throws IOException {
      assertThat(attempt(ZooClient.GET_DATA, "/" + key, false)).isZero();
      assertThat(attempt(ZooClient.DELETE, "/" + key, -1)).isZero();
    }

    @Override
    public void close() throws IOException {
      tree.close();
    }
  }
}
