package org.remora.tests.upgrade;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.upgrade.GroupDirectory.remora;
import static org.remora.tests.upgrade.JournalledMemory.FENCED;
import static org.remora.tests.upgrade.JournalledMemory.SLOTS;
import static org.remora.tests.upgrade.JournalledMemory.WORDS;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.group.config.GroupFile;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.disk.StartFile;
import org.remora.memory.files.MemoryStore;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.store.backup.Restoration;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;

/** Today's code reads single files of earlier releases, and continues with them. */
class EarlierFilesTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "7143f597, 2, clean",
    "7143f597, 2, unclean",
    "7143f597, 3, clean",
    "7143f597, 3, unclean",
    "7143f597, 3, compacted",
    "8c2d4b42, 2, clean",
    "8c2d4b42, 2, unclean",
    "8c2d4b42, 3, clean",
    "8c2d4b42, 3, unclean",
    "8c2d4b42, 3, compacted",
    "8c2d4b42, 4, clean",
    "8c2d4b42, 4, unclean",
    "8c2d4b42, 5, unclean"
  })
  void aJournalKeepsItsRegistersPermissionsAndEpochs(String release, int format, String end)
      throws Exception {
    Records.unpack("files-" + release + "/journals", directory);
    Path journal = directory.resolve(format + "-" + end + ".journal");
    Path started = directory.resolve("memory.started");
    assertThat(ByteBuffer.wrap(Files.readAllBytes(journal)).getInt(8)).isEqualTo(format);
    Value more = Value.of("more");
    try (JournalledMemory memory = new JournalledMemory(journal, started)) {
      memory.define(SLOTS);
      memory.define(WORDS);
      assertThat(memory.read(SLOTS))
          .isEqualTo(IntStream.range(0, 64).mapToObj(JournalledMemory::slot).toList());
      assertThat(memory.read(WORDS)).extracting(Value::word).containsExactly(0L, 0L, 77L, 0L);
      // Process 2 has taken the permission from process 1.
      assertThat(memory.write(1, 0, more)).isEqualTo(Outcome.NAK);
      assertThat(memory.write(2, 0, more)).isEqualTo(Outcome.ACK);
      if (format >= 3) {
        checkFence(memory);
      }
    }
    try (JournalledMemory memory = new JournalledMemory(journal, started)) {
      memory.define(SLOTS);
      assertThat(memory.read(SLOTS)).startsWith(more, JournalledMemory.slot(1));
    }
  }

  /** Process 1 has asked for epoch 9, and process 2 for epoch 4. */
  private static void checkFence(JournalledMemory memory) throws Exception {
    memory.define(FENCED);
    Value none = Value.BOTTOM;
    assertThat(memory.readFenced(4))
        .containsExactly(Value.of("epoch 0"), none, none, none, Value.of("epoch 4"), none);
    assertThat(memory.writeFenced(2, 0, Value.of("late"))).isEqualTo(Outcome.NAK);
    assertThat(memory.wish(3, 12)).isEqualTo(9);
    assertThat(memory.writeFenced(2, 9, Value.of("epoch 9"))).isEqualTo(Outcome.ACK);
  }

  /** Its memory answered from RAM and crashed, so the journal may lack acknowledged writes. */
  @Test
  void anIncompleteJournalIsKeptAndNotUsed() throws Exception {
    Records.unpack("files-8c2d4b42/journals", directory);
    Path journal = directory.resolve("4-incomplete.journal");
    try (MemoryStore store = new Durability(journal, Durability.Policy.EACH).open(1, false, null)) {
      assertThat(store.regions()).isEmpty();
    }
    assertThat(Path.of(journal + ".outdated")).isNotEmptyFile();
  }

  @ParameterizedTest
  @ValueSource(strings = {"7143f597", "8c2d4b42"})
  void theRecordsOfFirstStartsAreRecognised(String release) throws Exception {
    Records.unpack("files-" + release + "/journals", directory);
    assertThat(StartFile.record(directory.resolve("process.started"))).isEqualTo(EarlierRuns.SOME);
    assertThatThrownBy(() ->
            new JournalledMemory(directory.resolve("new"), directory.resolve("memory.started"))
                .close())
        .hasMessageContaining("has lost its contents");
  }

  @Test
  void aBackupFillsANewStore() throws Exception {
    Path backup = Records.path("files-7143f597/store/store.backup");
    Map<String, String> keys = Records.keys(backup.resolveSibling("keys.txt"));
    Endpoint anywhere = Endpoint.tcp("127.0.0.1", 0);
    PreSharedKeys security = PreSharedKeys.ofGroup(new byte[16]);
    try (MemoryHost host = MemoryHost.of(1, anywhere, security).start();
        SocketProcess process =
            SocketProcess.of(
                    1,
                    new SocketProcess.Group(List.of(anywhere), List.of(host.endpoint())),
                    security)
                .start()) {
      LogSettings log = LogSettings.of(1);
      Replica replica = ReplicatedLog.start(process, new KeyValueStore(), log);
      new Restoration(backup, log).start(replica).get(60, SECONDS);
      Records.Store restored = Records.Store.of(replica.capture().get(60, SECONDS).parts());
      assertThat(restored.keys()).isEqualTo(keys);
      assertThat(restored).isEqualTo(Records.Store.ofBackup(backup));

      Value swap = StoreCommand.setIf("records/2", Value.of("swapped"), Value.EMPTY).encode();
      assertThat(KeyValueStore.Result.decode(replica.appendAndWait(swap)).done()).isTrue();
    }
  }

  /** {@link EarlierGroupsTest} runs the other group files. */
  @Test
  void aGroupFileForRdmaKeepsItsMeaning() throws Exception {
    Path path = Records.path("files-7143f597/groups/rdma.yaml");
    GroupFile file = GroupFile.read(path);
    assertThat(file.group()).isEqualTo(new SocketProcess.Group(hosts(7201), hosts(7101)));
    assertThat(file.clients())
        .extracting(InetSocketAddress::getPort)
        .containsExactly(7301, 7302, 7303);
    assertThat(file.storeOf(1)).isEqualTo(path.resolveSibling("replica-1.store"));
    assertThat(file.storeOf(2)).isNull();
    assertThat(file.settings())
        .extracting(
            LogSettings::ring,
            LogSettings::window,
            LogSettings::entryBytes,
            LogSettings::snapshotBytesMax,
            LogSettings::processes)
        .containsExactly(512, 32, 32_768, 8L << 30, 2);
  }

  private static List<Endpoint> hosts(int port) {
    return IntStream.rangeClosed(1, 3).mapToObj(i -> Endpoint.tcp("127.0.0." + i, port)).toList();
  }

  /** The second plan has format 2, and gives node 3 another machine. */
  @Test
  void aLargeSparseClusterHasItsSecondPlan() throws Exception {
    Records.untar("files-c777e780e/large", directory);
    Deployment files = new Deployment(directory.resolve("plan.json"));
    SparseCluster second = files.read();
    Files.delete(files.current());
    SparseCluster first = files.read();
    assertThat(second.generation()).isOne();
    assertThat(second.arrivals(first)).isEqualTo(ProcessSet.of(3));
    assertThat(second.processes().get(2).host()).isEqualTo("127.0.0.2");
    assertThat(second.graph()).usingRecursiveComparison().isEqualTo(first.graph());
  }

  /** Release 0.1 writes the same bytes as 0.2. */
  @ParameterizedTest
  @ValueSource(strings = {"7143f597", "c777e780e"})
  void plansVerifyAndGrow(String release) throws Exception {
    Records.unpack("files-" + release + "/plans", directory);
    for (String plan : List.of("exact.json", "seeded.json", "zones.json")) {
      remora("plan", "verify", directory.resolve(plan).toString());
    }
    String seeded = directory.resolve("seeded.json").toString();
    String next = directory.resolve("next.json").toString();
    remora("plan", "grow", seeded, "--add=new", "--output=" + next);
    remora("plan", "verify", next);
  }
}
