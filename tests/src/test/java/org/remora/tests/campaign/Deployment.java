package org.remora.tests.campaign;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.admin.MachineClient;
import org.remora.admin.ServiceHost;
import org.remora.admin.signed.Succession;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.group.config.Seat;
import org.remora.memory.Host;
import org.remora.memory.platform.Platform;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;

/**
 * A group on simulated machines, as its operator runs it. Each machine has its files in the root
 * directory, and starts as a program does: with its admin port, and following successors.
 */
final class Deployment implements AutoCloseable {
  /** The administrator, two clients and a learner. */
  private static final int CLIENT_KEYS = 4;

  private static final int OPERATOR = 100;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  final SimCluster cluster;
  final Layout layout;
  final List<Machine> machines = new ArrayList<>();
  private final List<SimMachine> used = new ArrayList<>();
  private final long seed;
  private final String file;
  private int lastHost;

  /** One place in the group. A replacement gives it another host. */
  static final class Machine {
    final String name;
    final int number;
    final boolean hasReplica;
    final boolean hasMemory;
    SimMachine host;

    /** The program of the next start, and that of the last one. */
    int version = 1;

    int runningVersion;

    /** Whether the next starts run the memory by itself, so that {@link #emptyMemory} works. */
    boolean ownsMemory;

    private CompletableFuture<Host> memory = new CompletableFuture<>();

    /** The start in this run of the process. It gives the member, or the host of a memory. */
    private CompletableFuture<AutoCloseable> start = new CompletableFuture<>();

    private Machine(Seat seat, SimMachine host) {
      name = seat.name();
      number = seat.number();
      hasReplica = seat.hasReplica();
      hasMemory = seat.hasMemory();
      this.host = host;
    }

    /** Starts the process in the background, since a member may have to wait for the others. */
    void start() {
      host.kill();
      Path group = host.disk().path("/group.yaml");
      runningVersion = version;
      Service<?> program = Ledger.program(version);
      if (ownsMemory) {
        memory = spawn(host, () -> Group.read(group).startMemory(number));
      }
      start =
          spawn(
              host,
              () ->
                  hasReplica
                      ? (ownsMemory
                              ? Group.read(group).member(number).withMemory(false)
                              : Group.read(group).member(number))
                          .start(program)
                      : ServiceHost.start(
                          Group.read(group), number, newest -> newest.startMemory(number)));
    }

    /** The running member; empty for a memory. Both programs take the requests of the first. */
    Optional<Replicated<?>> member() {
      return hasReplica && hasStarted()
          ? Optional.of((Replicated<?>) start.join())
          : Optional.empty();
    }

    boolean hasStarted() {
      return host.isRunning() && start.isDone() && !start.isCompletedExceptionally();
    }

    /** Begins an orderly stop, after which the process ends. */
    void stop() {
      if (hasStarted()) {
        AutoCloseable running = start.join();
        SimMachine at = host;
        start = new CompletableFuture<>();
        var unused =
            spawn(
                at,
                () -> {
                  running.close();
                  at.kill();
                  return true;
                });
      }
    }

    /** Restarts the memory without its contents, unless it is restarting. The replica goes on. */
    void emptyMemory() {
      if (memory.isDone()) {
        Host former = memory.join();
        memory =
            spawn(
                host,
                () -> {
                  former.close();
                  wipe("memory.*");
                  return Group.read(host.disk().path("/group.yaml")).startMemory(number);
                });
      }
    }

    /** Deletes the data files whose names match a pattern, at a machine that is off. */
    void wipe(String files) throws IOException {
      host.onDisk((operation, path) -> {});
      host.disk().fail();
      Path data = host.disk().path("/data/member-" + number);
      if (Files.exists(data)) {
        try (Stream<Path> all = Files.list(data)) {
          for (Path each :
              all.filter(file -> file.getFileName().toString().matches(files)).toList()) {
            delete(each);
          }
        }
      }
      host.disk().sync();
    }

