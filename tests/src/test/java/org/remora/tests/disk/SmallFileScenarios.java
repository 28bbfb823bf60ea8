package org.remora.tests.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;
import org.remora.apps.common.BadInputException;
import org.remora.coordination.migrate.SnapshotWriter;
import org.remora.coordination.state.ReplicatedState;
import org.remora.crash.HybridSequence;
import org.remora.crash.Neighbourhoods;
import org.remora.group.Database;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.MemorySettings;
import org.remora.group.config.Replacement;
import org.remora.group.config.Revocations;
import org.remora.group.config.SettingSource;
import org.remora.group.config.Successions;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.memory.Value;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.disk.StartFile;
import org.remora.memory.disk.StateFile;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IncarnationFile;
import org.remora.memory.files.KeptNotes;
import org.remora.memory.files.LargeFiles;
import org.remora.memory.files.TemporaryParts;
import org.remora.ordering.ledger.Adoption;
import org.remora.sim.disk.SimDisk;
import org.remora.socket.Endpoint;

/**
 * The small files of members and commands. An interrupted write can be repeated, and a completed
 * one survives a power cut.
 */
final class SmallFileScenarios {
  private SmallFileScenarios() {}

  /** Calls a method that is not public. A text names the class of a static one. */
  private static Object call(Object target, String name, Object... arguments) throws Exception {
    Class<?> type =
        target instanceof String text ? Class.forName("org.remora." + text) : target.getClass();
    Method method =
        Stream.of(type.getDeclaredMethods())
            .filter(
                each -> each.getName().equals(name) && each.getParameterCount() == arguments.length)
            .findAny()
            .orElseThrow();
    return ReflectionSupport.invokeMethod(method, target, arguments);
  }

  private static Trial.Action has(String file, String text) {
    return disk -> assertThat(Files.readString(disk.path(file))).contains(text);
  }

  private static Trial.Action absentOr(String file, Trial.Action check) {
    return disk -> {
      if (Files.exists(disk.path(file))) {
        check.on(disk);
      }
    };
  }

  /** The file appears whole or not at all. */
  private static void writes(Trial trial, String file, String text, Trial.Action action)
      throws Exception {
    trial.complete(action, absentOr(file, has(file, text)), has(file, text));
  }

  static void identity(Trial trial) throws Exception {
    writes(trial, "/a/b/identity", "log-1", disk -> IdentityFile.claim(disk.path("/a/b"), "log-1"));
  }

  static void repairedNote(Trial trial) throws Exception {
    Path folder = Files.createDirectory(trial.disk.path("/data"));
    Path note = Files.writeString(folder.resolve("note"), "kept");
    KeptNotes notes = new KeptNotes();
    notes.keep(note);
    Files.delete(note);
    Files.delete(folder);
    trial.disk.sync();
    notes.check();
    trial.afterCuts(
        disk -> assertThat(Files.readString(disk.path("/data/note"))).isEqualTo("kept"));
  }

  /** It is emptied in steps. A power cut must not bring back its name with part of it. */
  static void deletedLargeFile(Trial trial) throws Exception {
    int bytes = 5 << 20;
    Path file = Files.write(trial.disk.path("/large"), new byte[bytes]);
    trial.disk.sync();
    LargeFiles.delete(file);
    trial.afterCuts(
        absentOr("/large", disk -> assertThat(Files.size(disk.path("/large"))).isEqualTo(bytes)));
  }

  /** A final state is written to their directory afterwards. */
  static void temporaryParts(Trial trial) throws Exception {
    List<Value> parts = new TemporaryParts(trial.disk.path("/folder/state"));
    parts.add(Value.of(new byte[1 << 20]));
    parts.add(Value.of("in the file"));
    assertThat(parts.get(1).asText()).isEqualTo("in the file");
    parts.clear();
    trial.afterCuts(disk -> assertThat(Files.isDirectory(disk.path("/folder"))).isTrue());
  }

