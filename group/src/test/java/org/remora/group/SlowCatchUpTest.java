package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The crash log on thin links, and with slow state machines, at the sizes and timeouts of users.
 */
@OneThread
@Slow
class SlowCatchUpTest {
  private final List<Bulk> machines = new ArrayList<>();
  private TestGroup<Member> group;
  private SimCluster cluster;
  private int stateBytes = 8;
  private Duration captureTime = Duration.ZERO;
  private Duration partTime = Duration.ZERO;
  private Duration restoreTime = Duration.ZERO;
  private int leader;
  private int away;
  private long appended;
  private Duration longestWrite = Duration.ZERO;

  /** Counts its commands, in a state of any size. */
  private final class Bulk implements StateMachine {
    long count;
    int captures;

    @Override
    public Value apply(long index, Value command) {
      return Value.ofWord(++count);
    }

    @Override
    public Value query(Value question) {
      return Value.ofWord(count);
    }

    @Override
    public Value snapshot() {
      return Value.of(ByteBuffer.allocate(stateBytes).putLong(count).array());
    }

    @Override
    public Iterator<Value> capture() {
      captures++;
      cluster.spend(captureTime);
      return Stream.of(snapshot()).peek(part -> cluster.spend(partTime)).iterator();
    }

    @Override
    public void restore(Value snapshot) {
      cluster.spend(restoreTime);
      count = ByteBuffer.wrap(snapshot.toBytes()).getLong();
    }
  }

  @BeforeEach
  void start() throws Exception {
    group =
        TestGroup.of(
                3,
                () -> {
                  machines.add(new Bulk());
                  return newest();
                })
            .seed(Seeds.SEED)
            .productionSizes()
            .start();
    cluster = group.simulation();
    leader = group.leader().number();
    away = leader == 3 ? 2 : 3;
  }

  @AfterEach
  void close() {
    group.close();
  }

  private Bulk newest() {
    return machines.get(machines.size() - 1);
  }

  private Duration append(int member, int commands, int bytes) throws Exception {
    Duration before = cluster.elapsed();
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 0; i < commands; i++) {
      answers.add(group.member(member).log().append(Value.of(new byte[bytes])));
    }
    for (var answer : answers) {
      appended = Math.max(appended, answer.get(2, TimeUnit.MINUTES).word());
    }
    return cluster.elapsed().minus(before);
  }

  private void miss(int entries, int bytes) throws Exception {
    append(away, 1, 8);
    cluster.runFor(Duration.ofMillis(100));
    group.stop(away);
    for (int i = 0; i < entries; i++) {
      append(leader, 1, bytes);
    }
    cluster.runFor(Duration.ofSeconds(1));
  }

  private void missMoreThanIsKept() throws Exception {
    miss(2_000, 8);
    append(leader, 300, 60_000);
    cluster.runFor(Duration.ofSeconds(1));
    machines.forEach(machine -> machine.captures = 0);
  }

  /** Writes ten times a second until the member has caught up, and a little longer. */
  private void awaitUnderLoad(double secondsMax) throws Exception {
    Duration start = cluster.elapsed();
    for (long goal = appended + 20; newest().count < goal; ) {
      longestWrite = Collections.max(List.of(longestWrite, append(leader, 1, 8)));
      cluster.runFor(Duration.ofMillis(100));
      assertThat(cluster.elapsed().minus(start).toMillis() / 1e3)
          .as("seconds, at " + newest().count)
          .isLessThan(secondsMax);
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({
    "2500000, 35, 0, 26000000, 1.1",
    "125000, 200, 0, 2000000, 1.5",
    "2500000, 35, 2500, 8000000, 1.5",
    "2500000, 35, 500, 8000000, 1.5",
    // The leader needs seconds to reach the memory, so memory and replica each get a copy.
    "125000, 70, 500, 2000000, 2.5"
  })
  void aMemberReceivesLittleMoreThanItLacks(
      long speed, long latency, int entries, int lacks, double factor) throws Exception {
    if (entries == 0) {
      missMoreThanIsKept();
      stateBytes = lacks;
    } else {
      miss(entries, lacks / entries);
    }
    SimMachine machine = cluster.machine(away);
    machine.links(speed, Duration.ofMillis(latency));
    long before = machine.bytesReceived();
    group.restart(away);
    awaitUnderLoad(5 + 2.5 * lacks / speed);
    group.await(
        "a whole group", () -> Site.replica(group.member(leader)).status().join().mayRestartNext());
    assertThat(machine.bytesReceived() - before).isLessThan((long) (factor * lacks));
    assertThat(longestWrite).isLessThan(Duration.ofMillis(100));
  }

  @Search
  @ParameterizedTest
  @CsvSource({"2, 0, 0", "8, 0, 0", "0, 4, 0", "0, 0, 4"})
  void oneFollowerTakesOneSlowSnapshot(long capture, long part, long restore) throws Exception {
    missMoreThanIsKept();
    stateBytes = 4_000_000;
    captureTime = Duration.ofSeconds(capture);
    partTime = Duration.ofSeconds(part);
    restoreTime = Duration.ofSeconds(restore);
    group.restart(away);
    awaitUnderLoad(4.0 + 2 * capture + part + restore); // The receiver captures too, for its store.
    assertThat(machines.get(leader - 1).captures).isZero();
    assertThat(machines.get(6 - leader - away - 1).captures).isOne();
    assertThat(longestWrite).isLessThan(Duration.ofMillis(100));
  }

  @Search
  @Test
  void aSnapshotMayTakeLongerThanAnyFirstTimeout() throws Exception {
    missMoreThanIsKept();
    captureTime = Duration.ofSeconds(25);
    group.restart(away);
    assertThat(cluster.runUntil(() -> newest().count == appended, Duration.ofSeconds(30))).isTrue();
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransferInAnIdleGroupOutlastsAnOutage(boolean ofSource) throws Exception {
    missMoreThanIsKept();
    stateBytes = 10_000_000;
    cluster.machine(away).links(2_500_000, Duration.ofMillis(35));
    group.restart(away);
    cluster.runFor(Duration.ofSeconds(3));
    assertThat(newest().count).isLessThan(100);
    if (ofSource) {
      cluster.machine(6 - leader - away).powerCut();
    } else {
      group.isolate(away);
      cluster.runFor(Duration.ofSeconds(15));
      group.heal();
    }
    assertThat(cluster.runUntil(() -> newest().count == appended, Duration.ofSeconds(20))).isTrue();
  }

  @Search
  @ParameterizedTest
  @CsvSource({"100000, true", "100000, false", "30000, true", "30000, false"})
  void burstsDoNotChokeThinLinks(long speed, boolean atLeader) throws Exception {
    for (int n = 1; n <= 3; n++) {
      cluster.machine(n).links(speed, Duration.ofMillis(1));
    }
    List<Duration> bursts = new ArrayList<>();
    for (int burst = 0; burst < 24; burst++) {
      bursts.add(append(atLeader ? leader : away, 64, 1_000));
    }
    // The first bursts may depose a leader, until the timeouts have grown. That mostly takes two
    // bursts, but can take a dozen.
    // A follower's command crosses a link three times: to the leader, to a memory, and back.
    assertThat(Collections.max(bursts.subList(16, 24)))
        .as("the slowest of the last eight in %s", bursts)
        .isLessThan(Duration.ofMillis(3 * 64_000_000 / speed));
  }
}
