package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.campaign.CoordinationWorkload;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.migrate.Migration;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.tree.Multi;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.group.StateLimit;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.disk.StateFile;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.socket.Endpoint;
import org.remora.store.backup.Restoration;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** The limit of the store and of coordination, with whole members under a seed. */
@OneThread
class LimitedStateTest {
  private static final long MIB = 1 << 20;
  private static final int LARGE = 60_000;

  private final SimCluster cluster = new SimCluster(Seeds.SEED);
  private final Map<Integer, Member> members = new TreeMap<>();
  private final Map<Integer, StateMachine> machines = new TreeMap<>();
  private boolean byzantine;
  private boolean isTree;

  /** Starts or restarts a member whose heap is safe for a state of {@code roomMib}. */
  private void start(int number, String setting, int roomMib) throws IOException {
    SimMachine machine = cluster.machine(number);
    if (members.containsKey(number)) {
      machine.kill();
    }
    Path data = machine.disk().path("/data");
    GroupBuilder text = Group.builder().directory(data).set("state-limit", setting);
    for (int other = 1; other <= 3; other++) {
      String host = cluster.machine(other).host();
      text.member(Endpoint.tcp(host, 7200), Endpoint.tcp(host, 7100));
    }
    machines.put(
        number, isTree ? new CoordinationWorkload(3, byzantine).machine() : new KeyValueStore());
    members.put(
        number,
        machine.run(() -> {
          if (byzantine) {
            ByzantineGroup.createKeys(data.resolve("keys"), 3, 1, new Random(1));
            text.byzantineTrial(data.resolve("keys"), 1);
          }
          return GroupFile.parse(text.toYaml(), new byte[32], byzantine, data.getFileSystem())
              .member(number)
              .heapBytes((48 + 6 * roomMib) * MIB)
              .start(machines.get(number));
        }));
  }

  private void startAll(String setting, int... roomMib) throws IOException {
    for (int number = 1; number <= 3; number++) {
      start(number, setting, roomMib[number - 1]);
    }
  }

  private StateLimit limit(int number) {
    return members.get(number).stateLimit().orElseThrow();
  }

  private void awaitLimit(long mib) {
    BooleanSupplier agree =
        () ->
            members.keySet().stream()
                .allMatch(n ->
                    limit(n).bytes().orElse(0) == mib * MIB && limit(n).size() == limit(1).size());
    assertThat(cluster.runUntil(agree, Duration.ofSeconds(30)))
        .as("a limit of %d MiB", mib)
        .isTrue();
  }

  private Value append(Value command) {
    return members.get(1).log().append(command).join();
  }

  private ValueReader perform(Command command) {
    Value answer = Value.EMPTY;
    for (Value fragment :
        Fragment.split(1, 1, new Batch(1, 0, List.of(command)).encode(), 64_000)) {
      answer = append(fragment);
    }
    return new ValueReader(answer);
  }

  private void openSession() {
    if (isTree) {
      assertThat(perform(new Command.Open(Value.of("secret"), 4_000, 0)).takeInt()).isZero();
    }
  }

  private ValueReader request(int op, RecordWriter record) {
    return perform(new Command.Request(1, 1, List.of(), op, record.toValue(), false));
  }

  private static RecordWriter record(int op, String path, int bytes, RecordWriter to) {
    to.putText(path);
    if (op != Ops.DELETE) {
      to.putValue(Value.of(new byte[bytes]));
    }
    if (op == Ops.CREATE) {
      Records.putAccess(to, Access.OPEN);
    }
    return to.putInt(op == Ops.CREATE ? 0 : -1);
  }

  /** Returns false if the limit refuses the write. */
  private boolean write(int op, String path, int bytes) {
    if (!isTree) {
      Value value = op == Ops.DELETE ? Value.BOTTOM : Value.of(new byte[bytes]);
      return KeyValueStore.Result.refusal(append(StoreCommand.set(path, value).encode())).isEmpty();
    }
    int error = request(op, record(op, path, bytes, new RecordWriter())).takeInt();
    assertThat(error).isIn(Errors.OK, Errors.QUOTA_EXCEEDED);
    return error == Errors.OK;
  }

