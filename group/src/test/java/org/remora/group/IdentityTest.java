package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.Site.LIMIT;
import static org.remora.group.Site.add;
import static org.remora.group.Site.count;
import static org.remora.group.Site.get;
import static org.remora.group.Site.replica;
import static org.remora.group.Site.status;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.LossReport;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.disk.StoreCheck;
import org.remora.socket.MemoryHost;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/**
 * Operators mix up stores, addresses and group files. Each test ends in right answers, or in a
 * refusal that names the cause and destroys nothing. All groups have the same key.
 */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource("org.remora.group.Site#seeds")
@OneThread
class IdentityTest {

  private static final String ID = "id: 0a1b2c3d\n";

  private final Site site;
  private final List<AutoCloseable> started = new ArrayList<>();

  IdentityTest(long seed) {
    site = new Site(seed);
  }

  @OneThread
  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : started) {
      each.close();
    }
    started.clear();
  }

  /** Gives three machines the file of group a or b. The first {@code members} are no spares. */
  private String write(String name, String head, int members) throws IOException {
    StringBuilder text = new StringBuilder(head + "key-file: key\ndirectory: " + name + "\n");
    for (String kind : List.of("memories", "replicas")) {
      text.append(kind).append(":\n");
      for (int n = 1; n <= 3; n++) {
        text.append("  - listen: ").append(address(name, kind, n)).append('\n');
        text.append("    spare: ").append(n > members).append('\n');
      }
    }
    text.append("log:\n  ring: 16\n  window: 4\n");
    for (int n = 1; n <= 3; n++) {
      Files.writeString(site.path(n, "key"), "ab".repeat(16));
      Files.writeString(site.path(n, name + ".yaml"), text);
    }
    return name + ".yaml";
  }

  private String address(String group, String kind, int machine) {
    int port = (group.equals("a") ? 7000 : 8000) + (kind.equals("memories") ? 100 : 200);
    return site.address(machine, port).toString();
  }

  private void edit(String name, String text, String replacement) throws IOException {
    for (int n = 1; n <= 3; n++) {
      Path file = site.path(n, name);
      Files.writeString(file, Files.readString(file).replace(text, replacement));
    }
  }

  private MemberStarter member(String file, int number) {
    return Group.read(site.path(number, file)).member(number);
  }

  private Member start(MemberStarter starter) throws IOException {
    Member member = site.start(starter.forTests());
    started.add(member);
    return member;
  }

  private Member start(String file, int number) throws IOException {
    return start(member(file, number));
  }

  private MemoryHost startMemory(String file, int number) throws IOException {
    Group group = Group.read(site.path(number, file));
    var host = (MemoryHost) site.cluster.machine(number).run(() -> group.startMemory(number));
    started.add(host);
    return host;
  }

  private List<Member> startAll(String file) throws Exception {
    List<Member> all = List.of(start(file, 1), start(file, 2), start(file, 3));
    all.get(0).awaitReady(LIMIT);
    return all;
  }

  /** Runs a group until each replica has so many commands. Returns the identity of its log. */
  private String fill(String file, int commands) throws Exception {
    List<Member> all = startAll(file);
    add(all.get(0), commands);
    for (Member member : all) {
      assertThat(count(member)).isEqualTo(commands);
    }
    site.awaitWhole(all); // each memory has then joined the log
    String log = status(all.get(0)).log();
    stop();
    return log;
  }

  private String refusal(Member member) throws Exception {
    site.await("a refusal", () -> member.failure().isPresent());
    return member.failure().orElseThrow();
  }

  /** Waits until a member has found no log, and checks that it begins none later. */
  private void awaitNoFounding(Member member) throws Exception {
    site.await("a lost log", () -> get(replica(member).loss()).loss() == LossReport.Loss.LOG);
    site.cluster.runFor(Duration.ofSeconds(5));
    assertThat(status(member).applied()).isZero();
  }

  private void move(int machine, String from, String to) throws IOException {
    Files.createDirectories(site.path(machine, to).getParent());
    Files.move(site.path(machine, from), site.path(machine, to));
  }

  private void moveEverywhere(String from, String to) throws IOException {
    for (int n = 1; n <= 3; n++) {
      move(n, from, to);
    }
  }

  /** The files that hold the state of a replica of group a. */
  private Map<String, String> contents(int replica) throws IOException {
    Path store = site.path(replica, "a/member-" + replica + "/replica");
    Map<String, String> contents = new TreeMap<>();
    long last = StoreCheck.of(store).last();
    try (Stream<Path> files = Files.list(store)) {
      for (Path file : files.toList()) {
        String name = String.valueOf(file.getFileName());
        // A start removes the files after the last record. They are empty.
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
  private String grownWithNewDisk(String head) throws Exception {
    String file = write("a", head, 1);
    List<Member> all = startAll(file);
    for (Change.Kind kind : List.of(Change.Kind.ADD_MEMORY, Change.Kind.ADD_REPLICA)) {
      for (int n = 2; n <= 3; n++) {
        assertThat(get(replica(all.get(0)).change(new Change(kind, n)))).isTrue();
      }
    }
    add(all.get(0), 10);
    site.awaitWhole(all);
    stop();
    move(1, "a/member-1", "lost");
    Files.deleteIfExists(site.path(1, "group-0a1b2c3d.founded"));
    return file;
  }

  @Test
  void aMachineWithANewDiskWaitsForItsGroup() throws Exception {
    String file = grownWithNewDisk(ID);
    Member first = start(file, 1);
    awaitNoFounding(first);

    Member second = start(file, 2);
    start(file, 3);

    assertThat(count(first)).isEqualTo(10);
    assertThat(status(first).log()).startsWith("0a1b2c3d-").isEqualTo(status(second).log());
  }

  @Test
  void withoutAnIdItsSecondLogStopsWhenTheOthersReturn() throws Exception {
    String file = grownWithNewDisk("");
    Member first = start(file, 1);
    add(first, 1);
    String second = status(first).log();

    Member other = start(file, 2);
    start(file, 3);

    assertThat(count(other)).isEqualTo(10);
    assertThat(refusal(first)).contains(second, status(other).log(), "belong to log");
    assertThat(IdentityFile.read(site.path(1, "a/member-1/replica"))).contains(second);
  }

  /** Both remaining memories have the first entry, but only one of them has joined the log. */
  @ParameterizedTest
  @ValueSource(strings = {"", ID + "kept-by: majority\n"})
  void aNewLogSurvivesTheLossOfItsFirstLeader(String head) throws Exception {
    assertSurvivesFirstLeader(head, false);
  }

  /** Memory 2 has joined the log, and refuses the replicas. Memory 3 has no entry. */
  @ParameterizedTest
  @ValueSource(strings = {"", ID})
  void aNewLogSurvivesItsFirstLeaderIfAMemoryLacksTheFirstEntry(String head) throws Exception {
    String file = write("a", head, 3);
    add(foundWithoutLastMemory(file), 1);
    site.cluster.machine(1).powerCut();

    start(member(file, 2).withMemory(false));
    assertThat(add(start(file, 3), 1)).isEqualTo(2);
  }

  /** The emptied memory 1 and memory 3 are the fastest majority, and both lack the first entry. */
  @Test
  void replicasWithoutEntriesFindTheFirstOneInASlowMemory() throws Exception {
    String file = write("a", ID, 3);
    site.cluster.machine(1).disk().sync();
    Member one = foundWithoutLastMemory(file);
    add(one, 1);
    startMemory(file, 3);
    site.await("memory 3", () -> status(one).acknowledgedAt().get(2) > 1);
    site.cluster.machine(1).powerCut();
    move(1, "a", "lost");
    site.cluster.machine(2).links(100_000_000, Duration.ofMillis(20));

    startMemory(file, 1);
    assertThat(add(start(member(file, 3).withMemory(false)), 1)).isEqualTo(2);
  }

  /** Returns member 1. Memory 2 runs too; machine 3 has failed before it got the first entry. */
  private Member foundWithoutLastMemory(String file) throws IOException {
    MemoryHost near = startMemory(file, 2);
    site.cluster.machine(3).disk().sync();
    site.cluster.machine(3).links(100_000_000, Duration.ofMillis(20));
    site.cluster.machine(3).run(() -> Group.read(site.path(3, file)).startMemory(3));
    Member one = site.start(member(file, 1));
    assertThat(site.cluster.runUntil(() -> near.counts().admitted() == 2, LIMIT)).isTrue();
    site.cluster.machine(3).powerCut();
    site.cluster.machine(3).links(100_000_000, Duration.ofNanos(100_000));
    return one;
  }

  /** Both yield the leadership, so each names itself, and their takeovers compete. */
  @Test
  void replicasWithoutEntriesAgreeOnALeader() throws Exception {
    assertSurvivesFirstLeader(ID, true);
  }

  private void assertSurvivesFirstLeader(String head, boolean haveAllJoined) throws Exception {
    String file = write("a", head, 3);
    MemoryHost near = startMemory(file, 2);
    MemoryHost far = startMemory(file, 3);
    site.cluster.machine(3).links(100_000_000, Duration.ofMillis(5));
    site.start(member(file, 1));
    // The leader names the log in its second handshake.
    MemoryHost last = haveAllJoined ? far : near;
    assertThat(site.cluster.runUntil(() -> last.counts().admitted() == 2, LIMIT)).isTrue();
    site.cluster.machine(1).powerCut();
    site.cluster.runFor(Duration.ofSeconds(1));
    assertThat(far.counts().admitted()).isEqualTo(haveAllJoined ? 2 : 1);

    Member two = start(member(file, 2).withMemory(false));
    Member three = start(member(file, 3).withMemory(false));
    assertThat(add(two, 1)).isEqualTo(1);
    assertThat(count(three)).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ID})
  void emptyMembersDoNotJoinTheLogOfOneOldMemory(String head) throws Exception {
    String file = write("a", head, 3);
    fill(file, 1);
    moveEverywhere("a", "lost");
    move(2, "lost/member-2/memory", "a/member-2/memory");
    List<Member> all = List.of(start(file, 1), start(file, 2), start(file, 3));
    site.cluster.runFor(LIMIT);
    for (Member member : all) {
      assertThat(status(member).log()).isEmpty();
    }
  }

  @Test
  void aGroupWithAnIdIsFoundedAgainOnlyOnRequest() throws Exception {
    String file = write("a", ID, 3);
    String first = fill(file, 1);
    moveEverywhere("a", "lost");
    Member one = start(file, 1);
    start(file, 2);
    Member three = start(file, 3);
    awaitNoFounding(one);

    three.close();
    Member restoring = start(member(file, 3).forRestore());
    add(restoring, 2);

    assertThat(count(one)).isEqualTo(2);
    assertThat(status(one).log()).startsWith("0a1b2c3d-").isNotEqualTo(first);
  }

  /** Replica 3 keeps its store while the group begins again, as after a restore. */
  @ParameterizedTest
  @ValueSource(strings = {"", ID})
  void aStoreFromBeforeARestoreIsRefused(String head) throws Exception {
    String file = write("a", head, 3);
    String before = fill(file, 30);
    moveEverywhere("a", "lost");
    move(3, "lost/member-3/replica", "a/member-3/replica");
    Map<String, String> kept = contents(3);
    startMemory(file, 3);
    Member one = start(member(file, 1).forRestore());
    start(file, 2);
    add(one, 5);
    site.await("memory 3", () -> status(one).acknowledgedAt().get(2) > 0);

    Member three = start(member(file, 3).withMemory(false));

    assertThat(refusal(three)).contains(before, status(one).log());
    assertThatThrownBy(() -> count(three)).hasMessageContaining(before);
    three.close();
    assertThat(contents(3)).containsAllEntriesOf(kept);
    assertThat(count(one)).isEqualTo(5);
  }

  @Test
  void aLongerLogOfAnotherGroupDoesNotReachReplicasThatRestart() throws Exception {
    String file = write("a", "", 3);
    String otherFile = write("b", "", 3);
    fill(otherFile, 40);
    move(2, "b/member-2/memory", "emptied"); // so that the other log has newer members
    List<Member> others = startAll(otherFile);
    site.await("new members", () -> status(others.get(0)).configuration().index() > 40);
    add(others.get(2), 1);
    String other = status(others.get(0)).log();
    stop();
    String own = fill(file, 5);
    move(3, "a/member-3/replica", "lost");
    move(3, "b/member-3/replica", "a/member-3/replica");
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
    Map<String, String> kept = contents(1);
    String file = write("a", "id: 00000007\n", 3);

    assertThatThrownBy(() -> start(file, 1)).hasMessageContainingAll(log, "group 00000007");
    assertThatThrownBy(() -> startMemory(file, 1)).hasMessageContainingAll(log, "group 00000007");
    assertThat(contents(1)).isEqualTo(kept);
  }

  /** Staging has a longer log, or none yet. Its file names production's memory 3 and replica 3. */
  @ParameterizedTest
  @ValueSource(ints = {40, 0})
  void stagingWithAddressesOfProductionHasNoEffectThere(int stagingCommands) throws Exception {
    String production = write("a", "", 3);
    String staging = write("b", "", 3);
    if (stagingCommands > 0) {
      fill(staging, stagingCommands);
    }
    for (String kind : List.of("memories", "replicas")) {
      edit(staging, address("b", kind, 3), address("a", kind, 3));
    }
    MemoryHost shared = startMemory(production, 3);
    Member one = start(production, 1);
    Member two = start(production, 2);
    Member three = start(member(production, 3).withMemory(false));
    add(one, 5);
    site.awaitWhole(List.of(one, two, three));
    long refused = shared.counts().refused();

    Member intruder = start(staging, 1);
    Member second = start(staging, 2);
    site.await("refusals", () -> shared.counts().refused() >= refused + 12);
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

  /**
   * A copy of the whole group has gone on by itself, and one of its stores comes back. If it has
   * missed many commands, a snapshot must not replace its history.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 40})
  void aReplicaWithAnotherHistoryStopsAndStaysStopped(int missed) throws Exception {
    String file = write("a", "", 3);
    fill(file, 3);
    for (int n = 1; n <= 3; n++) {
      Path from = site.path(n, "a");
      try (Stream<Path> all = Files.walk(from)) {
        for (Path each : all.toList()) {
          Files.copy(each, site.path(n, "b").resolve(from.relativize(each)));
        }
      }
    }
    for (String fork : List.of(write("b", "", 3), file)) {
      List<Member> all = startAll(fork);
      add(all.get(0), fork.equals(file) ? 4 : 12);
      site.awaitWhole(all);
      stop();
    }
    move(3, "a/member-3/replica", "lost");
    move(3, "b/member-3/replica", "a/member-3/replica");
    Member one = start(file, 1);
    Member two = start(file, 2);
    add(one, missed);
    Member three = start(file, 3);
    add(one, 100 - missed);

    assertThat(refusal(three)).contains("its history differs", "from entry");
    assertThat(count(two)).isEqualTo(107);
    three.close();
    assertThatThrownBy(() -> start(file, 3)).hasMessageContainingAll("barred", "history differs");
    move(3, "a/member-3/replica", "kept");
    assertThat(count(start(file, 3))).isEqualTo(107);
  }

  @Test
  void aReplicaWithoutItsStoreRejoins() throws Exception {
    String file = write("a", "", 3);
    String log = fill(file, 40);
    move(2, "a/member-2", "lost");

    assertThat(count(startAll(file).get(1))).isEqualTo(40);
    assertThat(IdentityFile.read(site.path(2, "a/member-2/replica"))).contains(log);
  }

  @Test
  void twoGroupFilesDoNotShareTheDefaultDirectory() throws Exception {
    String first = write("a", "", 3);
    String second = write("b", "", 3);
    edit(first, "directory: a\n", "");
    edit(second, "directory: b\n", "");
    fill(first, 3);

    assertThatThrownBy(() -> start(second, 1)).hasMessageContainingAll("a.yaml", "b.yaml", "data");
    moveEverywhere("a.yaml", "renamed.yaml");
    assertThat(count(startAll("renamed.yaml").get(0))).isEqualTo(3);
  }
}
