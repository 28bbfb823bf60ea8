package org.remora.admin;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.remora.admin.embedded.EmbeddedService;
import org.remora.admin.metrics.MetricsPage;
import org.remora.admin.signed.Follower;
import org.remora.admin.signed.SignedMachines;
import org.remora.admin.signed.SignedRoutes;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.LearnerStarter;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MemoryProbe;
import org.remora.group.config.Successions;
import org.remora.log.LogStatus;
import org.remora.log.internal.LogEnd;
import org.remora.memory.Host;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.platform.Platform;
import org.slf4j.LoggerFactory;

/**
 * The steps of a {@link ServiceHost} that differ between memories, replicas and learners. The
 * defaults are a memory's. Used on the host's thread.
 */
abstract class Role {
  private static final String NOT_STARTED = "its service has not started";

  final String name;

  /** Null for a memory. */
  final @Nullable HostedService service;

  /** Waits so many milliseconds, and returns whether the host must stop. */
  LongPredicate stops = millis -> false;

  /** Null unless the group can have a successor, and this member can ask for it. */
  @Nullable Follower follower;

  /** The reason why the service is not open yet. For any thread. */
  volatile String waitsFor = NOT_STARTED;

  private final @Nullable Group first;
  private @Nullable InetSocketAddress metrics;
  private boolean hasReportedFailure;

  Role(String name, @Nullable Group first, @Nullable HostedService service) {
    this.name = name;
    this.first = first;
    this.service = service;
  }

  /** Catches up with the replacements that happened while this member was down. */
  void begin(LongPredicate pause) throws IOException, InterruptedException {
    stops = pause;
    if (first != null) {
      Successions.keepNotes(GroupFile.of(first)); // They may come from Group.withMachines.
    }
    follow(null);
  }

  /**
   * Makes the {@link #follower} if it is missing. Called before each poll, because a failure may be
   * temporary: a wrong clock makes a certificate invalid.
   */
  final void connect() {
    if (follower == null && first != null && first.toleratesLies() && Follower.mayMove(first)) {
      try {
        follower = newFollower(first);
      } catch (GroupException e) {
        if (!hasReportedFailure) {
          hasReportedFailure = true;
          say("cannot follow 'remora client replace-replica': " + e.getMessage());
        }
        return;
      }
      if (hasReportedFailure) {
        say("can follow 'remora client replace-replica' now");
      }
    }
  }

  Follower newFollower(Group group) {
    return Follower.ofMember(group);
  }

  final void say(String line) {
    if (service == null) {
      LoggerFactory.getLogger(ServiceHost.class).warn("{} {}", name, line);
    } else {
      service.report(name + " " + line);
    }
  }

  /** The newest group. */
  final Group group() {
    return follower == null ? Objects.requireNonNull(first) : follower.group();
  }

  /** Called once this machine runs in the newest group. */
  final void copyNotes() {
    if (follower != null) {
      Successions.copyNotes(GroupFile.of(group()));
    }
  }

  /** Asks the replicas once. Returns whether {@link #group} has changed. */
  final boolean follow(@Nullable Member member) throws IOException, InterruptedException {
    boolean moved = poll(member);
    if (moved) {
      say("follows " + Successions.replacement(group()).orElseThrow().describe());
    }
    return moved;
  }

  /** Whether a member without a failure should {@link #follow} now. */
  boolean mayHaveMoved(@Nullable Member member) throws InterruptedException {
    connect();
    return follower != null && follower.seesEnd(member == null ? null : member.log());
  }

  boolean poll(@Nullable Member member) throws IOException, InterruptedException {
    connect();
    return follower != null && follower.poll();
  }

  /** Whether the newest group is the successor of a Byzantine log. */
  final boolean succeeds() {
    return Successions.predecessor(group()).isPresent();
  }

  /** Whether another machine has this member's place in the newest group. */
  boolean isReplaced() {
    return false;
  }

  /** Starts the memory that is no part of a member; null if there is none. */
  @Nullable Host startMemory() throws IOException {
    return null;
  }

  /** Opens the port for the metrics of a memory that runs alone; null if it has none. */
  @Nullable HttpPort serveMetrics(Host memory) throws IOException {
    Group newest = first == null ? null : group();
    InetSocketAddress address =
        metrics != null || newest == null
            ? metrics
            : GroupFile.of(newest).memoryMetrics(memory.number()).orElse(null);
    return address == null ? null : MetricsPage.serve(memory, newest, address);
  }

  /** Gives a memory this address for its metrics, in place of the group's; null changes nothing. */
  final Role withMetricsAt(@Nullable InetSocketAddress address) {
    metrics = address;
    return this;
  }

