package org.remora.group;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus;
import org.remora.memory.Value;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.disk.StoreCheck;
import org.remora.socket.MemoryHost;
import org.remora.tests.support.Integration;

/**
 * Operators mix up stores, addresses and group files. Each test ends in right answers, or in a
 * refusal that names the cause and destroys nothing. All groups have the same key.
 */
@Integration
class IdentityTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final String ID = "id: 0a1b2c3d\n";

  @TempDir private Path folder;
  private final List<AutoCloseable> started = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started) {
      each.close();
    }
    started.clear();
  }

  /** Writes a group of three machines, of which the first {@code members} are no spares. */
  private Path write(String name, String head, int members) throws IOException {
    Files.writeString(folder.resolve("key"), "ab".repeat(16));
    StringBuilder text = new StringBuilder(head + "key-file: key\ndirectory: " + name + "\n");
    for (String kind : List.of("memories", "replicas")) {
      text.append(kind).append(":\n");
      for (int n = 1; n <= 3; n++) {
        text.append("  - listen: unix:%s-%c%d\n".formatted(name, kind.charAt(0), n));
        text.append("    spare: ").append(n > members).append('\n');
      }
    }
    text.append("log:\n  ring: 16\n  window: 4\n  heartbeat-micros: 50000\n");
    return Files.writeString(folder.resolve(name + ".yaml"), text);
  }

  private static void edit(Path file, String text, String replacement) throws IOException {
    Files.writeString(file, Files.readString(file).replace(text, replacement));
  }

  private Member start(MemberStarter starter) throws IOException {
    Member member = starter.forTests().start(new Sum());
    started.add(member);
    return member;
  }

  private Member start(Path file, int number) throws IOException {
    return start(Group.read(file).member(number));
  }

  private List<Member> startAll(Path file) throws Exception {
    List<Member> all = List.of(start(file, 1), start(file, 2), start(file, 3));
    all.get(0).awaitReady(LONG);
    return all;
  }

  /** Runs a group until each replica has so many commands. Returns the identity of its log. */
  private String fill(Path file, int commands) throws Exception {
    List<Member> all = startAll(file);
    add(all.get(0), commands);
    for (Member member : all) {
      assertThat(count(member)).isEqualTo(commands);
    }
    await(() -> status(all.get(0)).mayRestartNext()); // each memory has then joined the log
    String log = status(all.get(0)).log();
    stop();
    return log;
  }

  private static void add(Member member, int commands) throws Exception {
    for (int i = 0; i < commands; i++) {
      member.log().append(Value.EMPTY).get(60, SECONDS);
    }
  }

  private static int count(Member member) throws Exception {
    return Integer.parseInt(member.log().read(Value.EMPTY).get(60, SECONDS).asText());
  }

  private static Replica replica(Member member) {
    return (Replica) member.log();
  }

  private static ReplicaStatus status(Member member) throws Exception {
    return replica(member).status().get(60, SECONDS);
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    long start = System.nanoTime();
    while (!condition.call()) {
      assertThat(System.nanoTime() - start).as("the time waited").isLessThan(LONG.toNanos());
      Thread.sleep(10);
    }
  }

  private static String refusal(Member member) throws Exception {
    await(() -> member.failure().isPresent());
    return member.failure().orElseThrow();
  }

  /** Waits until a member has found no log, and has decided not to begin one. */
  private static void awaitNoFounding(Member member) throws Exception {
    await(() -> replica(member).loss().get(60, SECONDS).loss() == LossReport.Loss.LOG);
    assertThat(status(member).applied()).isZero();
  }

  private void move(String from, String to) throws IOException {
    Files.createDirectories(folder.resolve(to).resolveSibling(""));
    Files.move(folder.resolve(from), folder.resolve(to));
  }

  /** The files of a store that hold its state. */
  private Map<String, String> contents(String store) throws IOException {
    Map<String, String> contents = new TreeMap<>();
    long last = StoreCheck.of(folder.resolve(store)).last();
    try (Stream<Path> files = Files.list(folder.resolve(store))) {
      for (Path file : files.toList()) {
        String name = String.valueOf(file.getFileName());
        // A start removes the files after the last record. They are empty, or follow a snapshot
        // that was never completed.
        if (name.matches("identity|snapshot-\\d+")
            || (name.matches("records-\\d+")
                && Long.parseLong(name.replace("records-", "")) <= last)) {
          contents.put(name, HexFormat.of().formatHex(Files.readAllBytes(file)));
        }
      }
    }
    assertThat(contents).containsKey(IdentityFile.NAME);
    return contents;
  }

  /** Grows a group from one machine to three, writes ten commands, and loses machine 1's disk. */
  private Path grownWithNewDisk(String head) throws Exception {
    Path file = write("a", head, 1);
    List<Member> all = startAll(file);
    for (Change.Kind kind : List.of(Change.Kind.ADD_MEMORY, Change.Kind.ADD_REPLICA)) {
      for (int n = 2; n <= 3; n++) {
        assertThat(replica(all.get(0)).change(new Change(kind, n)).get(60, SECONDS)).isTrue();
      }
    }
    add(all.get(0), 10);
    await(() -> status(all.get(0)).mayRestartNext());
    stop();
    move("a/member-1", "lost");
    Files.deleteIfExists(folder.resolve("group-0a1b2c3d.founded"));
    return file;
  }

  @Test
  void aMachineWithANewDiskWaitsForItsGroup() throws Exception {
    Path file = grownWithNewDisk(ID);
    Member first = start(file, 1);
    awaitNoFounding(first);

    Member second = start(file, 2);
    start(file, 3);

    assertThat(count(first)).isEqualTo(10);
    assertThat(status(first).log()).startsWith("0a1b2c3d-").isEqualTo(status(second).log());
  }

  @Test
  void withoutAnIdItsSecondLogStopsWhenTheOthersReturn() throws Exception {
    Path file = grownWithNewDisk("");
    Member first = start(file, 1);
    add(first, 1);
    String second = status(first).log();

    Member other = start(file, 2);
    start(file, 3);

    assertThat(count(other)).isEqualTo(10);
    assertThat(refusal(first)).contains(second, status(other).log(), "belong to log");
    assertThat(IdentityFile.read(folder.resolve("a/member-1/replica"))).contains(second);
  }

  @Test
  void aGroupWithAnIdIsFoundedAgainOnlyOnRequest() throws Exception {
    Path file = write("a", ID, 3);
    String first = fill(file, 1);
    move("a", "lost");
    Member one = start(file, 1);
    start(file, 2);
    Member three = start(file, 3);
    awaitNoFounding(one);

    three.close();
    Member restoring = start(Group.read(file).member(3).forRestore());
    add(restoring, 2);

    assertThat(count(one)).isEqualTo(2);
    assertThat(status(one).log()).startsWith("0a1b2c3d-").isNotEqualTo(first);
  }

  /** Replica 3 keeps its store while the group begins again, as after a restore. */
  @ParameterizedTest
  @ValueSource(strings = {"", ID})
  void aStoreFromBeforeARestoreIsRefused(String head) throws Exception {
    Path file = write("a", head, 3);
    String before = fill(file, 30);
    move("a", "lost");
    move("lost/member-3/replica", "a/member-3/replica");
    Map<String, String> kept = contents("a/member-3/replica");
    started.add(Group.read(file).startMemory(3));
    Member one = start(Group.read(file).member(1).forRestore());
    start(file, 2);
    add(one, 5);
    await(() -> status(one).acknowledgedAt().get(2) > 0);

    Member three = start(Group.read(file).member(3).withMemory(false));

    assertThat(refusal(three)).contains(before, status(one).log());
    assertThatThrownBy(() -> count(three)).hasMessageContaining(before);
    three.close();
    assertThat(contents("a/member-3/replica")).containsAllEntriesOf(kept);
    assertThat(count(one)).isEqualTo(5);
  }

  @Test
  void aLongerLogOfAnotherGroupDoesNotReachReplicasThatRestart() throws Exception {
    Path file = write("a", "", 3);
    Path otherFile = write("b", "", 3);
    fill(otherFile, 40);
    move("b/member-2/memory", "emptied"); // so that the other log has newer members
    List<Member> others = startAll(otherFile);
    await(() -> status(others.get(0)).configuration().index() > 40);
    add(others.get(2), 1);
    String other = status(others.get(0)).log();
    stop();
    String own = fill(file, 5);
    move("a/member-3/replica", "lost");
    move("b/member-3/replica", "a/member-3/replica");
    List<Member> all = startAll(file);

    assertThat(refusal(all.get(2))).contains(own, other);
    for (int n = 1; n <= 2; n++) {
      all.get(n - 1).close();
      assertThat(count(start(file, n))).isEqualTo(5);
    }
  }

  @Test
  void storesOfAGroupWithAnotherIdDoNotOpen() throws Exception {
    String log = fill(write("a", ID, 3), 1);
    Map<String, String> kept = contents("a/member-1/replica");
    Path file = write("a", "id: 00000007\n", 3);

    assertThatThrownBy(() -> start(file, 1)).hasMessageContainingAll(log, "group 00000007");
    assertThatThrownBy(() -> Group.read(file).startMemory(1).close())
        .hasMessageContainingAll(log, "group 00000007");
    assertThat(contents("a/member-1/replica")).isEqualTo(kept);
  }

  /** Staging has a longer log, or none yet. Its file names production's memory 3 and replica 3. */
  @ParameterizedTest
  @ValueSource(ints = {40, 0})
  void stagingWithAddressesOfProductionHasNoEffectThere(int stagingCommands) throws Exception {
    Path production = write("a", "", 3);
    Path staging = write("b", "", 3);
    if (stagingCommands > 0) {
      fill(staging, stagingCommands);
    }
    edit(staging, "b-m3", "a-m3");
    edit(staging, "b-r3", "a-r3");
    MemoryHost shared = (MemoryHost) Group.read(production).startMemory(3);
    started.add(shared);
    Member one = start(production, 1);
    start(production, 2);
    Member three = start(Group.read(production).member(3).withMemory(false));
    add(one, 5);
    await(() -> status(one).mayRestartNext());
    long refused = shared.counts().refused();

    Member intruder = start(staging, 1);
    Member second = start(staging, 2);
    await(() -> shared.counts().refused() >= refused + 12);
    if (stagingCommands > 0) {
      add(intruder, 1);
      assertThat(count(intruder)).isEqualTo(stagingCommands + 1);
    } else {
      assertThat(status(intruder).log()).isEmpty();
    }
    intruder.close();
    second.close();

    add(three, 1);
    assertThat(one.failure()).isEmpty();
    one.close();
    assertThat(count(start(production, 1))).isEqualTo(6);
  }

  /** A copy of the whole group has gone on by itself, and one of its stores comes back. */
  @Test
  void aReplicaWithAnotherHistoryStopsAndStaysStopped() throws Exception {
    Path file = write("a", "", 3);
    fill(file, 3);
    try (Stream<Path> all = Files.walk(folder.resolve("a"))) {
      for (Path each : all.toList()) {
        Files.copy(each, folder.resolve("b").resolve(folder.resolve("a").relativize(each)));
      }
    }
    for (Path fork : List.of(write("b", "", 3), file)) {
      List<Member> all = startAll(fork);
      add(all.get(0), fork.equals(file) ? 4 : 12);
      await(() -> status(all.get(0)).mayRestartNext());
      stop();
    }
    move("a/member-3/replica", "lost");
    move("b/member-3/replica", "a/member-3/replica");
    List<Member> all = startAll(file);
    await(
        () -> {
          add(all.get(0), 1);
          return all.get(2).failure().isPresent();
        });

    assertThat(refusal(all.get(2))).contains("its history differs", "from entry");
    assertThat(count(all.get(0))).isEqualTo(count(all.get(1)));
    all.get(2).close();
    assertThatThrownBy(() -> start(file, 3)).hasMessageContainingAll("barred", "history differs");
    move("a/member-3/replica", "kept");
    assertThat(count(start(file, 3))).isEqualTo(count(all.get(0)));
  }

  @Test
  void aReplicaWithoutItsStoreRejoins() throws Exception {
    Path file = write("a", "", 3);
    String log = fill(file, 40);
    move("a/member-2", "lost");

    assertThat(count(startAll(file).get(1))).isEqualTo(40);
    assertThat(IdentityFile.read(folder.resolve("a/member-2/replica"))).contains(log);
  }

  @Test
  void twoGroupFilesDoNotShareTheDefaultDirectory() throws Exception {
    Path first = write("a", "", 3);
    Path second = write("b", "", 3);
    edit(first, "directory: a\n", "");
    edit(second, "directory: b\n", "");
    fill(first, 3);

    assertThatThrownBy(() -> start(second, 1)).hasMessageContainingAll("a.yaml", "b.yaml", "data");
    move("a.yaml", "renamed.yaml");
    assertThat(count(startAll(folder.resolve("renamed.yaml")).get(0))).isEqualTo(3);
  }
}
