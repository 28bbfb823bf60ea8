package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.remora.crash.log.StateMachine;
import org.remora.group.Member;
import org.remora.group.StateLimit;
import org.remora.memory.Value;
import org.remora.sim.disk.SimDisk;

/** The state machine of a ready service. Its commands go straight to a member's log. */
class WorkloadApplication extends RecordedApplication {
  private final Workload workload;

  /** Makes the commands large, and all their keys the same. */
  private boolean fillsDisk;

  WorkloadApplication(CampaignRun run, Workload workload) {
    super(run);
    this.workload = workload;
  }

  @Override
  StateMachine machine() {
    return workload.machine();
  }

  @Override
  boolean hasClock() {
    return false;
  }

  @Override
  Requests at(Caller caller, Member member) {
    return new Requests() {
      @Override
      public CompletableFuture<?> command() {
        Value command =
            fillsDisk
                ? StoreWorkload.put("large", 15_000, random)
                : workload.command(member.number(), caller.machine.host.wallClock(), random);
        return track(caller, command, () -> member.log().append(command));
      }

      @Override
      public CompletableFuture<?> read() {
        return readPosition(caller, member);
      }
    };
  }

  /** A small state must not fill a disk, and a member must restart where it could run. */
  @Override
  void take(Feature kind, Random own) throws IOException {
    run.losses.allowAll();
    Machine machine = Plan.any(run.group.replicas(), own);
    SimDisk disk = machine.host.disk();
    int megabytes = 10 + own.nextInt(10);
    run.note(machine + " has " + megabytes + " MiB of free room");
    disk.capacity(disk.usedBytes() + ((long) megabytes << 20));
    // A replica measures its room every second. A disk that fills sooner is FULL_DISK's case.
    run.pause(Duration.ofSeconds(1));
    fillsDisk = true;
    Caller caller = run.callerAmong(List.of(machine));
    for (int left = 90 * megabytes; left > 0; left--) {
      run.serve(caller, "on a small disk");
    }
    fillsDisk = false;
    run.faults.inject(Feature.KILL, machine, Duration.ZERO, own);
    run.serve(caller, "after a restart on a small disk");
    run.await(
        run.deadline(),
        Oracle.COST,
        "a working store on a small disk",
        () -> run.status(machine).filter(now -> now.health().serves()).isPresent());
    disk.capacity(Long.MAX_VALUE);
  }

  /** Each state must be that of a service that has applied everything, and has never restarted. */
  @Override
  void checkState() throws IOException {
    super.checkState();
    boolean isByzantine = plan.layout().byzantine;
    if (isByzantine && run.operator.hasChanged) {
      return; // A successor has other voters for the limit, which a replay cannot follow.
    }
    for (Machine machine : run.group.replicas()) {
      History.Replica replica = replicas.get(machine);
      StateMachine fresh =
          isByzantine ? StateLimit.amongLiars(machine(), plan.layout().replicas) : machine();
      for (History.Applied each : history.applied.subList(0, replica.position())) {
        Value result;
        try {
          result = fresh.apply(each.origin(), each.index(), each.command());
        } catch (RuntimeException refused) {
          result = History.resultOf(refused);
        }
        run.require(
            result.equals(each.result()),
            Oracle.ONE_HISTORY,
            () -> "a replay differs at entry " + each.index());
      }
      run.require(
          fresh.snapshot().equals(replica.service.snapshot()),
          Oracle.ONE_HISTORY,
          () -> machine + " does not have the state of the history");
    }
  }
}