  /** Waits until the member may start. Returns false if the host must stop, or has moved again. */
  boolean awaitGroup(HostedService hosted) throws IOException, InterruptedException {
    return true;
  }

  Member startMember(HostedService hosted) throws IOException {
    throw new IllegalStateException(name + " has no member");
  }

  BooleanSupplier mayOpen(Member member) {
    return () -> true;
  }

  AdminServer.Builder port(Member member) {
    return AdminServer.of(member);
  }

  /** Whether the member may have failed only because of a successor that is not known yet. */
  boolean awaitsSuccessor(@Nullable Member member) throws InterruptedException {
    return false;
  }

  /** A memory that runs without a replica. */
  static final class OfMemory extends Role {
    private final int self;
    private final ServiceHost.MemoryStarter starter;

    /** The group of the latest run; null before the first. */
    private @Nullable Group ranIn;

    OfMemory(Group group, int self, ServiceHost.MemoryStarter starter) {
      super("memory " + self, group, null);
      this.self = self;
      this.starter = starter;
    }

    @Override
    Host startMemory() throws IOException {
      ranIn = group();
      return starter.start(ranIn);
    }

    @Override
    boolean isReplaced() {
      if (!succeeds()) {
        return false;
      } else if (group().removedMemories().contains(self)) {
        say("was removed; it stops");
        return true;
      } else if (!Successions.hasRevokedCertificate(group(), "memory-" + self)) {
        return false;
      } else if (ranIn != null && Successions.keepsAddress(ranIn, group(), self)) {
        // The new certificate is written after the change, and may be on its way to this machine.
        // Going on is safe, because it is the others who refuse a revoked one.
        say("was replaced at the same address; it is refused until it has the new certificate");
        return false;
      }
      say("was replaced, and this machine has the revoked certificate; it stops");
      return true;
    }
  }

  /** A replica, with or without its memory. */
  static final class OfReplica extends Role {
    private static final long PROBE_PAUSE_MILLIS = 125;

    private final MemberStarter starter;
    private final int self;
    private List<InetSocketAddress> addresses = List.of();
    private boolean hasRun;
    private boolean hasReportedRefusal;

    /** The starter of the latest run. It passes no backup on once its member has restored it. */
    private MemberStarter latest;

    OfReplica(MemberStarter starter, HostedService service) {
      super("replica " + starter.number(), starter.group(), Objects.requireNonNull(service));
      this.starter = starter.byzantineMachines(SignedMachines::new);
      self = starter.number();
      // A copy, so that the caller's starter keeps its backup for another host.
      latest = starter.group().toleratesLies() ? starter.in(starter.group()) : starter;
    }

    @Override
    boolean poll(@Nullable Member member) throws IOException, InterruptedException {
      connect();
      return follower != null
          && follower.poll(self, member == null ? null : member.log(), () -> stops.test(0));
    }

    @Override
    boolean isReplaced() {
      if (!succeeds() || ByzantineGroup.of(group()).hasKeyOf(self)) {
        return false;
      }
      String replaced =
          group().removed().contains(self)
              ? "was removed"
              : "was replaced, and this machine lacks the new replica's key";
      if (!hasRun) {
        throw new GroupException(name + " " + replaced);
      }
      say(replaced + "; it stops");
      return true;
    }

    /** The replicas of a successor wait for the memories, so there the memory starts first. */
    @Override
    @Nullable Host startMemory() throws IOException {
      return succeeds() && starter.hostsMemory() ? group().startMemory(self) : null;
    }

    @Override
    @SuppressWarnings("try") // the port only has to be open
    boolean awaitGroup(HostedService hosted) throws IOException, InterruptedException {
      addresses = hosted.adminAddresses(group(), self);
      if (!succeeds()) {
        return true;
      }
      // The memories follow only once f + 1 replicas pass on the end of the old log.
      try (HttpPort port =
          addresses.isEmpty() ? null : SignedRoutes.between(group(), self, addresses)) {
        if (follower != null && !follower.fetchState(self, () -> stops.test(0))) {
          if (!stops.test(0)) {
            follow(null);
          }
          return false;
        }
        // A quorum had followed before this store was named. A program may start several members
        // on one thread, and would wait here for a memory that it has yet to start.
        Path store = group().storeOf(self);
        if (hosted instanceof EmbeddedService
            && store != null
            && IdentityFile.read(ByzantineGroup.of(group()).storeAt(store)).isPresent()) {
          return true;
        }
        // A memory that follows after this replica's start counts as emptied, and must be refilled.
        // So a replica that moves first waits for all, but not for long: one may never follow.
        GroupFile file = GroupFile.of(group());
        for (int probes = 1;
            !MemoryProbe.haveFollowed(file, self, probes, hasRun && probes == 1);
            probes++) {
          if (probes == 1) {
            say("waits for the memories to run and follow; until then they refuse it");
          }
          if (stops.test(PROBE_PAUSE_MILLIS) || follow(null)) {
            return false;
          }
        }
        return true;
      }
    }

