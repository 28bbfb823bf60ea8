package org.remora.coordination.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Omega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.socket.Durability;
import org.remora.socket.LocalMachine;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/**
 * The service takes over the data of a real ZooKeeper server. The README beside the data describes
 * how they were made.
 */
@Integration
class MigrationTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final String SNAPSHOT = "snapshot";
  private static final String LOG = "log";

  @TempDir private Path directory;
  private Path copy;

  @BeforeEach
  void copy() throws IOException {
    copy = Files.createDirectories(directory.resolve("data/version-2"));
    for (Path file : files(resource("plain").resolve("version-2"), "")) {
      Files.copy(file, copy.resolve(file.getFileName()));
    }
  }

  private static Path resource(String name) {
    try {
      return Path.of(
          Objects.requireNonNull(MigrationTest.class.getResource("/zookeeper-3.9.5/" + name))
              .toURI());
    } catch (URISyntaxException e) {
      throw new AssertionError(e);
    }
  }

  private static List<Path> files(Path in, String begin) throws IOException {
    try (Stream<Path> all = Files.list(in)) {
      return all.filter(file -> file.getFileName().toString().startsWith(begin)).sorted().toList();
    }
  }

  private Path last(String begin) throws IOException {
    List<Path> files = files(copy, begin);
    return files.get(files.size() - 1);
  }

  private Replay read() throws IOException {
    return new DataDirectory(copy, copy).read();
  }

  /** A node as the tool that asked the real server has written it. */
  private static String line(String path, Node node) {
    RecordWriter stat = new RecordWriter();
    node.putStat(stat);
    ValueReader reader = new ValueReader(stat.toValue());
    List<String> fields = new ArrayList<>();
    fields.add(path.isEmpty() ? "/" : path);
    fields.add(node.data().isBottom() ? "null" : HexFormat.of().formatHex(node.data().toBytes()));
    for (int i = 0; i < 4; i++) {
      fields.add("" + reader.takeLong());
    }
    for (int i = 0; i < 3; i++) {
      fields.add("" + reader.takeInt());
    }
    fields.add("" + reader.takeLong());
    fields.add("" + reader.takeInt());
    fields.add("" + reader.takeInt());
    fields.add("" + reader.takeLong());
    fields.add(
        node.access().stream()
            .map(each -> each.permissions() + ":" + each.who().scheme() + ":" + each.who().id())
            .collect(Collectors.joining(",")));
    return String.join(" ", fields);
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain", "snappy"})
  void everyNodeIsAsTheServerShowedIt(String name) throws IOException {
    Path data = resource(name);
    Replay replay = new DataDirectory(data, data).read();
    assertThat(replay.isAsNoted()).isTrue();
    List<String> lines = new ArrayList<>();
    Tree.walk("", replay.toState().root(), (path, node) -> lines.add(line(path, node)));
    List<String> expected = new ArrayList<>(Files.readAllLines(data.resolve("nodes.txt")));
    // It names the servers.
    expected.removeIf(line -> line.startsWith(Paths.CONFIG));
    lines.removeIf(line -> line.startsWith(Paths.CONFIG));
    assertThat(lines).containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void clientsGoOnWithTheirSessions() throws IOException {
    String[] session =
        Files.readString(resource("plain").resolve("session.txt")).trim().split(" ", 2);
    Value password = Value.of(HexFormat.of().parseHex(session[1]));
    Path store = directory.resolve("store");
    Migration migration = migration();
    try (LocalCoordination service = start(store, migration)) {
      assertThat(migration.outcome()).contains("imported").contains("match the digest");
      try (WireClient client =
          WireClient.resume(service.address(), Long.parseLong(session[0]), password)) {
        assertThat(client.get("/session")).isEqualTo("alive");
        assertThat(client.create("/new", "", 0).error()).isZero();
        // Another import lacks that change, also once it has used the same ids.
        try (LocalCoordination second = start(directory.resolve("second"), migration());
            WireClient other = WireClient.open(second.address())) {
          assertThat(other.create("/new", "", 0).error()).isZero();
          assertThatThrownBy(() -> client.again(second.address())).isInstanceOf(EOFException.class);
        }
        assertThat(client.call(Ops.CLOSE_SESSION, new RecordWriter()).error()).isZero();
      }
      try (WireClient next = WireClient.open(service.address())) {
        assertThat(next.get("/session")).isEqualTo("error " + Errors.NO_NODE);
      }
    }
    // The files are needed once.
    files(copy, "").forEach(file -> assertThat(file.toFile().delete()).isTrue());
    Migration later = migration();
    try (LocalCoordination again = start(store, later);
        WireClient client = WireClient.open(again.address())) {
      assertThat(later.outcome()).contains("were imported before");
      assertThat(client.get("/new")).isEmpty();
    }
  }

  /** The log is so slow that the server appends a batch of its own during each wait. */
  @Test
  void theRoundsOfARunningServerDoNotHoldUpAnImport() throws IOException {
    CoordinationState state = new CoordinationState();
    Value round = Fragment.split(1, -1, new Batch(1, 0, List.of()).encode(), 256).get(0);
    AtomicLong index = new AtomicLong();
    class Slow extends CompletableFuture<Value> {
      Slow(Value command) {
        assertThat(index).hasValueLessThan(100_000);
        complete(state.apply(index.incrementAndGet(), command));
      }

      @Override
      public Value get() {
        state.apply(index.incrementAndGet(), round);
        return join();
      }
    }
    InvocationHandler log =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "process" -> 1;
              case "commandBytes" -> 256;
              case "append" -> new Slow((Value) arguments[0]);
              case "read" -> CompletableFuture.completedFuture(state.query((Value) arguments[0]));
              default -> throw new AssertionError(method);
            };
    Migration migration = migration();
    migration.run(
        (Log) Proxy.newProxyInstance(Log.class.getClassLoader(), new Class<?>[] {Log.class}, log),
        CoordinationSettings.DEFAULT);
    assertThat(migration.outcome()).contains("imported");
  }

  private Migration migration() {
    return new Migration(copy.getParent(), copy.getParent());
  }

  private static LocalCoordination start(Path store, Migration migration) throws IOException {
    return LocalCoordination.start(
        ANY_PORT, store, Durability.Policy.NONE, CoordinationSettings.DEFAULT, migration);
  }

  @Test
  void changesThatZooKeeperHasMadeSinceAreNotForgotten() throws IOException {
    Path later = last(LOG);
    Path away = directory.resolve("later");
    Files.move(later, away);
    Path store = directory.resolve("store");
    start(store, migration()).close();
    Files.move(away, later);
    assertThatThrownBy(() -> start(store, migration()))
        .hasMessageContaining("ZooKeeper has written to");
  }

  @Test
  void transactionsThatWereAddedToTheSameFileAreNotForgotten() throws IOException {
    byte[] whole = Files.readAllBytes(last(LOG));
    long end = read().zxid();
    for (int length = whole.length; read().zxid() == end; length -= 13) {
      Files.write(last(LOG), Arrays.copyOf(whole, length));
    }
    Path store = directory.resolve("store");
    start(store, migration()).close();
    Files.write(last(LOG), whole);
    assertThatThrownBy(() -> start(store, migration()))
        .hasMessageContaining("up to transaction " + DataDirectory.hex(end));
  }

  @Test
  void dataThatDifferFromTheDigestAreImportedOnlyOnRequest() throws IOException {
    ReplicatedState whole = read().toState();
    for (Path file : files(copy, SNAPSHOT)) {
      Files.delete(file);
    }
    // An intact snapshot of another tree, in place of the one that the log continues.
    SnapshotWriter.write(new ReplicatedState(Tree.empty(), whole.zxid() - 3, List.of()), directory);
    Migration other = new Migration(directory, copy);
    Path store = directory.resolve("store");
    assertThatThrownBy(() -> start(store, other)).hasMessageContaining("do not match the digest");
    Migration anyway = other.anyway();
    start(store, anyway).close();
    assertThat(anyway.outcome()).startsWith("imported").contains("do not match the digest");
  }

  /** A length that is 0, too small or too large, and a missing end mark. */
  @ParameterizedTest
  @ValueSource(ints = {0, 5, 1 << 20, -1})
  void damageInTheMiddleOfTheLogIsNotTakenForItsEnd(int length) throws IOException {
    ByteBuffer log = ByteBuffer.wrap(Files.readAllBytes(last(LOG)));
    int at = 16 + Long.BYTES; // the length of the first transaction
    for (int skipped = 0; skipped < 10; skipped++) {
      at += Integer.BYTES + log.getInt(at) + 1 + Long.BYTES;
    }
    if (length < 0) {
      log.put(at + Integer.BYTES + log.getInt(at), (byte) 0);
    } else {
      log.putInt(at, length);
    }
    Files.write(last(LOG), log.array());
    assertThatThrownBy(() -> start(directory.resolve("store"), migration()))
        .hasMessageContaining("it has data after its last readable transaction");
  }

  @Test
  void anotherServerWaitsForTheData() throws Exception {
    try (LocalMachine machine = LocalMachine.of(2, 1).build()) {
      LogSettings log = LogSettings.of(1).withTiming(LogSettings.Timing.NETWORK);
      List<Omega> omegas = HeartbeatOmega.install(machine, HeartbeatOmega.Settings.NETWORK);
      List<Replica> replicas =
          ReplicatedLog.install(machine, omegas, p -> new CoordinationState(), log);
      Migration other = Migration.elsewhere();
      CompletableFuture<Void> done =
          CompletableFuture.runAsync(() -> {
            try {
              other.run(replicas.get(1), log);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
      assertThat(other.outcome()).isEmpty();
      migration().run(replicas.get(0), log);
      done.get();
      assertThat(other.outcome()).contains("were imported before, from");
    }
  }

  @Test
  void aServiceWithOtherContentsIsLeftAlone() throws IOException {
    Path store = directory.resolve("store");
    try (LocalCoordination service =
            LocalCoordination.start(
                ANY_PORT, store, Durability.Policy.NONE, CoordinationSettings.DEFAULT);
        WireClient client = WireClient.open(service.address())) {
      client.create("/mine", "", 0);
    }
    assertThatThrownBy(() -> start(store, migration()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("already has data");
  }

  @Test
  void aReplicaThatStartsInTheMiddleHasThePiecesToo() throws IOException {
    ReplicatedState imported = read().toState();
    ReplicatedState one = new ReplicatedState();
    ReplicatedState other = new ReplicatedState();
    List<Value> pieces = new ArrayList<>();
    imported.capture().forEachRemaining(pieces::add);
    for (int i = 0; i < pieces.size(); i++) {
      Command piece = new Command.ImportPiece(7, i, i == pieces.size() - 1, "there", pieces.get(i));
      Value batch = new Batch(7, 1_000, List.of(piece)).encode();
      for (Value part : Fragment.split(1, i, batch, 1_000)) {
        one.apply(i, part);
        other.apply(i, part);
        Value snapshot = one.snapshot();
        assertThat(other.snapshot()).isEqualTo(snapshot);
        other = new ReplicatedState();
        other.restore(snapshot);
      }
    }
    assertThat(other.zxid()).isEqualTo(imported.zxid());
    assertThat(TreeDigest.of(other.root())).isEqualTo(TreeDigest.of(imported.root()));
  }

  @Test
  void aLogThatWasCutEndsWithItsLastWholeTransaction() throws IOException {
    Path log = last(LOG);
    byte[] whole = Files.readAllBytes(log);
    long end = read().zxid();
    long least = end;
    for (int length = whole.length - 1; length >= 0; length -= 13) {
      Files.write(log, Arrays.copyOf(whole, length));
      try {
        DataDirectory files = new DataDirectory(copy, copy);
        Replay replay = files.read();
        assertThat(replay.isAsNoted()).as("%d bytes", length).isNotEqualTo(false);
        assertThat(replay.zxid()).as("%d bytes", length).isLessThanOrEqualTo(end);
        assertThat(files.gaps()).as("%d bytes", length).isEmpty();
        least = replay.zxid();
      } catch (IOException incomplete) {
        // What the snapshot shows a part of must be in the log.
        assertThat(incomplete).hasMessageContaining("files are missing in");
      }
    }
    assertThat(least).isLessThan(end);
  }

  @Test
  void aDamagedByteIsFoundOrDoesNoHarm() throws IOException {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    for (int i = 0; i < 150; i++) {
      Path file = last(random.nextBoolean() ? LOG : SNAPSHOT);
      byte[] whole = Files.readAllBytes(file);
      byte[] damaged = whole.clone();
      int at = random.nextInt(whole.length);
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, damaged);
      try {
        assertThat(read().isAsNoted())
            .as("seed %d, byte %d of %s", seed, at, file)
            .isNotEqualTo(false);
      } catch (IOException found) {
        assertThat(found.getMessage()).as("seed %d", seed).contains(copy.toString());
      }
      Files.write(file, whole);
    }
  }

  @Test
  void aSnapshotThatIsNotWholeGivesWayToTheOneBefore() throws IOException {
    byte[] whole = Files.readAllBytes(last(SNAPSHOT));
    long end = read().zxid();
    Files.write(copy.resolve("snapshot." + Long.toHexString(end)), Arrays.copyOf(whole, 900));
    DataDirectory files = new DataDirectory(copy, copy);
    assertThat(files.read().isAsNoted()).isTrue();
    assertThat(files.notes()).hasSize(1).first().asString().contains("is damaged or incomplete");
  }

  @Test
  void whatIsMissingIsNamed() throws IOException {
    Path logs = Files.createDirectory(directory.resolve("logs"));
    for (Path log : files(copy, LOG)) {
      Files.move(log, logs.resolve(log.getFileName()));
    }
    assertThatThrownBy(this::read).hasMessageContaining("files are missing in " + copy);
    assertThat(new DataDirectory(copy, logs).read().isAsNoted()).isTrue();
    Files.delete(last(SNAPSHOT));
    assertThatThrownBy(() -> new DataDirectory(copy, logs).read())
        .hasMessageContaining("the transactions between 0x0 and")
        .hasMessageContaining("are missing");
    assertThatThrownBy(() -> new DataDirectory(copy, copy))
        .hasMessageContaining("has no ZooKeeper data");
    assertThatThrownBy(() -> new DataDirectory(directory.resolve("none"), copy))
        .hasMessageContaining("is not a directory");
  }
}
