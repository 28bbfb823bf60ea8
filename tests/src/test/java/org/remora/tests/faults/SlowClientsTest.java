package org.remora.tests.faults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.Access;
import org.remora.apps.group.LearnerFile;
import org.remora.group.Client;
import org.remora.group.Group;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketGuest;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;
import org.remora.tests.upgrade.GroupDirectory;
import org.remora.tests.upgrade.ZooClient;

/** Crowds of slow clients meet servers from {@code init} that have heaps of 128 MiB. */
@Integration
@EnabledOnOs(OS.LINUX)
@Timeout(600)
@SuppressWarnings("try") // a crowd only has to be there
@Slow
class SlowClientsTest {
  private static final List<String> JVM =
      List.of("-Xmx128m", "-XX:NewRatio=3", "-XX:+ExitOnOutOfMemoryError");
  private static final int SET_WATCHES = 101;
  private static final int ADD_WATCH = 106;
  private static final String LARGE = "x".repeat(1_000_000);
  private static final byte[] CONNECT = ZooClient.encode(0, 0L, 40_000, 0L, new byte[16], false);

  @TempDir Path directory;
  private GroupDirectory files;
  private Group group;
  private Cluster cluster;

  private void init(String... options) throws IOException {
    files = new GroupDirectory(directory.resolve("group"));
    cluster = new Cluster(directory);
    List<String> words = new ArrayList<>(List.of("init", files.path().toString()));
    words.addAll(List.of(options));
    GroupDirectory.remora(words.toArray(String[]::new));
    if (!words.contains("--byzantine")) {
      Files.writeString(
          files.file(), Files.readString(files.file()) + "log: {heartbeat-micros: 200000}\n");
    }
    group = Group.read(files.file());
  }

  private void start(String command, int number, int openFiles) throws IOException {
    start("" + number, openFiles, command, "--number=" + number, "--with-memory");
  }

  private void start(String name, int openFiles, String... arguments) throws IOException {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.add("--group=" + files.file());
    ProcessBuilder java = Processes.java(JVM, "org.remora.apps.Main", words);
    java.command().addAll(0, List.of("sh", "-c", "ulimit -n $0 && exec \"$@\"", "" + openFiles));
    cluster.start(name, java.redirectErrorStream(true));
  }

  @AfterEach
  void stop() throws IOException {
    try (Cluster ended = cluster) {
      ended.assertAllRun();
      assertThat(ended.log("1")).doesNotContain("Too many open files");
    }
  }

  private static String ask(InetSocketAddress server, String text) throws IOException {
    try (Socket socket = new Socket(server.getAddress(), server.getPort())) {
      socket.getOutputStream().write(text.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private void assertReady() throws IOException {
    assertThat(ask(group.admins().get(0), "GET /ready HTTP/1.0\r\n\r\n"))
        .startsWith("HTTP/1.1 200");
  }

  private static long figure(InetSocketAddress server, String name) throws IOException {
    return ask(server, "mntr")
        .lines()
        .filter(line -> line.startsWith("zk_" + name + "\t"))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf('\t') + 1)))
        .findAny()
        .orElseThrow();
  }

  private static byte[] join(List<byte[]> parts) {
    ByteBuffer all = ByteBuffer.allocate(parts.stream().mapToInt(part -> part.length).sum());
    parts.forEach(all::put);
    return all.array();
  }

  private static byte[] afterConnect(int times, Object... request) {
    return join(List.of(CONNECT, join(Collections.nCopies(times, ZooClient.encode(request)))));
  }

  @ParameterizedTest(name = "ulimit -n {0}")
  @ValueSource(ints = {8192, 1024})
  void theCoordinationService(int openFiles) throws Exception {
    init("--service=coordination", "--members=1");
    start("coordination", 1, openFiles);
    crowdsOfZooKeeper(group.clients().get(0));
    assertReady();
    assertThat(ask(group.clients().get(0), "dump")).contains("not in the whitelist");
  }

