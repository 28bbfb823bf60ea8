package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.Site.add;
import static org.remora.group.Site.count;
import static org.remora.group.Site.get;
import static org.remora.group.Site.replica;
import static org.remora.group.Site.status;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CheckedMachine;
import org.remora.group.config.StoreReport;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;

/**
 * The log of a group has forked: the same members have gone on twice from one copy of their disks.
 * Some replicas then start with the store of the other branch.
 */
@Search
@ParameterizedClass(name = "seed {0}")
@MethodSource("org.remora.group.Site#seeds")
@OneThread
class TieTest {
  /** The commands in the branch that the memories hold, and in the other one. */
  private static final int KEPT = 43;

  private static final int OTHER = 8;

  private final Site site;
  private final Map<Integer, Member> members = new TreeMap<>();
  private int size;
  private boolean isChecked;

  /** Counts commands and their bytes. Replicas compare its results and states, as a service's. */
  private static final class CheckedSum implements CheckedMachine {
    private long sum;

    @Override
    public Value apply(long index, Value command) {
      sum += 1 + command.length();
      return snapshot();
    }

    @Override
    public Value query(Value question) {
      return snapshot();
    }

    @Override
    public Value snapshot() {
      return Value.of(Long.toString(sum));
    }

    @Override
    public void restore(Value snapshot) {
      sum = Long.parseLong(snapshot.asText());
    }
  }

  TieTest(long seed) {
    site = new Site(seed);
  }

  @OneThread
  @AfterEach
  void stopAll() {
    members.values().forEach(Member::close);
    members.clear();
  }

  private Member member(int number) {
    return members.entrySet().stream()
        .filter(each -> each.getKey() == number)
        .findFirst()
        .orElseThrow()
        .getValue();
  }

  private Group group(int number) {
    Path data = site.path(number, "data");
    return site.group(size)
        .set("log.ring", 16)
        .set("log.window", 4)
        .directory(data)
        .build(data.getFileSystem());
  }

  private void start(int... numbers) throws IOException {
    for (int number : numbers) {
      MemberStarter starter = group(number).member(number);
      members.put(
          number,
          isChecked
              ? site.cluster.machine(number).run(() -> starter.start(new CheckedSum()))
              : site.start(starter));
    }
  }

  private void stop(int number) {
    member(number).close();
    members.remove(number);
  }

  private Path store(int number) {
    return site.path(number, "data/member-" + number + "/replica");
  }

  private void run(int commands, Value command) throws Exception {
    for (int n = 1; n <= size; n++) {
      start(n);
    }
    for (int i = 0; i < commands; i++) {
      get(member(1).log().append(command));
    }
    site.awaitWhole(List.copyOf(members.values()));
    stopAll();
  }

  private void fork(int replicas, int... inOtherBranch) throws Exception {
    size = replicas;
    run(3, Value.EMPTY);
    for (int n = 1; n <= size; n++) {
      Site.copy(site.path(n, "data"), site.path(n, "copy"));
    }
    // A checked machine leaves a snapshot at each stop, and so no hashes of earlier entries.
    run((isChecked ? KEPT - 2 : OTHER) - 3, Value.of("other"));
    for (int n = 1; n <= size; n++) {
      Files.move(site.path(n, "data"), site.path(n, "other"));
      Files.move(site.path(n, "copy"), site.path(n, "data"));
    }
    run(KEPT - 3, Value.EMPTY);
    for (int n : inOtherBranch) {
      Files.move(store(n), site.path(n, "replaced"));
      Files.move(site.path(n, "other/member-" + n + "/replica"), store(n));
      // With this note the memory might count as an older copy, and the fork would wait for it.
      Files.delete(store(n).resolve(".memory"));
    }
    for (int n = 1; n <= size; n++) {
      site.cluster.machine(n).disk().sync();
    }
  }

  private LogStatus summary(int number) throws Exception {
    return get(member(number).log().summary());
  }

  /** Checks that replicas stay up, and serve nothing. */
  private void assertTied(int... numbers) throws Exception {
    for (int n : numbers) {
      site.await("a tie at " + n, () -> summary(n).detail().contains("no majority agrees"));
    }
    for (int n : numbers) {
      Future<Value> read = member(n).log().read(Value.EMPTY);
      site.cluster.runFor(Duration.ofSeconds(1));
      assertThat(read).isNotDone();
      assertThatThrownBy(() -> get(replica(member(n)).readStale(Value.EMPTY)))
          .hasMessageContaining("its history differs");
      assertThat(member(n).failure()).isEmpty();
      assertThat(summary(n).health()).isEqualTo(LogStatus.Health.CUT_OFF);
      assertThat(summary(n).leads()).isFalse();
      assertThat(store(n).resolve("barred")).doesNotExist();
    }
  }

  private void assertOutvoted(int number) throws Exception {
    site.await("the stop of " + number, () -> member(number).failure().isPresent());
    assertThat(member(number).failure().orElseThrow()).contains("its history differs");
    assertThat(store(number).resolve("barred")).exists();
  }

