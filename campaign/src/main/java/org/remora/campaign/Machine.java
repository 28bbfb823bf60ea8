package org.remora.campaign;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.ServiceHost;
import org.remora.crash.log.Configuration;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Seat;
import org.remora.memory.Host;
import org.remora.sim.cluster.SimMachine;

/** One place in a {@link Deployment}. A replacement gives it another host. */
final class Machine {
  final Seat seat;
  final int number;
  SimMachine host;

  /** The program of the next start, and that of the last one. */
  int version = 1;

  int runningVersion;

  /** Those of the next starts. */
  final Set<GroupFile.TestOption> options = EnumSet.noneOf(GroupFile.TestOption.class);

  /** Whether it lies, or has a wrong state. Nothing is expected of it then. */
  boolean isFaulty;

  /** The behaviour of a {@code Liar} for the next starts; empty for none. */
  String lie = "";

  /** Whether the next starts run the memory by itself, so that {@link #emptyMemory} works. */
  boolean ownsMemory;

  /** The time that a snapshot or a restore of its state machine takes. */
  Duration snapshotTime = Duration.ofMillis(1);

  /** The members of a crash log, as the replica has last applied them. */
  @Nullable Configuration members;

  /** How many states of other replicas it has installed, on a crash log. */
  int fetchedStates;

  /** Why the replica of a crash log holds back its answers; empty if it does not. */
  String dispute = "";

  private final Deployment group;
  private CompletableFuture<Host> memory = new CompletableFuture<>();

  /** The start in this run of the process. It gives a member or a host. */
  private CompletableFuture<AutoCloseable> start = new CompletableFuture<>();

  Machine(Deployment group, Seat seat, SimMachine host) {
    this.group = group;
    this.seat = seat;
    this.host = host;
    number = seat.number();
    if (group.hasFrequentSnapshots) {
      options.add(GroupFile.TestOption.FREQUENT_SNAPSHOTS);
    }
  }

  /** Starts the process in the background, since a member may have to wait for the others. */
  void start() {
    host.kill();
    dispute = "";
    runningVersion = version;
    if (ownsMemory) {
      memory = Deployment.spawn(host, () -> read().startMemory(number));
    }
    start =
        Deployment.spawn(
            host,
            () ->
                seat.hasReplica()
                    ? startReplica()
                    : ServiceHost.start(read(), number, newest -> newest.startMemory(number)));
  }

  private Group read() {
    return Group.read(host.disk().path("/group.yaml"));
  }

  private AutoCloseable startReplica() throws IOException {
    Application application = group.application.get();
    MemberStarter starter = GroupFile.of(read()).with(options).member(number);
    starter.heapBytes(group.heapBytes);
    if (ownsMemory) {
      starter.withMemory(false);
    }
    if (!lie.isEmpty()) {
      starter.liar(lie, in -> application.twin());
    }
    group.layout.log().watchMembers(this, starter);
    return application.start(this, starter);
  }

  /** The running member; empty for a memory. */
  Optional<Member> member() {
    AutoCloseable running = program().orElse(null);
    return running instanceof ServiceHost hosted
        ? hosted.member()
        : Optional.ofNullable((Member) running);
  }

  /** The running member or host. */
  Optional<AutoCloseable> program() {
    return hasStarted() ? Optional.of(start.join()) : Optional.empty();
  }

  boolean hasStarted() {
    return host.isRunning() && start.isDone() && !start.isCompletedExceptionally();
  }

  /** Begins an orderly stop, after which the process ends. One that is starting ends at once. */
  void stop() {
    if (hasStarted()) {
      AutoCloseable running = start.join();
      SimMachine at = host;
      start = new CompletableFuture<>();
      var _ =
          Deployment.spawn(
              at,
              () -> {
                running.close();
                at.kill();
                return true;
              });
    } else {
      host.kill();
    }
  }

  /** Restarts the memory without its contents, unless it is restarting. The replica goes on. */
  void emptyMemory() {
    if (memory.isDone()) {
      Host former = memory.join();
      memory =
          Deployment.spawn(
              host,
              () -> {
                former.close();
                wipe("memory.*");
                return read().startMemory(number);
              });
    }
  }

  /** The directory of the member's stores. */
  Path data() {
    return host.disk().path("/data/member-" + number);
  }

  /** Deletes the group's whole {@code directory}. The folder of the group file stays. */
  void loseDisk() throws IOException {
    wipe(".*");
    Path successions = data().resolveSibling("successions");
    group.byHand(
        host,
        () -> {
          if (Files.exists(successions)) {
            Deployment.delete(successions);
          }
        });
  }

  /** Deletes the data whose first name matches a pattern. */
  void wipe(String names) throws IOException {
    group.byHand(
        host,
        () -> {
          if (Files.exists(data())) {
            try (Stream<Path> all = Files.list(data())) {
              for (Path each :
                  all.filter(file -> String.valueOf(file.getFileName()).matches(names)).toList()) {
                Deployment.delete(each);
              }
            }
          }
        });
  }

  /** The names of all files in {@link #data}. */
  List<String> files() throws IOException {
    List<String> names = new ArrayList<>();
    int prefix = data().toString().length() + 1;
    if (Files.exists(data())) {
      try (Stream<Path> all = Files.walk(data())) {
        all.filter(Files::isRegularFile)
            .forEach(file -> names.add(file.toString().substring(prefix)));
      }
    }
    Collections.sort(names);
    return names;
  }

  /** Why the process has stopped by itself, or could not start. */
  Optional<String> failure() {
    if (!host.isRunning() || !start.isDone()) {
      return Optional.empty();
    }
    return start
        .handle(
            (running, why) -> why == null ? failureOf(running) : Optional.of("no start: " + why))
        .join();
  }

  /** A member that has missed a change fails in its former log, and then follows. */
  private static Optional<String> failureOf(AutoCloseable running) {
    if (running instanceof ServiceHost hosted) {
      return hosted.ended().isDone()
          ? hosted.failure().or(() -> Optional.of("its host has ended"))
          : Optional.empty();
    }
    Member member = (Member) running;
    return member.ended().isDone() ? member.failure() : Optional.empty();
  }

  @Override
  public String toString() {
    return seat.name();
  }
}
