package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.sim.Traffic;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** How long faults stop the log, on the machines and with the f that {@code init} chooses. */
class RecoveryTest {
  /** In delays: about the default of 200 ms on a network with a delay of 0.1 ms. */
  private static final int TIMEOUT = 2048;

  /** What a liar sends. Its replica runs unchanged, so it also complains about the others. */
  private enum Habit {
    NOTHING,
    ONLY_WISHES,
    /** Each of its epochs begins, and then gets no entry. */
    BEGINS_ONLY,
    /** Its signatures arrive in time, and are invalid. */
    FORGES_SIGNATURES,
    /** As leader it begins, and leaves out one signer, whom it then accuses. */
    FRAMES_A_SIGNER
  }

  private final Habit[] habits = new Habit[ByzantineLog.PROCESSES_MAX + 1];
  private ClientScene scene;
  private ByzantineClient client;

  private void start(int replicas, int machines) {
    int b = (machines - 1) / 3;
    ByzantineLog log =
        ByzantineLog.of(0, replicas)
            .withFaults(b)
            .withLyingMemories(b)
            .withRing(16)
            .withClients(1)
            .withPatienceNanos(TIMEOUT * Clock.DELAY_NANOS);
    scene =
        new ClientScene(
            log,
            SimWorld.of(replicas + 1, machines),
            ByzantineLogRules.KEPT,
            (replica, answer) -> habits[replica] == null ? answer : Value.EMPTY,
            process -> new MessageInterceptor(process, this::sent),
            null);
    client = scene.client(1, 1);
    assertThat(longestCommand(20)).isLessThan(0.25);
  }

  private @Nullable Message sent(int from, int to, Message message, Runnable send) {
    if (habits[from] == null || to == from) {
      return message;
    }
    Core liar = scene.replicas.get(from - 1).core;
    boolean signsEntry =
        message.kind() == Kind.SIGNED && message.index() != liar.epoch().beginning();
    boolean helps = signsEntry || message.kind() == Kind.PROPOSE;
    if (message.kind() == Kind.DECIDED || message.kind() == Kind.CERTIFIED) {
      return null;
    }
    return switch (habits[from]) {
      case NOTHING -> null;
      case ONLY_WISHES -> message.kind() == Kind.WISH ? message : null;
      case BEGINS_ONLY -> helps ? null : message;
      case FORGES_SIGNATURES ->
          helps
              ? new Message(
                  message.kind(),
                  message.epoch(),
                  message.index(),
                  message.hash(),
                  message.body(),
                  Value.of("forged"))
              : message;
      case FRAMES_A_SIGNER ->
          helps && (!liar.status.leads() || to == victim(liar)) ? null : message;
    };
  }

  private int victim(Core liar) {
    return liar.context.sets().actives(liar.status.epoch()).stream()
        .filter(active -> habits[active] == null)
        .findFirst()
        .orElse(0);
  }

  /** In timeouts. */
  private double longestCommand(int commands) {
    double longest = 0;
    for (int i = 0; i < commands; i++) {
      double began = scene.world.delays();
      CompletableFuture<Value> answer = client.append(Value.EMPTY);
      scene.world.run(answer::isDone, 2_000_000);
      assertThat(answer).isCompleted();
      longest = Math.max(longest, (scene.world.delays() - began) / TIMEOUT);
    }
    return longest;
  }

  @ParameterizedTest(name = "{0} replicas on {1} machines")
  @CsvSource({"3, 4", "4, 4", "5, 7", "7, 7"})
  void aMachineThatDoesNotLeadCostsAQuarterOfATimeout(int replicas, int machines) {
    for (int machine = 2; machine <= machines; machine++) {
      start(replicas, machines);
      crash(machine);
      assertThat(longestCommand(100)).as("the crash of %d", machine).isLessThan(0.25);
      start(replicas, machines);
      pause(machine, TIMEOUT / 2);
      assertThat(longestCommand(300)).as("the pause of %d", machine).isLessThan(0.25);
    }
  }

