package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.sim.cluster.SimCluster;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** A client's pipelined commands and its events, under random faults. */
class ClientRunsTest {
  private enum Fault {
    KILL_LEADER,
    CUT_LEADER,
    CUT_ALL,
    KILL_ALL,
    ISOLATE_ONE,
    ISOLATE_CLIENT,
    PAUSE_ONE,
    HANG_DISK
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachCommandAndEachEventComesOnceAndInOrder(boolean byzantine) {
    int runs = Integer.getInteger("remora.test.runs", 1);
    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      List<Fault> story = new ArrayList<>();
      try {
        play(byzantine, new Random(new SplittableRandom(seed).nextLong()), story);
      } catch (Exception | AssertionError e) {
        throw new AssertionError(
            "-D" + Seeds.PROPERTY + "=" + seed + ": " + e + " after " + story, e);
      }
    }
  }

  private static void play(boolean byzantine, Random random, List<Fault> story) throws Exception {
    var builder = TestGroup.of(3, Counter.SERVICE).seed(random.nextLong());
    // With short entries a batch needs several rounds, so a fault can find it half applied.
    try (var group =
        (byzantine ? builder.byzantine() : builder.set("log.entry-bytes", 16_384)).start()) {
      Client<Counter> client = group.client(Counter.SERVICE).withTimeout(Duration.ofHours(1));
      List<Long> heard = new ArrayList<>();
      client.subscribe(Counter.Counted.class, 0, (at, event) -> heard.add(event.number()));
      List<CompletableFuture<Long>> results = new ArrayList<>();
      for (int round = 0; round < 6; round++) {
        group.simulation().machine(1 + random.nextInt(4)).links(1L << 27, millis(random, 3));
        int leader = group.leader().number();
        if (!byzantine && round % 2 == 1) { // The member that opens a session treats it specially.
          Counter.joined(results);
          client = group.client(Counter.SERVICE).withTimeout(Duration.ofHours(1));
        }
        // Long commands fill several entries, which a leader could reorder.
        for (int i = 0; i < 40; i++) {
          String padding = "x".repeat(random.nextInt(4) == 0 ? random.nextInt(12_000) : 0);
          results.add(client.submit(new Counter.Next(results.size() + 1, padding)));
        }
        if (random.nextInt(3) == 0) {
          group.simulation().runFor(millis(random, 20));
        } else { // The fault comes when the leader has applied a part of these commands.
          long part = (long) results.size() - random.nextInt(40);
          Subscription progress =
              group.member(leader).subscribe(Counter.Counted.class, 0, (at, event) -> {});
          group.simulation().runUntil(() -> progress.position() >= part, Duration.ofSeconds(1));
          progress.close();
        }
        story.add(Fault.values()[random.nextInt(Fault.values().length)]);
        strike(group, story.get(round), leader, random);
        long answered = results.stream().filter(CompletableFuture::isDone).count();
        assertThat(client.read(new Counter.Count()).get()).isGreaterThanOrEqualTo(answered);
      }
      List<Long> all = Counter.numbers(1, results.size());
      assertThat(Counter.joined(results)).isEqualTo(all);
      List<Long> atMember = new ArrayList<>();
      group.any().subscribe(Counter.Counted.class, 0, (at, event) -> atMember.add(at));
      group.await("all events", () -> Math.min(heard.size(), atMember.size()) >= all.size());
      assertThat(client.lastEvent().get()).isEqualTo(all.size());
      assertThat(heard).isEqualTo(all);
      assertThat(atMember).isEqualTo(all);
    }
  }

  private static Duration millis(Random random, int most) {
    return Duration.ofNanos(random.nextInt(most * 1_000) * 1_000L);
  }

  private static void strike(TestGroup<?> group, Fault fault, int leader, Random random)
      throws Exception {
    SimCluster cluster = group.simulation();
    int one = random.nextBoolean() ? leader : 1 + random.nextInt(3);
    Duration time = millis(random, 1_500);
    switch (fault) {
      case KILL_LEADER -> group.kill(leader);
      case CUT_LEADER -> cluster.machine(leader).powerCut();
      case CUT_ALL -> List.of(1, 2, 3).forEach(each -> cluster.machine(each).powerCut());
      case KILL_ALL -> List.of(1, 2, 3).forEach(group::kill);
      case ISOLATE_ONE -> group.isolate(one);
      case ISOLATE_CLIENT -> cluster.machine(4).isolate(true);
      case PAUSE_ONE -> cluster.machine(one).pause(time);
      case HANG_DISK -> cluster.machine(one).hangDisk(time);
    }
    cluster.runFor(time);
    group.heal();
    cluster.machine(4).isolate(false);
    for (int member = 1; member <= 3; member++) {
      if (!cluster.machine(member).isRunning()) {
        group.restart(member);
      }
    }
  }
}
