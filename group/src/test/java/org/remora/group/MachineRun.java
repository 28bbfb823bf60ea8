package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.remora.crash.log.Configuration;
import org.remora.memory.ProcessSet;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.support.Seeds;

/**
 * One random series of changes of machines, under load. Machines crash after any event of a change,
 * or in the middle of a write to the disk. The operator then repeats the change at any member. Old
 * machines return, with or without the new list.
 */
final class MachineRun {
  private enum Kind {
    ADD,
    REMOVE,
    REPLACE,
    MOVE,
    LEAD
  }

  /** The replicated state that a change advances. */
  private record Stage(ProcessSet replicas, ProcessSet memories, int version) {
    String since(Stage first) {
      return (replicas.equals(first.replicas) ? "" : " replica")
          + (memories.equals(first.memories) ? "" : " memory")
          + (version == first.version ? "" : " address");
    }
  }

  /** The states in which a crash has met a change: its name, and the entries that were decided. */
  final Set<String> interrupted = new TreeSet<>();

  private final Fleet fleet;
  private final Random random;
  private final List<String> story = new ArrayList<>();

  /** The member that the present change is about; 0 for none. */
  private int subject;

  MachineRun(long seed) throws Exception {
    story.add("-D" + Seeds.PROPERTY + "=" + seed);
    random = new Random(new SplittableRandom(seed).nextLong());
    fleet = new Fleet(seed, 3);
    fleet.written.set("bind", "0.0.0.0");
  }

  void play() {
    try {
      for (int round = 0; round < 6; round++) {
        change(Kind.values()[random.nextInt(Kind.values().length)]);
        // Followers then read from other memories, also from added ones.
        for (int number : fleet.members.keySet()) {
          fleet.machine(number).hangDisk(Duration.ofMillis(random.nextInt(300)));
        }
        fleet.write(1 + random.nextInt(40));
        check();
      }
    } catch (Exception | AssertionError e) {
      throw new AssertionError(e.getMessage() + " after\n  " + String.join("\n  ", story), e);
    }
  }

  private void note(String what) {
    story.add(fleet.site.cluster.elapsed().toMillis() + " ms: " + what);
  }

  /** A member other than the subject. */
  private int any() {
    List<Integer> numbers = fleet.members.keySet().stream().filter(n -> n != subject).toList();
    return numbers.get(random.nextInt(numbers.size()));
  }

  private void change(Kind kind) throws Exception {
    subject = 0;
    int size = fleet.members.size();
    if (kind == Kind.LEAD) {
      int next = any();
      repeat("lead", through -> Site.replica(fleet.members.get(next)).takeLead());
    } else if (kind == Kind.ADD ? size < 5 : kind == Kind.REMOVE && size == 3) {
      Location location = fleet.next();
      int added = repeat("add", through -> fleet.at(through).add(location));
      fleet.install(added, fleet.at(any()));
      fleet.start(added);
      subject = added;
      repeat("admit", through -> fleet.at(through).admit(added));
    } else {
      retire(kind, any());
    }
    fleet.awaitWhole();
  }

  private void retire(Kind kind, int number) throws Exception {
    subject = number;
    int host = fleet.hosts.get(number);
    SimMachine old = fleet.machine(number);
    if (random.nextInt(3) == 0) {
      note(number + " is dead");
      old.powerCut();
      fleet.members.remove(number);
    }
    Location location = fleet.next();
    switch (kind) {
      case MOVE -> repeat("move", through -> fleet.at(through).move(number, location));
      case REPLACE -> repeat("replace", through -> fleet.at(through).replace(number, location));
      default -> repeat("remove", through -> fleet.at(through).remove(number));
    }
    Member leaving = fleet.members.remove(number);
    subject = 0;
    if (kind == Kind.MOVE || kind == Kind.REPLACE) {
      fleet.awaitList();
      fleet.install(number, fleet.at(any()));
      if (kind == Kind.MOVE) {
        old.kill();
        fleet.copyStores(host, fleet.hosts.get(number));
      }
      fleet.start(number);
      runToAnyStep(new CompletableFuture<>());
      crashSome();
      fleet.awaitWhole();
    }
    if (leaving != null && old.isRunning()) {
      fleet.await("the stop of the old machine", () -> leaving.failure().isPresent());
    }
    old.kill();
    if (random.nextBoolean()) {
      fleet.write(random.nextInt(40));
      fleet.site.cluster.runFor(Duration.ofSeconds(kind == Kind.REMOVE ? random.nextInt(15) : 0));
      if (random.nextBoolean()) {
        fleet.lists.put(host, fleet.at(any()).text());
      }
      note("the old machine " + number + " returns");
      fleet.awaitRefusal(host, number);
    }
  }