    @Override
    Member startMember(HostedService hosted) throws IOException {
      hasRun = true;
      hasReportedRefusal = false;
      if (starter.hostsMemory() && GroupFile.of(group()).memoryMetrics(self).isPresent()) {
        say("ignores 'metrics' of the memory that it hosts: its admin port has those metrics");
      }
      if (succeeds()) {
        latest = latest.in(group()).withMemory(false);
      }
      return latest.start(hosted.machine(group()));
    }

    @Override
    AdminServer.Builder port(Member member) {
      AdminServer.Builder port = AdminServer.of(member);
      port.addresses.clear();
      addresses.forEach(port::alsoListen);
      return port;
    }

    /** Only the other replicas can tell a successor from wrong settings, and they may be down. */
    @Override
    boolean awaitsSuccessor(@Nullable Member member) throws InterruptedException {
      if (follower == null
          || member == null
          || member.log().feature(LogEnd.class).filter(LogEnd::mayBeMissed).isEmpty()
          || stops.test(PROBE_PAUSE_MILLIS)
          || follower.allOthersDenyEnd(self)) {
        return false;
      }
      if (!hasReportedRefusal) {
        hasReportedRefusal = true;
        say(
            "waits for the other replicas, which may know a change of machines; it has found that "
                + member.failure().orElse("the memories refuse it"));
      }
      return true;
    }
  }

  /** A learner. It asks for a successor only while it serves no clients. */
  static final class OfLearner extends Role {
    private static final long FIRST_REPORT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Platform platform = Platform.current();
    private final LearnerStarter starter;
    private long reportsAt;
    private boolean hasReported;
    private boolean isOpen;
    private CompletableFuture<LogStatus> check = new CompletableFuture<>();

    OfLearner(LearnerStarter starter, String name, HostedService service) {
      super("learner " + name, starter.group(), Objects.requireNonNull(service));
      this.starter = starter;
    }

    /** Connects only when it first has to ask, which keeps the start short. */
    @Override
    void begin(LongPredicate pause) {}

    @Override
    Follower newFollower(Group group) {
      return Follower.ofClient(group);
    }

    @Override
    boolean mayHaveMoved(@Nullable Member member) {
      return true;
    }

    @Override
    boolean poll(@Nullable Member member) throws IOException, InterruptedException {
      if (member != null
          && member.failure().isEmpty()
          && isOpen
          && Objects.requireNonNull(service).obstacle().isEmpty()) {
        return false;
      }
      return super.poll(member);
    }

    @Override
    Member startMember(HostedService hosted) throws IOException {
      return starter.in(group()).start(hosted.machine(group()));
    }

    /** Clients must not see the old states through which a new learner passes. */
    @Override
    BooleanSupplier mayOpen(Member member) {
      check = member.log().summary(); // A learner serves only once it has applied this check.
      reportsAt = platform.nanoTime() + FIRST_REPORT_NANOS;
      hasReported = false;
      return () -> {
        isOpen = false;
        if (check.isDone()) {
          isOpen = check.join().health().serves();
          report(check.join());
          check = isOpen ? check : member.log().summary();
        }
        return isOpen;
      };
    }

    /** A learner that waits has no port to ask, so it says the reason by itself. */
    private void report(LogStatus status) {
      if (isOpen) {
        waitsFor = NOT_STARTED;
        if (hasReported) {
          say("has caught up, and opens its ports");
        }
        return;
      }
      waitsFor =
          "it is " + status.health() + " at entry " + status.applied() + ": " + status.detail();
      if (platform.nanoTime() - reportsAt >= 0) {
        reportsAt = platform.nanoTime() + REPORT_NANOS;
        hasReported = true;
        say("has not opened its ports, because " + waitsFor);
      }
    }

    /** Nobody knows the key of this port, so it serves only its open routes. */
    @Override
    AdminServer.Builder port(Member member) {
      byte[] key = new byte[32];
      Platform.current().random().nextBytes(key);
      AdminServer.Builder port = new AdminServer.Builder(member.log(), Access.ofKey(key));
      member.stateLimit().ifPresent(port::stateLimit);
      port.page.add(member);
      return port;
    }

    @Override
    boolean awaitsSuccessor(@Nullable Member member) {
      return follower != null && member != null && Follower.isReplaced(member.log());
    }
  }
}
