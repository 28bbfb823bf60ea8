package org.remora.tests.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.WatcherType;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.SignedClient;
import org.remora.apps.Main;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.tree.Multi;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.group.Group;
import org.remora.memory.Value;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Outside;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** ZooKeeper's client at the learners of a Byzantine group, whose members are processes. */
@Outside
@Slow
class LyingReplicaTest {
  private static final String OPTIONS = " --tick-millis 1000 --session-millis-max 600000";
  private static final String LIAR = " --liar lies-to-clients,forges-everything";
  private static final int WRITES = 20;
  private static final byte[] SECRET = "secret".getBytes(UTF_8);

  @TempDir private Path directory;
  private Path file;
  private Cluster processes;
  private final int first = Ports.reserve();
  private final int second = Ports.reserve();

  @BeforeEach
  void init() throws IOException {
    processes = new Cluster(directory);
    Remora.run("init %s --service coordination --byzantine", directory);
    file = directory.resolve("group.yaml");
    // Frequent checkpoints, so that a restarted learner needs a state.
    String settings = "byzantine:\n  checkpoint-entries: 8\n  timeout-millis: 400\n";
    Files.writeString(file, Files.readString(file).replace("byzantine:\n", settings));
  }

  @AfterEach
  void stop() {
    processes.close();
  }

  /** Starts a server in a JVM of its own, and does not wait. */
  private void start(String name, String options) throws IOException {
    List<String> line = new ArrayList<>();
    line.addAll(List.of("coordination", "--until-input-ends", "--group", file.toString()));
    line.addAll(List.of((options + OPTIONS).split(" ", -1)));
    processes.start(name, Processes.java(List.of("-Xmx128m"), Main.class.getName(), line));
  }

  private void awaitStart(String name) throws IOException {
    assertThat(processes.awaitReady(name)).contains("accepts clients at");
  }

  /** Replica 1 leads first, and lies to the administrator, to the learners and in its commands. */
  private void startReplicas() throws IOException {
    for (int number : Servers.NUMBERS) {
      start("replica" + number, "--with-memory --number " + number + (number == 1 ? LIAR : ""));
    }
  }

  private String administer(String action) {
    return Remora.run("client --group %s --patience 120 %s", file, action);
  }

  /** The client repeats a request that is harmless to repeat, as ZooKeeper's recipes do. */
  private static <T> T retrying(Callable<T> request) {
    return await("an answer")
        .ignoring(KeeperException.ConnectionLossException.class)
        .untilReturns(request);
  }

  /** Creates a node unless this session has done so before. Returns null if another one has it. */
  private static Stat create(Client client, String path, CreateMode mode) throws Exception {
    return retrying(() -> {
      try {
        client.zk.create(path, SECRET, ZooDefs.Ids.CREATOR_ALL_ACL, mode);
      } catch (KeeperException.NodeExistsException exists) {
        // Its owner decides.
      }
      Stat stat = client.zk.exists(path, false);
      long owner = mode.isEphemeral() ? client.zk.getSessionId() : 0;
      return stat != null && stat.getEphemeralOwner() == owner ? stat : null;
    });
  }

  @Test
  void locksWatchesAndAccessListsHoldBesideALiarAndThroughKills() throws Exception {
    startReplicas();
    administer("allow app digest:*");
    administer("allow replica-1 world:anyone");
    assertThat(Remora.start("client --group %s deny client-1", file).awaitRefusal())
        .contains("client-1 is the administrator");
    assertThat(administer("add-learner other digest:* --clients " + second)).contains("client 3");
    assertThat(administer("servers").lines())
        .contains("replica-2 may open no session", "other may assert digest:*");
    start("app", "--learner app --clients " + first);
    start("other", "--learner other");
    awaitStart("app");
    awaitStart("other");
    long began = System.currentTimeMillis();
    try (Client holder = new Client(first);
        Client rival = new Client(second)) {
      Stat lock = create(holder, "/lock", CreateMode.EPHEMERAL);
      assertThat(create(rival, "/lock", CreateMode.EPHEMERAL)).isNull();
      assertThat(lock.getCtime()).isBetween(began - 60_000, System.currentTimeMillis() + 60_000);
      create(holder, "/protected", CreateMode.PERSISTENT);
      await("the liar's node").until(() -> retrying(() -> rival.zk.exists("/liar", false)) != null);
      watchesSeeEachChangeOnce(holder, rival);

      processes.restart("app");
      awaitStart("app");
      assertThat(retrying(() -> holder.zk.exists("/lock", false))).isEqualTo(lock);
      // The liar picks a random lie for each poll, and a learner can prove only some of them.
      await("the proof against the liar")
          .until(
              () -> processes.log("other"), seen -> seen.contains("replica 1 is proven Byzantine"));

      processes.killAll();
      startReplicas();
      start("app", "--learner app --clients " + first);
      start("other", "--learner other");
      assertThat(retrying(() -> holder.zk.exists("/lock", false))).isEqualTo(lock);
      Stat unchanged = new Stat();
      assertThat(retrying(() -> rival.zk.getData("/protected", false, unchanged)))
          .isEqualTo(SECRET);
      assertThat(unchanged.getVersion() + unchanged.getAversion()).isZero();

      aLockPassesOnWithAHigherTokenWhenItsLearnerDies(rival);
    }
    administer("remove-learner other");
    assertThat(processes.process("other").waitFor()).isEqualTo(1);
    assertThat(processes.log("other"))
        .contains("learner other has stopped: the replicas refuse it");
  }

