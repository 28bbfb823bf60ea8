package org.remora.campaign;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminException;
import org.remora.admin.signed.Succession;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Seat;
import org.remora.sim.cluster.SimMachine;

/** The operator's commands. Each is repeated until it succeeds, while the run goes on. */
final class Operator {
  /** The machine whose number is being removed, or given to another; null for none. */
  @Nullable Machine leaving;

  /** The added machine whose admission is not confirmed yet; null for none. */
  @Nullable Machine joining;

  /** Whether any change of machines has begun, or a new group has followed the first. */
  boolean hasChanged;

  private final CampaignRun run;
  private final Deployment group;
  private final LogKind log;

  /** Null while the operator has nothing to do. */
  private @Nullable Job<?> job;

  private interface Sequel<T> {
    void run(T result) throws IOException;
  }

  private final class Job<T> {
    final String name;
    private final Deployment.Action<T> action;
    private final Sequel<T> afterwards;
    private CompletableFuture<T> running;
    private String refusal = "";

    Job(String name, Deployment.Action<T> action, Sequel<T> afterwards) {
      this.name = name;
      this.action = action;
      this.afterwards = afterwards;
      run.note(name);
      running = group.operate(action);
    }

    void poll() throws IOException {
      if (!running.isDone()) {
        return;
      }
      run.faults.changedAt = run.now();
      if (!running.isCompletedExceptionally()) {
        run.note(name + " is done");
        job = null;
        afterwards.run(running.join());
        return;
      }
      String why = running.handle((result, thrown) -> String.valueOf(thrown)).join();
      if (!refusal.equals(why)) {
        if (!name.startsWith("status") && !name.startsWith("upgrade")) {
          run.situations.add(Coverage.REFUSED_CHANGE_OF_MACHINES);
        }
        refusal = why;
        run.note(name + " is repeated after " + why);
      }
      running = group.operate(action);
    }
  }

  Operator(CampaignRun run, Deployment group) {
    this.run = run;
    this.group = group;
    log = group.layout.log();
  }

  boolean isBusy() {
    return job != null;
  }

  void poll() throws IOException {
    if (job != null) {
      job.poll();
    }
  }

  /** Begins {@code lead}. The others may choose another leader, so it may fail. */
  void lead(Machine replica) {
    run.note("lead " + replica);
    var _ = group.operate((client, admin) -> client.lead(replica.number));
  }

  /** Begins {@code upgrade}. */
  void upgrade(int version) {
    job = new Job<>("upgrade " + version, (client, admin) -> client.upgrade(version), done -> {});
  }

  /** Begins {@code status --wait-ready}. After wrong clocks, {@code reset-time} comes first. */
  void awaitReady() {
    job =
        new Job<>(
            "status --wait-ready",
            (client, admin) -> {
              if (!run.faults.areClocksRight && run.application.hasClock() && client.resetTime()) {
                run.situations.add(Coverage.RESET_OF_THE_TIME);
              }
              admin.awaitReady();
              return true;
            },
            done -> {});
  }

  /** Takes a step that changes the machines. */
  void change(Feature kind, Random own) throws IOException {
    Layout layout = group.layout;
    List<Machine> surplus = group.machines.stream().filter(this::isSurplus).toList();
    boolean adds =
        kind == Feature.RESIZE
            && (surplus.isEmpty()
                || (group.machines.size() < layout.machines + 2 && own.nextInt(3) == 0));
    if (adds) {
      add(layout.replicas < layout.machines && own.nextBoolean());
      interrupt(own);
      return;
    }
    Machine machine = Plan.any(kind == Feature.RESIZE ? surplus : group.machines, own);
    Machine old = new Machine(group, machine.seat, machine.host);
    old.version = machine.version;
    old.isFaulty = true;
    if (own.nextInt(3) == 0) {
      run.faults.hold(Feature.POWER_CUT, machine);
    }
    if (kind == Feature.RESIZE) {
      remove(machine);
    } else {
      replace(machine, kind == Feature.MOVE && machine.seat.hasReplica());
    }
    interrupt(own);
    // Nothing stops a lone memory without TLS.
    if (machine.seat.hasReplica() && own.nextBoolean()) {
      run.recover();
      awaitStop(old, own);
    } else if (own.nextBoolean()) {
      run.await("the operator's command", () -> job == null);
      old.host.powerCut();
    }
  }

  /** The old machine runs on, or returns with or without the newest files. It must stop. */
  private void awaitStop(Machine old, Random own) throws IOException {
    run.note("the old machine " + old + " restarts");
    old.host.kill();
    if (own.nextBoolean()) {
      log.updateList(group, old.host);
    }
    old.start();
    run.await(
        run.deadline(),
        Oracle.STOPS,
        "the stop of the old machine",
        () -> old.failure().isPresent());
    run.note("the old machine has stopped: " + old.failure().orElseThrow());
    old.host.kill();
    run.faults.changedAt = run.now();
  }

