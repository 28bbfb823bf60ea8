package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/** The faults of a run's machines, and the supervisor that starts their processes again. */
final class Faults {
  private static final Duration RESTART_PAUSE = Duration.ofSeconds(1);

  /** The last time at which a fault began or ended, or a process started. */
  Duration changedAt = Duration.ZERO;

  /** When the last force of a slow disk ends. It can outlast its fault by many seconds. */
  Instant slowForcesEnd = Instant.EPOCH;

  /** False from the first wrong clock on. */
  boolean areClocksRight = true;

  /** The hosts whose disk has failed, or whose files were changed by hand. */
  final Set<SimMachine> badDisks = new HashSet<>();

  /** The machines that the supervisor does not start. */
  final Set<Machine> held = new HashSet<>();

  private final CampaignRun run;
  private final List<Outage> outages = new ArrayList<>();

  /** The hosts whose process may stop, because its disk has failed since its start. */
  private final Set<SimMachine> excused = new HashSet<>();

  /** The hosts whose disk, or a thread that uses it, has been held up. */
  private final Set<SimMachine> delayed = new HashSet<>();

  private final Map<Machine, Expected> expected = new HashMap<>();

  /** By host, when its store works again. */
  private final Map<SimMachine, Instant> storeHangs = new HashMap<>();

  /** By host, the crash that one of its next writes brings. */
  private final Map<SimMachine, SimDisk.Hook> crashes = new HashMap<>();

  private record Outage(SimMachine host, Feature kind, Duration end, Runnable repair) {
    boolean keepsDown() {
      return kind.isAmong(Feature.POWER_CUT, Feature.STOP);
    }

    boolean mayStopProcess() {
      return kind == Feature.FULL_DISK || kind == Feature.FAILING_DISK;
    }
  }

  /** A stop whose message has these words, and what the operator does then. */
  private record Expected(String words, Deployment.Edit remedy) {}

  Faults(CampaignRun run) {
    this.run = run;
  }

  /** The time at which the last fault ends. */
  Duration end() {
    return outages.stream().map(Outage::end).max(Duration::compareTo).orElse(Duration.ZERO);
  }

  boolean hasDisturbedDisk(SimMachine host) {
    return badDisks.contains(host) || delayed.contains(host);
  }

  /** Lets a machine stop with these words, until {@link #expectNoStop}. */
  void expectStop(Machine machine, String words, Deployment.Edit remedy) {
    expected.put(machine, new Expected(words, remedy));
  }

  void expectNoStop(Machine machine) {
    expected.remove(machine);
  }

  /** Ends a process in one of the first three ways of {@link Feature#FAULTS}, until its release. */
  void hold(Feature kind, Machine machine) {
    held.add(machine);
    inject(kind, machine, Duration.ZERO, run.random);
  }

  void inject(Feature kind, Machine machine, Duration time, Random random) {
    run.note(kind + " at " + machine + " for " + time.toMillis() + " ms");
    SimMachine host = machine.host;
    changedAt = run.now();
    Outage outage =
        new Outage(host, kind, changedAt.plus(time), begin(kind, machine, time, random));
    outages.add(outage);
    if (kind == Feature.SLOW_SNAPSHOT || kind.isAmong(Feature.SLOW_DISK, Feature.NO_THREADS)) {
      delayed.add(host);
    }
    if (outage.mayStopProcess()) {
      excused.add(host);
      badDisks.add(host);
    }
  }

  /** Returns the repair. */
  private Runnable begin(Feature kind, Machine machine, Duration time, Random random) {
    SimMachine host = machine.host;
    SimDisk disk = host.disk();
    switch (kind) {
      case POWER_CUT -> host.powerCut();
      case KILL -> host.kill();
      case STOP -> machine.stop();
      case NEW_ADDRESS -> host.move(time);
      case HANGING_DISK -> host.hangDisk(time);
      case HANGING_STORE -> storeHangs.put(host, run.trueTime().plus(time));
      case PAUSE -> host.pause(time);
      case NO_THREADS -> host.refuseThreads(time);
      case POWER_CUT_AT_DISK, KILL_AT_DISK -> {
        crashes.put(host, crash(kind, machine, random));
        return () -> crashes.remove(host);
      }
      case ISOLATION -> {
        host.isolate(true);
        return () -> host.isolate(false);
      }
      case FIREWALL -> {
        host.unreachable(true);
        if (random.nextBoolean()) {
          host.kill(); // Otherwise the open connections go on.
        }
        return () -> host.unreachable(false);
      }
      case THIN_LINK -> {
        host.links(30_000L << random.nextInt(10), anyUpTo(300, random));
        return () -> host.links(125_000_000, Duration.ofNanos(100_000));
      }
      case SLOW_DISK -> {
        host.forceTime(anyUpTo(random.nextInt(4) == 0 ? 10_000 : 500, random));
        return () -> host.forceTime(Duration.ofNanos(500_000));
      }
      case SLOW_SNAPSHOT -> {
        machine.snapshotTime = anyUpTo(2_000, random);
        return () -> machine.snapshotTime = Duration.ofMillis(1);
      }
      case FULL_DISK -> {
        disk.capacity(disk.usedBytes() + random.nextInt(2_000));
        return () -> disk.capacity(Long.MAX_VALUE);
      }
      case FAILING_DISK -> {
        disk.fail(random.nextBoolean() ? SimDisk.Operation.FORCE : SimDisk.Operation.WRITE);
        return disk::fail;
      }
      case WRONG_CLOCK, CLOCK_SLIP -> {
        areClocksRight = false;
        host.clockError(
            kind == Feature.CLOCK_SLIP
                ? Duration.ofDays(1)
                : Duration.ofSeconds(random.nextInt(1_200) - 600));
        return () -> host.clockError(Duration.ZERO);
      }
      default -> throw new IllegalArgumentException(kind + " is no fault");
    }
    return () -> {};
  }

