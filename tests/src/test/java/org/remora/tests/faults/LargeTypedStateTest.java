package org.remora.tests.faults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;
import org.remora.tests.upgrade.GroupDirectory;

/**
 * Three processes of a group from {@code init} hold a typed state of 300 MB, each with twice the
 * heap that it needs. All give commands, through several snapshots and one member's catching up.
 * The test prints the longest waits, and asserts nothing about them.
 */
@Integration
@Timeout(value = 30, unit = TimeUnit.MINUTES)
@Slow
class LargeTypedStateTest {
  private static final int ACCOUNTS = Integer.getInteger("remora.test.accounts", 1_000_000);
  private static final int CHECKPOINT_ENTRIES = 1024;
  private static final Pattern LEADS = Pattern.compile("replica (\\d+) leads in epoch (\\d+)");
  private static final Pattern TERM_ENDS =
      Pattern.compile("(\\S+) INFO replica \\d+ is no longer the leader of term (\\d+)");
  private static final List<String> MEMBERS = List.of("1", "2", "3");

  @TempDir Path directory;
  private Cluster cluster;

  private record Status(
      long leader,
      long term,
      long applied,
      long snapshots,
      long snapshotBytes,
      long answered,
      long longestMillis) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noMemberDiesAndTheLeaderStays(boolean byzantine) throws Exception {
    GroupDirectory files = init("group", byzantine);
    try (Cluster started = new Cluster(directory)) {
      start(started, files);
      order("1", "open " + ACCOUNTS);
      orderAll("load");
      // A Byzantine group replaces leaders that seem slow, which all do until the code is compiled.
      Status begun = awaitAt("1", "the first answers", now -> now.answered > 20_000);
      for (String member : MEMBERS) {
        awaitAt(
            member,
            "two snapshots",
            now ->
                byzantine
                    ? now.applied > begun.applied + 2 * CHECKPOINT_ENTRIES
                    : now.snapshots >= begun.snapshots + 2 && now.snapshotBytes > 290L * ACCOUNTS);
      }

      // This member neither leads nor signs. It misses more entries than the others keep.
      long leading = order("1", "status").leader;
      String leader = Long.toString(leading);
      String absent = MEMBERS.get((int) (leading + 1) % 3);
      Status last = order(absent, "rest");
      cluster.kill(absent);
      if (!byzantine) {
        exceedKeptBytes(absent);
      }
      long gap = byzantine ? 6 * CHECKPOINT_ENTRIES : 25_000;
      Status before = awaitAt(leader, "a gap", now -> now.applied > last.applied + gap);
      assertLeaderStays(byzantine, begun, List.of(before));
      cluster.restart(absent);
      long goal = order(leader, "status").applied;
      awaitAt(absent, "its catching up", now -> now.applied > goal);
      order(absent, "load");
      awaitAt(absent, "its answers", now -> now.answered > 1000);

      List<Status> ends = orderAll("rest");
      long deposits = last.answered + ends.stream().mapToLong(Status::answered).sum();
      System.out.printf("byzantine: %s%n%s%n%s%n%s%n", byzantine, begun, last, ends);
      for (String member : MEMBERS) {
        assertThat(ask(member, "audit")).isEqualTo(ACCOUNTS + " " + deposits + " " + deposits);
      }
      assertThat(byzantine || cluster.log(absent).contains("has installed a snapshot")).isTrue();
      assertLeaderStays(byzantine, begun, ends);
    }
  }

  private void start(Cluster started, GroupDirectory files) throws IOException {
    // The collector and the compiler are those that a user gets.
    List<String> jvm =
        List.of(
            "-Xmx" + Math.max(256, 860L * ACCOUNTS / 1_000_000) + "m",
            "-XX:+ExitOnOutOfMemoryError",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=info",
            "-XX:-UseSerialGC",
            "-XX:+UseG1GC",
            "-XX:TieredStopAtLevel=4");
    cluster = started;
    for (String member : MEMBERS) {
      cluster.start(
          member,
          Processes.java(jvm, LargeBank.class.getName(), List.of(files.file().toString(), member)));
    }
    orderAll("ready");
  }