  /** Whether the others have as many replicas and memories as the layout began with. */
  private boolean isSurplus(Machine machine) {
    List<Seat> others =
        group.machines.stream()
            .filter(other -> !other.equals(machine))
            .map(other -> other.seat)
            .toList();
    return others.stream().filter(Seat::hasReplica).count() >= group.layout.replicas
        && others.stream().filter(Seat::hasMemory).count() >= group.layout.memories();
  }

  /** Begins {@code machine replace} or {@code machine move}, and the steps that it prints. */
  void replace(Machine machine, boolean moves) throws IOException {
    SimMachine spare = group.spare();
    Location place = group.locationOf(spare);
    hasChanged = true;
    leaving = machine;
    job =
        new Job<>(
            (moves ? "move " : "replace ") + machine,
            (client, admin) -> {
              if (moves) {
                client.move(machine.number, place);
              } else {
                client.replace(machine.seat.name(), place);
              }
              return copyFiles(client.group(), machine.seat.name(), spare);
            },
            seat -> {
              if (moves) {
                log.moveData(run, machine.host, spare);
              }
              machine.host = spare;
              machine.isFaulty = false;
              machine.lie = "";
              run.faults.held.remove(machine);
              leaving = null;
            });
  }

  private void add(boolean isMemory) throws IOException {
    SimMachine spare = group.spare();
    Location place = group.locationOf(spare);
    hasChanged = true;
    job =
        new Job<>(
            isMemory ? "add a memory" : "add a machine",
            (client, admin) -> {
              String name =
                  isMemory ? Seat.nameOfMemory(client.addMemory(place)) : "" + client.add(place);
              return copyFiles(client.group(), name, spare);
            },
            seat -> {
              Machine added = new Machine(group, seat, spare);
              added.version =
                  group.machines.stream().mapToInt(each -> each.version).max().orElseThrow();
              group.machines.add(added);
              if (seat.hasReplica()) {
                run.callers.add(new Caller(run, added));
              }
              joining = added;
              admit(seat);
            });
  }

  private void admit(Seat added) {
    job =
        new Job<>(
            "admit " + added.name(),
            (client, admin) -> {
              if (added.hasReplica() && !client.answers(added.number())) {
                throw new AdminException(added.name() + " does not answer");
              }
              client.admit(added.name());
              return true;
            },
            done -> joining = null);
  }

  private void remove(Machine machine) {
    hasChanged = true;
    leaving = machine;
    job =
        new Job<>(
            "remove " + machine,
            (client, admin) -> {
              client.remove(machine.seat.name());
              log.saveList(client.group());
              return true;
            },
            done -> {
              group.machines.remove(machine);
              run.callers.removeIf(caller -> machine.equals(caller.machine));
              run.faults.held.remove(machine);
              leaving = null;
            });
  }

  private Seat copyFiles(Group next, String machine, SimMachine to) throws IOException {
    log.saveList(next);
    Seat seat = Succession.seat(next, machine);
    for (String name : MachineListFiles.neededBy(next, seat)) {
      group.handOut(name, to);
    }
    to.disk().sync();
    return seat;
  }

  /** Lets the change take some entries and events, and then crashes some machines. Or does not. */
  private void interrupt(Random own) throws IOException {
    if (own.nextBoolean()) {
      return;
    }
    if (job != null && job.name.startsWith("add") && own.nextBoolean()) {
      run.await("the addition", () -> job == null || job.name.startsWith("admit"));
    }
    Job<?> begun = job;
    if (begun == null) {
      return;
    }
    List<Object> first = log.stage(group);
    for (int entries = own.nextInt(3); entries > 0; entries--) {
      List<Object> last = log.stage(group);
      group.cluster.runUntil(
          () -> begun.running.isDone() || !log.stage(group).equals(last), Duration.ofSeconds(2));
    }
    AtomicInteger events = new AtomicInteger(own.nextInt(2 << own.nextInt(10)));
    group.cluster.runUntil(
        () -> events.decrementAndGet() < 0 || begun.running.isDone(), Duration.ofSeconds(2));
    if (!begun.running.isDone()) {
      log.noteInterruption(run, begun.name.replaceFirst(" .*", ""), first);
    }
    for (Machine machine : group.machines) {
      if (own.nextBoolean()) {
        run.faults.inject(
            own.nextBoolean() ? Feature.KILL : Feature.POWER_CUT,
            machine,
            run.plan.upTo(5_000, own),
            own);
      }
    }
  }
}
