package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.log.LogStatus;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.sim.SimWorld;
import org.remora.sim.SimulationException;
import org.remora.tests.support.Search;

/**
 * An exception of a state machine or a listener affects only the command, request or replica that
 * it concerns.
 */
class UserCodeTest {
  private static final long DELAY = LogWorld.DELAY;
  private static final long BAD = 100;

  /** And the number of the process where the command fails. */
  private static final long BAD_AT = 200;

  private static final long ERROR_AT = 300;
  private static final long ENDLESS = 400;
  private static final long ASSERTS = 500;

  private final SimWorld world = SimWorld.of(3, 3).build();
  private @Nullable LogMutation mutation;
  private final List<Sum> machines = new ArrayList<>();
  private final Replica[] replicas = new Replica[4];
  private final List<String> ended = new ArrayList<>();

  /** Adds up the commands, and throws on certain ones. */
  private static final class Sum implements StateMachine {
    final int process;
    long sum;
    boolean snapshotThrows;
    boolean restoreThrows;
    int bytes = 8;

    Sum(int process) {
      this.process = process;
    }

    @Override
    public Value apply(long index, Value command) {
      if (command.word() == BAD || command.word() == BAD_AT + process) {
        throw new IllegalStateException("not " + command.word());
      } else if (command.word() == ERROR_AT + process) {
        throw new OutOfMemoryError();
      } else if (command.word() == ENDLESS) {
        throw new StackOverflowError();
      } else if (command.word() == ASSERTS) {
        throw new AssertionError("impossible");
      }
      sum += command.word();
      return Value.ofWord(sum);
    }

    @Override
    public Value query(Value question) {
      if (question.length() > 0) {
        throw new IllegalArgumentException("no such question");
      }
      return Value.ofWord(sum);
    }

    @Override
    public Value snapshot() {
      if (snapshotThrows) {
        throw new IllegalStateException("no snapshot today");
      }
      byte[] state = new byte[bytes];
      System.arraycopy(Value.ofWord(sum).toBytes(), 0, state, 0, 8);
      return Value.of(state);
    }

    @Override
    public void restore(Value snapshot) {
      if (restoreThrows) {
        throw new IllegalStateException("not readable");
      }
      sum = new ValueReader(snapshot).takeLong();
    }
  }

  private UserCodeTest() {
    world.defineEverywhere(ReplicatedLog.region(settings(), 3));
    for (int p = 1; p <= 3; p++) {
      machines.add(new Sum(p));
    }
  }

  private static LogSettings settings() {
    LogSettings some = LogWorld.quiet(8, 4);
    return new LogSettings(
        1, 8, 4, 2, 64, 64, 16, 64, 300, 512, 10_000, some.timing(), 0, LogSettings.KeptBy.LEADER);
  }

  private void join(int process, ReplicaListener listener) {
    ProcessContext context = world.process(process);
    Omega omega = ScriptedOmega.start(context, 1, List.of());
    Sum machine = machines.get(process - 1);
    Configuration all = ReplicatedLog.everybody(3, 3);
    replicas[process] =
        mutation == null
            ? ReplicatedLog.join(context, omega, machine, settings(), all, listener)
            : mutation.join(context, omega, machine, settings(), all, listener, Archive.NONE);
  }

