package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.remora.group.Member;
import org.remora.memory.disk.StateFile;
import org.remora.sim.disk.SimDisk;

/** Takes each step of a {@link Plan}. */
final class Steps {
  /** For a request beside one faulty machine that does not lie. */
  private static final Duration SERVED_BESIDE_FAULT = Duration.ofSeconds(5);

  /** A silent connection counts as lost after 5 s, and a leader is deposed 2 s after that. */
  private static final Duration SERVED_BESIDE_FIREWALL = Duration.ofSeconds(10);

  private final CampaignRun run;
  private final Deployment group;

  Steps(CampaignRun run) {
    this.run = run;
    group = run.group;
  }

  void take(Feature kind, Random own) throws IOException {
    switch (kind) {
      case CLOCK_SLIP ->
          group.machines.forEach(
              each -> run.faults.inject(kind, each, Duration.ofSeconds(10), own));
      case UPGRADE, GO_BACK, RESTORE, FLOOD, DIVERGENCE, SHORT_OF_DISK, LOST_MEMORIES ->
          run.application.take(kind, own);
      case NO_FIRST_FEATURES -> {}
      case BACKUP -> backUp(own);
      case SLOW_LEADER -> new AdaptingLiars(run, own).lie(own.nextInt(8) == 0 ? 5 : 1);
      case LIAR -> run.liars.begin(own);
      case LAGGING_STORES -> {
        Machine fast = run.leaderOrAnyReplica(own);
        Duration time = run.plan.upTo(60_000, own);
        group.replicas().stream()
            .filter(each -> !each.equals(fast))
            .forEach(each -> run.faults.inject(Feature.HANGING_STORE, each, time, own));
      }
      case LASTING_FAULT -> lastingFault(own);
      case LOST_DISK -> run.losses.loseDisk(own);
      case LOST_MACHINES -> run.losses.loseMachines(own);
      case DAMAGED_FILE -> run.losses.damageFile(own);
      case RESTORED_MACHINE -> run.losses.restoreMachine(own);
      case DELETED_FILES -> run.losses.deleteFiles(own);
      case SWAPPED_VOLUMES -> run.losses.swapVolumes(own);
      case LEAD -> run.operator.lead(Plan.any(group.replicas(), own));
      case REVOKE -> run.tokens.revoke(own);
      case REPLACE, MOVE, RESIZE -> {
        run.losses.allow(group.layout.tolerated());
        run.operator.change(kind, own);
      }
      default -> {
        boolean hitsMany = own.nextInt(3) == 0;
        Duration time = run.plan.upTo(60_000, own);
        Machine first = leaderOrAny(own.nextInt(3) == 0, own);
        for (Machine each : group.machines) {
          if (each.equals(first) || (hitsMany && own.nextInt(4) > 0)) {
            run.faults.inject(kind, each, time, own);
          }
        }
      }
    }
  }

  private Machine leaderOrAny(boolean isLeader, Random own) {
    Machine any = Plan.any(group.machines, own);
    return isLeader ? run.leader().orElse(any) : any;
  }

  private void lastingFault(Random own) throws IOException {
    run.recover();

    if (run.plan.has(Feature.KEPT_BY_LEADER) && group.layout.isApart() && own.nextBoolean()) {
      leaveOneReplica(own);
      return;
    }
    List<Machine> faulty = run.losses.withSecond(leaderOrAny(own.nextBoolean(), own), own);
    if (faulty.size() > 1) {
      run.situations.add(Coverage.TWO_LASTING_FAULTS);
    }
    List<Feature> drawn = faulty.stream().map(each -> Plan.any(run.plan.faults(), own)).toList();
    // The faulty machines may lead one after the other.
    Duration usual =
        drawn.stream()
            .map(kind -> kind == Feature.FIREWALL ? SERVED_BESIDE_FIREWALL : SERVED_BESIDE_FAULT)
            .reduce(Duration.ZERO, Duration::plus);
    Duration bound = GrownTimeout.bound(run, faulty, usual);
    long least = bound.toSeconds() + 2;
    long seconds =
        run.plan.has(Feature.BRISK) ? least : own.nextInt(5) == 0 ? 600 : Math.max(40, 2 * least);
    for (int i = 0; i < faulty.size(); i++) {
      run.faults.inject(drawn.get(i), faulty.get(i), Duration.ofSeconds(seconds), own);
    }
    long half = seconds * 500;
    run.serveBeside(faulty, Duration.ofMillis(half), bound);
    if (own.nextInt(3) == 0) {
      run.faults.inject(Feature.KILL, faulty.get(0), Duration.ZERO, own);
    }
    run.serveBeside(faulty, Duration.ofMillis(half), bound);
  }

  private void leaveOneReplica(Random own) throws IOException {
    run.situations.add(Coverage.ONE_REPLICA_LEFT);
    Machine left = Plan.any(group.replicas(), own);
    List<Machine> others = group.replicas().stream().filter(each -> !each.equals(left)).toList();
    Duration bound = SERVED_BESIDE_FAULT.multipliedBy(others.size());
    others.forEach(each -> run.faults.inject(Feature.POWER_CUT, each, bound.multipliedBy(2), own));
    run.serveBeside(others, bound.multipliedBy(2), bound);
    if (own.nextBoolean()) {
      // The last replica restarts alone, so only its own clock has the time of its outage.
      Duration down = run.plan.upTo(20_000, own);
      Duration alone = down.plus(CampaignRun.SERVED).plus(bound);
      others.forEach(each -> run.faults.inject(Feature.POWER_CUT, each, alone, own));
      run.faults.inject(Feature.STOP, left, down, own);
      run.work(down);
      run.serveBeside(others, CampaignRun.SERVED.plus(bound), CampaignRun.SERVED.plus(down));
    }
  }

  /** A backup that succeeds must have all that was answered before. Faults may make it fail. */
  private void backUp(Random own) {
    Machine machine = Plan.any(group.replicas(), own);
    Member member = machine.isFaulty ? null : machine.member().orElse(null);
    if (member != null) {
      run.note("a backup at " + machine);
      long before = run.application.answered;
      Path file = new SimDisk(0).path("/backup");
      var _ =
          Deployment.spawn(
              machine.host,
              () -> {
                member.backup(file);
                try (StateFile.Parts parts = StateFile.open(file).parts()) {
                  run.application.saw("a backup", run.application.positionOf(parts), before);
                  run.situations.add(Coverage.BACKUP);
                } catch (IOException | RuntimeException e) {
                  run.require(false, Oracle.ONE_HISTORY, () -> "a backup cannot be read: " + e);
                }
                return true;
              });
    }
  }
}