  private static Duration anyUpTo(long millis, Random random) {
    return Duration.ofNanos((long) (millis * 1000 * StrictMath.pow(1000, random.nextDouble())));
  }

  /** Crashes before one of the next changes of the disk, which may be part of a start or a stop. */
  private SimDisk.Hook crash(Feature kind, Machine machine, Random random) {
    SimMachine host = machine.host;
    AtomicInteger left = new AtomicInteger(random.nextInt(40));
    boolean sparesJournal = random.nextBoolean(); // Most operations are the journal's.
    return (operation, path) -> {
      if (!(sparesJournal && path.toString().endsWith("memory")) && left.getAndDecrement() == 0) {
        run.situations.add(Coverage.CRASH_WITHIN_A_WRITE);
        run.note(machine + " crashes before " + operation + " " + path);
        changedAt = run.now();
        if (kind == Feature.KILL_AT_DISK) {
          host.kill();
        } else {
          host.powerCut();
        }
      }
    };
  }

  void beforeDisk(SimMachine host, SimDisk.Operation operation, Path path) throws IOException {
    Instant hangsUntil = storeHangs.get(host);
    if (hangsUntil != null && path.toString().contains("/replica")) {
      run.group.cluster.spend(Duration.between(run.trueTime(), hangsUntil));
    }
    if (operation == SimDisk.Operation.FORCE
        && at(host).anyMatch(outage -> outage.kind == Feature.SLOW_DISK)
        && run.trueTime().isAfter(slowForcesEnd)) {
      slowForcesEnd = run.trueTime();
    }
    SimDisk.Hook crash = crashes.get(host);
    if (crash != null && operation != SimDisk.Operation.READ) {
      crash.before(operation, path);
    }
  }

  /** Ends the faults whose time is over, and starts the processes that should run. */
  void supervise() throws IOException {
    Duration now = run.now();
    for (Outage outage : List.copyOf(outages)) {
      if (outage.end.compareTo(now) <= 0) {
        outages.remove(outage);
        outage.repair.run();
        changedAt = now;
      }
    }
    for (Machine machine : run.group.machines) {
      SimMachine host = machine.host;
      Optional<String> failure = machine.failure();
      if (failure.isPresent()) {
        stopped(machine, failure.get());
        outages.add(new Outage(host, Feature.KILL, now.plus(RESTART_PAUSE), () -> {}));
      } else if (!host.isRunning()
          && !held.contains(machine)
          && at(host).noneMatch(Outage::keepsDown)) {
        run.note(
            "start " + machine + (machine.version > 1 ? " with version " + machine.version : ""));
        if (at(host).noneMatch(Outage::mayStopProcess)) {
          excused.remove(host);
        }
        changedAt = now;
        machine.start();
      }
    }
  }

  private void stopped(Machine machine, String failure) throws IOException {
    run.note(machine + " has stopped: " + failure);
    machine.host.kill();
    Expected stop = expected.get(machine);
    if (stop != null && failure.contains(stop.words)) {
      stop.remedy.run();
    } else if (excused.contains(machine.host)) {
      run.situations.add(Coverage.STOP_FOR_A_BAD_DISK);
    } else {
      run.require(
          machine.isFaulty || machine.equals(run.operator.leaving),
          Oracle.NO_STOP,
          () -> machine + ": " + failure);
    }
  }

  private Stream<Outage> at(SimMachine host) {
    return outages.stream().filter(outage -> outage.host.equals(host));
  }
}
