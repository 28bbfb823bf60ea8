package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.apps.Main;
import org.remora.checking.adversary.Liar;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Processes;

/**
 * A Byzantine store with three memories and three replicas, each in its own process. They are named
 * m1 to m3 and p1 to p3, as are their log files. Replica 1, the first leader, is a {@link
 * LyingReplica}.
 */
final class ByzantineCluster implements StoreLoad.Store, AutoCloseable {
  static final String LIAR = "p1";
  static final List<String> CORRECT = List.of("p2", "p3");
  static final List<String> MEMORIES = List.of("m1", "m2", "m3");

  /** A replica of a small store must run in this heap. */
  private static final List<String> JVM = List.of("-Xmx64m", "-XX:+ExitOnOutOfMemoryError");

  private final Path file;
  private final GroupFile group;
  private final Duration patience;
  private final Supplier<Liar> liars;
  private final AdminClient admin;
  private final Cluster processes;
  private final Map<Integer, ByzantineStoreClient> clients = new ConcurrentHashMap<>();

  /**
   * Starts nothing yet.
   *
   * @param patience the longest wait for an answer, or for the group to recover
   * @param liars chooses the behaviour at each start of replica 1
   */
  ByzantineCluster(Path file, Duration patience, Supplier<Liar> liars) {
    this.file = file;
    this.patience = patience;
    this.liars = liars;
    processes = new Cluster(file.toAbsolutePath().getParent());
    group = GroupFile.read(file);
    admin = new AdminClient(group.admins(), 1, patience, Access.ofClient(group), true);
  }

  /** Runs a command on this thread. It must succeed. Returns its output. */
  static String remora(String... words) {
    StringWriter printed = new StringWriter();
    PrintWriter out = new PrintWriter(printed, true);
    assertThat(Main.run(out, out, words)).as("%s", printed).isZero();
    return printed.toString();
  }

  /** Starts members at the same time, and waits until all of them listen. */
  void start(List<String> members) throws IOException {
    for (String member : members) {
      processes.start(member, program(member));
    }
    for (String member : members) {
      processes.awaitReady(member);
    }
  }

  private ProcessBuilder program(String member) {
    String number = member.substring(1);
    List<String> options = new ArrayList<>(JVM);
    if (group.journalOf(1) == null) {
      options.add("-XX:MaxDirectMemorySize=512m"); // for the buffers of an RDMA card
    }
    if (member.equals(LIAR)) {
      Liar liar = liars.get();
      System.out.println("  the liar is " + liar);
      return Processes.java(
          options, LyingReplica.class.getName(), List.of(file.toString(), number, liar.name()));
    }
    List<String> words =
        new ArrayList<>(
            MEMORIES.contains(member)
                ? List.of("memory")
                : List.of("replica", "--until-input-ends"));
    words.addAll(List.of("--group=" + file, "--number=" + number));
    return Processes.java(options, Main.class.getName(), words);
  }

  Process process(String member) {
    return processes.process(member);
  }

  /** Sends SIGKILL to all of them before it waits for any. */
  void kill(List<String> members) {
    processes.kill(members.toArray(String[]::new));
  }

  /** Deletes the journal of a memory that does not run, if it has one. */
  void empty(String memory) throws IOException {
    Path journal = group.journalOf(Integer.parseInt(memory.substring(1)));
    if (journal != null) {
      Files.delete(journal);
    }
  }

  /** The client with this number. All callers share it. */
  ByzantineStoreClient client(int number) {
    ByzantineGroup byzantine = Objects.requireNonNull(group.byzantine());
    return clients.computeIfAbsent(
        number,
        absent ->
            new ByzantineStoreClient(
                byzantine.log(),
                number,
                byzantine.ofClient(number),
                group.clients(),
                patience,
                StoreSecurity.of(Access.ofClient(group))));
  }

  @Override
  public ByzantineStoreClient client(int first, Duration ignored) {
    return client(1 + first % 2);
  }

  @Override
  public StoreCluster.Status awaitSame(int... replicas) throws InterruptedException {
    List<StoreCluster.Status> last = new ArrayList<>();
    waitFor(
        "the same entry at the correct replicas",
        () -> {
          last.clear();
          statuses().forEach(json -> last.add(new StoreCluster.Status(json)));
          return last.size() == 2 && last.get(0).applied() == last.get(1).applied();
        });
    assertThat(last.get(0).digest()).as("%s", last).isEqualTo(last.get(1).digest());
    return last.get(0);
  }

  /** Waits until the next member may fail: only the liar is missing, and only it is accused. */
  void awaitRecovery() throws InterruptedException {
    List<String> well =
        List.of("\"countsAsFaulty\":false", "\"silentMemories\":[]", "\"emptiedMemories\":[]");
    waitFor(
        "the recovery of all members",
        () -> {
          List<String> statuses = statuses();
          statuses.forEach(status -> assertThat(status).containsPattern("\"liars\":\\[1?]"));
          return statuses.size() == 2
              && statuses.stream().allMatch(status -> well.stream().allMatch(status::contains));
        });
  }

  /** The statuses of the correct replicas that answer. */
  private List<String> statuses() throws InterruptedException {
    try {
      return Stream.concat(admin.status(2).stream(), admin.status(3).stream()).toList();
    } catch (AdminException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for a condition. No process may end meanwhile, such as for lack of memory. */
  @Override
  public void waitFor(String what, Callable<Boolean> condition) {
    await(what)
        .within(patience)
        .showing(
            () -> statuses() + "; last silences: " + admin.silence(2) + ", " + admin.silence(3))
        .until(() -> {
          if (condition.call()) {
            return true;
          }
          processes.assertAllRun();
          return false;
        });
  }

  @Override
  public void close() {
    clients.values().forEach(ByzantineStoreClient::close);
    processes.close();
  }
}