  private void join(int... processes) {
    for (int process : processes) {
      join(
          process,
          new ReplicaListener() {
            @Override
            public void ended(String why) {
              ended.add(process + ": " + why);
            }
          });
    }
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 1_000_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private long append(int process, long number) {
    return await(replicas[process].append(Value.ofWord(number))).word();
  }

  private void runFor(long delays) {
    long until = world.now() + delays * DELAY;
    world.process(1).clock().after(delays * DELAY, () -> {});
    world.run(() -> world.now() >= until, 10_000_000);
  }

  private LogStatus.Health health(int process) {
    return await(replicas[process].status()).summary().health();
  }

  private void failsAs(CompletableFuture<?> future, Class<? extends Throwable> type, String why) {
    world.run(future::isDone, 1_000_000);
    assertThatThrownBy(future::join).cause().isInstanceOf(type).hasMessageContaining(why);
  }

  @Test
  void aFailedCommandHasOneAnswerEverywhereAndForGood() {
    join(1, 2);
    long session = await(replicas[1].openSession()).id();
    for (int p : List.of(1, 2, 1)) {
      failsAs(
          replicas[p].append(session, 1, 1, Value.ofWord(BAD)),
          CommandFailedException.class,
          "java.lang.IllegalStateException: not 100");
    }
    // Process 3 has it with a snapshot.
    for (int i = 1; i <= 100; i++) {
      assertThat(append(1 + i % 2, 1)).isEqualTo(i);
    }
    join(3);
    runFor(5_000);
    append(1, 1);
    runFor(5_000);
    failsAs(
        replicas[3].append(session, 1, 1, Value.ofWord(BAD)),
        CommandFailedException.class,
        "java.lang.IllegalStateException: not 100");
    failsAs(replicas[3].append(Value.ofWord(BAD)), CommandFailedException.class, "not 100");
    assertThat(append(3, 1)).isEqualTo(102);
    assertThat(ended).isEmpty();
  }

  @Test
  void aReplicaWhereACommandFailsAloneLeaves() {
    for (int alone : List.of(2, 3)) {
      UserCodeTest test = new UserCodeTest();
      test.join(1, 2, 3);
      assertThat(test.append(1, 1)).isEqualTo(1);
      assertThat(test.append(1, BAD_AT + alone)).isEqualTo(BAD_AT + alone + 1);
      test.runFor(1_000);
      assertThat(test.ended).hasSize(1);
      assertThat(test.ended.get(0))
          .startsWith(alone + ": the outcome of a command in entry 3 differs between replicas");
      assertThat(test.health(alone)).isEqualTo(LogStatus.Health.ENDED);
      test.failsAs(
          test.replicas[alone].append(Value.ofWord(1)),
          ClosedReplicaException.class,
          "replicas [1, " + (5 - alone) + "] agree, and this one does not");
      assertThat(test.append(5 - alone, 1)).isEqualTo(BAD_AT + alone + 2);
    }
  }

  @Test
  void anErrorThatACommandCausesIsAnAnswer() {
    join(1, 2, 3);
    failsAs(
        replicas[1].append(Value.ofWord(ENDLESS)),
        CommandFailedException.class,
        "StackOverflowError");
    failsAs(replicas[2].append(Value.ofWord(ASSERTS)), CommandFailedException.class, "impossible");
    for (int p = 1; p <= 3; p++) {
      assertThat(append(p, 1)).isEqualTo(p);
    }
    assertThat(ended).isEmpty();
  }

  @Test
  void aReplicaWithAnErrorOfItsJvmLeavesAtOnce() {
    join(1, 2, 3);
    CompletableFuture<Value> waits = replicas[2].append(Value.ofWord(ERROR_AT + 2));
    failsAs(waits, ClosedReplicaException.class, "apply threw java.lang.OutOfMemoryError");
    assertThat(ended).hasSize(1);
    assertThat(append(3, 1)).isEqualTo(ERROR_AT + 3);
    assertThat(append(1, 1)).isEqualTo(ERROR_AT + 4);
  }

  @Test
  void aQuestionThatFailsIsTheAskersAlone() {
    join(1, 2, 3);
    append(1, 1);
    for (int p = 1; p <= 3; p++) {
      Value bad = Value.of("?");
      failsAs(replicas[p].read(bad), IllegalArgumentException.class, "no such question");
      failsAs(replicas[p].readStale(bad), IllegalArgumentException.class, "no such question");
      assertThat(await(replicas[p].read(Value.EMPTY)).word()).isEqualTo(1);
    }
  }

  @Test
  void aListenerThatThrowsHasNoEffect() {
    join(
        1,
        new ReplicaListener() {
          @Override
          public void leaderChanged(int leader, long proposal) {
            throw new IllegalStateException("a listener");
          }
        });
    join(2, 3);
    assertThat(append(1, 1)).isEqualTo(1);
    assertThat(append(2, 1)).isEqualTo(2);
  }

  @Test
  void aReplicaThatGetsNoSnapshotStaysBehindAlone() {
    join(1, 2);
    for (int i = 1; i <= 100; i++) {
      append(1, 1);
    }
    machines.get(0).snapshotThrows = true;
    machines.get(1).bytes = 20_000;
    join(3);
    runFor(500_000);
    assertThat(append(2, 1)).isEqualTo(101);
    assertThat(append(1, 1)).isEqualTo(102);
    assertThat(machines.get(2).sum).isZero();
    assertThat(health(1)).isEqualTo(LogStatus.Health.UP);
    machines.get(0).snapshotThrows = false;
    runFor(2_000_000);
    assertThat(append(3, 1)).isEqualTo(103);
    assertThat(ended).isEmpty();
  }

  /** A replica joins late, and any of the others may be unable to make a snapshot for a while. */
  @Search
  @Test
  void aReplicaThatIsBehindEndsNoOther() {
    assertThat(LongStream.range(0, 20).allMatch(seed -> outlivesSnapshots(seed, null))).isTrue();
    assertThat(
            LongStream.range(0, 20)
                .allMatch(seed -> outlivesSnapshots(seed, LogMutation.END_WITHOUT_SNAPSHOT)))
        .isFalse();
  }

  private static boolean outlivesSnapshots(long seed, @Nullable LogMutation mutation) {
    SplittableRandom random = new SplittableRandom(seed);
    UserCodeTest test = new UserCodeTest();
    test.mutation = mutation;
    test.join(1, 2);
    int appended = 1 + random.nextInt(100);
    for (int i = 1; i <= appended; i++) {
      test.append(1 + random.nextInt(2), 1);
    }
    List<Sum> makers = test.machines.subList(0, 2);
    makers.forEach(machine -> machine.snapshotThrows = random.nextBoolean());
    test.join(3);
    try {
      test.runFor(random.nextInt(10_000));
      makers.forEach(machine -> machine.snapshotThrows = false);
      return test.append(3, 1) == appended + 1 && test.ended.isEmpty();
    } catch (SimulationException thrown) { // on the event loop of a process, which ends with it
      return false;
    }
  }

  @Test
  void randomExceptionsEndNoReplica() {
    runWithExceptions(null);
  }

  @ParameterizedTest
  @CsvSource({
    "END_WITH_APPLY, not 100",
    "END_WITH_QUERY, no such question",
    "END_WITH_LISTENER, a listener"
  })
  void anExceptionThatEscapesIsFound(LogMutation broken, String message) {
    assertThatThrownBy(() -> runWithExceptions(broken))
        .isInstanceOf(SimulationException.class)
        .hasRootCauseMessage(message);
  }

  private static void runWithExceptions(@Nullable LogMutation mutation) {
    for (long seed = 0; seed < 20; seed++) {
      UserCodeTest test = new UserCodeTest();
      test.mutation = mutation;
      test.sendRequests(new SplittableRandom(seed));
    }
  }

  /** Sends good and bad requests to random replicas, whose listeners throw at random. */
  private void sendRequests(SplittableRandom random) {
    for (int p = 1; p <= 3; p++) {
      join(
          p,
          new ReplicaListener() {
            @Override
            public void leaderChanged(int leader, long proposal) {
              if (random.nextBoolean()) {
                throw new IllegalStateException("a listener");
              }
            }
          });
    }
    long sum = 0;
    for (int i = 0; i < 20; i++) {
      int p = 1 + random.nextInt(3);
      switch (random.nextInt(4)) {
        case 0 ->
            failsAs(replicas[p].append(Value.ofWord(BAD)), CommandFailedException.class, "not 100");
        case 1 ->
            failsAs(replicas[p].read(Value.of("?")), IllegalArgumentException.class, "no such");
        default -> assertThat(append(p, 1)).isEqualTo(++sum);
      }
    }
    for (int p = 1; p <= 3; p++) {
      assertThat(await(replicas[p].read(Value.EMPTY)).word()).isEqualTo(sum);
    }
  }

  @Test
  void aReplicaThatCannotRestoreLeaves() {
    join(1, 2);
    for (int i = 1; i <= 100; i++) {
      append(1, 1);
    }
    machines.get(2).restoreThrows = true;
    join(3);
    runFor(500_000);
    assertThat(ended).hasSize(1);
    assertThat(ended.get(0))
        .startsWith("3: the state machine's restore() threw java.lang.IllegalStateException");
    assertThat(append(2, 1)).isEqualTo(101);
  }
}
