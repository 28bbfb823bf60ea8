package org.remora.admin;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Group;
import org.remora.group.LearnerStarter;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.Service;
import org.remora.group.spi.Supervision;
import org.remora.log.internal.LogEnd;
import org.remora.memory.Host;
import org.remora.memory.platform.Platform;

/**
 * Runs a replica or learner with its service, or a memory, until it fails or is closed. When a
 * replica of a Byzantine group is replaced, the host starts everything again in the successor.
 * Thread-safe.
 *
 * <pre>{@code
 * try (ServiceHost host = ServiceHost.start(Group.read(file).member(1), service)) {
 *   host.ended().join();
 * }
 * }</pre>
 *
 * <p>The order of the start is: memory, member, service, {@linkplain AdminServer admin port}. The
 * methods that start a host return when all is open, or as soon as it has to wait for other
 * members. They throw as {@link MemberStarter#start} does, and then nothing is left running. {@link
 * #ended} reports all later errors.
 */
public final class ServiceHost implements AutoCloseable {
  private static final long START_POLL_MILLIS = 10;
  private static final long POLL_MILLIS = 250;

  /** The service pauses until its members have noticed that their log has ended. */
  private static final long END_POLL_MILLIS = 50;

  private static final int POLLS_AT_END = 40;

  /** A memory has no log of its own to look at. */
  private static final long MEMORY_FOLLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final long FOLLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Role role;
  private final Platform platform = Platform.current();
  private volatile @Nullable Thread thread;
  private final CompletableFuture<Boolean> closing = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> started = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
  private volatile Run run = new Run();
  private volatile boolean aborts;

  /** Starts a memory in a group, or in its successor. */
  @FunctionalInterface
  public interface MemoryStarter {
    /** As {@link Group#startMemory}. */
    Host start(Group group) throws IOException;
  }

  private ServiceHost(Role role) {
    this.role = role;
  }

  /** Starts a replica. */
  public static ServiceHost start(MemberStarter member, HostedService service) throws IOException {
    return start(new Role.OfReplica(member, service));
  }

  /** Starts a replica of a typed service. {@link org.remora.group.Replicated#of} takes requests. */
  public static ServiceHost start(MemberStarter member, Service<?> service) throws IOException {
    return start(member, group -> service.machine());
  }

  /** Starts a learner, which has this name in messages. */
  public static ServiceHost start(LearnerStarter learner, String name, HostedService service)
      throws IOException {
    return start(new Role.OfLearner(learner, name, service));
  }

  /** Starts the memory with this number, as by {@code newest -> newest.startMemory(number)}. */
  public static ServiceHost start(Group group, int number, MemoryStarter memory)
      throws IOException {
    return start(group, number, memory, null);
  }

  /**
   * Starts a memory that serves {@code /metrics} at this address; if null, at the group's, if any.
   */
  public static ServiceHost start(
      Group group, int number, MemoryStarter memory, @Nullable InetSocketAddress metrics)
      throws IOException {
    return start(new Role.OfMemory(group, number, memory).withMetricsAt(metrics));
  }