  static void resolutionMark(Trial trial) throws Exception {
    Object withoutNotes =
        Proxy.newProxyInstance(
            Database.class.getClassLoader(),
            new Class<?>[] {Database.class},
            (proxy, method, arguments) -> null);
    var constructor =
        Class.forName("org.remora.group.database.ResolutionMark")
            .getDeclaredConstructor(Database.class);
    constructor.setAccessible(true);
    Object mark = constructor.newInstance(withoutNotes);
    call(mark, "open", trial.disk.path("/"));
    call(mark, "renew");
    trial.afterCuts(disk -> {
      Object restarted = constructor.newInstance(withoutNotes);
      call(restarted, "open", disk.path("/"));
      assertThat(call(restarted, "isMissing")).isEqualTo(true);
    });
  }

  static void incarnation(Trial trial) throws Exception {
    writes(trial, "/first", "abc\n", disk -> IncarnationFile.check(disk.path("/first"), 1, 0xabc));
    IncarnationFile.check(Files.createFile(trial.disk.path("/prepared")), 1, 0xabc);
    trial.afterCuts(has("/prepared", "abc\n"));
  }

  static void start(Trial trial) throws Exception {
    writes(trial, "/started", "", disk -> StartFile.record(disk.path("/started")));
  }

  /**
   * The clock stands still, so only the file can make the next epoch larger. The store does not
   * exist yet, as when a successor probes its memories.
   */
  static void run(Trial trial) throws Exception {
    long first = nextEpoch(trial.disk);
    trial.afterCuts(disk -> assertThat(nextEpoch(disk)).isGreaterThan(first));
  }

  private static long nextEpoch(SimDisk disk) throws Exception {
    return (long) call("group.config.RunFile", "next", disk.path("/data/replica"), 1_000L, 0);
  }

  static void machines(Trial trial) throws Exception {
    MachineList machineList = new MachineList(1, 1, null, List.of());
    writes(
        trial,
        "/list",
        machineList.text(),
        disk -> MachineListFiles.save(machineList, disk.path("/list")));
  }

  static void backup(Trial trial) throws Exception {
    Trial.Action isWhole = disk -> StateFile.open(disk.path("/backup")).check();
    trial.complete(
        disk -> {
          try (OutputStream out = Files.newOutputStream(disk.path("/draft"))) {
            StateFile.write(out, 1, List.of(trial.value(2000)).iterator());
          }
          StateFile.open(disk.path("/draft")).moveTo(disk.path("/backup"));
        },
        absentOr("/backup", isWhole),
        isWhole);
  }

  static void savedBackup(Trial trial) throws Exception {
    Trial.Action isWhole = disk -> StateFile.open(disk.path("/backup")).check();
    trial.complete(
        disk ->
            StateFile.save(disk.path("/backup"), "log-1", 1, List.of(trial.value(2000)).iterator()),
        absentOr("/backup", isWhole),
        isWhole);
  }

  static void succession(Trial trial) throws Exception {
    DurableFiles.Content state = out -> out.write("state".getBytes(UTF_8));
    writes(
        trial,
        "/a/final",
        "state",
        disk -> call("group.config.Successions", "write", disk.path("/a/final"), state));
  }

  static void ownership(Trial trial) throws Exception {
    Endpoint unused = Endpoint.tcp("127.0.0.1", 0);
    Files.writeString(trial.disk.path("/key"), "ab".repeat(32));
    Files.writeString(
        trial.disk.path("/old.yaml"),
        Group.builder().set("key-file", "key").member(unused, unused).toYaml());
    Files.createDirectory(trial.disk.path("/data"));
    trial.disk.sync();
    trial.complete(claim("/old.yaml"), claim("/old.yaml"), has("/data/group", "old.yaml"));
    Files.move(trial.disk.path("/old.yaml"), trial.disk.path("/new.yaml"));
    claim("/new.yaml").on(trial.disk);
    trial.afterCuts(has("/data/group", "new.yaml"));
  }

  private static Trial.Action claim(String file) {
    return disk ->
        call("group.config.Ownership", "claimDefaultDirectory", Group.read(disk.path(file)));
  }