  @Test
  void aLearner() throws Exception {
    init("--service=coordination", "--byzantine");
    for (int number = 1; number <= group.replicas().size(); number++) {
      start("coordination", number, 8192);
    }
    files.client("status", "--wait-ready");
    files.client("allow", "app", "digest:*");
    start("app", 8192, "coordination", "--learner=app");
    InetSocketAddress learner = LearnerFile.read(files.file(), "app").clients();
    crowdsOfZooKeeper(learner);
    assertThat(ask(learner, "dump")).contains("not in the whitelist");
  }

  private void crowdsOfZooKeeper(InetSocketAddress server) throws Exception {
    try (ZooClient first = ZooClient.await(server, ZooClient.NEW_SESSION)) {
      first.create("/large", LARGE, 0);
      first.create("/small", "x".repeat(4000), 0);
    }
    byte[] shared = afterConnect(20, 1, ZooClient.GET_DATA, "/large", false);
    byte[] copied = afterConnect(2000, 1, ZooClient.GET_DATA, "/small", false);
    meet(server, number -> number % 2 == 0 ? shared : copied, "Readers");

    byte[] write = afterConnect(1, 1, ZooClient.SET_DATA, "/large", LARGE, -1);
    byte[] unfinished = Arrays.copyOf(write, write.length - 1);
    meet(server, number -> unfinished, "Writers");

    List<String> paths = IntStream.range(0, 500).mapToObj(each -> "/missing-" + each).toList();
    byte[] watches = afterConnect(1, 1, SET_WATCHES, 0L, 0, paths.size(), paths, 0);
    byte[] recursive = afterConnect(1, 1, ADD_WATCH, "/", 1);
    meet(server, number -> number % 2 == 0 ? watches : recursive, "Watchers");
    assertThat(figure(server, "connection_drop_count")).isPositive();
  }

  /** A new client reads and writes large nodes beside a crowd, and is never disconnected. */
  private void meet(InetSocketAddress server, IntFunction<byte[]> bytes, String name)
      throws Exception {
    try (Crowd crowd = new Crowd(server, bytes);
        ZooClient good = ZooClient.await(server, ZooClient.NEW_SESSION)) {
      String longPath = good.create("/" + name + "y".repeat(3000), "", 0);
      for (int round = 0; round < 40; round++) {
        crowd.push();
        assertThat(good.attempt(ZooClient.SET_DATA, longPath, "", -1)).isZero();
        if (round % 10 == 9) {
          assertThat(good.attempt(ZooClient.SET_DATA, "/large", LARGE, -1)).isZero();
          assertThat(good.attempt(ZooClient.GET_DATA, "/large", false)).isZero();
        }
      }
      assertThat(ask(server, "ruok")).isEqualTo("imok");
    }
    await("the end of the crowd's connections")
        .showing(cluster::logs)
        .until(() -> figure(server, "connection_bytes"), held -> held < 100_000);
  }