  private GroupDirectory init(String name, boolean byzantine) throws Exception {
    GroupDirectory files = new GroupDirectory(directory.resolve(name));
    GroupDirectory.remora("init", files.path().toString(), "--byzantine=" + byzantine);
    // The automatic limit leaves more of the heap free than this test does.
    Files.writeString(
        files.file(),
        Files.readString(files.file()).replaceAll("state-limit:.*", "state-limit: off"));
    if (!byzantine) {
      // A leader may be silent for 650 ms, and a snapshot on its event loop would take seconds. The
      // default of 130 ms runs out by chance while the restarted JVM takes the shared cores.
      Files.writeString(
          files.file(), "log:\n  heartbeat-micros: 50000\n", StandardOpenOption.APPEND);
    }
    return files;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupIsRestoredWithTheSameHeap(boolean byzantine) throws Exception {
    GroupDirectory first = init("first", byzantine);
    String backup = directory.resolve("backup").toString();
    try (Cluster started = new Cluster(first.path())) {
      start(started, first);
      order("1", "open " + ACCOUNTS);
      first.client("backup", backup);
    }
    GroupDirectory second = init("second", byzantine);
    try (Cluster started = new Cluster(second.path())) {
      start(started, second);
      second.client("restore", backup);
      for (String member : MEMBERS) {
        assertThat(ask(member, "audit")).isEqualTo(ACCOUNTS + " 0 0");
      }
    }
  }

  /**
   * After a pause, members keep entries of 256 MiB, or of the state's size, however few those are.
   */
  private void exceedKeptBytes(String absent) {
    List<String> others = MEMBERS.stream().filter(member -> !member.equals(absent)).toList();
    // A command has about the bytes of an account.
    long commands = Math.max(ACCOUNTS, 1_000_000) * 5L / 4;
    long goal = answeredAt(others) + commands;
    await("more commands than are kept")
        .within(Duration.ofMinutes(10))
        .showing(cluster::logs)
        .until(() -> answeredAt(others) > goal);
  }

  private long answeredAt(List<String> members) {
    return members.stream()
        .mapToLong(member -> awaitAt(member, "a status", any -> true).answered)
        .sum();
  }

  private void assertLeaderStays(boolean byzantine, Status begun, List<Status> later)
      throws IOException {
    if (byzantine) {
      assertSameLeaderInEachEpoch(begun, later);
    } else {
      assertOnlyCollectorEndsTerms(begun, later);
    }
  }

  /** A Byzantine leader begins a new epoch itself to replace a signer that pauses. */
  private void assertSameLeaderInEachEpoch(Status begun, List<Status> later) throws IOException {
    assertThat(later).extracting(Status::leader).as(cluster.logs()).containsOnly(begun.leader);
    for (String member : MEMBERS) {
      assertThat(LEADS.matcher(cluster.log(member)).results())
          .filteredOn(line -> Long.parseLong(line.group(2)) > begun.term)
          .extracting(line -> Long.parseLong(line.group(1)))
          .as(cluster.logs())
          .isSubsetOf(begun.leader);
    }
  }

  /**
   * A full collection of this heap can take longer than a leader may be silent. The others must
   * then replace it, because they cannot tell that from a crash. Nothing else may end a term.
   */
  private void assertOnlyCollectorEndsTerms(Status begun, List<Status> later) throws IOException {
    boolean hasEnded = false;
    for (String member : MEMBERS) {
      String log = cluster.log(member);
      for (MatchResult end : TERM_ENDS.matcher(log).results().toList()) {
        if (Long.parseLong(end.group(2)) >= begun.term) {
          hasEnded = true;
          assertThat(CollectorPauses.endedNear(log, Instant.parse(end.group(1))))
              .as("a long collection at '%s'%n%s", end.group(), cluster.logs())
              .isTrue();
        }
      }
    }
    if (!hasEnded) {
      assertThat(later).extracting(Status::leader).as(cluster.logs()).containsOnly(begun.leader);
      assertThat(later).extracting(Status::term).as(cluster.logs()).containsOnly(begun.term);
    }
  }

  private Status awaitAt(String member, String what, Predicate<Status> condition) {
    return await(what + " at member " + member)
        .within(Duration.ofMinutes(10))
        .showing(cluster::logs)
        .until(
            () -> {
              cluster.process(member).waitFor(200, TimeUnit.MILLISECONDS);
              return order(member, "status");
            },
            condition);
  }

  private List<Status> orderAll(String order) throws IOException {
    return List.of(order("1", order), order("2", order), order("3", order));
  }

  private Status order(String member, String order) throws IOException {
    long[] words = Stream.of(ask(member, order).split(" ")).mapToLong(Long::parseLong).toArray();
    return new Status(words[0], words[1], words[2], words[3], words[4], words[5], words[6]);
  }

  private String ask(String member, String order) throws IOException {
    OutputStream input = cluster.process(member).getOutputStream();
    input.write((order + "\n").getBytes(UTF_8));
    input.flush();
    return cluster.nextLine(member).orElseThrow(() -> new AssertionError(cluster.logs()));
  }
}
