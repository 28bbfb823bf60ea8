package org.remora.tests.campaign;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/** The faults of a run's machines, and the supervisor that starts their processes again. */
final class Faults {
  private static final Duration RESTART_PAUSE = Duration.ofSeconds(1);

  /** The last time at which a fault began or ended, or a process started. */
  Duration changedAt = Duration.ZERO;

  /** The machine whose number the operator is giving to another; null for none. */
  Deployment.Machine leaving;

  final Set<Coverage.Situation> situations = EnumSet.noneOf(Coverage.Situation.class);

  private final Deployment group;
  private final Consumer<String> story;
  private final List<Outage> outages = new ArrayList<>();

  /** The hosts whose process may stop, because its disk has failed since its start. */
  private final Set<SimMachine> excused = new HashSet<>();

  private record Outage(SimMachine host, Feature kind, Duration end, Runnable repair) {
    boolean keepsDown() {
      return kind.compareTo(Feature.STOP) <= 0;
    }

    boolean mayStopProcess() {
      return kind == Feature.FULL_DISK || kind == Feature.FAILING_DISK;
    }
  }

  Faults(Deployment group, Consumer<String> story) {
    this.group = group;
    this.story = story;
  }

  /** The time at which the last fault ends. */
  Duration end() {
    return outages.stream().map(Outage::end).max(Duration::compareTo).orElse(Duration.ZERO);
  }

  void inject(Feature kind, Deployment.Machine machine, Duration time, Random random) {
    story.accept(kind + " at " + machine + " for " + time.toMillis() + " ms");
    SimMachine host = machine.host;
    changedAt = group.cluster.elapsed();
    Outage outage =
        new Outage(host, kind, changedAt.plus(time), begin(kind, machine, time, random));
    outages.add(outage);
    if (outage.mayStopProcess()) {
      excused.add(host);
    }
  }

  /** Returns the repair. */
  private Runnable begin(Feature kind, Deployment.Machine machine, Duration time, Random random) {
    SimMachine host = machine.host;
    SimDisk disk = host.disk();
    switch (kind) {
      case POWER_CUT -> host.powerCut();
      case KILL -> host.kill();
      case STOP -> machine.stop();
      case HANGING_DISK -> host.hangDisk(time);
      case PAUSE -> host.pause(time);
      case NO_THREADS -> host.refuseThreads(time);
      case POWER_CUT_AT_DISK -> {
        AtomicInteger left = new AtomicInteger(random.nextInt(40));
        host.onDisk(
            (operation, path) -> {
              if (operation != SimDisk.Operation.READ && left.getAndDecrement() == 0) {
                situations.add(Coverage.Situation.POWER_CUT_WITHIN_A_WRITE);
                story.accept(machine + " loses power before " + operation + " " + path);
                changedAt = group.cluster.elapsed();
                host.powerCut();
              }
            });
        return () -> host.onDisk((operation, path) -> {});
      }
      case ISOLATION -> {
        host.isolate(true);
        return () -> host.isolate(false);
      }
      case FIREWALL -> {
        host.unreachable(true);
        return () -> host.unreachable(false);
      }
      case THIN_LINK -> {
        host.links(100_000L << random.nextInt(8), Plan.upTo(100, random));
        return () -> host.links(125_000_000, Duration.ofNanos(100_000));
      }
      case SLOW_DISK -> {
        host.forceTime(Plan.upTo(500, random));
        return () -> host.forceTime(Duration.ofNanos(500_000));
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

  /** Ends the faults whose time is over, and starts the processes that should run. */
  void supervise(Consumer<Oracle.Violation> report) {
    Duration now = group.cluster.elapsed();
    for (Outage outage : List.copyOf(outages)) {
      if (outage.end.compareTo(now) <= 0) {
        outages.remove(outage);
        outage.repair.run();
        changedAt = now;
      }
    }
    for (Deployment.Machine machine : group.machines) {
      SimMachine host = machine.host;
      Optional<String> failure = machine.failure();
      if (failure.isPresent()) {
        story.accept(machine + " has stopped: " + failure.get());
        if (excused.contains(host)) {
          situations.add(Coverage.Situation.STOP_FOR_A_BAD_DISK);
        } else if (!machine.equals(leaving) && !mayMissChange(machine, failure.get())) {
          report.accept(new Oracle.Violation(Oracle.NO_STOP, machine + ": " + failure.get()));
        }
        host.kill();
        outages.add(new Outage(host, Feature.KILL, now.plus(RESTART_PAUSE), () -> {}));
      } else if (!host.isRunning() && at(host).noneMatch(Outage::keepsDown)) {
        story.accept("start " + machine + (machine.version > 1 ? " with version 2" : ""));
        if (at(host).noneMatch(Outage::mayStopProcess)) {
          excused.remove(host);
        }
        changedAt = now;
        machine.start();
      }
    }
  }

  /** Only the other replicas can tell a Byzantine one of a successor. */
  private boolean mayMissChange(Deployment.Machine machine, String failure) {
    return failure.contains("has missed a change of machines")
        && outages.stream().anyMatch(outage -> !outage.host.equals(machine.host));
  }

  private Stream<Outage> at(SimMachine host) {
    return outages.stream().filter(outage -> outage.host.equals(host));
  }
}
