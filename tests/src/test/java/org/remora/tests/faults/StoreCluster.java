package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.apps.Main;
import org.remora.socket.Endpoint;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.Security;
import org.remora.socket.SocketProcess;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;

/**
 * {@code remora memory} and {@code remora replica}, each in its own process. If wanted, there is a
 * {@link Gate} in every connection between two of them. Their output goes to log files.
 */
final class StoreCluster implements StoreLoad.Store, AutoCloseable {
  private static final String SECRET = "00112233445566778899aabbccddeeff";

  private final Path directory;
  private final int memories;
  private final int replicas;
  private final int spareReplicas;
  private final boolean gated;
  private final String log;
  private final Cluster processes;

  /** Where the replicas listen for clients. */
  private final List<InetSocketAddress> doors;

  /** From replica p, from 1, to memory m: at (p, m); to replica q: at (p, memories + q). */
  private final Gate[][] gates;

  /** The clients that ask for the status. A new one for each question would start a thread. */
  private final Map<InetSocketAddress, StoreClient> observers = new ConcurrentHashMap<>();

  private final Set<Integer> forgotten = new HashSet<>();

  /** Of the processes that are started from now on. */
  private List<String> javaOptions = List.of();

  /** Added to the command line of memory m. */
  private final List<List<String>> memoryOptions;

  /** Added to the command line of replica p. */
  private final List<List<String>> replicaOptions;

  /** Spares of both kinds have the highest numbers. */
  StoreCluster(
      Path directory,
      int memories,
      int spareMemories,
      int replicas,
      int spareReplicas,
      boolean gated,
      String log)
      throws IOException {
    this.directory = directory;
    this.memories = memories + spareMemories;
    this.replicas = replicas + spareReplicas;
    this.spareReplicas = spareReplicas;
    this.gated = gated;
    this.log = log;
    processes = new Cluster(directory);
    memoryOptions = new ArrayList<>(Collections.nCopies(this.memories, List.of()));
    replicaOptions = new ArrayList<>(Collections.nCopies(this.replicas, List.of()));
    doors = new ArrayList<>(freePorts(this.replicas));
    gates = new Gate[this.replicas + 1][this.memories + this.replicas + 1];
    Files.writeString(directory.resolve("key"), SECRET);
    for (int p = 0; p <= this.replicas; p++) {
      Files.writeString(
          directory.resolve("group-" + p + ".yaml"), group(p, memories, replicas), WRITE);
    }
  }

  private static final StandardOpenOption[] WRITE = {
    StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE
  };

  /** As replica p sees it; 0: as it is. */
  private String group(int p, int firstMemories, int firstReplicas) throws IOException {
    StringBuilder yaml = new StringBuilder("key-file: key\nkept-by: leader\nmemories:\n");
    for (int m = 1; m <= memories; m++) {
      yaml.append("  - listen: unix:").append(way(p, m, "m" + m)).append('\n');
      yaml.append("    spare: ").append(m > firstMemories).append('\n');
    }
    yaml.append("replicas:\n");
    for (int q = 1; q <= replicas; q++) {
      yaml.append("  - listen: unix:").append(way(p, memories + q, "p" + q)).append('\n');
      InetSocketAddress door = doors.get(q - 1);
      yaml.append("    clients: tcp:127.0.0.1:").append(door.getPort()).append('\n');
      yaml.append("    spare: ").append(q > firstReplicas).append('\n');
      yaml.append("    store: replica-").append(q).append(".store\n");
    }
    return yaml + log;
  }

  /** How the group files list spare replicas. */
  enum Spares {
    /** Not at all, as before somebody plans to add them. */
    UNKNOWN,
    /** As replicas that were added to a running log. */
    ADDED
  }

  /** Writes the group files anew, for processes that are started from now on. */
  void spares(Spares how) throws IOException {
    for (int p = 0; p <= replicas; p++) {
      String yaml = group(p, memories, replicas - spareReplicas);
      yaml =
          how == Spares.ADDED
              ? yaml.replace("    spare: true\n", "    added: true\n")
              : yaml.replaceAll("  - .*\n    clients: .*\n    spare: true\n    store: .*\n", "");
      Files.writeString(group(p), yaml, WRITE);
    }
  }

