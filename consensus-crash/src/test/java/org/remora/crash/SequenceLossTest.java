package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Plan;
import org.remora.crash.HybridSequence.View;
import org.remora.crash.hybrid.HybridRules;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Latency;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Random runs of a {@link HybridSequence} that lose machines for good, and check delivery and
 * fairness.
 */
class SequenceLossTest {
  private static final long TIMEOUT = 30 * Clock.DELAY_NANOS;

  @Test
  void someRuns() {
    check(5);
  }

  @Search
  @Test
  @Slow
  void manyRuns() {
    check(Integer.getInteger("remora.runs", 100));
  }

  private static void check(int runs) {
    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      Cluster cluster = new Cluster(seed, seed % 2 == 0 ? HybridRules.KEPT : new ShortTail());
      assertThat(cluster.deliversAfterLosses()).as("delivery, seed %s", seed).isTrue();
      assertThat(cluster.longestWait())
          .as("fairness, seed %s", seed)
          .isLessThanOrEqualTo(2 * cluster.running.size());
    }
  }

  @Search
  @Test
  @Slow
  void aBrokenRuleLosesDecisions() {
    HybridRules trustsOne =
        new ShortTail() {
          @Override
          public boolean isStable(int holders, int all) {
            return holders > 0;
          }
        };
    HybridRules ignoresGaps =
        new ShortTail() {
          @Override
          public boolean holdsOnlyWithoutGaps() {
            return false;
          }
        };
    for (HybridRules broken : List.of(trustsOne, ignoresGaps)) {
      assertThat(
              LongStream.range(0, 3_000)
                  .anyMatch(seed -> !new Cluster(seed, broken).deliversAfterLosses()))
          .isTrue();
    }
  }

  @Test
  void oneProcessGoesOnUntilTheMemoriesAreFull() {
    Cluster cluster = new Cluster(Seeds.SEED, HybridRules.KEPT, Neighbourhoods.complete(5));
    cluster.bytes = HybridSequence.VALUE_BYTES_MAX;
    cluster.start(1, true);
    cluster.pass(200, () -> false);
    assertThat(cluster.answered).hasSize(1 + HybridSequence.UNSTORED_BYTES_MAX / Entry.BYTES_MAX);
    assertThat(cluster.running.get(1).view()).isEqualTo(new View(1, 5, false));

    cluster.lose(1);
    cluster.start(2, false);
    assertThat(cluster.pass(200, cluster::allHaveAll)).as("from the memories alone").isTrue();
    cluster.start(3, true);
    cluster.start(4, false);
    assertThat(cluster.pass(200, () -> cluster.answered.size() > 100)).isTrue();
  }

  @Test
  void aProcessThatHasMissedAFewDecisionsGoesOnAlone() {
    Cluster cluster = new Cluster(Seeds.SEED, HybridRules.KEPT, Neighbourhoods.complete(5));
    List.of(1, 2, 3).forEach(node -> cluster.start(node, node == 1));
    assertThat(cluster.pass(200, () -> cluster.answered.size() == 8)).isTrue();
    List.of(1, 2, 3).forEach(cluster::stop);
    cluster.start(4, true);
    assertThat(cluster.pass(200, () -> cluster.answered.size() > 8 && cluster.allHaveAll()))
        .isTrue();
  }

  private static final class Cluster {
    final Random random;
    final HybridRules rules;
    final SimWorld world;
    final Plan plan;
    final List<Integer> machines;
    final Map<Integer, HeapStore> stores = new TreeMap<>();
    final Map<Integer, Successive> runs = new TreeMap<>();
    final Map<Integer, HybridSequence> running = new TreeMap<>();
    final List<Entry> answered = new ArrayList<>();

    /** By process, the number of answers at the time of its waiting proposal. */
    final Map<Integer, Integer> waitsSince = new TreeMap<>();

    int bytes;
    int tenthsLost;
    boolean proposes = true;

    Cluster(long seed, HybridRules rules) {
      this(seed, rules, ring(new SplittableRandom(seed)));
    }

    Cluster(long seed, HybridRules rules, Neighbourhoods graph) {
      this.rules = rules;
      random = new Random(new SplittableRandom(~seed).nextLong());
      int size = graph.processes();
      world =
          SimWorld.of(size, size)
              .seed(seed)
              .latency(
                  random.nextBoolean()
                      ? Latency.ONE_DELAY
                      : Latency.uniform(1, 3 * Clock.DELAY_NANOS))
              .build();
      plan = new Plan(0, graph, random.nextBoolean() ? size : 100_000, node -> 0, seed, TIMEOUT);
      plan.regions(1).forEach(world::defineEverywhere);
      bytes = random.nextBoolean() ? 8 : HybridSequence.VALUE_BYTES_MAX;
      machines = new ArrayList<>(IntStream.rangeClosed(1, size).boxed().toList());
      for (int node : machines) {
        stores.put(node, new HeapStore());
        runs.put(node, new Successive(world.process(node)));
        runs.get(node).loses = () -> random.nextInt(10) < tenthsLost;
      }
    }

    /** Above 17 nodes, the tree has relays. */
    static Neighbourhoods ring(SplittableRandom random) {
      int size = random.nextInt(3, random.nextInt(4) == 0 ? 40 : 8);
      int reach = random.nextInt(1, Math.min(5, (size + 1) / 2));
      return Neighbourhoods.of(
          IntStream.range(0, size)
              .mapToObj(node ->
                  IntStream.rangeClosed(-reach, reach)
                      .filter(step -> step != 0)
                      .map(step -> Math.floorMod(node + step, size) + 1)
                      .sorted()
                      .toArray())
              .toArray(int[][]::new));
    }

    void start(int node, boolean isBusy) {
      running.put(node, new HybridSequence(0, stores.get(node), rules));
      running.get(node).join(runs.get(node).next(), plan);
      if (isBusy) {
        propose(node);
      }
    }

    void propose(int node) {
      waitsSince.put(node, answered.size());
      var _ =
          running
              .get(node)
              .propose(Value.of(new byte[bytes]))
              .thenAccept(entry -> {
                answered.add(entry);
                waitsSince.remove(node);
                if (proposes) {
                  propose(node);
                }
              });
    }

    void stop(int node) {
      var _ = runs.get(node).next();
      running.remove(node);
      waitsSince.remove(node);
    }

    void lose(Integer node) {
      stop(node);
      world.crashMemory(node);
      machines.remove(/* element */ node);
    }

    boolean pass(int timeouts, BooleanSupplier done) {
      long end = world.now() + timeouts * TIMEOUT;
      world.run(() -> done.getAsBoolean() || world.now() > end, Long.MAX_VALUE);
      return done.getAsBoolean();
    }

    /** Runs changing sets of processes, and then loses the minority of machines that knows most. */
    boolean deliversAfterLosses() {
      for (int stage = random.nextInt(4); stage >= 0; stage--) {
        double share = random.nextDouble();
        tenthsLost = random.nextBoolean() ? 0 : random.nextInt(11);
        for (int node : machines) {
          if (random.nextDouble() > share) {
            stop(node);
          } else if (!running.containsKey(node)) {
            start(node, random.nextBoolean());
          }
        }
        long lastEvent = world.events() + random.nextInt(1_000 * machines.size());
        pass(100, () -> world.events() > lastEvent);
      }
      Collections.shuffle(machines, random);
      machines.sort(Comparator.comparingLong(node -> -stores.get(node).complete()));
      List.copyOf(machines.subList(0, (machines.size() - 1) / 2)).forEach(this::lose);

      // No further proposal helps.
      proposes = false;
      tenthsLost = 0;
      machines.stream()
          .filter(node -> !running.containsKey(node))
          .forEach(node -> start(node, false));
      pass(60, () -> false);
      return pass(300, () -> waitsSince.isEmpty() && allHaveAll());
    }

    boolean allHaveAll() {
      return running.keySet().stream()
          .map(stores::get)
          .allMatch(store ->
              store.entries.size() == store.last()
                  && answered.stream().allMatch(entry -> entry.equals(store.get(entry.index()))));
    }

    /** All propose without a pause. Returns the most answers that others got while one waited. */
    int longestWait() {
      proposes = true;
      running.keySet().forEach(this::propose);
      int longest = 0;
      for (int left = 2 * running.size() + 20; left > 0; left--) {
        int before = answered.size();
        assertThat(pass(100, () -> answered.size() > before)).isTrue();
        longest = Math.max(longest, answered.size() - Collections.min(waitsSince.values()));
      }
      return longest;
    }
  }
}
