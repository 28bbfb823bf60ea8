package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.tree.Multi;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.WireClient;
import org.remora.coordination.wire.WireClient.Event;
import org.remora.coordination.wire.WireClient.Reply;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.socket.Durability;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** A single server, as its clients see it. */
class CoordinationTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  /** With this tick, a pause of the JVM cuts no server off and expires no session. */
  private static final CoordinationSettings PATIENT =
      CoordinationSettings.DEFAULT.withTickMillis(60_000);

  /** The size of a node's stat, in units of 4 bytes. */
  private static final int STAT_INTS = 17;

  @TempDir private Path directory;
  private LocalCoordination service;
  private WireClient client;

  @BeforeEach
  void start() throws IOException {
    start(PATIENT);
  }

  private void start(CoordinationSettings settings) throws IOException {
    service = LocalCoordination.start(ANY_PORT, null, Durability.Policy.NONE, settings);
    client = WireClient.open(service.address());
  }

  @AfterEach
  void end() throws IOException {
    client.close();
    service.close();
  }

  @Test
  void nodesAreCreatedReadChangedAndDeleted() throws IOException {
    assertThat(client.create("/a", "x", 0).record().takeValue().asText()).isEqualTo("/a");
    assertThat(client.create("/a", "y", 0).error()).isEqualTo(Errors.NODE_EXISTS);
    assertThat(client.create("/no/child", "", 0).error()).isEqualTo(Errors.NO_NODE);
    assertThat(client.get("/a")).isEqualTo("x");
    assertThat(client.set("/a", "z", 1).error()).isEqualTo(Errors.BAD_VERSION);
    assertThat(client.set("/a", "z", 0).error()).isZero();
    assertThat(client.get("/a")).isEqualTo("z");
    assertThat(client.create("/a/b", "", 0).error()).isZero();
    assertThat(client.delete("/a", -1).error()).isEqualTo(Errors.NOT_EMPTY);
    assertThat(names("/a")).containsExactly("b");
    assertThat(client.delete("/a/b", 0).error()).isZero();
    assertThat(client.delete("/a", 1).error()).isZero();
    assertThat(client.read(Ops.EXISTS, "/a", false).error()).isEqualTo(Errors.NO_NODE);
    assertThat(client.delete("/zookeeper", -1).error()).isEqualTo(Errors.BAD_ARGUMENTS);
  }

  private List<String> names(String path) throws IOException {
    ValueReader record = client.read(Ops.GET_CHILDREN, path, false).record();
    return Records.takePaths(record);
  }

  @Test
  void aSequenceCountsAllChildrenThatEverWere() throws IOException {
    client.create("/q", "", 0);
    client.create("/q/other", "", 0);
    client.delete("/q/other", -1);
    Reply made = client.create("/q/n-", "", WireClient.SEQUENTIAL);
    assertThat(made.record().takeValue().asText()).isEqualTo("/q/n-0000000001");
  }

  @Test
  void anEventComesBeforeTheAnswerThatShowsItsChangeAndOnlyOnce() throws IOException {
    client.create("/a", "x", 0);
    client.read(Ops.GET_DATA, "/a", true);
    client.read(Ops.GET_CHILDREN, "/", true);
    client.read(Ops.EXISTS, "/later", true);
    long changed = client.set("/a", "y", -1).zxid();
    assertThat(client.events()).containsExactly(new Event(3, "/a", changed));
    client.set("/a", "z", -1);
    assertThat(client.events()).isEmpty();
    long created = client.create("/later", "", 0).zxid();
    assertThat(client.events())
        .containsExactly(new Event(1, "/later", created), new Event(4, "/", created));
  }

  @Test
  void aRecursiveWatchStaysAndNamesTheNode() throws IOException {
    client.create("/a", "", 0);
    Reply set = client.call(Ops.ADD_WATCH, new RecordWriter().putText("/a").putInt(1));
    assertThat(set.record().takeInt()).isZero();
    long one = client.create("/a/b", "", 0).zxid();
    long two = client.create("/a/b/c", "", 0).zxid();
    assertThat(client.events())
        .containsExactly(new Event(1, "/a/b", one), new Event(1, "/a/b/c", two));
  }

  @Test
  void aMultiTakesEffectAsAWholeOrNotAtAll() throws IOException {
    client.create("/a", "x", 0);
    Reply failed = client.call(Ops.MULTI, multi("/b", 7));
    assertThat(failed.error()).isZero();
    assertThat(errors(failed.record()))
        .containsExactly(Errors.OK, Errors.BAD_VERSION, Errors.RUNTIME_INCONSISTENCY);
    assertThat(client.get("/b")).isEqualTo("error " + Errors.NO_NODE);
    Reply done = client.call(Ops.MULTI, multi("/b", 0));
    assertThat(done.record().takeInt()).isEqualTo(Ops.CREATE);
    assertThat(client.get("/b")).isEqualTo("new");
    assertThat(client.get("/a")).isEqualTo("error " + Errors.NO_NODE);
  }

  /** Creates a node, checks the version of /a, and deletes that. */
  private static RecordWriter multi(String path, int version) {
    RecordWriter record = new RecordWriter();
    Multi.putHeader(record, Ops.CREATE, false, -1);
    record.putBytes(WireClient.creation(path, "new", 0, Access.OPEN).toValue());
    Multi.putHeader(record, Ops.CHECK, false, -1);
    record.putText("/a").putInt(version);
    Multi.putHeader(record, Ops.DELETE, false, -1);
    record.putText("/a").putInt(-1);
    Multi.putHeader(record, -1, true, -1);
    return record;
  }

  private static List<Integer> errors(ValueReader record) {
    List<Integer> errors = new ArrayList<>();
    while (true) {
      record.takeInt();
      boolean done = Records.takeBoolean(record);
      record.takeInt();
      if (done) {
        return errors;
      }
      errors.add(record.takeInt());
    }
  }

  @Test
  void onlyWhoHasThePasswordMayReadANodeOfItsOwner() throws IOException {
    List<Access> bob =
        List.of(new Access(Access.ALL, new Identity("digest", Credentials.digest("bob:secret"))));
    client.create("/bob", "his", 0, bob);
    assertThat(client.get("/bob")).isEqualTo("error " + Errors.NO_AUTH);
    authenticate("bob:secret");
    assertThat(client.get("/bob")).isEqualTo("his");
  }

  /** ZooKeeper 3.9.5 lists these two users in this order, whichever has authenticated first. */
  @Test
  void authStandsForTheUsersInZooKeepersOrder() throws IOException {
    authenticate("bob:1");
    authenticate("ann:2");
    client.create("/both", "", 0, List.of(new Access(Access.ALL, new Identity("auth", ""))));
    assertThat(
            Records.takeAccess(
                client.call(Ops.GET_ACL, new RecordWriter().putText("/both")).record()))
        .extracting(access -> access.who().id())
        .containsExactly(Credentials.digest("ann:2"), Credentials.digest("bob:1"));
  }

  private void authenticate(String nameAndPassword) throws IOException {
    RecordWriter record = new RecordWriter().putInt(0).putText("digest");
    assertThat(client.call(Ops.AUTH, record.putValue(Value.of(nameAndPassword))).error()).isZero();
  }

  @Test
  void anEphemeralNodeEndsWithItsSession() throws IOException {
    try (WireClient other = WireClient.open(service.address())) {
      other.create("/live", "", WireClient.EPHEMERAL);
      assertThat(other.create("/live/child", "", 0).error())
          .isEqualTo(Errors.NO_CHILDREN_FOR_EPHEMERALS);
      client.sync();
      client.read(Ops.EXISTS, "/live", true);
      assertThat(other.call(Ops.CLOSE_SESSION, new RecordWriter()).error()).isZero();
      assertThat(other.isClosed()).isTrue();
      assertThat(client.get("/live")).isEqualTo("error " + Errors.NO_NODE);
      assertThat(client.events()).hasSize(1);
      assertThat(other.again(service.address()).session).isZero();
    }
  }

  @Test
  void aSessionMovesToAnotherConnectionWithItsPasswordOnly() throws IOException {
    client.create("/live", "", WireClient.EPHEMERAL);
    try (WireClient thief = client.again(service.address(), Value.of(new byte[16]))) {
      assertThat(thief.session).isZero();
    }
    assertThat(client.get("/live")).isEmpty();
    try (WireClient next = client.again(service.address())) {
      assertThat(next.session).isEqualTo(client.session);
      assertThat(client.isClosed()).isTrue();
      assertThat(next.get("/live")).isEmpty();
    }
  }

  @Test
  void aNodeHoldsNearlyAMebibyteAndAllAnswersComeInOrder() throws IOException {
    String large = "x".repeat(1_000_000);
    client.create("/large", large, 0);
    client.create("/n", "", 0);
    List<Integer> asked = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      RecordWriter set = new RecordWriter().putText("/n").putValue(Value.of("" + i)).putInt(i);
      asked.add(client.ask(Ops.SET_DATA, set));
      asked.add(client.ask(Ops.GET_DATA, new RecordWriter().putText("/n").putBoolean(false)));
    }
    for (int i = 0; i < 500; i++) {
      assertThat(client.next().xid()).isEqualTo(asked.get(2 * i));
      Reply read = client.next();
      assertThat(read.xid()).isEqualTo(asked.get(2 * i + 1));
      assertThat(read.record().takeValue().asText()).isEqualTo("" + i);
    }
    assertThat(client.get("/large")).isEqualTo(large);
  }

  @Test
  void manyReadsOfALargeNodeHaveABoundedAnswer() throws IOException {
    client.create("/large", "x".repeat(500_000), 0);
    RecordWriter record = new RecordWriter();
    for (int i = 0; i < 100; i++) {
      Multi.putHeader(record, Ops.GET_DATA, false, -1);
      record.putText("/large").putBoolean(false);
    }
    Multi.putHeader(record, -1, true, -1);
    ValueReader results = client.call(Ops.MULTI_READ, record).record();
    int read = 0;
    while (results.takeInt() == Ops.GET_DATA) {
      results.takeByte();
      results.takeInt();
      assertThat(results.takeValue().length()).isEqualTo(500_000);
      for (int i = 0; i < STAT_INTS; i++) {
        results.takeInt();
      }
      read++;
    }
    assertThat(read).isBetween(8, 10);
    results.takeByte();
    results.takeInt();
    assertThat(results.takeInt()).isEqualTo(Errors.SYSTEM);
    assertThat(errors(results)).hasSize(100 - read - 1).containsOnly(Errors.SYSTEM);
  }

  @Integration
  @Test
  void writesThatArriveFasterThanTheLogTakesThemAreHeldBackInOrder() throws IOException {
    Value data = Value.of("x".repeat(900_000));
    try (LocalCoordination patient =
            LocalCoordination.start(ANY_PORT, null, Durability.Policy.NONE, PATIENT);
        WireClient fast = WireClient.open(patient.address())) {
      fast.create("/a", "", 0);
      for (int i = 0; i < 40; i++) {
        fast.ask(Ops.SET_DATA, new RecordWriter().putText("/a").putValue(data).putInt(i));
      }
      int last = fast.ask(Ops.GET_DATA, new RecordWriter().putText("/a").putBoolean(false));
      for (int xid = last - 40; xid < last; xid++) {
        Reply reply = fast.next();
        assertThat(reply.xid()).isEqualTo(xid);
        assertThat(reply.error()).isZero();
      }
      assertThat(fast.next().record().takeValue()).isEqualTo(data);
    }
  }

  /** One batch has no room for all these passwords, although a request to resume is small. */
  @Test
  void longPasswordsDisconnectNobodyElse() throws IOException {
    byte[] connect =
        new RecordWriter()
            .putInt(0) // the frame's length
            .putInt(0)
            .putLong(0)
            .putInt(10_000)
            .putLong(77) // a session that does not exist
            .putValue(Value.of(new byte[900_000]))
            .toFrame()
            .array();
    int length = Integer.BYTES + ByteBuffer.wrap(connect).getInt();
    List<Socket> fools = new ArrayList<>();
    try (LocalCoordination patient =
            LocalCoordination.start(ANY_PORT, null, Durability.Policy.NONE, PATIENT);
        WireClient other = WireClient.open(patient.address())) {
      other.create("/a", "", 0);
      for (int i = 0; i < 8; i++) {
        Socket fool = new Socket(patient.address().getAddress(), patient.address().getPort());
        fools.add(fool);
        fool.getOutputStream().write(connect, 0, length - 1);
      }
      // All connect requests arrive while the log is busy with these writes.
      Value data = Value.of("x".repeat(900_000));
      for (int i = 0; i < 4; i++) {
        other.ask(Ops.SET_DATA, new RecordWriter().putText("/a").putValue(data).putInt(i));
      }
      for (Socket fool : fools) {
        fool.getOutputStream().write(connect, length - 1, 1);
      }
      for (int i = 0; i < 4; i++) {
        assertThat(other.next().error()).isZero();
      }
      for (Socket fool : fools) {
        // The answer for an expired session: time-out, id and password are 0.
        assertThat(fool.getInputStream().readAllBytes()).hasSize(40).endsWith(new byte[16]);
      }
      assertThat(other.get("/a")).hasSize(900_000);
    } finally {
      for (Socket fool : fools) {
        fool.close();
      }
    }
  }

  @Test
  void allNodesBelowANodeAreCounted() throws IOException {
    client.create("/a", "", 0);
    client.create("/a/b", "", 0);
    client.create("/a/b/c", "", 0);
    client.create("/a/d", "", 0);
    client.delete("/a/d", -1);
    Reply reply = client.call(Ops.GET_ALL_CHILDREN_NUMBER, new RecordWriter().putText("/a"));
    assertThat(reply.record().takeInt()).isEqualTo(2);
    client.read(Ops.GET_DATA, "/a", true);
    client.read(Ops.GET_CHILDREN, "/a", true);
    client.read(Ops.GET_DATA, "/a/b", true);
    assertThat(ask("wchs")).isEqualTo("1 connections watching 2 paths\nTotal watches:3\n");
  }

  @Test
  void nonsenseHarmsNobodyElse() throws IOException {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    client.create("/a", "x", 0);
    int[] ops = {1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 77, 101};
    for (int i = 0; i < 300; i++) {
      byte[] body = new byte[random.nextInt(60)];
      random.nextBytes(body);
      if (body.length > 8 && random.nextBoolean()) {
        // A text that is there, so that more is decoded.
        System.arraycopy(new byte[] {0, 0, 0, 2, '/', 'a', 0, 0, 0}, 0, body, 0, 9);
      }
      try (WireClient fool = WireClient.open(service.address())) {
        int op = ops[random.nextInt(ops.length)];
        fool.ask(op, new RecordWriter().putBytes(Value.of(body)));
        if (op != Ops.CHECK && op != 77) {
          assertThat(fool.next().error()).as("seed %d, operation %d", seed, op).isNotPositive();
        }
      }
      assertThat(client.read(Ops.EXISTS, "/", false).error()).as("seed " + seed).isZero();
    }
    assertThat(client.create("/after", "", 0).error()).as("seed " + seed).isZero();
  }

  @Test
  void fourLettersAreAnswered() throws IOException {
    assertThat(ask("ruok")).isEqualTo("imok");
    assertThat(ask("srvr")).contains("Mode: standalone");
    assertThat(ask("mntr")).contains("zk_server_state\tstandalone\n");
    assertThat(ask("envi")).contains("zookeeper.version=3.9");
    assertThat(ask("what")).contains("not in the whitelist");
    // A length that is neither a word nor allowed.
    assertThat(ask("\177\0\0\0")).isEmpty();
  }

  @Test
  void theTraceMaskCanBeSet() throws IOException {
    assertThat(ask("gtmk")).isEqualTo("306");
    assertThat(ask("stmk\0\0\0\0\0\0\1\2 and more")).isEqualTo("258");
    assertThat(ask("gtmk")).isEqualTo("258");
  }

  @Test
  void theDumpListsSessionsWithoutNodes() throws IOException {
    try (WireClient client = WireClient.open(service.address())) {
      assertThat(ask("dump")).contains("\n0x" + Long.toHexString(client.session) + "\t");
    }
  }

  @Test
  void statisticsCountClientsThatAreGone() throws IOException {
    try (WireClient client = WireClient.open(service.address())) {
      client.create("/counted", "", 0);
      assertThat(client.get("/counted")).isEmpty();
      assertThat(ask("cons")).containsPattern("recved=3,sent=3,.*minlat=\\d+,avglat=\\d+");
      assertThat(ask("crst")).isEqualTo("Connection stats reset.\n");
      assertThat(ask("cons")).contains("recved=0,sent=0,");
    }
    assertThat(ask("srvr"))
        .containsPattern("(?m)^Latency min/avg/max: \\d+/\\d+\\.\\d+/\\d+$")
        .containsPattern("(?m)^Received: [3-9]$");
    assertThat(ask("srst")).isEqualTo("Server stats reset.\n");
    assertThat(ask("mntr")).contains("zk_packets_received\t0\n", "zk_max_latency\t0\n");
  }

  private String ask(String word) throws IOException {
    try (Socket socket = new Socket()) {
      socket.connect(service.address());
      socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  @Test
  void aServiceWithAStoreGoesOnAfterItsEnd() throws IOException {
    WireClient before;
    try (LocalCoordination first = stored()) {
      before = WireClient.open(first.address());
      before.create("/kept", "a", 0);
      before.set("/kept", "b", 0);
      before.create("/kept/n-", "", WireClient.SEQUENTIAL);
      before.create("/live", "", WireClient.EPHEMERAL);
    }
    try (LocalCoordination second = stored();
        WireClient after = before.again(second.address())) {
      assertThat(after.session).isEqualTo(before.session);
      assertThat(after.get("/live")).isEmpty();
      assertThat(after.set("/kept", "c", 0).error()).isEqualTo(Errors.BAD_VERSION);
      assertThat(after.set("/kept", "c", 1).error()).isZero();
      Reply made = after.create("/kept/n-", "", WireClient.SEQUENTIAL);
      assertThat(made.record().takeValue().asText()).isEqualTo("/kept/n-0000000001");
    }
  }

  private LocalCoordination stored() throws IOException {
    return LocalCoordination.start(
        ANY_PORT, directory.resolve("state"), Durability.Policy.NONE, PATIENT);
  }
}
