package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.Tills.One;
import org.remora.group.Tills.Two;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/**
 * Random upgrades under load, with stops and crashes at any step. The service is deterministic, so
 * no member may ever stop, except one that went back too late.
 */
@Search
class UpgradeRunsTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyAnsweredCommandCountsOnceAndSoDoesTheMigration(boolean byzantine) {
    for (long seed = Seeds.SEED;
        seed < Seeds.SEED + Integer.getInteger("remora.test.runs", 5);
        seed++) {
      Run run = new Run(seed);
      try {
        run.play(byzantine);
      } catch (Exception | AssertionError e) {
        throw new AssertionError(
            "-D" + Seeds.PROPERTY + "=" + seed + ": " + e + " after " + run.story, e);
      }
    }
  }

  static final class Run {
    private enum Step {
      UPGRADE,
      GO_BACK,
      STOP,
      KILL,
      POWER_CUT,
      POWER_CUT_AT_DISK,
      ISOLATE,
      SLOW_DISK,
      PAUSE
    }

    final List<String> story = new ArrayList<>();
    private final Random random;
    private final Map<Integer, Service<?>> programs = new TreeMap<>();
    private final List<CompletableFuture<Long>> sums = new ArrayList<>();
    private TestGroup<Replicated<One>> group;

    Run(long seed) {
      random = new Random(new SplittableRandom(seed).nextLong());
    }

    void play(boolean byzantine) throws Exception {
      int size = 3 + random.nextInt(5) / 4;
      var builder = TestGroup.of(size, One.SERVICE).seed(random.nextLong());
      builder = byzantine ? builder.lyingMemories(size - 3) : builder;
      try (var built = (random.nextInt(3) == 0 ? builder.productionSizes() : builder).build()) {
        group = built;
        List<Integer> all = IntStream.rangeClosed(1, size).boxed().toList();
        for (int member : all) {
          programs.put(member, One.SERVICE);
          start(member);
        }
        for (int left = 2 + random.nextInt(8); left > 0; left--) {
          work();
          Step step =
              Step.values()[random.nextInt(random.nextBoolean() ? 3 : Step.values().length)];
          for (int member : random.nextInt(4) == 0 ? all : List.of(1 + random.nextInt(size))) {
            take(step, member);
          }
          work();
          for (int member : all) {
            if (random.nextInt(4) > 0) {
              start(member);
            }
          }
          if (random.nextBoolean()) {
            group.heal();
          }
        }
        group.heal();
        for (int member : all) {
          group.simulation().machine(member).onDisk((operation, path) -> {});
          if (!programs.get(member).equals(Two.SERVICE)) {
            take(Step.UPGRADE, member);
          }
          start(member);
        }
        for (int member : all) {
          check(Replicated.of(group.member(member), Two.SERVICE));
        }
      }
    }

    private boolean runs(int member) {
      boolean isUp = group.simulation().machine(member).isRunning();
      Optional<String> failure = isUp ? group.member(member).failure() : Optional.empty();
      if (failure.isPresent()) {
        assertThat(failure.get()).contains("upgrade this member");
        assertThat(programs.put(member, Two.SERVICE)).isSameAs(One.SERVICE);
        group.kill(member);
      }
      return isUp && failure.isEmpty();
    }

    private void start(int member) throws IOException {
      if (!runs(member)) {
        story.add("start " + member);
        try {
          group.upgrade(member, programs.get(member));
        } catch (IOException | RuntimeException e) {
          if (group.simulation().machine(member).isRunning()) {
            throw e;
          }
        }
      }
    }

    private void take(Step step, int member) {
      story.add(step + " " + member);
      SimMachine machine = group.simulation().machine(member);
      boolean runs = runs(member);
      AtomicInteger left = new AtomicInteger(random.nextInt(60));
      switch (step) {
        case UPGRADE, GO_BACK, STOP -> {
          if (runs) {
            group.stop(member);
          }
          if (step != Step.STOP) {
            programs.put(member, step == Step.UPGRADE ? Two.SERVICE : One.SERVICE);
          }
        }
        case KILL -> machine.kill();
        case POWER_CUT -> machine.powerCut();
        case POWER_CUT_AT_DISK ->
            machine.onDisk(
                (operation, path) -> {
                  if (!path.toString().endsWith("memory") && left.getAndDecrement() == 0) {
                    machine.powerCut();
                  }
                });
        case ISOLATE -> group.isolate(member);
        case SLOW_DISK -> machine.forceTime(upTo(300));
        case PAUSE -> machine.pause(upTo(8_000));
      }
    }

    private Duration upTo(long millis) {
      return Duration.ofNanos((long) (millis * 1000 * StrictMath.pow(1000, random.nextDouble())));
    }

    private void work() {
      for (int left = random.nextInt(random.nextBoolean() ? 30 : 4); left > 0; left--) {
        int member = 1 + random.nextInt(programs.size());
        if (runs(member)) {
          CompletableFuture<Long> sum =
              programs.get(member).equals(One.SERVICE)
                  ? group.member(member).submit(new One.Add(1)).thenApply(One.Receipt::sum)
                  : Replicated.of(group.member(member), Two.SERVICE)
                      .submit(new Two.Add(1))
                      .thenApply(Two.Receipt::sum);
          sums.add(sum);
          group.simulation().runUntil(sum::isDone, upTo(1000));
        }
      }
      group.simulation().runFor(upTo(3000));
    }

    private void check(Replicated<Two> member) throws Exception {
      member.upgraded().get();
      group.await("the end of all requests", () -> sums.stream().allMatch(Future::isDone));
      CompletableFuture<Two.Receipt> last = member.submit(new Two.Add(1));
      sums.add(last.thenApply(Two.Receipt::sum));
      long sum = last.get().sum();
      assertThat(sum).isEqualTo(last.get().number()).isLessThanOrEqualTo(sums.size());
      assertThat(
              sums.stream()
                  .filter(each -> !each.isCompletedExceptionally())
                  .map(CompletableFuture::join))
          .doesNotHaveDuplicates()
          .allMatch(each -> each <= sum);
    }
  }
}
