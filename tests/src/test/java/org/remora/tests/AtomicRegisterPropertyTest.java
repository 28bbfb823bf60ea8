package org.remora.tests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import org.junit.jupiter.api.Test;
import org.remora.memory.Clock;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.registers.AtomicRegister;
import org.remora.memory.registers.ForgetfulAtomicRegister;
import org.remora.sim.SimWorld;
import org.remora.testing.Counterexample;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Program;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The replicated register is atomic (linearizable) under random schedules, while a minority of the
 * memories and any of the processes crash. Memories may also be slow or restart empty. Processes
 * may restart without their state.
 */
final class AtomicRegisterPropertyTest {
  private static final long EVENTS_MAX = 100_000;
  private static final int SEEDS_MAX = 20_000;

  private static final Requirement ATOMICITY =
      Requirement.of(
          "atomicity",
          run -> {
            RegisterHistory history = ((Accesses) run.program()).history;
            return history.isAtomic() ? null : history.toString();
          });

  private static final Trial TRIAL =
      Trial.of(() -> new Accesses(AtomicRegister::new))
          .worlds(
              Worlds.of(2, 1)
                  .processes(2, 4)
                  .memories(1, 5)
                  .crashes(n -> n)
                  .restarts(n -> n, 3)
                  .memoryCrashes(Worlds.minority())
                  .memoriesComeBack()
                  .troubledWays()
                  .tornRegisters()
                  .unstable(50 * Clock.DELAY_NANOS)
                  .adversarial(600)
                  .flights(Flights.HEAVY_TAILED, Flights.WIDE))
          .require(
              ATOMICITY,
              Requirement.holds("quiescence", run -> run.end() == SimWorld.End.QUIESCENT),
              Requirement.holds("termination", Run::isSettled))
          .eventsMax(EVENTS_MAX);

  @Search
  @Property(tries = 3_000, shrinking = ShrinkingMode.OFF)
  void historiesAreAtomic(@ForAll long seed) {
    Trials.of(seed, 1).check(TRIAL);
  }

  /** The same, for long: 100,000 schedules. */
  @Test
  @Search
  @Slow
  void historiesAreAtomicForLong() {
    Trials.of(Seeds.SEED, Long.getLong("remora.campaign.schedules", 100_000)).check(TRIAL);
  }

  /** Without the write-back a new value is read and then an old one: that must be noticed. */
  @Test
  void aReaderThatDoesNotWriteBackIsCaught() {
    // With fewer than three memories, every read sees all of them.
    Trial trial = TRIAL.worlds(TRIAL.worlds().memories(3, 3).restarts(Worlds.none()));
    assertThat(trial.with(() -> new Accesses(ForgetfulAtomicRegister::new)).find(1, SEEDS_MAX))
        .map(Counterexample::requirement)
        .contains(ATOMICITY.name());
  }

  @Search
  @Test
  void aRestartedProcessThatOverwritesItsSlotUnreadIsCaught() {
    Trial trial = TRIAL.worlds(TRIAL.worlds().memories(1, 3));
    Counterexample found = withoutRecall(trial).find(1, SEEDS_MAX).orElseThrow();
    assertThat(found.requirement()).isEqualTo(ATOMICITY.name());
    assertThat(trial.counterexample(found.plan())).isEmpty();
  }

  /** This plan breaks atomicity unless equal stamps are ordered by their values. */
  @Test
  void twoRunsMayUseTheSameStamp() {
    Plan plan =
        TRIAL.parse(
            "n=2 m=4 seed=999412358 flights=heavy-tailed order=in-time byzantine=-"
                + " faults=restart:p1@7190+0,restart:p1@8404+1115,restart:p1@28820+0");
    assertThat(withoutRecall(TRIAL).counterexample(plan)).isEmpty();
  }

  private static Trial withoutRecall(Trial trial) {
    return trial.with(
        () -> new Accesses((process, region) -> new AtomicRegister(asFirstRun(process), region)));
  }

  private static ProcessContext asFirstRun(ProcessContext process) {
    return new ForwardingProcess(process) {
      @Override
      public EarlierRuns earlierRuns() {
        return EarlierRuns.NONE;
      }
    };
  }

  /** Each process reads and writes the register a few times. */
  private static final class Accesses implements Program {
    final RegisterHistory history = new RegisterHistory();
    private final BiFunction<ProcessContext, Region, AtomicRegister> algorithm;
    private final List<AtomicRegister> registers = new ArrayList<>();
    private int operationsMax;
    private long lastValue;

    Accesses(BiFunction<ProcessContext, Region, AtomicRegister> algorithm) {
      this.algorithm = algorithm;
    }

    @Override
    public List<Region> regions(int processes, int memories) {
      return List.of(AtomicRegister.region(0, "register", processes, Long.BYTES));
    }

    /** Connects all processes now. Later, one could mistake an emptied memory for the original. */
    @Override
    public void define(Plan plan, Machine machine) {
      Region region = regions(plan.processes(), plan.memories()).get(0);
      machine.defineEverywhere(region);
      operationsMax = plan.tearing() == SimWorld.Tearing.NONE ? 5 : 12;
      for (int p = 1; p <= plan.processes(); p++) {
        registers.add(algorithm.apply(machine.process(p), region));
      }
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      AtomicRegister register =
          process.earlierRuns() == EarlierRuns.NONE
              ? registers.get(process.self() - 1)
              : algorithm.apply(process, regions(process.processes(), process.memories()).get(0));
      next(process, register, 1 + process.coin().below(operationsMax), () -> decide.accept(input));
    }

    /** The run continues until no event is left. */
    @Override
    public boolean isOver(Run run) {
      return false;
    }

    private void next(ProcessContext process, AtomicRegister register, long left, Runnable done) {
      if (left == 0) {
        done.run();
        return;
      }

      if (process.coin().below(3) == 0) {
        long value = ++lastValue;
        RegisterHistory.Operation write = history.write(value);
        register.write(
            Value.ofWord(value),
            () -> {
              write.ended();
              next(process, register, left - 1, done);
            });
      } else {
        RegisterHistory.Operation read = history.read();
        register.read(value -> {
          read.ended(value.word());
          next(process, register, left - 1, done);
        });
      }
    }
  }
}