    /** Why the process has stopped by itself, or could not start. */
    Optional<String> failure() {
      if (!host.isRunning() || !start.isDone()) {
        return Optional.empty();
      }
      return start
          .handle(
              (running, why) ->
                  why != null
                      ? Optional.of("no start: " + why)
                      : running instanceof ServiceHost memory
                          ? memory.failure()
                          : ended((Replicated<?>) running))
          .join();
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** A member that has missed a change fails in its former log, and then follows. */
  private static Optional<String> ended(Replicated<?> member) {
    return member.ended().isDone() ? member.failure() : Optional.empty();
  }

  /** No machine runs yet. {@code edit} changes the text of the group file. */
  Deployment(long seed, Layout layout, UnaryOperator<String> edit) throws IOException {
    this.seed = seed;
    this.layout = layout;
    cluster = new SimCluster(seed);
    file = edit.apply(layout.file());
    for (Seat seat : Succession.seats(groupAt(install(OPERATOR)))) {
      machines.add(new Machine(seat, spare()));
    }
  }

  /** Gives a host the files of {@code init}. */
  SimMachine install(int number) throws IOException {
    SimMachine host = cluster.machine(number);
    SimDisk disk = host.disk();
    Files.writeString(disk.path("/group.yaml"), file);
    Files.writeString(disk.path("/group.key"), "5e".repeat(32));
    if (layout.byzantine) {
      ByzantineGroup.createKeys(disk.path("/keys"), layout.replicas, CLIENT_KEYS, new Random(seed));
    }
    disk.sync();
    used.add(host);
    return host;
  }

  static Group groupAt(SimMachine host) throws IOException {
    return host.run(() -> Group.read(host.disk().path("/group.yaml")));
  }

  /** Runs code that may wait on a thread of a machine. */
  static <T> CompletableFuture<T> spawn(SimMachine host, Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            result.complete(work.call());
          } catch (Exception e) {
            result.completeExceptionally(e);
          }
        };
    try {
      var unused = host.run(() -> Platform.current().startThread("main", false, task));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return result;
  }

  // ---- The operator's commands.

  interface Action<T> {
    T run(MachineClient client, AdminClient admin) throws Exception;
  }

  /** Runs a command on the operator's machine, with the group as its files know it. */
  <T> CompletableFuture<T> operate(Action<T> action) {
    SimMachine desk = cluster.machine(OPERATOR);
    return spawn(
        desk,
        () -> {
          Group known = groupAt(desk);
          Group group = layout.byzantine ? Succession.newest(known) : known;
          AdminClient admin = AdminClient.of(group, group.admins(), 1, PATIENCE);
          return action.run(new MachineClient(group, admin), admin);
        });
  }

  /** As {@code status --wait-ready}. */
  CompletableFuture<Boolean> awaitReady() {
    return operate(
        (client, admin) -> {
          admin.awaitReady();
          return true;
        });
  }

  /** A host that was never used, with the files of {@code init}. */
  SimMachine spare() throws IOException {
    return install(++lastHost);
  }

  /** As {@code machine replace}. It also copies the files that the command names. */
  CompletableFuture<Boolean> replace(Machine machine, SimMachine by) {
    return operate(
        (client, admin) -> {
          client.replace(machine.name, Location.of(by.host()));
          copyFiles(client.group(), machine.name, by);
          return true;
        });
  }

  /** The first half of {@code machine add}. The machine is not among {@link #machines} yet. */
  CompletableFuture<Machine> add(SimMachine host, boolean isMemory) {
    return operate(
        (client, admin) -> {
          Location place = Location.of(host.host());
          String name =
              isMemory ? Seat.nameOfMemory(client.addMemory(place)) : "" + client.add(place);
          copyFiles(client.group(), name, host);
          return new Machine(Succession.seat(client.group(), name), host);
        });
  }

  /** The second half. */
  CompletableFuture<Boolean> admit(Machine added) {
    return operate(
        (client, admin) -> {
          if (added.hasReplica && !client.answers(added.number)) {
            throw new AdminException(added + " does not answer");
          }
          client.admit(added.name);
          return true;
        });
  }

  CompletableFuture<Boolean> remove(Machine machine) {
    return operate(
        (client, admin) -> {
          client.remove(machine.name);
          saveList(client.group());
          return true;
        });
  }

  private void saveList(Group next) throws IOException {
    if (!layout.byzantine) {
      MachineListFiles.save(MachineList.of(next), MachineListFiles.beside(next).orElseThrow());
    }
  }

  private void copyFiles(Group next, String machine, SimMachine to) throws IOException {
    saveList(next);
    for (String name : MachineListFiles.neededBy(next, Succession.seat(next, machine))) {
      Path copy = to.disk().path("/" + name);
      Files.createDirectories(copy.getParent());
      Files.write(copy, Files.readAllBytes(next.file().resolveSibling(name)));
    }
    to.disk().sync();
  }

  /** Whether the others have as many replicas and memories as the layout began with. */
  boolean isSurplus(Machine machine) {
    List<Machine> others = machines.stream().filter(other -> !other.equals(machine)).toList();
    return others.stream().filter(other -> other.hasReplica).count() >= layout.replicas
        && others.stream().filter(other -> other.hasMemory).count() >= layout.memories();
  }

  List<Machine> replicas() {
    return machines.stream().filter(machine -> machine.hasReplica).toList();
  }

  static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(each);
        }
      }
    }
  }

  /** Ends all threads. */
  @Override
  public void close() {
    used.forEach(SimMachine::kill);
  }
}
