package org.remora.checking.machine;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.remora.checking.adversary.Liar;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.testing.Behaviour;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * Makes the trial of a state machine. Each run replicates it on the crash log or on the Byzantine
 * log, with a snapshot every few entries, and with crashes, restarts, partitions or a liar.
 *
 * <pre>{@code
 * trials.check(MachineTrial.of(Counter::new, random -> Value.of("+" + random.nextInt(9))));
 * }</pre>
 *
 * <p>Replicas must have equal results, answers and snapshots after each command. The run's commands
 * are then applied again to new machines, with and without a restore at each position. These
 * experiments find what the run has missed, and the report names the cause that they show.
 *
 * <p>The machine must meet the rules of the Byzantine log, which include those of the crash log:
 * equal states have equal snapshots, and no bytes make {@code apply} exhaust the heap or the stack.
 *
 * <p>A plan has two settings: {@code log=0} for the crash log, unless it has a liar, or {@code
 * log=1} for the Byzantine log; and {@code commands}, the number of commands of each replica.
 */
public final class MachineTrial {
  private static final long EVENTS_MAX = 60_000;

  /** The report names the cause without a minimal plan, so shrinking is kept short. */
  private static final int SHRINK_RUNS_MAX = 20;

  private MachineTrial() {}

  /**
   * The trial of a state machine without queries.
   *
   * @param machines creates a state machine in its initial state
   * @param commands makes a command from random numbers, and from nothing else. A small range of
   *     keys finds more, because commands then meet. A command may have up to 16,000 bytes
   */
  public static Trial of(
      Supplier<? extends StateMachine> machines, Function<RandomGenerator, Value> commands) {
    return trial(machines, commands, null);
  }

  /**
   * As {@link #of(Supplier, Function)}, with queries. A few are asked after every command. Their
   * answers must be equal at all replicas, and they must not change the state.
   */
  public static Trial of(
      Supplier<? extends StateMachine> machines,
      Function<RandomGenerator, Value> commands,
      Function<RandomGenerator, Value> questions) {
    return trial(machines, commands, Objects.requireNonNull(questions));
  }

  private static Trial trial(
      Supplier<? extends StateMachine> machines,
      Function<RandomGenerator, Value> commands,
      @Nullable Function<RandomGenerator, Value> questions) {
    Objects.requireNonNull(commands);
    Diagnosis diagnosis = new Diagnosis(Objects.requireNonNull(machines));
    List<Behaviour> liars = new ArrayList<>();
    liars.add(
        Behaviour.of(
            "damages-commands",
            assault -> ((MachineProgram) assault.program()).damageCommands(assault.process())));
    for (Liar liar : Liar.values()) {
      liars.add(
          Behaviour.of(
              "log-" + Names.of(liar),
              assault -> ((MachineProgram) assault.program()).lie(liar, assault.process())));
    }
    return Trial.of(() -> new MachineProgram(machines, commands, questions))
        .worlds(
            Worlds.of(3, 3)
                .faulty(Worlds.minority())
                .byzantine(Worlds.minority(), liars)
                .crashes(Worlds.minority())
                .restarts(Worlds.minority(), 3)
                .memoryCrashes(Worlds.minority())
                .troubledLinksAtAnyTime()
                .changingLeaders()
                .unstable(300 * Clock.DELAY_NANOS)
                .setting(MachineProgram.LOG, 0, 1)
                .setting(MachineProgram.COMMANDS, 4, 12))
        .require(
            Requirement.of(
                "replication", run -> ((MachineProgram) run.program()).violation(diagnosis)))
        .eventsMax(EVENTS_MAX)
        .shrinkRunsMax(SHRINK_RUNS_MAX);
  }
}
