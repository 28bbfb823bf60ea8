package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.checking.crash.Journal;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** A replicated log in a simulated world, for executions that a test controls step by step. */
public final class LogWorld {
  public static final long DELAY = Clock.DELAY_NANOS;

  public final SimWorld world;
  public final Journal journal = new Journal();
  public final List<Journal.Recorder> machines = new ArrayList<>();
  public final List<Replica> replicas = new ArrayList<>();
  public int restored;
  private final LogSettings settings;
  private final Omegas omegas;
  private final @Nullable Configuration members;
  private final @Nullable LogMutation mutation;

  /** Creates the Ω of a process. */
  public interface Omegas {
    Omega at(SimWorld world, int process);
  }

  /** Ω names process 1 until, at process p, it names p from {@code takesOver[p - 1]} on. */
  public static Omegas scripted(double... takesOver) {
    return (world, process) -> {
      double delays = takesOver[process - 1];
      return ScriptedOmega.start(
          world.process(process),
          1,
          delays <= 0
              ? List.of()
              : List.of(new ScriptedOmega.Change((long) (delays * DELAY), process)));
    };
  }

  public LogWorld(
      SimWorld.Settings world,
      LogSettings settings,
      Omegas omegas,
      @Nullable LogMutation mutation) {
    this(world, settings, omegas, null, mutation);
  }

  /** With some as the members at the beginning; null: everybody. */
  LogWorld(
      SimWorld.Settings world,
      LogSettings settings,
      Omegas omegas,
      @Nullable Configuration members,
      @Nullable LogMutation mutation) {
    this.world = world.build();
    this.settings = settings;
    this.omegas = omegas;
    this.members = members;
    this.mutation = mutation;
    int processes = this.world.processes();
    this.world.defineEverywhere(ReplicatedLog.region(settings, processes));
    for (int p = 1; p <= processes; p++) {
      machines.add(journal.new Recorder(p));
      replicas.add(join(p));
    }
    this.world.onRestart(process -> {
      int p = process.self();
      machines.set(p - 1, journal.new Recorder(p));
      replicas.set(p - 1, join(p));
    });
  }

  private Replica join(int process) {
    Omega omega = omegas.at(world, process);
    Journal.Recorder machine = machines.get(process - 1);
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void restored(long index) {
            restored++;
          }
        };
    Configuration begin =
        members == null ? ReplicatedLog.everybody(world.processes(), world.memories()) : members;
    return mutation == null
        ? ReplicatedLog.join(world.process(process), omega, machine, settings, begin, listener)
        : mutation.join(
            world.process(process), omega, machine, settings, begin, listener, Archive.NONE);
  }

  /** Settings whose waits are long, so that nothing happens but what the test does. */
  public static LogSettings quiet(int ring, int window) {
    return LogSettings.of(1)
        .withKeptBy(LogSettings.KeptBy.LEADER)
        .withRing(ring, window)
        .withEntryBytes(64)
        .withTiming(
            new LogSettings.Timing(
                4 * DELAY,
                20 * DELAY,
                3 * DELAY,
                4 * DELAY,
                60 * DELAY,
                100_000 * DELAY,
                100_000 * DELAY,
                5 * DELAY));
  }

  public CompletableFuture<Value> append(int process, long number) {
    Value command = Value.ofWord(number);
    journal.append(command);
    return replicas.get(process - 1).append(command);
  }

  /** Appends, and runs until that is answered. */
  public Value appendNow(int process, long number) {
    return await(append(process, number));
  }

  /** Runs the world, and checks the invariants after each event unless a rule is broken. */
  SimWorld.End run(BooleanSupplier done, long eventsMax) {
    return world.run(
        () -> {
          if (mutation == null) {
            checkInvariants();
          }
          return done.getAsBoolean();
        },
        eventsMax);
  }

  /** Throws an {@link AssertionError} if a replica violates an invariant. */
  void checkInvariants() {
    for (Replica replica : replicas) {
      Optional<String> violated = replica.violatedInvariant();
      if (violated.isPresent()) {
        throw new AssertionError(
            "replica " + replica.process() + " violates an invariant: " + violated.get());
      }
    }
  }

  public <T> T await(CompletableFuture<T> future) {
    SimWorld.End end = run(future::isDone, 2_000_000);
    if (end != SimWorld.End.DONE) {
      throw new AssertionError("no answer: " + end);
    }
    return future.join();
  }

  public void runTo(double delays) {
    long until = (long) (delays * DELAY);
    world.process(1).clock().after(until - world.now(), () -> {}); // an event at that time
    run(() -> world.now() >= until, 10_000_000);
  }

  public void runUntilAllApplied(int commands) {
    SimWorld.End end =
        run(
            () ->
                world.alive().stream().allMatch(p -> machines.get(p - 1).size() >= commands)
                    || !journal.violations().isEmpty(),
            10_000_000);
    if (end != SimWorld.End.DONE) {
      throw new AssertionError(
          "applied " + machines.stream().map(Journal.Recorder::size).toList() + " of " + commands);
    }
  }
}
