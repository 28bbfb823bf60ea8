package org.remora.checking.machine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.checking.adversary.Liar;
import org.remora.checking.program.AgreementProgram;
import org.remora.crash.Omega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.SlowArchive;
import org.remora.testing.Input;
import org.remora.testing.Participant;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Run;

/**
 * One simulated run of a state machine on one of the logs. Each replica sends its commands one
 * after the other, and decides when all are answered.
 */
final class MachineProgram implements Program {
  static final String LOG = "log";
  static final String COMMANDS = "commands";

  private static final long DELAY = Clock.DELAY_NANOS;
  private static final int QUESTIONS = 3;
  private static final int DAMAGED_COMMANDS = 24;

  /** The ring is small and no entries are kept beside it, so a late replica needs a snapshot. */
  private static final LogSettings CRASH_LOG =
      LogSettings.of(1)
          .withKeptBy(LogSettings.KeptBy.LEADER)
          .withRing(4, 2)
          .withTransfer(0, 4096)
          .withTiming(
              new LogSettings.Timing(
                  4 * DELAY,
                  40 * DELAY,
                  3 * DELAY,
                  4 * DELAY,
                  60 * DELAY,
                  50 * DELAY,
                  50 * DELAY,
                  50 * DELAY));

  private final Supplier<? extends StateMachine> machines;
  private final Function<RandomGenerator, Value> commands;
  private final @Nullable Function<RandomGenerator, Value> questions;
  private final Map<Integer, SlowArchive> disks = new TreeMap<>();
  private final Map<Integer, ByzantineReplica> byzantineReplicas = new TreeMap<>();
  private History history = new History(List.of());
  private int commandsEach;

  /** Null in a run of the crash log. */
  private @Nullable ByzantineLog byzantine;

  MachineProgram(
      Supplier<? extends StateMachine> machines,
      Function<RandomGenerator, Value> commands,
      @Nullable Function<RandomGenerator, Value> questions) {
    this.machines = machines;
    this.commands = commands;
    this.questions = questions;
  }

  @Override
  public void define(Plan plan, Machine machine) {
    commandsEach = plan.number(COMMANDS);
    if (plan.number(LOG) == 1 || !plan.byzantine().isEmpty()) {
      byzantine =
          ByzantineLog.of(0, plan.processes())
              .withRing(4)
              .withCheckpoints(2, 4)
              .withPatienceNanos(200 * DELAY);
    }
    List<Value> asked = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(plan.seed());
    for (int i = 0; questions != null && i < QUESTIONS; i++) {
      asked.add(questions.apply(random));
    }
    history = new History(asked);
    regions(plan.processes(), plan.memories()).forEach(machine::defineEverywhere);
  }

  @Override
  public List<Region> regions(int processes, int memories) {
    return List.of(
        byzantine == null ? ReplicatedLog.region(CRASH_LOG, processes) : byzantine.region());
  }

  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    start(new Participant(process, Input.of(input), List.of(), decide, () -> {}));
  }

  @Override
  public void start(Participant participant) {
    ProcessContext process = participant.process();
    StateMachine machine = history.observe(machines.get(), process.self());
    Function<Value, CompletableFuture<Value>> log;
    if (byzantine == null) {
      log = joinCrashLog(participant, machine);
    } else {
      ByzantineReplica replica = byzantine.join(process, machine);
      byzantineReplicas.put(process.self(), replica);
      log = replica::append;
    }
    RandomGenerator random = random(process);
    send(
        process,
        () -> log.apply(commands.apply(random)),
        commandsEach,
        () -> participant.decide().accept(Value.of("that all its commands are answered")));
  }

  private Function<Value, CompletableFuture<Value>> joinCrashLog(
      Participant participant, StateMachine machine) {
    ProcessContext process = participant.process();
    IntUnaryOperator below = bound -> (int) process.coin().below(bound);
    SlowArchive earlier = disks.get(process.self());
    SlowArchive disk = earlier == null ? new SlowArchive(below) : earlier.afterCrash(below);
    disks.put(process.self(), disk);
    Omega omega = AgreementProgram.omega(process, participant.leaders());
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void ended(String why) {
            history.fail("replica " + process.self() + " has stopped: " + why);
          }
        };
    var everybody = ReplicatedLog.everybody(process.processes(), process.memories());
    return ReplicatedLog.join(process, omega, machine, CRASH_LOG, everybody, listener, disk)
        ::append;
  }

  private static RandomGenerator random(ProcessContext process) {
    return new SplittableRandom(process.coin().below(Long.MAX_VALUE));
  }

  /** Sends commands one after the other. A failure is an answer too: the history judges it. */
  private static void send(
      ProcessContext process, Supplier<CompletableFuture<Value>> next, int left, Runnable done) {
    if (left == 0) {
      done.run();
      return;
    }
    long pause = 1 + process.coin().below(30 * DELAY);
    var _ =
        next.get()
            .whenComplete((result, failed) ->
                process.clock().after(pause, () -> send(process, next, left - 1, done)));
  }

  /** Runs a liar of the Byzantine log. */
  void lie(Liar liar, ProcessContext process) {
    var _ =
        liar.start(Objects.requireNonNull(byzantine), process, () -> History.count(machines.get()));
  }

  /** Runs a liar that follows the protocol, but signs commands with changed bytes. */
  void damageCommands(ProcessContext process) {
    ByzantineReplica replica =
        Objects.requireNonNull(byzantine).join(process, History.count(machines.get()));
    RandomGenerator random = random(process);
    for (int i = 0; i < DAMAGED_COMMANDS; i++) {
      byte[] bytes = commands.apply(random).toBytes();
      if (bytes.length == 0 || random.nextInt(3) == 0) {
        bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length + 2));
      } else {
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
      }
      var _ = replica.append(Value.of(bytes));
    }
  }

  @Override
  public boolean isOver(Run run) {
    return history.failure() != null || run.isSettled();
  }

  History history() {
    return history;
  }

  boolean isByzantine() {
    return byzantine != null;
  }

  /** What went wrong in the run or in the experiments after it, and why; null if nothing did. */
  @Nullable String violation(Diagnosis diagnosis) {
    byzantineReplicas.forEach((number, replica) ->
        replica
            .failure()
            .ifPresent(why -> history.fail("replica " + number + " has stopped: " + why)));
    String seen = history.failure();
    String cause = diagnosis.of(history);
    if (seen == null) {
      return cause;
    }
    String where = "on the " + (isByzantine() ? "Byzantine" : "crash") + " log, " + seen;
    return cause == null ? where : cause + "\n  " + where;
  }
}
