package org.remora.checking.program;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.remora.checking.crash.Journal;
import org.remora.checking.plan.LogPlan;
import org.remora.crash.ScriptedOmega;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.sim.Fault;
import org.remora.sim.SimDisks;
import org.remora.sim.SimWorld;
import org.remora.sim.SlowArchive;
import org.remora.testing.Flights;
import org.remora.testing.Order;
import org.remora.testing.Plan;

/**
 * The lying disks in one run of the log. Provides the files of another group, and decides whether
 * the faults have exceeded what the log can notice. That happens in two cases:
 *
 * <ul>
 *   <li>A memory has lost writes, and another run of a process than the <em>witness</em>, which
 *       made the last of them, writes there before the witness could notice. The witness gets
 *       {@link #NOTICE_NANOS} for that, if it keeps running and nothing delays its operations.
 *   <li>Most memories belong to the other group's log. To a replica, that log then is the group's.
 * </ul>
 */
public final class DiskFaults {
  /** The longest pause between two checks of a replica, and a few round trips. */
  public static final long NOTICE_NANOS = 100 * Clock.DELAY_NANOS;

  private static final long OTHER_INCARNATIONS = 1_000;
  private static final int OTHER_COMMANDS = 12;

  private final Plan plan;
  private final LogPlan log;
  private final SimWorld world;
  private final int[] listed;
  private final int[] firstMembers;

  /** The rollbacks whose witness has ended too early. */
  private final Set<SimDisks.Rollback> unwitnessed = new HashSet<>();

  /** The identity of the other group's log; 0 until its files are needed. */
  private long otherLog;

  private boolean outvoted;
  private boolean misled;

  /** Observes a world, and gives it the files of another group. */
  public DiskFaults(Plan plan, LogPlan log, SimWorld world) {
    this.plan = plan;
    this.log = log;
    this.world = world;
    listed = IntStream.rangeClosed(1, log.listed()).toArray();
    firstMembers = log.begin().memories().stream().toArray();
    world.disks().otherGroup(this::otherGroup);
  }

  /** A group with the same settings that has decided commands. Their words are negative. */
  private SimWorld otherGroup() {
    SimWorld other =
        SimWorld.of(plan.processes(), plan.memories())
            .tearing(plan.tearing())
            .firstIncarnation(OTHER_INCARNATIONS)
            .build();
    other.defineEverywhere(ReplicatedLog.region(log.settings(), plan.processes()));
    Handshakes handshakes = new Handshakes(other);
    Journal journal = new Journal();
    List<Replica> replicas = new ArrayList<>();
    for (int p = 1; p <= plan.processes(); p++) {
      ProcessContext process = other.process(p);
      SlowArchive disk = other.disks().open(process);
      replicas.add(
          handshakes
              .starter(process, journal.new Recorder(p), log.settings(), log.begin(), disk)
              .omega(
                  ScriptedOmega.start(
                      process, log.begin().replicas().stream().min().orElse(1), List.of()))
              .listener(new ReplicaListener() {})
              .start());
    }
    replicas.forEach(replica -> replica.acceptLoss(0));
    for (long word = -1; word >= -OTHER_COMMANDS; word--) {
      CompletableFuture<Value> answer = replicas.get(0).append(Value.ofWord(word));
      SimWorld.End end =
          other.run(
              () -> {
                handshakes.greet();
                return answer.isDone();
              },
              100_000);
      if (end != SimWorld.End.DONE) {
        throw new IllegalStateException("the other group decides nothing");
      }
    }
    otherLog = other.disks().logOf(1);
    return other;
  }

  /** Whether a disk has the files of the other group. */
  public boolean isForeign(SlowArchive disk) {
    return otherLog != 0 && disk.log().equals(LogIdentity.text(otherLog));
  }

  /** To be called after each event; {@code hasStopped} tests the newest replica of a process. */
  public void look(IntPredicate hasStopped) {
    if (otherLog != 0 && !outvoted) {
      outvoted = isMostlyForeign(listed) || isMostlyForeign(firstMembers);
    }
    for (SimDisks.Rollback rollback : world.disks().rollbacks()) {
      int witness = rollback.witness().self();
      if (world.now() < rollback.nanos() + NOTICE_NANOS
          && (rollback.witness().crashed()
              || world.process(witness) != rollback.witness()
              || hasStopped.test(witness))) {
        unwitnessed.add(rollback);
      }
      misled |=
          rollback.usedAt() != Long.MAX_VALUE
              && (rollback.usedAt() < rollback.nanos() + NOTICE_NANOS
                  || unwitnessed.contains(rollback)
                  || isDelayed(rollback));
    }
  }

  private boolean isMostlyForeign(int[] memories) {
    int foreign = 0;
    for (int memory : memories) {
      foreign += world.disks().logOf(memory) == otherLog ? 1 : 0;
    }
    return 2 * foreign > memories.length;
  }

  /** Whether the plan may delay the witness's operations beyond its time. */
  private boolean isDelayed(SimDisks.Rollback rollback) {
    return !(plan.order() instanceof Order.InTime)
        || plan.flights().compareTo(Flights.UNEVEN) > 0
        || plan.faults().stream()
            .anyMatch(fault ->
                fault instanceof Fault.BrokenWays
                    || (fault instanceof Fault.SlowMemory slow
                        && slow.memory() == rollback.memory()
                        && slow.since() < rollback.nanos() + NOTICE_NANOS
                        && slow.until() > rollback.nanos()));
  }

  /** Whether the faults so far exceed what the log can notice. */
  public boolean areUnnoticeable() {
    return misled || outvoted;
  }
}