  private void assertServe(int commands, int... numbers) throws Exception {
    for (int n : numbers) {
      assertThat(count(member(n))).isEqualTo(commands);
      assertThat(store(n).resolve(".tie")).doesNotExist();
    }
  }

  /** Replica 1 leads a group that starts. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void twoWaitForTheThird(int wrong) throws Exception {
    fork(3, wrong);
    start(1, 2);
    assertTied(1, 2);
    assertThat(summary(1).detail()).contains("Start replicas {3}", "Keep all stores");
    Future<Value> held = member(3 - wrong).log().append(Value.EMPTY);
    site.cluster.runFor(Duration.ofSeconds(1));
    assertThat(held).isNotDone();

    start(3);

    assertOutvoted(wrong);
    assertThat(get(held).asText()).isEqualTo("" + (KEPT + 1));
    assertServe(KEPT + 1, 3 - wrong, 3);
  }

  /** Their results and states differ too, but no bug of the program is the cause. */
  @Test
  void aTieOfCheckedMachinesBarsNoStore() throws Exception {
    isChecked = true;
    fork(3, 1);
    start(1, 2);
    assertTied(1, 2);
    stopAll();
    start(1, 2);
    assertTied(1, 2);

    start(3);

    assertOutvoted(1);
    assertServe(KEPT, 2, 3);
  }

  /** The leader's snapshot is after the follower's last entry, so neither finds the difference. */
  @Test
  void aHistoryThatCannotBeComparedIsReplacedAndKept() throws Exception {
    isChecked = true;
    fork(3, 2);
    start(1, 2);

    assertServe(KEPT, 1, 2);
    stopAll();
    assertThat(StoreReport.of(store(2)).keptAside()).anyMatch(line -> line.contains("uncompared"));
  }

  @Test
  void theTwoThatAgreeMayMeetTheWrongOneInTurn() throws Exception {
    fork(3, 1);
    start(1, 2);
    assertTied(1, 2);
    stop(2);
    start(3);
    assertOutvoted(1);
    assertTied(3);

    start(2);

    assertServe(KEPT, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTieOutlastsARestartWithoutTheOpponent(boolean isNoteDamaged) throws Exception {
    fork(3, 1);
    start(1, 2);
    assertTied(1, 2);
    stop(1);
    site.cluster.machine(2).powerCut();
    members.remove(2);
    if (isNoteDamaged) {
      Files.write(store(2).resolve(".tie"), new byte[20]);
    }

    var memory = site.cluster.machine(1).run(() -> group(1).startMemory(1));
    try (memory) {
      start(2);
      assertTied(2);
      start(3);
      assertServe(KEPT, 2, 3);
    }
  }

  @Test
  void aDeletedNoteOfATieIsWrittenAgain() throws Exception {
    fork(3, 1);
    start(1, 2);
    assertTied(1, 2);
    Path note = store(2).resolve(".tie");
    String text = Files.readString(note);
    Files.delete(note);
    site.cluster.runFor(Duration.ofSeconds(3));
    assertThat(Files.readString(note)).isEqualTo(text);
  }

  @Test
  void anEmptyThirdGetsNoHistoryToVoteFor() throws Exception {
    fork(3, 1);
    start(1, 2);
    assertTied(1, 2);
    Files.move(store(3), site.path(3, "lost"));

    start(3);

    assertTied(1, 2);
    assertThat(status(member(3)).applied()).isZero();
  }

  /** The only way out for two. For three, the third never comes. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void anOperatorChoosesByMovingTheOtherStore(int replicas) throws Exception {
    fork(replicas, 1);
    start(1, 2);
    assertTied(1, 2);
    stopAll();

    Files.move(store(1), site.path(1, "kept"));
    start(2, 1);

    assertServe(KEPT, 1, 2);
    assertThat(add(member(1), 1)).isEqualTo(KEPT + 1);
  }

  @Test
  void anOperatorEndsATieWithAnOpponentThatIsGone() throws Exception {
    fork(3, 1);
    start(1, 2);
    assertTied(1, 2);
    stopAll();

    Files.delete(store(2).resolve(".tie"));
    var memory = site.cluster.machine(3).run(() -> group(3).startMemory(3));
    try (memory) {
      start(2);
      assertServe(KEPT, 2);
    }
  }

  @Test
  void twoAgainstTwoOfFourBarNothing() throws Exception {
    fork(4, 1, 2);
    start(1, 2, 3, 4);

    assertTied(1, 2, 3, 4);
  }

  @Test
  void twoOfFiveAreNoMajority() throws Exception {
    fork(5, 1, 2);
    start(1, 2, 3);
    assertTied(1, 2, 3);
    start(4);
    assertTied(1, 2, 3, 4);

    start(5);

    assertOutvoted(1);
    assertOutvoted(2);
    assertServe(KEPT, 3, 4, 5);
  }
}
