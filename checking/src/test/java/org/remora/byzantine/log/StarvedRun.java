package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Measures the median delays of commands and reads beside one liar that never stops: at a client, a
 * learner, and the application of each correct replica. Calls come at random times, whether or not
 * earlier ones are answered, so a liar cannot hide slow periods behind bursts of fast calls.
 */
final class StarvedRun {
  /** In delays: about the default of 200 ms on a network with a delay of 0.1 ms. */
  static final int TIMEOUT = 2048;

  private static final int TIMEOUTS_TO_ADAPT = 20;
  private static final int TIMEOUTS_MEASURED = 4;

  private static final long T = TIMEOUT * Clock.DELAY_NANOS;

  /** Starts the liar, and returns its answers to clients. */
  interface Lie {
    Function<Value, CompletableFuture<Value>> start(ByzantineLog log, ProcessContext process);
  }

  /** Counts commands. */
  static final class Counter implements StateMachine {
    private long count;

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
      return Value.ofWord(count);
    }

    @Override
    public void restore(Value snapshot) {
      count = snapshot.word();
    }
  }

  final SimWorld world;
  final List<ByzantineReplica> correct = new ArrayList<>();
  int callsPerTimeout = 8;
  private final SplittableRandom random;
  private final Map<String, Supplier<CompletableFuture<Value>>> calls = new TreeMap<>();

  /**
   * A group of three. Replica {@code liar} lies, and with b = 1 its memory too; none if that is 0.
   */
  StarvedRun(long seed, int b, ByzantineLogRules rules, int liar, Lie lie) {
    random = new SplittableRandom(seed);
    ByzantineLog log =
        ByzantineLog.of(0, 3).withRing(16).withClients(2).withPatienceNanos(T).withLyingMemories(b);
    world = SimWorld.of(5, 3 + b).seed(seed).build();
    world.defineEverywhere(log.region());
    LyingMemories memories =
        new LyingMemories(log, b > 0 && liar > 0 ? Set.of(liar) : Set.of(), seed);
    for (int p = 1; p <= 3; p++) {
      ProcessContext member = ClientLinks.member(world.process(p), 3);
      if (p == liar) {
        ClientLinks.serve(world.process(p), lie.start(log, memories.assist(member)));
      } else {
        ByzantineReplica replica = log.join(memories.deceive(member), new Counter(), rules);
        correct.add(replica);
        ClientLinks.serve(world.process(p), replica::answer);
        add("replica " + p, replica::append, replica::read);
      }
    }
    ProcessContext fourth = world.process(4);
    ByzantineClient client =
        new ByzantineClient(
            log, 1, fourth.signer(), 1, fourth.clock(), new ClientLinks(fourth), rules);
    add("client", client::append, client::read);
    ProcessContext fifth = world.process(5);
    ByzantineLearner learner =
        new ByzantineLearner(log, 2, fifth, 1, new ClientLinks(fifth), new Counter(), rules);
    add("learner", learner::append, learner::read);
    var _ = client.append(Value.EMPTY); // From here on, messages and writes are held back.
  }

  private void add(
      String place,
      Function<Value, CompletableFuture<Value>> append,
      Function<Value, CompletableFuture<Value>> read) {
    calls.put("command at " + place, () -> append.apply(Value.EMPTY));
    calls.put("read at " + place, () -> read.apply(Value.EMPTY));
  }

  /** One, some or all kinds of calls. The calls of one sender may help or hide those of another. */
  List<String> anyLoad() {
    List<String> names = new ArrayList<>(calls.keySet());
    Collections.shuffle(names, new Random(random.nextLong()));
    return names.subList(0, 1 << random.nextInt(4));
  }

  /**
   * By kind of call, the median delays. The calls of a round begin within {@code spread} delays.
   */
  Map<String, Double> medians(List<String> load, int spread, boolean adapts) {
    int first = (adapts ? TIMEOUTS_TO_ADAPT : 1) * callsPerTimeout;
    int rounds = first + TIMEOUTS_MEASURED * callsPerTimeout;
    Map<String, long[]> took = new TreeMap<>();
    for (String name : load) {
      long[] nanos = new long[rounds];
      Arrays.fill(nanos, Long.MAX_VALUE);
      took.put(name, nanos);
      for (int i = 0; i < rounds; i++) {
        int round = i;
        long at = round * T / callsPerTimeout + random.nextLong(spread * Clock.DELAY_NANOS);
        world
            .process(4)
            .clock()
            .after(at, () -> calls.get(name).get().thenRun(() -> nanos[round] = world.now() - at));
      }
    }
    long end = (rounds + 2) * T / callsPerTimeout;
    world.run(() -> world.now() > end, 20_000_000);
    assertThat(world.now()).isGreaterThan(end);
    Map<String, Double> medians = new TreeMap<>();
    took.forEach((name, nanos) -> {
      Arrays.sort(nanos, first, rounds);
      medians.put(name, (double) nanos[(first + rounds) / 2] / Clock.DELAY_NANOS);
    });
    return medians;
  }

  /** By kind of call, its median in this run divided by that of the same load without a liar. */
  Map<String, Double> slowdowns(List<String> load, int spread) {
    Map<String, Double> ratios = medians(load, spread, true);
    int b = world.process(1).memories() - 3;
    Map<String, Double> usual =
        new StarvedRun(1, b, ByzantineLogRules.KEPT, 0, null)
            .medians(load.stream().map(this::inEpochOne).toList(), spread, false);
    ratios.replaceAll((name, delays) -> delays / usual.get(inEpochOne(name)));
    return ratios;
  }

  /**
   * The same call at the replica with the same role. Without faults a leader is faster than others.
   */
  private String inEpochOne(String call) {
    String[] parts = call.split("(?<=replica )", -1);
    int leader = correct.get(0).core.status.leader();
    return parts.length == 1
        ? call
        : parts[0] + (1 + Math.floorMod(Integer.parseInt(parts[1]) - leader, 3));
  }
}
