package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.remora.group.Member;
import org.remora.memory.platform.Platform;
import org.remora.sim.disk.SimDisk;

/**
 * The operator moves the service to a new group on the same machines, with {@link Member#restore}.
 * Faults meet the restore. Afterwards all oracles hold as if the group were the same.
 */
final class Restore {
  private final CampaignRun run;
  private final Deployment group;
  private final Path backup = new SimDisk(0).path("/backup");
  private final List<Machine> asked = new ArrayList<>();
  private final Map<Member, CompletableFuture<Boolean>> calls = new HashMap<>();

  Restore(CampaignRun run) {
    this.run = run;
    group = run.group;
  }

  /** Needs a whole group that has the machines of its first file, and no open request. */
  void run(Random own) throws IOException {
    backUp(own);
    List<Caller> members = run.callers.stream().filter(each -> each.machine != null).toList();
    run.callers.stream().filter(each -> each.machine == null).forEach(Caller::end);
    run.callers.clear(); // The manual keeps clients away.
    run.losses.halt(Feature.KILL, group.machines);

    run.note("a new group");
    group.beginAnew();
    run.operator.hasChanged = true;
    int newest = group.machines.stream().mapToInt(each -> each.version).max().orElseThrow();
    for (Machine machine : group.machines) {
      machine.version = newest;
    }
    run.faults.held.clear();
    // The manual asks for one replica, or for half of them among liars.
    asked.addAll(group.replicas());
    Collections.shuffle(asked, own);
    asked.subList(group.layout.byzantine ? (asked.size() + 1) / 2 : 1, asked.size()).clear();
    disturb(own);
    run.await("the restore", this::callAgain);
    run.situations.add(Coverage.RESTORE);
    run.callers.addAll(members);
    run.startClients();
  }

  private void backUp(Random own) throws IOException {
    Machine machine = Plan.any(group.replicas(), own);
    Member member = machine.member().orElseThrow();
    run.await(
        run.deadline(),
        Oracle.RECOVERS,
        "a backup at " + machine,
        Deployment.spawn(machine.host, () -> member.backup(backup)));
  }

  private void disturb(Random own) throws IOException {
    for (int left = own.nextInt(5); left > 0; left--) {
      Duration until = run.now().plus(run.plan.upTo(10_000, own));
      while (!callAgain() && run.now().compareTo(until) < 0) {
        run.pauseExactly(Duration.ofMillis(1 + own.nextInt(10)));
      }
      if (!callAgain()) {
        run.situations.add(Coverage.FAULT_DURING_A_RESTORE);
      }
      Feature kind = Plan.any(run.plan.faults(), own);
      for (Machine machine : group.machines) {
        if (own.nextInt(3) == 0) {
          run.faults.inject(kind, machine, run.plan.upTo(20_000, own), own);
        }
      }
    }
  }

  /**
   * Repeats each call that has failed or has lost its member. Returns whether one has succeeded.
   */
  private boolean callAgain() {
    for (Machine machine : asked) {
      Member member = machine.member().orElse(null);
      if (member != null
          && (!calls.containsKey(member) || calls.get(member).isCompletedExceptionally())) {
        calls.put(member, Deployment.spawn(machine.host, () -> restoreAt(machine, member)));
      }
    }
    return calls.values().stream()
        .anyMatch(call -> call.isDone() && !call.isCompletedExceptionally());
  }

  private boolean restoreAt(Machine machine, Member member)
      throws IOException, InterruptedException {
    try {
      member.restore(backup);
      return true;
    } catch (IOException | IllegalStateException refusal) {
      run.note("the restore at " + machine + " is repeated after " + refusal);
      Platform.current().sleep(Duration.ofSeconds(1).toNanos());
      throw refusal;
    }
  }
}