  /** Writes the keys and the file of a Byzantine group to {@code /etc}. */
  private static GroupFile byzantineGroup(Trial trial) throws IOException {
    ByzantineGroup.createKeys(trial.disk.path("/etc"), 3, 1, trial.random());
    Files.writeString(
        trial.disk.path("/etc/group.yaml"),
        """
        tls: {stores: .}
        memories: [{listen: "tcp:m:1"}]
        replicas: [{listen: "tcp:p:1"}, {listen: "tcp:p:2"}, {listen: "tcp:p:3"}]
        byzantine: {members: members, keys: ., administrator: 1}
        """);
    return GroupFile.read(trial.disk.path("/etc/group.yaml"));
  }

  /** A member that loses its directory finds its group only by these copies. */
  static void copiedNotes(Trial trial) throws Exception {
    GroupFile first = byzantineGroup(trial);
    trial.disk.sync();
    var change =
        new Replacement(0, null, Map.of(), new Replacement.Memory(1, null, null), Set.of());
    Object successor =
        call("group.config.Successions", "after", first, change, "", Value.of("signed"));
    Successions.copyNotes((GroupFile) successor);
    trial.afterCuts(has("/etc/successions/log-" + Successions.label(first) + ".note", "signed"));
  }

  /** The record of a first start has a copy beside the group file, and returns from there. */
  static void firstStart(Trial trial) throws Exception {
    GroupFile file = byzantineGroup(trial);
    Path journal = Files.createDirectory(trial.disk.path("/volume")).resolve("memory");
    trial.disk.sync();
    ByzantineGroup group = ByzantineGroup.of(file);
    var given = new MemorySettings(List.of(new SettingSource.Options().with("store", journal)));

    Object start = call("group.config.MemoryStart", "prepare", file, group, 1, given);
    Path record = (Path) call(start, "record");
    IncarnationFile.check(record, 1, 0xabc);
    call(start, "started");
    trial.afterCuts(has("/etc/" + record.getFileName(), "abc\n"));

    Files.delete(record);
    trial.disk.sync();
    call("group.config.MemoryStart", "prepare", file, group, 1, given);
    trial.afterCuts(has(record.toString(), "abc\n"));
  }

  static void keys(Trial trial) throws Exception {
    Trial.Action create =
        disk -> ByzantineGroup.createKeys(disk.path("/keys"), 1, 0, trial.random());
    Trial.Action hasKey = has("/keys/process-1.pem", "END PRIVATE KEY");
    trial.complete(create, absentOr("/keys/members", hasKey), hasKey);
    String members = Files.readString(trial.disk.path("/keys/members"));
    trial.afterCuts(disk -> {
      create.on(disk);
      has("/keys/members", members).on(disk);
    });
  }

  private static SparseCluster oneNode() {
    return SparseCluster.overSockets(
        Neighbourhoods.complete(1),
        List.of(Endpoint.tcp("127.0.0.1", 1)),
        List.of(Endpoint.tcp("127.0.0.1", 2)),
        new byte[32]);
  }

  static void sparsePlan(Trial trial) throws Exception {
    SparseCluster cluster = oneNode();
    Value plan = (Value) call(cluster, "encode");
    Trial.Action isWhole =
        disk -> assertThat(Files.readAllBytes(disk.path("/plan"))).isEqualTo(plan.toBytes());
    trial.complete(
        disk -> call("group.sparse.NodeDirectory", "writePlan", cluster, disk.path("/plan")),
        absentOr("/plan", isWhole),
        isWhole);
    Object deployed =
        call(
            cluster,
            "from",
            List.of("1"),
            new Deployment(trial.disk.path("/a/plan")),
            call(cluster, "inherited"));
    call("group.sparse.FirstStart", "record", deployed, 1);
    trial.afterCuts(disk -> {
      try (Stream<Path> starts = Files.list(disk.path("/a/plan.started"))) {
        assertThat(starts.count()).isOne();
      }
    });
  }

  static void revocations(Trial trial) throws Exception {
    Revocations list = new Revocations();
    list.add(new Revocations.Entry("0".repeat(16), "thief", "-"));
    Trial.Action isWhole =
        disk ->
            assertThat(Files.readString(disk.path("/revoked")))
                .isEqualTo(Revocations.text(list.entries()));
    trial.complete(
        disk -> list.save(disk.path("/revoked")), absentOr("/revoked", isWhole), isWhole);
  }

