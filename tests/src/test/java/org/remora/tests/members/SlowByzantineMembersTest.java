package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.StateMachine;
import org.remora.group.Member;
import org.remora.group.TestGroup;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Whole members of the Byzantine log at production sizes, on slow links and slow machines. */
class SlowByzantineMembersTest {
  private static final Duration LATENCY = Duration.ofMillis(35);
  private static final int LARGE = 16_000;
  private static final int STATE_BYTES = 4_000_000;

  /** After so many large commands the first entries are discarded. */
  private static final int MANY = 820;

  /** Three members, which count the bytes of their commands in a large state. */
  private static final class Members implements AutoCloseable {
    final TestGroup<Member> group;
    final SimCluster cluster;
    Duration snapshotTime = Duration.ZERO;
    Duration longestWrite = Duration.ZERO;
    Counter newest;
    int written;
    int inSnapshot;
    int restores;

    final class Counter implements StateMachine {
      int bytes;

      @Override
      public Value apply(long index, Value command) {
        bytes += command.length();
        return Value.EMPTY;
      }

      @Override
      public Value query(Value question) {
        return Value.ofWord(bytes);
      }

      @Override
      public Value snapshot() {
        cluster.spend(snapshotTime);
        inSnapshot = bytes;
        return Value.of(ByteBuffer.allocate(STATE_BYTES).putInt(bytes).array());
      }

      @Override
      public void restore(Value state) {
        cluster.spend(snapshotTime);
        restores++;
        bytes = ByteBuffer.wrap(state.toBytes()).getInt();
      }
    }

    Members() throws Exception {
      group =
          TestGroup.of(3, () -> newest = new Counter())
              .seed(Seeds.SEED)
              .byzantine()
              .productionSizes()
              .build();
      cluster = group.simulation();
      group.restartAll();
    }

    /** Appends commands at once, and returns the time until all are answered. */
    Duration write(int member, int commands, int bytes) throws Exception {
      Duration start = cluster.elapsed();
      List<Future<Value>> answers = new ArrayList<>();
      for (int i = 0; i < commands; i++) {
        answers.add(group.member(member).log().append(Value.of(new byte[bytes])));
      }
      for (Future<Value> answer : answers) {
        answer.get(2, TimeUnit.MINUTES);
      }
      written += commands * bytes;
      return cluster.elapsed().minus(start);
    }

    void writeLightly(int member) throws Exception {
      longestWrite = Collections.max(List.of(longestWrite, write(member, 1, 100)));
      cluster.runFor(Duration.ofMillis(200));
    }

    void empty(int member) throws IOException {
      group.kill(member);
      try (Stream<Path> files =
          Files.walk(cluster.machine(member).disk().path("/data/member-" + member))) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }

    int stateAndEntries() {
      return STATE_BYTES + written - inSnapshot;
    }

    /**
     * Starts a member, or as number 4 a learner, on a thin link, and checks the time and the bytes
     * until it has caught up.
     */
    void catchUp(int number, int bytesPerSecond, int lacking) throws Exception {
      SimMachine machine = cluster.machine(number);
      machine.links(bytesPerSecond, LATENCY);
      long before = machine.bytesReceived();
      Duration end = cluster.elapsed().plusSeconds(15 + 2L * lacking / bytesPerSecond);
      if (number == 4) {
        newest = new Counter();
        machine.run(() -> group.member(1).group().learner(1).start(newest));
      } else {
        group.restart(number);
      }
      do {
        assertThat(cluster.elapsed()).as("the time to catch up").isLessThan(end);
        writeLightly(1);
      } while (newest.bytes < written);
      assertThat(machine.bytesReceived() - before).isLessThan(lacking * 3L / 2);
    }

    @Override
    public void close() {
      group.close();
    }
  }

  @Search
  @ParameterizedTest(name = "{0} bytes/s, snapshots and restores of {1} s")
  @CsvSource({"125000, 0", "2500000, 2"})
  void anEmptiedMemberCatchesUp(int bytesPerSecond, int seconds) throws Exception {
    try (Members members = new Members()) {
      members.snapshotTime = Duration.ofSeconds(seconds);
      members.write(1, MANY, LARGE);
      members.cluster.runFor(Duration.ofSeconds(1));
      members.empty(3);
      members.catchUp(3, bytesPerSecond, members.stateAndEntries());
      assertThat(members.longestWrite).isLessThan(Duration.ofSeconds(5));
      assertThat(members.restores).isOne();
    }
  }