  /** Replica p knows nothing of the spare memories when it starts next. */
  void hideSpareMemories(int p) throws IOException {
    String yaml = Files.readString(group(p));
    Files.writeString(group(p), yaml.replaceAll("  - listen: .*\n    spare: true\n", ""), WRITE);
  }

  /** Replicas that are started from now on keep their state in their process only. */
  void withoutReplicaStores() throws IOException {
    for (int p = 0; p <= replicas; p++) {
      Files.writeString(
          group(p), Files.readString(group(p)).replaceAll(" +store: .*\n", ""), WRITE);
    }
  }

  private Path way(int p, int to, String name) throws IOException {
    Path real = directory.resolve(name);
    if (!gated || p == 0 || to == memories + p) {
      return real;
    }
    Path gate = directory.resolve("g" + p + "-" + name);
    gates[p][to] = new Gate(gate, real);
    return gate;
  }

  private static List<InetSocketAddress> freePorts(int count) {
    return Stream.generate(
            () -> new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.reserve()))
        .limit(count)
        .toList();
  }

  /** Options of the JVMs that are started from now on. */
  void javaOptions(String... options) {
    javaOptions = List.of(options);
  }

  /** Options that memory m is started with from now on. */
  void memoryOptions(int m, String... options) {
    memoryOptions.set(m - 1, List.of(options));
  }

  /** Options that replica p is started with from now on. */
  void replicaOptions(int p, String... options) {
    replicaOptions.set(p - 1, List.of(options));
  }

  /** Kills everybody, and deletes what the replicas have kept. */
  void wipe() throws IOException, InterruptedException {
    processes.killAll();
    for (int p = 1; p <= replicas; p++) {
      Path store = directory.resolve("replica-" + p + ".store");
      try (Stream<Path> files = Files.list(store)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
      }
    }
  }

  void startMemories() throws IOException {
    for (int m = 1; m <= memories; m++) {
      startMemory(m);
    }
  }

  /** Where everybody listens, for a process in this JVM. */
  SocketProcess.Group endpoints() {
    return new SocketProcess.Group(
        IntStream.rangeClosed(1, replicas)
            .mapToObj(p -> Endpoint.unix(directory.resolve("p" + p)))
            .toList(),
        IntStream.rangeClosed(1, memories)
            .mapToObj(m -> Endpoint.unix(directory.resolve("m" + m)))
            .toList());
  }

  static Security security() {
    return PreSharedKeys.ofGroup(HexFormat.of().parseHex(SECRET));
  }

  void startAll() throws IOException {
    startMemories();
    for (int p = 1; p <= replicas; p++) {
      launchReplica(p);
    }
    for (int p = 1; p <= replicas; p++) {
      awaitStart(p);
    }
  }

  void startMemory(int m) throws IOException {
    launchMemory(m);
    assertThat(processes.awaitReady("m" + m)).startsWith("memory " + m + " listens");
  }

  /** Starts memory m without waiting until it listens. */
  void launchMemory(int m) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of("memory", "--group", group(0).toString(), "--number", Integer.toString(m)));
    arguments.addAll(memoryOptions.get(m - 1));
    java("m" + m, arguments);
  }

  void startReplica(int p) throws IOException {
    launchReplica(p);
    awaitStart(p);
  }

  /** Without waiting until it is there. */
  void launchReplica(int p) throws IOException {
    launchReplica(p, group(p));
  }

  /** The same, with other settings of the log in its group file, this once. */
  void launchReplica(int p, String otherLog) throws IOException {
    String yaml = Files.readString(group(p));
    assertThat(yaml).endsWith(log);
    Path other = directory.resolve("other-" + p + ".yaml");
    Files.writeString(other, yaml.substring(0, yaml.length() - log.length()) + otherLog, WRITE);
    launchReplica(p, other);
  }

  private void launchReplica(int p, Path group) throws IOException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "replica",
                "--group",
                group.toString(),
                "--number",
                Integer.toString(p),
                "--until-input-ends"));
    arguments.addAll(replicaOptions.get(p - 1));
    java("p" + p, arguments);
  }

  /**
   * Starts another process as replica p, as on another machine that has got the address of the
   * first: without its state, and while the first one may still run.
   *
   * @return a client of the first one alone
   */
  StoreClient replaceReplica(int p, Duration patience) throws IOException {
    InetSocketAddress door = doors.get(p - 1);
    StoreClient ofFirst = clientOf(p, patience);
    doors.set(p - 1, freePorts(1).get(0));
    Files.writeString(
        group(p),
        Files.readString(group(p))
            .replace(":" + door.getPort() + "\n", ":" + doors.get(p - 1).getPort() + "\n")
            .replace("replica-" + p + ".store", "replica-" + p + "-other.store"),
        WRITE);
    Files.delete(directory.resolve("p" + p));
    startReplica(p);
    return ofFirst;
  }

  void awaitStart(int p) throws IOException {
    assertThat(processes.awaitReady("p" + p)).startsWith("replica " + p + " at");
  }

  /** Waits for the start of a launched process; false if it refuses to start. */
  boolean starts(String name) throws IOException {
    return processes.nextLine(name).isPresent();
  }

  private Path group(int p) {
    return directory.resolve("group-" + p + ".yaml");
  }

  private Process java(String name, List<String> arguments) throws IOException {
    List<String> options = new ArrayList<>(javaOptions);
    options.add("-Xmx192m");
    return processes.start(name, Processes.java(options, Main.class.getName(), arguments));
  }

  /** Runs {@code remora client}, which must end with this code, and returns what it prints. */
  String runClient(int code, String... arguments) throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(List.of("client", "--group", group(0).toString()));
    all.addAll(List.of(arguments));
    Process client = java("client", all);
    String printed = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(client.waitFor()).as(printed).isEqualTo(code);
    return printed;
  }

  Process replica(int p) {
    return processes.process("p" + p);
  }

  /** Whether the process of replica p is alive. Any thread may ask; the answer may be old. */
  boolean runs(int p) {
    return processes.runs("p" + p);
  }

  Process memory(int m) {
    return processes.process("m" + m);
  }

  /** All ways between replica p and everybody else. */
  List<Gate> around(int p) {
    List<Gate> around = new ArrayList<>();
    for (int q = 1; q <= replicas; q++) {
      for (int to = 1; to <= memories + replicas; to++) {
        Gate gate = gates[q][to];
        if (gate != null && (q == p || to == memories + p)) {
          around.add(gate);
        }
      }
    }
    return around;
  }

  /** The way from replica p to memory m. */
  Gate way(int p, int m) {
    return gates[p][m];
  }

  /** Any. */
  Gate anyGate(SplittableRandom random) {
    List<Gate> all = allGates();
    return all.get(random.nextInt(all.size()));
  }

  private List<Gate> allGates() {
    return Arrays.stream(gates).flatMap(Arrays::stream).filter(Objects::nonNull).toList();
  }

  /** Everything passes again, and at once. */
  void heal() {
    for (Gate gate : allGates()) {
      gate.delay(0);
      gate.open();
    }
  }

  /** The replicas that run, and were not forgotten. */
  int[] members() {
    return IntStream.rangeClosed(1, replicas).filter(p -> !forgotten.contains(p)).toArray();
  }

  /** Replica p is no member, until {@link #remember}. */
  void forget(int p) {
    forgotten.add(p);
  }

  /** Replica p is a member again. */
  void remember(int p) {
    forgotten.remove(p);
  }

  /** All ways to memory m. */
  List<Gate> toMemory(int m) {
    return IntStream.rangeClosed(1, replicas).mapToObj(p -> gates[p][m]).toList();
  }

  @Override
  public StoreClient client(int first, Duration patience) {
    return client(doors, first, patience);
  }

  /** A client that asks replica p alone. */
  StoreClient clientOf(int p, Duration patience) {
    return client(List.of(doors.get(p - 1)), 0, patience);
  }

  private static StoreClient client(List<InetSocketAddress> doors, int first, Duration patience) {
    return new StoreClient(
        doors, first, patience, StoreSecurity.ofGroup(HexFormat.of().parseHex(SECRET)));
  }

  /** What replica p says of itself; empty if it does not answer. */
  Optional<Status> status(int p) throws InterruptedException {
    try {
      return observers
          .computeIfAbsent(doors.get(p - 1), door -> clientOf(p, Duration.ofSeconds(5)))
          .status(0)
          .map(Status::new);
    } catch (StoreClient.NoAnswerException e) {
      throw new AssertionError(e);
    }
  }

  /** A replica's status, as JSON. */
  record Status(String json) {
    private String field(String name) {
      Matcher found = Pattern.compile("\"" + name + "\":\"?([^,\"]*)").matcher(json);
      assertThat(found.find()).as(json).isTrue();
      return found.group(1);
    }

    boolean leads() {
      return Boolean.parseBoolean(field("leads"));
    }

    long applied() {
      return Long.parseLong(field("applied"));
    }

    long commands() {
      return Long.parseLong(field("commands"));
    }

    String log() {
      return field("log");
    }

    String digest() {
      return field("digest");
    }

    private String list(String name) {
      Matcher found = Pattern.compile("\"" + name + "\":\\[([^]]*)]").matcher(json);
      assertThat(found.find()).as(json).isTrue();
      return found.group(1);
    }

    long acknowledgedAt(int m) {
      return Long.parseLong(list("acknowledgedAt").split(",", -1)[m - 1]);
    }

    /** The numbers of the memories that decide, separated by commas. */
    String memories() {
      return list("memories");
    }

    String health() {
      return field("health");
    }
  }

  /** The replica that says it leads, if just one does. */
  OptionalInt leader() throws InterruptedException {
    int found = 0;
    for (int p = 1; p <= replicas; p++) {
      if (runs(p) && status(p).map(Status::leads).orElse(false)) {
        if (found != 0) {
          return OptionalInt.empty();
        }
        found = p;
      }
    }
    return found == 0 ? OptionalInt.empty() : OptionalInt.of(found);
  }

  int awaitLeader() {
    return await("a single leader").until(this::leader, OptionalInt::isPresent).getAsInt();
  }

  /** Waits until replica p has applied all that the others have at the time of the call. */
  void awaitCaughtUp(int p) throws InterruptedException {
    long most = 0;
    for (int q = 1; q <= replicas; q++) {
      most = Math.max(most, q == p ? 0 : status(q).map(Status::applied).orElse(0L));
    }
    long target = most;
    await("replica " + p + " to have entry " + target)
        .until(() -> status(p), seen -> seen.isPresent() && seen.get().applied() >= target);
  }

  /** Once nobody asks anything any more: all of these end in the same state, and tell it. */
  @Override
  public Status awaitSame(int... those) throws InterruptedException {
    List<Status> last = new ArrayList<>();
    await("the same state at all")
        .showing(() -> last)
        .until(() -> {
          last.clear();
          for (int p : those) {
            status(p).ifPresent(last::add);
          }
          return last.size() == those.length
              && last.stream().map(Status::applied).distinct().count() == 1;
        });
    assertThat(last.stream().map(Status::digest).distinct()).as("%s", last).hasSize(1);
    return last.get(0);
  }

  /** Waits until replica p says that it is well. */
  void awaitHealth(int p, String health) throws InterruptedException {
    await("replica " + p + " to be " + health)
        .until(() -> status(p), seen -> seen.map(Status::health).orElse("").matches(health));
  }

  /**
   * Adds or removes a member, and waits until the leader says so. What the client returns does not
   * count: if the first answer takes too long, the client sends the change again, and the second
   * answer is that nothing changed.
   */
  void change(StoreClient operator, String kind, int number)
      throws StoreClient.NoAnswerException, InterruptedException {
    operator.change(kind, number);
    String members = kind.endsWith("memory") ? "memories" : "replicas";
    await(kind + " " + number)
        .until(
            this::leaderStatus,
            status ->
                status.isPresent()
                    && List.of(status.get().list(members).split(",", -1))
                            .contains(Integer.toString(number))
                        == kind.startsWith("add"));
  }

  /** Waits until memory m has what the leader had written at the time of the call. */
  void awaitMemory(int m) throws InterruptedException {
    long target =
        await("a single leader")
            .until(this::leaderStatus, Optional::isPresent)
            .orElseThrow()
            .applied();
    await("memory " + m + " to have entry " + target)
        .until(
            this::leaderStatus, seen -> seen.isPresent() && seen.get().acknowledgedAt(m) >= target);
  }

  private Optional<Status> leaderStatus() throws InterruptedException {
    int leader = leader().orElse(0);
    return leader == 0 ? Optional.empty() : status(leader);
  }

  /** What a process has logged. */
  String logged(String name) throws IOException {
    return processes.log(name);
  }

  @Override
  public void close() throws IOException {
    processes.close();
    for (Gate gate : allGates()) {
      gate.close();
    }
  }
}