  /** The first one was passive, and would be the next choice. */
  @Test
  void soDoesASecondOne() {
    for (int passive = 4; passive <= 7; passive++) {
      start(7, 7);
      crash(passive);
      assertThat(longestCommand(100)).isLessThan(0.25);
      crash(2);
      assertThat(longestCommand(100)).as("beside %d", passive).isLessThan(0.25);
    }
  }

  private void crash(int machine) {
    if (machine <= scene.replicas.size()) {
      scene.world.crashProcess(machine);
    }
    scene.world.crashMemory(machine);
  }

  private void pause(int machine, int delays) {
    long until = scene.world.now() + delays * Clock.DELAY_NANOS;
    boolean hasReplica = machine <= scene.replicas.size();
    scene.world.intercept(
        new Traffic() {
          private void pass(boolean waits, Runnable depart) {
            scene.world.after(waits ? Math.max(0, until - scene.world.now()) : 0, depart);
          }

          @Override
          public void message(int from, int to, int channel, Value message, Runnable depart) {
            pass(hasReplica && (to == machine || from == machine), depart);
          }

          @Override
          public void read(
              int process, int memory, Region region, int first, int count, Runnable depart) {
            pass(memory == machine, depart);
          }

          @Override
          public void update(int process, int memory, Region region, Value value, Runnable depart) {
            pass(memory == machine, depart);
          }
        });
  }

  @ParameterizedTest(name = "{0} replicas on {1} machines")
  @CsvSource({"3, 4, 20", "4, 4, 20", "5, 7, 20", "7, 7, 10"})
  void liarsStopTheLogForTwoTimeoutsEach(int replicas, int machines, int runs) {
    int b = (machines - 1) / 3;
    double worst = 0;
    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      Arrays.fill(habits, null);
      start(replicas, machines);
      // The worst liars are always among the next actives, so each is chosen only when it can hurt.
      List<Habit> left = new ArrayList<>();
      IntStream.range(0, b)
          .forEach(i -> left.add(Habit.values()[random.nextInt(Habit.values().length)]));
      Core witness = scene.replicas.get(0).core;
      double began = scene.world.delays();
      CompletableFuture<Value> answer = client.append(Value.EMPTY);
      scene.world.run(
          () -> {
            corrupt(witness, left, random);
            return answer.isDone();
          },
          5_000_000);
      assertThat(answer).isCompleted();
      worst = Math.max(worst, (scene.world.delays() - began) / TIMEOUT);
      assertThat(worst).as("seed %d, %s", seed, Arrays.toString(habits)).isLessThan(2 * b + 2);
    }
    System.out.printf(
        Locale.ROOT, "%d liars of %d machines: at most %.1f timeouts%n", b, machines, worst);
  }

  /** Turns an active into a liar, if the highest epoch has none. */
  private void corrupt(Core any, List<Habit> left, Random random) {
    long epoch =
        scene.replicas.stream().mapToLong(each -> each.core.status.epoch()).max().orElseThrow();
    List<Integer> actives =
        new ArrayList<>(any.context.sets().actives(epoch).stream().boxed().toList());
    if (!left.isEmpty() && actives.stream().allMatch(active -> habits[active] == null)) {
      Collections.shuffle(actives, random);
      habits[random.nextBoolean() ? any.context.sets().leader(epoch) : actives.get(0)] =
          left.remove(0);
    }
  }

  @Search
  @ParameterizedTest(name = "{0} replicas on {1} machines")
  @CsvSource({"7, 10, 20", "10, 10, 20", "9, 13, 10", "13, 13, 10"})
  @Slow
  void soTheyDoInLargeGroups(int replicas, int machines, int runs) {
    liarsStopTheLogForTwoTimeoutsEach(replicas, machines, Integer.getInteger("remora.runs", runs));
  }
}