  private static ServiceHost start(Role role) throws IOException {
    ServiceHost host = new ServiceHost(role);
    host.platform.startThread(
        "remora-host of " + role.name, Thread.currentThread().isDaemon(), host::runAll);
    try {
      host.platform.join(host.started);
      return host;
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /** Takes over a running memory, which follows no successor. */
  public static ServiceHost adopt(Host memory) throws IOException {
    return adopt(memory, null);
  }

  /** Takes over a running memory, and serves its {@code /metrics} at this address, unless null. */
  public static ServiceHost adopt(Host memory, @Nullable InetSocketAddress metrics)
      throws IOException {
    return start(
        new Role("memory " + memory.number(), null, null) {
          @Override
          Host startMemory() {
            return memory;
          }
        }.withMetricsAt(metrics));
  }

  /** Takes over a running replica, which follows no successor and has its state machine already. */
  public static ServiceHost adopt(Member member, HostedService service) throws IOException {
    return start(
        new Role("the service", null, service) {
          @Override
          Member startMember(HostedService same) {
            return member;
          }
        });
  }

  /** The member, while its service is open. A successor has another one, so do not keep it. */
  public Optional<Member> member() {
    Run now = run;
    return now.isOpen ? Optional.ofNullable(now.member) : Optional.empty();
  }

  /** The first address of the admin port, with the port that the system chose, once it is open. */
  public Optional<InetSocketAddress> adminAddress() {
    return Optional.ofNullable(run.admin).map(AdminServer::address);
  }

  /** Whether the service is open, and {@link HostedService#prepare} has returned. */
  public boolean isServing() {
    Run now = run;
    return now.isOpen && now.isPrepared;
  }

  /**
   * Waits until the host {@link #isServing} and its log serves, and returns the member.
   *
   * @throws ClosedReplicaException if the host has ended
   * @throws IllegalStateException if it hosts only a memory
   */
  public Member awaitReady(Duration timeout) throws InterruptedException, TimeoutException {
    if (role.service == null) {
      throw new IllegalStateException(role.name + " has no log to wait for");
    }
    long start = platform.nanoTime();
    while (!ended.isDone()) {
      String waitsFor = role.name + " is not ready: " + role.waitsFor;
      Member member = member().orElse(null);
      try {
        if (member != null && isServing()) {
          member.awaitReady(timeout.minusNanos(platform.nanoTime() - start));
          return member;
        }
      } catch (TimeoutException | ClosedReplicaException e) {
        waitsFor = String.valueOf(e.getMessage()); // A successor may follow.
      }
      if (platform.nanoTime() - start >= TimeUnit.NANOSECONDS.convert(timeout)) {
        throw new TimeoutException(waitsFor);
      }
      platform.sleep(TimeUnit.MILLISECONDS.toNanos(START_POLL_MILLIS));
    }
    throw new ClosedReplicaException(failure().orElse(role.name + " is closed"));
  }

  /**
   * Completes when all is released: after {@link #close}, or when a replica on another machine has
   * replaced this one. It fails with a {@link ClosedReplicaException} if a part has stopped by
   * itself or not cleanly, and otherwise with the exception of the step that failed.
   */
  public CompletableFuture<@Nullable Void> ended() {
    return ended.copy();
  }

  /** The reason for people, if {@link #ended} has failed. */
  public Optional<String> failure() {
    return ended.isCompletedExceptionally()
        ? Optional.of(ended.handle((none, why) -> describe(why)).join())
        : Optional.empty();
  }

  private String describe(Throwable why) {
    return why instanceof ClosedReplicaException
        ? String.valueOf(why.getMessage())
        : role.name + " has stopped: " + why;
  }

  /**
   * Stops in good order, and returns when all is released. It never throws, and may be repeated. On
   * the host's thread it returns at once, and also wherever {@link Member#close} does.
   */
  @Override
  public void close() {
    closing.complete(true);
    Member member = run.member;
    if (!Thread.currentThread().equals(thread)
        && (member == null || Supervision.of(member).mayWaitForClose())) {
      platform.join(ended.handle((none, why) -> true));
    }
  }

  /** As {@link #close}, but the member stops as {@link Member#abort} does. */
  public void abort() {
    aborts = true;
    close();
  }

  /**
   * Waits, and returns whether the host must stop. Its caller may start other members meanwhile.
   */
  private boolean isClosedAfter(long millis) {
    started.complete(null);
    try {
      return platform.get(closing, TimeUnit.MILLISECONDS.toNanos(millis));
    } catch (TimeoutException | ExecutionException stillOpen) {
      return false;
    } catch (InterruptedException e) {
      closing.complete(true);
      return true;
    }
  }

  private void runAll() {
    thread = Thread.currentThread();
    try {
      role.begin(this::isClosedAfter);
      while (!closing.isDone() && !role.isReplaced()) {
        run = new Run();
        run.complete();
      }
      ended.complete(null);
      started.complete(null);
    } catch (Exception | Error e) {
      ended.completeExceptionally(e);
      started.completeExceptionally(e);
    }
  }

  private interface Part extends AutoCloseable {
    @Override
    void close();
  }

  /** The parts of the host in one group. */
  @SuppressWarnings("try") // the resources only give the order of the stop
  private final class Run {
    volatile @Nullable Member member;
    volatile @Nullable AdminServer admin;
    volatile boolean isOpen;
    volatile boolean isPrepared;
    private @Nullable Host memory;
    private @Nullable FutureTask<Boolean> preparation;
    private boolean hasMoved;
    private long pollsAtEnd;

    /** Runs until the host is closed or the group has a successor. */
    void complete() throws Exception {
      try (Host own = role.startMemory()) {
        memory = own;
        if (role.service == null) {
          role.copyNotes();
          try (HttpPort metrics = role.serveMetrics(Objects.requireNonNull(own))) {
            watch(() -> false, role.follower == null ? POLL_MILLIS : END_POLL_MILLIS);
          }
        } else if (role.awaitGroup(role.service)) {
          serve(role.service);
        }
      }
      if (!hasMoved) {
        require(failure()); // The last writes may have failed.
      }
    }

    private void serve(HostedService service) throws Exception {
      // The ports close after the member, so that they pass on the answers to pending commands.
      try (Part fourth = service::close;
          Part third = this::closePort;
          Part second = this::stopMember;
          Part first = service::drain) {
        Member running = role.startMember(service);
        member = running;
        role.copyNotes();
        if (watch(role.mayOpen(running), START_POLL_MILLIS)) {
          AdminServer.Builder port = role.port(running).waitsFor(service::obstacle);
          if (memory != null) {
            port.page.add(memory);
          }
          service.open(running, port);
          admin = port.started != null || port.addresses.isEmpty() ? port.started : port.start();
          isOpen = true;
          preparation = new FutureTask<>(() -> prepare(service));
          platform.startThread("remora-prepare " + role.name, true, preparation);
          watch(() -> false, role.follower == null ? POLL_MILLIS : END_POLL_MILLIS);
        }
      }
    }

    private boolean prepare(HostedService service) throws IOException, InterruptedException {
      service.prepare();
      isPrepared = true;
      return true;
    }

    /** Returns true when {@code done}, and false if this run has to end first. */
    private boolean watch(BooleanSupplier done, long pollMillis) throws Exception {
      long askedAt = platform.nanoTime();
      while (!done.getAsBoolean()) {
        if (isClosedAfter(pollMillis)) {
          return false;
        }
        // Read first: the failure of the member also fails the preparation, and is the better
        // reason.
        FutureTask<Boolean> finished =
            preparation != null && preparation.isDone() ? preparation : null;
        Optional<String> why = failure();
        // A replica that has missed a replacement fails at the successor's memories, so ask first.
        long period = member == null ? MEMORY_FOLLOW_NANOS : FOLLOW_NANOS;
        if (why.isPresent() || isAtEnd() || platform.nanoTime() - askedAt >= period) {
          hasMoved = (why.isPresent() || role.mayHaveMoved(member)) && role.follow(member);
          if (hasMoved) {
            return false;
          }
          askedAt = platform.nanoTime();
        }
        require(why);
        try {
          if (finished != null && why.isEmpty()) {
            finished.get();
          }
        } catch (ExecutionException e) {
          throw e.getCause() instanceof Exception cause ? cause : e;
        }
      }
      return true;
    }

    /** Whether the log has ended a moment ago. Not for longer: its successor may never come. */
    private boolean isAtEnd() {
      boolean hasEnded =
          Optional.ofNullable(member)
              .flatMap(running -> running.log().feature(LogEnd.class))
              .flatMap(LogEnd::note)
              .isPresent();
      return hasEnded && ++pollsAtEnd <= POLLS_AT_END;
    }

    private Optional<String> failure() {
      return Optional.ofNullable(member)
          .flatMap(Member::failure)
          .or(() ->
              Optional.ofNullable(memory).flatMap(Host::failure).map(why -> "" + why.getMessage()))
          .or(() -> isOpen && role.service != null ? role.service.failure() : Optional.empty());
    }

    private void require(Optional<String> failure) throws InterruptedException {
      if (failure.isPresent() && !role.awaitsSuccessor(member)) {
        throw new ClosedReplicaException(role.name + " has stopped: " + failure.get());
      }
    }

    private void stopMember() {
      isOpen = false;
      Optional.ofNullable(member).ifPresent(aborts ? Member::abort : Member::close);
      if (preparation != null) {
        preparation.cancel(true);
      }
    }

    private void closePort() {
      Optional.ofNullable(admin).ifPresent(AdminServer::close);
    }
  }
}