  static void inheritedDecisions(Trial trial) throws Exception {
    String type = "group.sparse.InheritedDecisions";
    var entries = List.of(new HybridSequence.Entry(1, 0, 1, Value.of("red")));
    Trial.Action isWhole =
        disk ->
            assertThat(call(call(type, "read", disk.path("/inherited")), "entries"))
                .isEqualTo(entries);
    trial.complete(
        disk -> call(type, "write", disk.path("/inherited"), entries),
        absentOr("/inherited", isWhole),
        isWhole);
  }

  private static Trial.Action onDecisions(Consumer<HybridSequence.Store> action) {
    return disk -> {
      try (AutoCloseable file =
          (AutoCloseable) call("group.sparse.DecisionFile", "open", disk.path("/decisions"))) {
        action.accept((HybridSequence.Store) file);
      }
    };
  }

  /** A decision that a node has once shown stays, and the file always opens. */
  static void decisions(Trial trial) throws Exception {
    var red = new HybridSequence.Entry(1, 0, 7, Value.of("red"));
    trial.complete(
        onDecisions(file -> {
          if (file.last() == 0) {
            file.add(List.of(red));
          }
        }),
        onDecisions(file -> assertThat(file.get(1)).isIn(null, red)),
        onDecisions(file -> assertThat(file.get(1)).isEqualTo(red)));
  }

  /** The damaged end is kept before it is cut off. */
  static void damagedDecisions(Trial trial) throws Exception {
    String text = "remora decisions 1\ndamage";
    DurableFiles.replace(trial.disk.path("/decisions"), out -> out.write(text.getBytes(UTF_8)));
    Trial.Action isKept = has("/decisions.damaged-at-19", "damage");
    trial.complete(
        onDecisions(file -> assertThat(file.last()).isZero()),
        disk -> {
          if (Files.size(disk.path("/decisions")) < text.length()) {
            isKept.on(disk);
          }
        },
        isKept);
  }

  static void ordererKey(Trial trial) throws Exception {
    writes(
        trial,
        "/crypto/o5/key",
        "secret",
        disk -> call("apps.group.OrdererFiles", "write", disk.path("/crypto/o5/key"), "secret"));
  }

  static void stateLimit(Trial trial) throws Exception {
    call("apps.coordination.CoordinationCommand", "stateLimit", trial.disk.path("/a/b"));
    trial.afterCuts(has("/a/b/state-limit", "auto"));
  }

  static void adoption(Trial trial) throws Exception {
    Path blocks = Files.createDirectory(trial.disk.path("/orderer"));
    IdentityFile.claim(blocks, "old");
    trial.disk.sync();
    Adoption.adopt(blocks, "new", Map.of());
    trial.afterCuts(has("/orderer/continued-by", "new"));
  }

  static void sparseNode(Trial trial) throws Exception {
    SparseCluster cluster = oneNode();
    writes(
        trial,
        "/a/node-1/instance-1.decided",
        ":78\n",
        disk ->
            call(
                call("group.sparse.NodeDirectory", "open", disk.path("/a"), cluster, 1),
                "keep",
                1,
                Value.of("x")));
  }

  static void learner(Trial trial) throws Exception {
    writes(
        trial,
        "/learners/shop",
        "client",
        disk -> {
          try {
            call("apps.group.Servers$AddLearner", "write", disk.path("/learners/shop"), "client");
          } catch (BadInputException e) {
            throw new IOException(e);
          }
        });
  }

  static void init(Trial trial) throws Exception {
    var constructor =
        Class.forName("org.remora.apps.init.NewFiles").getDeclaredConstructor(Path.class);
    constructor.setAccessible(true);
    Object files = constructor.newInstance(trial.disk.path("/demo"));
    call(files, "writeSecret", "keys/secret", "text");
    call(files, "keep");
    trial.afterCuts(has("/demo/keys/secret", "text"));
  }

  static void export(Trial trial) throws Exception {
    Path file = SnapshotWriter.write(new ReplicatedState(), trial.disk.path("/a/b"));
    trial.afterCuts(disk ->
        assertThat(Files.readAllBytes(disk.path(file.toString())))
            .isNotEmpty()
            .isEqualTo(Files.readAllBytes(file)));
  }
}