  private void watchesSeeEachChangeOnce(Client writer, Client watcher) throws Exception {
    create(writer, "/counter", CreateMode.PERSISTENT);
    while (true) { // again if the watcher's connection breaks, because ZooKeeper then drops events
      List<EventType> events = new CopyOnWriteArrayList<>();
      Stat before = retrying(() -> writer.zk.exists("/counter", false));
      await("the watcher to catch up")
          .until(() -> before.equals(retrying(() -> watcher.zk.exists("/counter", false))));
      retrying(() -> {
        watcher.zk.addWatch(
            "/counter", event -> events.add(event.getType()), AddWatchMode.PERSISTENT);
        return null;
      });
      int last = before.getVersion();
      while (last < before.getVersion() + WRITES) {
        last = retrying(() -> writer.zk.setData("/counter", SECRET, -1)).getVersion();
      }
      int changes = last - before.getVersion();
      await("all events").until(() -> events.size() >= changes || events.contains(EventType.None));
      watcher.zk.removeAllWatches("/counter", WatcherType.Any, true);
      await("the removal of the watch")
          .until(() -> events.contains(EventType.PersistentWatchRemoved));
      if (!events.contains(EventType.None)) {
        List<EventType> expected =
            new ArrayList<>(Collections.nCopies(changes, EventType.NodeDataChanged));
        expected.add(EventType.PersistentWatchRemoved);
        assertThat(events).isEqualTo(expected);
        return;
      }
    }
  }

  private void aLockPassesOnWithAHigherTokenWhenItsLearnerDies(Client rival) throws Exception {
    try (Client holder = new Client(first, 8_000, false)) {
      long token = create(holder, "/short", CreateMode.EPHEMERAL).getCzxid();
      processes.kill("app");
      await("the lock").until(() -> create(rival, "/short", CreateMode.EPHEMERAL) != null);
      assertThat(create(rival, "/short", CreateMode.EPHEMERAL).getCzxid()).isGreaterThan(token);
      start("app", "--learner app --clients " + first);
      assertThatThrownBy(() -> retrying(() -> holder.zk.setData("/protected", null, -1)))
          .hasCauseInstanceOf(KeeperException.SessionExpiredException.class);
    }
  }

  @Test
  void aLearnerKeepsItsSessionsWhenAReplicaIsReplaced() throws Exception {
    useDefaultSizes();
    List<Remora> servers = new ArrayList<>();
    try {
      for (int number : Servers.NUMBERS) {
        servers.add(
            Remora.start(
                "coordination --json --with-memory --group %s --number %s" + OPTIONS,
                file,
                number));
      }
      administer("allow app digest:*");
      Remora learner = Remora.serve("--group %s --learner app --clients %s" + OPTIONS, file, first);
      servers.add(0, learner);
      try (Client client = new Client(first)) {
        Stat lock = create(client, "/lock", CreateMode.EPHEMERAL);
        List<EventType> once = new CopyOnWriteArrayList<>();
        List<EventType> always = new CopyOnWriteArrayList<>();
        client.zk.exists("/after", event -> once.add(event.getType()));
        client.zk.addWatch("/after", event -> always.add(event.getType()), AddWatchMode.PERSISTENT);
        administer("replace-replica 3");
        await("the learner to follow")
            .until(() -> learner.said(), seen -> seen.contains("follows the replacement"));
        assertThat(create(client, "/after", CreateMode.EPHEMERAL).getCzxid())
            .isGreaterThan(lock.getCzxid());
        assertThat(retrying(() -> client.zk.exists("/lock", false))).isEqualTo(lock);
        await("both watches")
            .until(() ->
                once.contains(EventType.NodeCreated) && always.contains(EventType.NodeCreated));
      }
    } finally {
      servers.forEach(Remora::stop);
    }
  }

