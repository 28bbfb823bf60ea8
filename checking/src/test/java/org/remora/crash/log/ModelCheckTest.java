package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.checking.crash.Journal;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.LogSettings.KeptBy;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.Latency;
import org.remora.sim.SimWorld;
import org.remora.sim.Traffic;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Random runs with rival leaders take only steps of the proven model, unless a rule is broken. */
class ModelCheckTest {
  private static final Path MODEL = Path.of("../proofs/crash_log.py");
  private static final long DELAY = LogWorld.DELAY;
  private static final int DELAYS = 1_500;
  private static final int COMMANDS = 150;

  private record Result(@Nullable String rejected, boolean hasForked, long entries) {}

  private static Result run(long seed, @Nullable LogMutation mutation) {
    SplittableRandom random = new SplittableRandom(seed);
    int window = 1 + random.nextInt(3);
    LogSettings settings =
        LogWorld.quiet(window + 1, window)
            .withTiming(
                new LogSettings.Timing(
                    4 * DELAY,
                    20 * DELAY,
                    3 * DELAY,
                    4 * DELAY,
                    60 * DELAY,
                    200 * DELAY,
                    50 * DELAY,
                    20 * DELAY))
            .withKeptBy(KeptBy.MAJORITY);
    SimWorld world =
        SimWorld.of(3, 3)
            .seed(seed)
            .latency(Latency.uniform(DELAY / 8, 4 * DELAY))
            .faults(
                List.of(
                    new Fault.ProcessCrash(
                        1 + random.nextInt(3), random.nextLong(2L * DELAYS * DELAY))))
            .build();
    world.defineEverywhere(ReplicatedLog.region(settings, 3));
    holdUp(world, random.split());
    Journal journal = new Journal();
    List<Replica> replicas = new ArrayList<>();
    ModelCheck model = new ModelCheck(settings, 3, p -> decided(replicas.get(p - 1)));
    for (int p = 1; p <= 3; p++) {
      ReplicaListener listener = new ReplicaListener() {};
      ProcessContext process = model.watch(world.process(p));
      Omega omega = ScriptedOmega.start(process, 1, leaders(random));
      Configuration all = ReplicatedLog.everybody(3, 3);
      Journal.Recorder machine = journal.new Recorder(p);
      Replica replica =
          mutation == null
              ? ReplicatedLog.join(process, omega, machine, settings, all, listener)
              : mutation.join(process, omega, machine, settings, all, listener, Archive.NONE);
      replicas.add(replica);
      for (int i = 0; i < COMMANDS; i++) {
        Value command = Value.ofWord((long) p * COMMANDS + i);
        journal.append(command);
        process.clock().after(random.nextLong(DELAYS * DELAY), () -> replica.append(command));
      }
    }
    world.run(
        () -> {
          replicas.forEach(replica -> model.decided(decided(replica)));
          return model.rejected != null || world.delays() > DELAYS;
        },
        200_000);
    return new Result(model.rejected, !journal.violations().isEmpty(), journal.highestIndex());
  }

  /** A replica without a disk keeps what it has decided. */
  private static long decided(Replica replica) {
    return replica.core.decided();
  }

  /** Each process has its own opinion. */
  private static List<ScriptedOmega.Change> leaders(SplittableRandom random) {
    List<ScriptedOmega.Change> changes = new ArrayList<>();
    for (long at = 0; at < DELAYS; at += 1 + random.nextInt(150)) {
      changes.add(new ScriptedOmega.Change(at * DELAY, 1 + random.nextInt(3)));
    }
    return changes;
  }

  /** Some writes take long, so that the rings have holes. */
  private static void holdUp(SimWorld world, SplittableRandom random) {
    long period = 300 * DELAY;
    int[] cutOff = random.ints(2 * DELAYS / 300, 0, 16).toArray();
    // In each period, some replicas learn nothing until its end.
    IntToLongFunction rest =
        process ->
            (cutOff[(int) (world.now() / period)] >> process & 1) == 1
                ? period - world.now() % period
                : 0;
    world.intercept(
        new Traffic() {
          @Override
          public void update(int process, int memory, Region region, Value value, Runnable depart) {
            world.after(random.nextInt(8) == 0 ? random.nextLong(100 * DELAY) : 0, depart);
          }

          @Override
          public void read(
              int process, int memory, Region region, int first, int count, Runnable depart) {
            world.after(rest.applyAsLong(process), depart);
          }

          @Override
          public void message(int from, int to, int channel, Value message, Runnable depart) {
            world.after(rest.applyAsLong(to), depart);
          }
        });
  }

  @Test
  void theLogTakesOnlyStepsOfTheModel() {
    List<Result> results =
        LongStream.range(0, Integer.getInteger("remora.runs", 30))
            .mapToObj(i -> run(Seeds.SEED + i, null))
            .toList();
    assertThat(results).allMatch(result -> result.rejected == null && !result.hasForked);
    assertThat(results.stream().mapToLong(Result::entries).average().orElseThrow())
        .as("entries, so that each ring is used several times")
        .isGreaterThan(12);
  }

  static Stream<LogMutation> modelled() throws IOException {
    return Pattern.compile("\"([A-Z_]{8,})\"")
        .matcher(Files.readString(MODEL))
        .results()
        .map(name -> LogMutation.valueOf(name.group(1)))
        .distinct();
  }

  @Search
  @ParameterizedTest
  @MethodSource("modelled")
  @Slow
  void aBrokenRuleIsRejectedBeforeAnyFork(LogMutation rule) throws IOException {
    String rejected =
        LongStream.rangeClosed(1, Seeds.enoughFor(100))
            .mapToObj(seed -> run(seed, rule))
            .filter(result -> !result.hasForked)
            .map(Result::rejected)
            .filter(Objects::nonNull)
            .findFirst()
            .orElseThrow();
    assertThat(Files.readString(MODEL)).contains('"' + rejected.split(":", -1)[0] + "\": (");
  }
}
