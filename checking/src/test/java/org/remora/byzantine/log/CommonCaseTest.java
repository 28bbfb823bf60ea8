package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.offset;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Tests the cost of an entry in a run without faults. */
class CommonCaseTest {
  private final SimWorld world = SimWorld.of(3, 3).build();
  private final List<Journal> journals =
      IntStream.range(0, 3).mapToObj(i -> new Journal()).toList();
  private final List<ByzantineReplica> replicas =
      ByzantineLog.of(0, 3)
          .withRing(32)
          .withPatienceNanos(2_000 * Clock.DELAY_NANOS)
          .install(world, journals);
  private final InvariantChecker invariants = new InvariantChecker();

  CommonCaseTest() {
    replicas.forEach(invariants::watch);
  }

  @Test
  void anEntryTakesTwoDelaysAtTheLeaderAndThreeAtTheOtherActive() {
    append(1, "first");
    settle(1);
    for (int i = 2; i <= 10; i++) {
      double start = world.delays();
      Costs before = world.costs();
      append(1, "command" + i);
      List<Double> delays = new ArrayList<>();
      for (int replica = 0; replica < 3; replica++) {
        int count = i;
        Journal journal = journals.get(replica);
        invariants.run(world, () -> journal.applied.size() == count, 10_000);
        delays.add(world.delays() - start);
      }
      assertThat(delays).containsExactly(2.0, 3.0, 4.0);
      settle(i);
      Costs after = world.costs();
      assertThat(after.signatures() - before.signatures()).isEqualTo(2);
      assertThat(after.verifications() - before.verifications()).isEqualTo(1);
      assertThat(after.memoryWrites() - before.memoryWrites()).isEqualTo(6);
      assertThat(after.memoryReads() - before.memoryReads()).isZero();
    }
  }

  @Test
  void aReadTakesTwoDelaysAtAnActiveAndFourElsewhere() {
    append(1, "first");
    settle(1);
    for (int replica = 1; replica <= 3; replica++) {
      double start = world.delays();
      Costs before = world.costs();
      assertThat(read(replica).word()).isEqualTo(1);
      assertThat(world.delays() - start).isEqualTo(replica == 3 ? 4 : 2);
      assertThat(world.costs().memoryReads() - before.memoryReads())
          .isEqualTo(3L * (replica == 3 ? 4 : 1));
      assertThat(world.costs().signatures()).isEqualTo(before.signatures());
    }
  }

  /** Reads of the three marks and of the ring's next position, at each memory that answers. */
  @Test
  void readsAtACrashedMemoryDoNotPileUp() {
    append(1, "first");
    settle(1);
    world.crashMemory(3);
    read(3);
    Costs before = world.costs();
    for (int i = 0; i < 100; i++) {
      assertThat(read(3).word()).isEqualTo(1);
    }
    Costs after = world.costs();
    assertThat(after.memoryReads() - before.memoryReads()).isEqualTo(100 * 4 * 2);
    assertThat(after.verifications()).isEqualTo(before.verifications());
  }

  /** The next entry in the ring is a false one, which will never be decided. */
  @ParameterizedTest
  @CsvSource({"2, 12", "1000000, 2"})
  void aLyingLeaderDelaysAReadButDoesNotHoldIt(long index, double delays) {
    append(1, "first");
    settle(1);
    Config log = replicas.get(0).core.context.config();
    Value lie = new RingEntry(1, index, Value.EMPTY, Value.EMPTY, Value.EMPTY).encode();
    for (int memory = 1; memory <= 3; memory++) {
      world
          .process(1)
          .memory(memory)
          .at(1)
          .write(log.region(), log.ringRegister(1, 2), lie, outcome -> {});
    }
    double start = world.delays();
    assertThat(read(2).word()).isEqualTo(1);
    assertThat(world.delays() - start).isEqualTo(delays);
    assertThat(replicas.get(1).core.status.epoch()).isEqualTo(1);
  }

  /**
   * Counts from the last of the f + 1 wishes: wish 2, marks 2, ring 2, input 1, start 1, signature
   * 1, mark 2, entry 2. A process that has wished earlier needs 3 delays to learn of the new epoch:
   * one for the last wish to reach it, and two to ask the memories again. The leader makes up for
   * that, because its input needs no message. The other process cannot.
   */
  @ParameterizedTest(name = "process {0} wishes, and then process {1}: {2} delays")
  @CsvSource({"1, 3, 13", "2, 3, 13", "2, 1, 13", "3, 1, 13", "1, 2, 14", "3, 2, 14"})
  void anEntryOfTheNextLeaderTakesThirteenDelaysUnlessItWishesLast(
      int first, int last, int delays) {
    append(1, "first");
    settle(1);
    replicas.get(first - 1).core.votes.leave();
    settle(1);
    double wished = world.delays();
    replicas.get(last - 1).core.votes.leave();
    invariants.run(world, () -> replicas.get(1).core.status.epoch() == 2, 100_000);
    append(2, "second");
    invariants.run(world, () -> journals.get(1).applied.size() == 2, 100_000);
    assertThat(world.delays() - wished).isEqualTo(delays, offset(0.01));
  }

  /** Process 2 has the request, so its timeout expires before that of process 3. */
  @Test
  void afterATimeoutAnEntryOfTheNextLeaderTakesThirteenDelays() {
    append(1, "first");
    settle(1);
    world.crashProcess(1);
    append(2, "second");
    invariants.run(world, () -> replicas.get(2).core.votes.own() == 2, 100_000);
    double wished = world.delays();
    invariants.run(world, () -> replicas.get(1).core.status.epoch() == 2, 100_000);
    assertThat(world.delays() - wished).isEqualTo(3, offset(0.01));
    invariants.run(world, () -> journals.get(1).applied.size() == 2, 100_000);
    assertThat(world.delays() - wished).isEqualTo(13, offset(0.01));
  }

  private Value read(int replica) {
    CompletableFuture<Value> answer = replicas.get(replica - 1).read(Value.EMPTY);
    invariants.run(world, answer::isDone, 10_000);
    return answer.join();
  }

  private void append(int replica, String command) {
    var _ = replicas.get(replica - 1).append(Value.of(command));
  }

  /** Runs until all have applied so much, and no write is on its way. */
  private void settle(int count) {
    invariants.run(
        world, () -> journals.stream().allMatch(j -> j.applied.size() == count), 100_000);
    boolean[] over = {false};
    world.process(1).clock().after(3 * Clock.DELAY_NANOS, () -> over[0] = true);
    invariants.run(world, () -> over[0], 1_000);
  }
}