  private void useDefaultSizes() throws IOException {
    Files.writeString(file, Files.readString(file).replace("  checkpoint-entries: 8\n", ""));
  }

  /** All servers have heaps of 128 MiB. The test appends with the key of the learner "app". */
  @Test
  void aGreedyLearnerLeavesRoomAndHeapForAnother() throws Exception {
    useDefaultSizes();
    for (int number : Servers.NUMBERS) {
      start("replica" + number, "--with-memory --number " + number);
    }
    administer("allow app digest:*");
    administer("add-learner other digest:* --clients " + second);
    try (SignedClient greedy = SignedClient.of(Group.read(file), 2, Duration.ofMinutes(2))) {
      await("the limit")
          .until(() -> processes.log("replica1").contains("the limit of the state is"));
      assertThat(send(greedy, List.of(new Command.Open(Value.of(new byte[60_000]), 1, 0))))
          .isEqualTo(Errors.QUOTA_EXCEEDED);
      assertThat(
              send(
                  greedy,
                  Collections.nCopies(
                      23_000, new Command.Open(Value.of(new byte[32]), Integer.MAX_VALUE, 0))))
          .isEqualTo(Errors.QUOTA_EXCEEDED);
      Value huge = new Fragment(1, 0, 0, Fragment.TOTAL_MAX, Value.EMPTY).encode();
      assertThat(greedy.append(huge).asBuffer().getInt()).isEqualTo(Errors.QUOTA_EXCEEDED);
      int nodes = 0;
      while (write(greedy, Ops.CREATE, creation(1_000_000, Access.OPEN)) == Errors.OK) {
        nodes++;
      }
      assertThat(nodes).isBetween(8, 10);
      List<Access> expanding = Collections.nCopies(70_000, new Access(1, new Identity("auth", "")));
      assertThat(write(greedy, Ops.CREATE, creation(0, expanding)))
          .isEqualTo(Errors.QUOTA_EXCEEDED);
      RecordWriter multi = new RecordWriter();
      while (multi.length() < 1_170_000) {
        Multi.putHeader(multi, Ops.SET_DATA, false, 0);
        multi.putText("/").putText("").putInt(-1);
      }
      Multi.putHeader(multi, -1, true, -1);
      assertThat(write(greedy, Ops.MULTI, multi)).isZero();
    }
    start("other", "--learner other --request-bytes-max 3000000");
    awaitStart("other");
    try (Client client = new Client(second)) {
      assertThat(create(client, "/lock", CreateMode.EPHEMERAL)).isNotNull();
      retrying(() -> client.zk.setData("/lock", new byte[1_000_000], -1));
      assertThatThrownBy(() -> retrying(() -> client.zk.setData("/lock", new byte[2_000_000], -1)))
          .hasCauseInstanceOf(KeeperException.QuotaExceededException.class);
    }
    for (int number : Servers.NUMBERS) {
      assertThat(processes.log("replica" + number)).doesNotContain("OutOfMemoryError");
      assertThat(processes.process("replica" + number).isAlive()).isTrue();
    }
  }

  private static RecordWriter creation(int bytes, List<Access> access) {
    RecordWriter record = new RecordWriter().putText("/n").putValue(Value.of(new byte[bytes]));
    Records.putAccess(record, access);
    return record.putInt(CreateMode.PERSISTENT_SEQUENTIAL.toFlag());
  }

  private static int write(SignedClient learner, int op, RecordWriter record) throws Exception {
    List<Identity> logins = Collections.nCopies(64, new Identity("digest", "a:b"));
    return send(learner, List.of(new Command.Request(1, 1, logins, op, record.toValue(), false)));
  }

  /** The error of the last command. */
  private static int send(SignedClient learner, List<Command> commands) throws Exception {
    Value result = Value.EMPTY;
    for (Value part :
        Fragment.split(1, 0, new Batch(0, 0, commands).encode(), learner.commandBytes())) {
      result = learner.append(part);
    }
    return result.asBuffer().getInt();
  }
}
