package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.remora.group.Member;
import org.remora.group.StateLimit;
import org.remora.log.FaultStatus;

/** The oracles that look at a whole group, and not at an answer. */
final class FinalChecks {
  /** What an idle machine may receive in a second, from each other one. */
  private static final long IDLE_BYTES_MAX = 20_000;

  private final CampaignRun run;
  private final Deployment group;

  FinalChecks(CampaignRun run) {
    this.run = run;
    group = run.group;
  }

  /** Checks a group that has just become whole. */
  void checkWhole() throws IOException {
    checkLiars();
    for (Machine machine : group.machines) {
      List<String> aside =
          machine.files().stream()
              .filter(name -> name.matches(".*(damaged|/diverged|barred).*"))
              .filter(name -> !name.endsWith("/diverged") || !maySaveUnbarred(machine))
              .toList();
      run.require(
          aside.isEmpty() || run.faults.badDisks.contains(machine.host),
          Oracle.NO_BLAME,
          () -> machine + " has set aside " + aside);
      machine.member().flatMap(Member::stateLimit).ifPresent(limit -> checkSize(machine, limit));
    }
  }

  /**
   * Beside an absent replica, a liar's checkpoints stall the log. A correct replica then saves its
   * state for the operator, and goes on.
   */
  private boolean maySaveUnbarred(Machine machine) {
    return run.liars.numbers.stream().anyMatch(liar -> liar != machine.number);
  }

  /** A group in which a correct replica is called a liar would never be whole. */
  void checkLiars() {
    for (Machine machine : group.machines) {
      machine
          .member()
          .flatMap(member -> member.log().feature(FaultStatus.class))
          .ifPresent(status -> checkLiars(machine, status));
    }
  }

  private void checkLiars(Machine machine, FaultStatus status) {
    var _ =
        status
            .report()
            .thenAccept(report ->
                run.require(
                    run.liars.numbers.containsAll(report.liars()),
                    Oracle.NO_BLAME,
                    () -> machine + " says that " + report.lies()));
  }

  /** A typed state can pass its limit by an eighth. */
  private void checkSize(Machine machine, StateLimit limit) {
    long bytes = limit.bytes().orElse(Long.MAX_VALUE / 2);
    if (limit.size() > bytes - bytes / 8) {
      run.situations.add(Coverage.FULL_STATE);
    }
    run.require(
        limit.size() <= bytes + bytes / 8 + 65_536,
        Oracle.COST,
        () ->
            "the state at "
                + machine
                + " has "
                + limit.size()
                + " bytes, and its limit is "
                + bytes);
  }

  /** An idle group writes nothing, and sends little. The crash log's reads write nothing either. */
  void checkIdle() throws IOException {
    run.await("the operator's commands", () -> group.commands.isDone());
    run.pause(Duration.between(run.trueTime(), run.faults.slowForcesEnd));
    // A typed service compares its replicas 3 s after a command, and 10 s later for each MB.
    boolean mayBeLarge =
        Stream.of(Feature.STATE_LIMIT, Feature.EVENT_BURSTS, Feature.LARGE_COMMANDS)
            .anyMatch(run.plan::has);
    // Replicas that pause then take their last snapshots in turns.
    int turns = mayBeLarge && !group.layout.byzantine ? group.replicas().size() : 0;
    run.pause(Duration.ofSeconds((mayBeLarge ? 40 : 10) + 8L * turns));
    // A broken link can deliver a rival's claim late. The leader renews its term when it is asked.
    var _ = run.leader();
    if (!group.layout.byzantine) {
      // The first read of a term writes the second copy of its promise.
      run.pause(Duration.ofSeconds(1));
      run.readAtAll();
    }
    run.pause(Duration.ofSeconds(2));
    long writes = run.writes;
    List<Long> before =
        group.machines.stream().map(machine -> machine.host.bytesReceived()).toList();
    run.pause(Duration.ofSeconds(2));
    long others =
        before.size() - 1 + run.callers.stream().filter(each -> each.machine == null).count();
    for (int i = 0; i < before.size(); i++) {
      Machine machine = group.machines.get(i);
      long rate = (machine.host.bytesReceived() - before.get(i)) / 2;
      run.require(
          rate <= IDLE_BYTES_MAX * others,
          Oracle.COST,
          () -> machine + " is idle, and receives " + rate + " bytes a second");
    }
    if (!group.layout.byzantine) {
      run.readAtAll();
    }
    if (run.application.mayNeverRest() || (group.layout.byzantine && run.application.hasClock())) {
      return; // The members append their clocks.
    }
    run.require(
        run.writes == writes,
        Oracle.COST,
        () ->
            "an idle group has made "
                + (run.writes - writes)
                + " changes on its disks; the last one is "
                + run.lastWrite);
  }
}