  private void fill() {
    openSession();
    int key = 0;
    for (int bytes : new int[] {LARGE, 3_000, 0}) {
      while (write(Ops.CREATE, "/" + key++, bytes)) {
        assertThat(key).isLessThan(100);
      }
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void growthIsRefusedByTheSmallestHeap(boolean lies, boolean tree) throws IOException {
    byzantine = lies;
    isTree = tree;
    startAll("auto", 3, lies ? 2 : 3, 2);
    awaitLimit(2);
    fill();
    assertThat(limit(1).size()).isBetween(2 * MIB - 400, 2 * MIB);

    start(3, "auto", 1);
    if (lies) {
      cluster.runFor(Duration.ofSeconds(10));
      assertThat(limit(1).bytes())
          .as("beside one small heap, which may be a lie")
          .hasValue(2 * MIB);
      start(2, "auto", 1);
    }
    awaitLimit(1);
    openSession();
    assertThat(write(Ops.SET_DATA, "/0", LARGE + 1)).isFalse();
    assertThat(write(Ops.SET_DATA, "/0", LARGE)).isTrue();
    assertThat(write(Ops.SET_DATA, "/0", 1)).isTrue();
    assertThat(write(Ops.DELETE, "/1", 0)).isTrue();
    assertThat(write(Ops.CREATE, "/1", 0)).isFalse();
    assertThatSnapshotsKeepTheSize();

    start(3, "auto", 9);
    awaitLimit(3);
    assertThat(write(Ops.CREATE, "/1", LARGE)).isTrue();
  }

  private void assertThatSnapshotsKeepTheSize() {
    StateLimit.Machine copy = isTree ? new CoordinationState() : new KeyValueStore();
    copy.restore(machines.get(1).capture());
    copy.restore(copy.snapshot());
    assertThat(copy.stateLimit().size()).isEqualTo(limit(1).size());
    assertThat(copy.stateLimit().bytes()).isEqualTo(limit(1).bytes());
  }

  @Test
  void aRemovedMemberLosesItsVote() throws IOException {
    startAll("auto", 3, 2, 1);
    awaitLimit(1);
    members
        .get(1)
        .log()
        .feature(Reconfigurable.class)
        .orElseThrow()
        .change(new Change(Change.Kind.REMOVE_REPLICA, 3))
        .join();
    members.remove(3);
    awaitLimit(2);
    cluster.runFor(Duration.ofSeconds(3)); // The log switches its features on.
    long applied = applied();
    cluster.runFor(Duration.ofSeconds(3));
    assertThat(applied()).as("the last entry of the idle log").isEqualTo(applied);
  }

  private long applied() {
    return members.get(1).log().summary().join().applied();
  }

  @Test
  void aGroupWithoutALimitTurnsItOnAndOff() throws IOException {
    startAll("off", 1, 1, 1);
    for (int key = 0; key < 20; key++) {
      assertThat(write(Ops.CREATE, "/" + key, LARGE)).isTrue();
    }
    Value before = machines.get(1).snapshot();
    startAll("1MiB", 5, 5, 5);
    awaitLimit(1);
    assertThat(write(Ops.CREATE, "/more", 0)).isFalse();
    startAll("off", 1, 1, 1);
    members.get(1).log().read(Value.BOTTOM).join();
    awaitLimit(0);
    assertThat(machines.get(1).snapshot()).isEqualTo(before);
  }

  @Test
  void onlyLargeEntriesArePaddedForTheSmallestHeap() throws IOException {
    startAll("auto", 1_000, 1_000, 1);
    awaitLimit(1);
    cluster.runFor(Duration.ofSeconds(2));
    long before = applied();
    for (int i = 0; i < 20; i++) {
      write(Ops.SET_DATA, "/0", 1_000);
    }
    assertThat(applied() - before).isEqualTo(20);
    for (int i = 0; i < 20; i++) {
      write(Ops.SET_DATA, "/0", LARGE);
    }
    assertThat(applied() - before).isBetween(400L, 640L);
  }

  @Test
  void accessListsCountAndAMultiCountsAsAWhole() throws IOException {
    isTree = true;
    startAll("1MiB", 1, 1, 1);
    awaitLimit(1);
    fill();
    RecordWriter access = new RecordWriter().putText("/0");
    Records.putAccess(access, List.of(new Access(31, new Identity("sasl", "a".repeat(500)))));
    assertThat(request(Ops.SET_ACL, access.putInt(-1)).takeInt()).isEqualTo(Errors.QUOTA_EXCEEDED);
    assertThat(replaceInMulti(LARGE + 500)).isEqualTo(Errors.QUOTA_EXCEEDED);
    assertThat(replaceInMulti(LARGE / 2)).isZero();
    assertThat(request(Ops.SET_ACL, access).takeInt()).isZero();
    assertThatSnapshotsKeepTheSize();
  }

  /** Creates a node and then deletes a large one. Returns the error of the creation. */
  private int replaceInMulti(int bytes) {
    RecordWriter multi = new RecordWriter();
    Multi.putHeader(multi, Ops.CREATE, false, -1);
    Multi.putHeader(record(Ops.CREATE, "/new", bytes, multi), Ops.DELETE, false, -1);
    Multi.putHeader(record(Ops.DELETE, "/1", 0, multi), -1, true, -1);
    ValueReader answer = request(Ops.MULTI, multi);
    assertThat(answer.takeInt()).isZero();
    answer.takeLong();
    return answer.takeValue().asBuffer().getInt(Integer.BYTES + 1);
  }

  @Test
  void sessionsHaveABoundOfTheirOwn() throws IOException {
    isTree = true;
    startAll("1MiB", 1, 1, 1);
    awaitLimit(1);
    ReplicatedState copy = new ReplicatedState();
    copy.restore(machines.get(1).capture());
    Batch opens =
        new Batch(
            1, 0, Collections.nCopies(10_001, new Command.Open(Value.of("secret"), 4_000, 0)));
    Fragment.split(1, 1, opens.encode(), 64_000).forEach(fragment -> copy.apply(1, fragment));
    assertThat(copy.sessions()).hasSize(10_000);
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupIsRestoredUnderTheLimitOfTheNewGroup(boolean tree, @TempDir Path folder)
      throws Exception {
    LimitedStateTest old = new LimitedStateTest();
    old.isTree = tree;
    old.startAll("auto", 2, 2, 2);
    old.awaitLimit(2);
    old.fill();
    Path backup = folder.resolve("backup");
    try (OutputStream out = Files.newOutputStream(backup)) {
      StateFile.write(out, 1, old.machines.get(1).capture());
    }

    isTree = tree;
    startAll("auto", 3, 3, 1);
    awaitLimit(1);
    assertThatThrownBy(() -> restore(backup))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("exceeds the limit of the state");
    start(3, "auto", 3);
    awaitLimit(3);
    restore(backup);
    assertThat(limit(1).size()).isEqualTo(old.limit(1).size());
    assertThat(limit(1).bytes()).hasValue(3 * MIB);
  }

  private void restore(Path backup) throws Exception {
    Member first = members.get(1);
    if (isTree) {
      Migration.ofBackup(
              backup,
              (file, into) -> {
                try (StateFile.Parts parts = StateFile.open(file).parts()) {
                  into.restore(parts);
                }
              })
          .run(first.log(), CoordinationSettings.DEFAULT);
    } else {
      new Restoration(backup, first.group().settings()).send(first.log()::append, 4);
    }
  }

  @Test
  void theUnconfirmedResultsOfShortLivedClientsStayBounded() throws IOException {
    startAll("auto", 6, 6, 6);
    awaitLimit(6);
    ClientSessions sessions = members.get(1).log().feature(ClientSessions.class).orElseThrow();
    Value command = StoreCommand.set("key", Value.of(new byte[60_000])).encode();
    List<Long> ids = new ArrayList<>();
    for (int client = 0; client < 300; client++) {
      ids.add(sessions.openSession().join().id());
      sessions.append(ids.get(client), 1, 1, command).join();
      if (client == 200) {
        start(3, "auto", 6);
      }
    }
    cluster.runFor(Duration.ofSeconds(2));
    for (Member member : members.values()) {
      ClientSessions own = member.log().feature(ClientSessions.class).orElseThrow();
      long kept =
          ids.stream()
              .filter(id -> own.append(id, 1, 1, command).handle((old, why) -> why == null).join())
              .count();
      assertThat(kept * 60_000).as("the least budget, of 8 MiB").isBetween(6L * MIB, 9L * MIB);
    }
    assertThat(write(Ops.DELETE, "key", 0)).as("a replica whose own results were dropped").isTrue();
  }
}