  @Test
  void promptWritersWaitForTheirTurnsAndStayConnected() throws Exception {
    init("--service=coordination", "--members=1");
    start("coordination", 1, 1024);
    InetSocketAddress server = group.clients().get(0);
    try (ZooClient first = ZooClient.await(server, ZooClient.NEW_SESSION)) {
      first.create("/large", "", 0);
    }
    Callable<Integer> writer =
        () -> {
          try (ZooClient client = ZooClient.await(server, ZooClient.NEW_SESSION)) {
            return client.attempt(ZooClient.SET_DATA, "/large", LARGE, -1)
                | client.attempt(ZooClient.GET_DATA, "/large", false);
          }
        };
    ExecutorService threads = Executors.newFixedThreadPool(50);
    try {
      for (Future<Integer> error : threads.invokeAll(Collections.nCopies(100, writer))) {
        assertThat(error.get()).isZero();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  @ParameterizedTest(name = "ulimit -n {0}")
  @ValueSource(ints = {8192, 1024})
  void theStore(int openFiles) throws Exception {
    init("--members=1");
    start("replica", 1, openFiles);
    StoreClient good = storeClient();
    String value = "x".repeat(30_000);
    assertThat(good.set("large", value).done()).isTrue();
    String headers = " HTTP/1.1\r\nAuthorization: Bearer " + files.client("token") + "\r\n";
    for (String request :
        List.of(
            ("GET /keys/large" + headers + "\r\n").repeat(200),
            "PUT /keys/other" + headers + "Content-Length: 30001\r\n\r\n" + value,
            "GET /" + "x".repeat(300_000),
            "")) {
      byte[] bytes = request.getBytes(UTF_8);
      try (Crowd crowd = new Crowd(group.clients().get(0), number -> bytes)) {
        for (int round = 0; round < 5; round++) {
          crowd.push();
          assertThat(good.set("large", value).done()).isTrue();
          assertThat(good.get("large")).isPresent();
        }
        assertReady();
      }
    }
    assertThat(ask(group.admins().get(0), "GET /metrics" + headers + "Connection: close\r\n\r\n"))
        .containsPattern("remora_http_refusals_total\\{.*reason=\"connections\".*} [1-9]")
        .containsPattern("remora_http_connections\\{.*} [1-9]");
  }

  private StoreClient storeClient() throws IOException {
    return new StoreClient(
        group.clients(), 0, Duration.ofMinutes(2), StoreSecurity.of(Access.ofClient(group)));
  }

  /** Each guest sends its calls, and then stops reading and writing. */
  @Test
  void aTypedService() throws Exception {
    init("--members=1");
    List<String> words = List.of(files.file().toString(), "1");
    cluster.start(
        "1", Processes.java(JVM, LargeBank.class.getName(), words).redirectErrorStream(true));
    Value describe = call(1, 0);
    Value watch = new ValueWriter().putBytes(call(2, 0)).putLong(Long.MAX_VALUE).toValue();
    Value query = call(6, 200_000);
    CompletableFuture<Void> end = new CompletableFuture<>();
    List<SocketGuest> crowd = new ArrayList<>();
    try {
      while (crowd.size() < Crowd.SIZE) {
        Value call = List.of(describe, watch, query).get(crowd.size() % 3);
        SocketGuest guest = Starts.guest(GroupFile.of(group), null, false);
        crowd.add(guest);
        await("a guest's connection")
            .showing(cluster::logs)
            .until(() ->
                CompletableFuture.supplyAsync(() -> guest.isConnected(1), guest::execute).get());
        guest.execute(() -> {
          for (int count = call.equals(query) ? 1 : 100; count > 0; count--) {
            guest.ask(1, call, answer -> {});
          }
          guest.clock().after(1_000_000, end::join);
        });
      }
      try (Client<LargeBank> good = group.client(LargeBank.BANK)) {
        assertThat(good.submit(new LargeBank.Open(3)).get()).isEqualTo(3);
      }
    } finally {
      end.complete(null);
      crowd.forEach(SocketGuest::close);
    }
  }

  /** A typed client's call of this kind, with a body of zeros. */
  private static Value call(int kind, int bytes) {
    return new ValueWriter()
        .putInt(-1)
        .putByte(kind)
        .putInt(0)
        .putBytes(Value.of(new byte[bytes]))
        .toValue();
  }

  /** A write needs both members, and the second one starts when the first one is crowded. */
  @ParameterizedTest(name = "ulimit -n {0}")
  @ValueSource(ints = {8192, 1024})
  void aMemberGetsThroughAtAllPorts(int openFiles) throws Exception {
    init("--members=2", "--tls");
    start("replica", 1, openFiles);
    await("the first member")
        .ignoring(IOException.class)
        .untilReturns(() -> ask(group.admins().get(0), "GET /ready HTTP/1.0\r\n\r\n"));
    byte[] hello = Arrays.copyOf(new byte[] {22, 3, 1, 64, 0}, 16_000); // most of a TLS record
    try (Crowd http = new Crowd(group.clients().get(0), number -> hello);
        Crowd links = new Crowd(address(group.replicas().get(0)), number -> hello);
        Crowd memory = new Crowd(address(group.memories().get(0)), number -> hello)) {
      start("replica", 2, openFiles);
      assertThat(storeClient().set("key", "value").done()).isTrue();
    }
  }

  @SuppressWarnings("AddressSelection") // the host is numeric
  private static InetSocketAddress address(Endpoint endpoint) {
    return new InetSocketAddress(endpoint.host(), endpoint.port());
  }
}