  /** The missing entries include a checkpoint. */
  @Search
  @ParameterizedTest
  @ValueSource(ints = {125_000, 2_500_000})
  void aLaggingMemberFetchesOnlyTheEntries(int bytesPerSecond) throws Exception {
    try (Members members = new Members()) {
      members.write(1, 150, LARGE);
      members.cluster.runFor(Duration.ofSeconds(1));
      members.group.kill(3);
      members.write(1, 250, LARGE);
      members.catchUp(3, bytesPerSecond, 250 * LARGE);
      assertThat(members.write(3, 1, 100)).as("its first write").isLessThan(Duration.ofSeconds(3));
      assertThat(members.restores).isZero();
      assertThat(members.longestWrite).isLessThan(Duration.ofSeconds(5));
    }
  }

  @Search
  @ParameterizedTest(name = "at member {0}")
  @ValueSource(ints = 1)
  void burstsOnThinLinksDoNotCollapse(int member) throws Exception {
    try (Members members = new Members()) {
      for (int machine = 1; machine <= 3; machine++) {
        members.cluster.machine(machine).links(100_000, Duration.ofMillis(1));
      }
      List<Duration> bursts = new ArrayList<>();
      for (int burst = 0; burst < 8; burst++) {
        bursts.add(members.write(member, 64, 1_000));
        assertThat(members.group.member(3).log().read(Value.EMPTY).get(10, TimeUnit.SECONDS))
            .isEqualTo(Value.ofWord(members.written));
      }
      // A burst occupies the links of the leader for 1.4 s. The timeouts adapt during the first.
      assertThat(bursts.remove(0)).isLessThan(Duration.ofSeconds(15));
      assertThat(Collections.max(bursts)).isLessThan(Duration.ofSeconds(6));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"link", "pauses"})
  void writesGoOnBesideOneSlowMachine(String kind) throws Exception {
    for (int slow = 1; slow <= 3; slow++) {
      try (Members members = new Members()) {
        SimMachine machine = members.cluster.machine(slow);
        for (int write = 0; write < 20; write++) {
          switch (kind) {
            case "link" -> machine.links(2_000, LATENCY);
            case "latency" -> machine.links(2_500_000, Duration.ofSeconds(1));
            case "disk" -> machine.forceTime(Duration.ofMillis(500));
            case "hanging disk" -> machine.hangDisk(Duration.ofMinutes(1));
            default -> machine.pause(Duration.ofMillis(write % 4 == 0 ? 3_000 : 100));
          }
          members.writeLightly(1 + slow % 3);
        }
        assertThat(members.longestWrite)
            .as("beside machine %d", slow)
            .isLessThan(Duration.ofSeconds(2));
      }
    }
  }

  @Search
  @ParameterizedTest(name = "{0} bytes/s, {1} commands")
  @CsvSource("125000, 150")
  void aLearnerCatchesUp(int bytesPerSecond, int commands) throws Exception {
    try (Members members = new Members()) {
      members.write(1, commands, LARGE);
      members.cluster.runFor(Duration.ofSeconds(1));
      members.catchUp(4, bytesPerSecond, Math.min(members.written, members.stateAndEntries()));
      assertThat(members.longestWrite).isLessThan(Duration.ofSeconds(1));
    }
  }

  @Search
  @Nightly
  @Test
  void furtherSpeedsAndFaults() throws Exception {
    anEmptiedMemberCatchesUp(2_500_000, 0);

    aLearnerCatchesUp(2_500_000, MANY);
    aLearnerCatchesUp(125_000, MANY);
    burstsOnThinLinksDoNotCollapse(2);
    burstsOnThinLinksDoNotCollapse(3);
    for (String kind : List.of("latency", "disk", "hanging disk")) {
      writesGoOnBesideOneSlowMachine(kind);
    }
  }
}