  /** Begins a change, crashes machines, and repeats the change as an operator would. */
  private <T> T repeat(String name, Function<Integer, CompletableFuture<T>> change)
      throws Exception {
    for (int crashes = random.nextInt(3); crashes > 0; crashes--) {
      int through = any();
      note(name + " " + subject + " at " + through);
      fleet.get(Site.replica(fleet.members.get(through)).catchUp());
      Stage first = stage(through);
      CompletableFuture<T> begun = change.apply(through);
      for (int entries = random.nextInt(3); entries > 0; entries--) {
        Stage last = stage(through);
        fleet.site.cluster.runUntil(
            () -> begun.isDone() || !stage(through).equals(last), Site.LIMIT);
      }
      runToAnyStep(begun);
      if (!begun.isDone()) {
        fleet.checkCalled(through);
        interrupted.add(name + stage(through).since(first));
      }
      crashSome();
    }
    int through = any();
    note(name + " " + subject + " at " + through);
    return fleet.get(change.apply(through));
  }

  private Stage stage(int number) {
    Configuration members = fleet.configurations.get(number);
    int version = fleet.members.get(number).parts().resources.machines.machineList().version();
    return new Stage(members.replicas(), members.memories(), version);
  }

  /** Runs a number of events of any magnitude. A machine may crash at its disk meanwhile. */
  private void runToAnyStep(CompletableFuture<?> change) {
    SimMachine machine = fleet.machine(any());
    AtomicInteger writes = new AtomicInteger(random.nextBoolean() ? random.nextInt(30) : -1);
    machine.onDisk(
        (operation, path) -> {
          if (operation != SimDisk.Operation.READ && writes.getAndDecrement() == 0) {
            note(machine + " loses power before " + operation + " " + path);
            machine.powerCut();
          }
        });
    AtomicInteger events = new AtomicInteger(random.nextInt(2 << random.nextInt(10)));
    fleet.site.cluster.runUntil(
        () -> events.decrementAndGet() < 0 || change.isDone() || !machine.isRunning(), Site.LIMIT);
    machine.onDisk((operation, path) -> {});
  }

  private void crashSome() throws IOException {
    for (int number : fleet.members.keySet()) {
      SimMachine machine = fleet.machine(number);
      if (machine.isRunning() && number != subject) {
        assertThat(fleet.members.get(number).failure()).isEmpty();
      }
      switch (random.nextInt(4)) {
        case 0 -> machine.kill();
        case 1 -> machine.powerCut();
        default -> {}
      }
    }
    for (int number : fleet.members.keySet()) {
      if (!fleet.machine(number).isRunning()) {
        note("restart " + number);
        fleet.start(number);
      }
    }
  }

  private void check() throws Exception {
    fleet.awaitWhole();
    fleet.awaitList();
    for (int number : fleet.members.keySet()) {
      Configuration members = fleet.get(Site.replica(fleet.members.get(number)).members());
      assertThat(members.replicas().stream()).containsExactlyElementsOf(fleet.members.keySet());
      assertThat(members.memories()).isEqualTo(members.replicas());
    }
  }
}
