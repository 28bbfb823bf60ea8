package org.remora.tests.zookeeper;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.remora.tests.support.Cluster;

/**
 * Three servers of ZooKeeper or of the coordination service, each in a process. Both systems get
 * the same heap, write their data to files, and otherwise have their default settings. They force
 * the files to the disk before each answer only with {@code -Dforce=true}. Servers are numbered
 * from 1.
 *
 * <p>With {@code -Dbyzantine=true} the service runs on the Byzantine log, and all clients connect
 * to a learner in a fourth process.
 */
final class Ensemble implements AutoCloseable {
  static final int SERVERS = 3;
  static final boolean FORCES = Boolean.getBoolean("force");
  static final boolean BYZANTINE = Boolean.getBoolean("byzantine");
  private static final int LEARNER = SERVERS + 1;
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final List<List<String>> commands = new ArrayList<>();
  private final Cluster processes;

  /** Three ports for each server: for clients, and two for the other servers. */
  private final int[][] ports = new int[SERVERS][3];

  private Ensemble(Path folder) throws IOException {
    processes = new Cluster(Files.createDirectories(folder));
    List<ServerSocket> held = new ArrayList<>();
    for (int i = 0; i < 3 * SERVERS; i++) {
      held.add(new ServerSocket(0, 1, LOOPBACK));
      ports[i / 3][i % 3] = held.get(i).getLocalPort();
    }
    for (ServerSocket socket : held) {
      socket.close();
    }
  }

  /** Prepares servers of the ZooKeeper on the class path. */
  static Ensemble ofZooKeeper(Path folder) throws IOException {
    Ensemble ensemble = new Ensemble(folder);
    String shared = "tickTime=2000\ninitLimit=10\nsyncLimit=5\n";
    shared += FORCES ? "" : "forceSync=no\n";
    shared += "admin.enableServer=false\n";
    for (int n = 1; n <= SERVERS; n++) {
      int[] own = ensemble.ports[n - 1];
      shared += "server." + n + "=127.0.0.1:" + own[1] + ":" + own[2];
      shared += ";" + ensemble.address(n) + "\n";
    }
    for (int n = 1; n <= SERVERS; n++) {
      Path data = Files.createDirectories(folder.resolve("data-" + n));
      Files.writeString(data.resolve("myid"), "" + n);
      Path file = Files.writeString(data.resolve("zoo.cfg"), shared + "dataDir=" + data);
      ensemble.commands.add(
          List.of(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-cp",
              System.getProperty("java.class.path"),
              "org.apache.zookeeper.server.quorum.QuorumPeerMain",
              file.toString()));
    }
    return ensemble;
  }

  /**
   * Prepares servers of the coordination service.
   *
   * @param remora the {@code remora} command
   */
  static Ensemble ofRemora(Path folder, List<String> remora) throws IOException {
    Ensemble ensemble = new Ensemble(folder);
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    Path keyFile = Files.writeString(folder.resolve("group.key"), HexFormat.of().formatHex(key));
    Files.setPosixFilePermissions(keyFile, PosixFilePermissions.fromString("rw-------"));
    String memories = "memories:\n";
    String replicas = "replicas:\n";
    Path file = folder.resolve("group.yaml");
    for (int n = 1; n <= SERVERS; n++) {
      int[] own = ensemble.ports[n - 1];
      memories += "  - listen: tcp:127.0.0.1:" + own[1] + "\n";
      memories += "    store: " + folder.resolve("memory-" + n) + "\n";
      memories += FORCES ? "" : "    fsync: none\n";
      replicas += "  - listen: tcp:127.0.0.1:" + own[2] + "\n    clients: " + own[0] + "\n";
      List<String> command = new ArrayList<>(remora);
      command.addAll(
          List.of("coordination", "--group", "" + file, "--number", "" + n, "--with-memory"));
      ensemble.commands.add(command);
    }
    Files.writeString(file, "key-file: group.key\n" + memories + replicas);
    return ensemble;
  }

  /** Prepares a Byzantine group of the coordination service, with a learner. */
  static Ensemble ofLearner(Path folder, List<String> remora)
      throws IOException, InterruptedException {
    Ensemble ensemble = new Ensemble(folder);
    List<String> init = with(remora, "init", "" + folder, "--service=coordination", "--byzantine");
    Process written = new ProcessBuilder(init).redirectErrorStream(true).start();
    String output = new String(written.getInputStream().readAllBytes(), US_ASCII);
    if (written.waitFor() != 0) {
      throw new IOException(output);
    }
    Path file = folder.resolve("group.yaml");
    String[] parts = Files.readString(file).split("(?m)^(?=replicas:)", 2);
    String memories = FORCES ? parts[0] : parts[0].replaceAll("(?m)^  - .*", "$0\n    fsync: none");
    Files.writeString(file, memories + parts[1]);
    List<String> server = with(remora, "coordination", "--group=" + file);
    for (int n = 1; n <= SERVERS; n++) {
      ensemble.commands.add(with(server, "--number=" + n, "--with-memory"));
    }
    ensemble.commands.add(with(server, "--learner=app", "--clients=" + ensemble.port(1)));
    return ensemble;
  }

  private static List<String> with(List<String> command, String... arguments) {
    return Stream.concat(command.stream(), Stream.of(arguments)).toList();
  }

  private boolean hasLearner() {
    return commands.size() == LEARNER;
  }

  void startAll() throws IOException {
    for (int server = 1; server <= commands.size(); server++) {
      start(server);
    }
  }

  String address(int server) {
    return "127.0.0.1:" + port(server);
  }

  /** The port for clients. */
  int port(int server) {
    return ports[hasLearner() ? 0 : server - 1][0];
  }

  void start(int server) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(commands.get(server - 1)).redirectErrorStream(true);
    builder.environment().merge("JAVA_TOOL_OPTIONS", "-Xms512m -Xmx512m", (a, b) -> b + " " + a);
    processes.start("server-" + server, builder);
  }

  private Process process(int server) {
    return processes.process("server-" + server);
  }

  /** Sends SIGKILL, and does not wait. */
  Process kill(int server) {
    return process(server).destroyForcibly();
  }

  /** The processor time of all servers so far. */
  long processorNanos() {
    long sum = 0;
    for (int server = 1; server <= commands.size(); server++) {
      sum += process(server).info().totalCpuDuration().orElseThrow().toNanos();
    }
    return sum;
  }

  /**
   * Waits until all servers serve clients, and one of them leads. Returns its number; 1 with a
   * learner.
   */
  int awaitLeader() {
    return await("a leader").showing(processes::logs).until(this::leader, number -> number != 0);
  }

  /** The leader, or 0 while a server does not serve. */
  private int leader() {
    processes.assertAllRun();
    int leader = 0;
    int followers = 0;
    for (int server = 1; server <= commands.size(); server++) {
      String status = status(server);
      if (server == LEARNER && status.contains("Mode: observer")) {
        return 1;
      }
      leader = status.contains("Mode: leader") ? server : leader;
      followers += status.contains("Mode: follower") ? 1 : 0;
    }
    return followers == SERVERS - 1 ? leader : 0;
  }

  /** The answer to {@code srvr}; empty if there is none. */
  private String status(int server) {
    try (Socket socket = new Socket(LOOPBACK, port(server))) {
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write("srvr".getBytes(US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    } catch (IOException notStarted) {
      return "";
    }
  }

  @Override
  public void close() {
    processes.close();
  }
}
