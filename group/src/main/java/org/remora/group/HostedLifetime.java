package org.remora.group;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.LogEndedException;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Replacement;
import org.remora.group.service.RequestGates;
import org.remora.group.spi.HostProvider;
import org.remora.log.internal.LogEnd;
import org.remora.memory.LoopFuture;
import org.remora.memory.platform.Platform;

/**
 * A member that a host runs, with its admin port. Each change of a Byzantine group's machines ends
 * the log, and the host starts new parts in the successor. Requests wait for those.
 */
final class HostedLifetime implements Lifetime, HostProvider.Listener {
  /** As many as the logs hold commands that wait for room. */
  private static final int WAITING_MAX = 65_536;

  /** The terms of each log begin at 1. This keeps a leader's task from seeing them fall. */
  private static final int TERM_BITS = 40;

  private final Supplier<StateMachine> machines;
  private final boolean hasSuccessors;
  private final Platform platform = Platform.current();
  private final AtomicInteger waiting = new AtomicInteger();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /** Guarded by this object, so that each task runs once in each log. */
  private final List<LeaderTask> tasks = new ArrayList<>();

  private final CompletableFuture<Run> first = new CompletableFuture<>();
  private volatile @Nullable Run newest;
  private volatile HostProvider.@Nullable Host host;
  private volatile @Nullable String failure;

  /** It runs the callbacks of requests that have waited, and those may close the member. */
  private volatile @Nullable Thread hostThread;

  /** The member in one log. */
  private static final class Run {
    final MemberParts parts;

    /** Fails if the host ends first. */
    final CompletableFuture<Run> next;

    volatile boolean isStopping;

    Run(MemberParts parts) {
      this.parts = parts;
      next = new LoopFuture<>(parts.node);
    }

    /** A log that was handed over to another group file has no successor to wait for. */
    boolean isOver() {
      return isStopping
          || parts.failure().isPresent() // It may have missed the end. The host finds that out.
          || parts
              .log
              .feature(LogEnd.class)
              .flatMap(LogEnd::note)
              .flatMap(note -> Replacement.ofNote(note.asText()))
              .isPresent();
    }
  }

  private HostedLifetime(Supplier<StateMachine> machines, boolean hasSuccessors) {
    this.machines = machines;
    this.hasSuccessors = hasSuccessors;
  }

  /**
   * Starts the member, and waits until it has a log.
   *
   * @param machines gives the state machine for each log
   * @param shared outlives the logs, and is closed after the last one
   */
  static Lifetime start(
      HostProvider provider,
      MemberStarter starter,
      Supplier<StateMachine> machines,
      AutoCloseable shared)
      throws IOException {
    HostedLifetime member = new HostedLifetime(machines, starter.group().toleratesLies());
    HostProvider.Host host = provider.start(starter, member);
    member.host = host;
    var unused = host.ended().whenComplete((none, why) -> member.end(host, shared));
    try {
      member.platform.get(member.first);
      return member;
    } catch (ExecutionException e) {
      throw new IOException(member.failure().orElse("the member has stopped before it began"), e);
    } catch (InterruptedException e) {
      host.stop(false);
      member.awaitEnd();
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while the member waited for its group");
    }
  }

  private void end(HostProvider.Host stopped, AutoCloseable shared) {
    Run last = newest;
    Optional<String> why =
        Optional.ofNullable(last).flatMap(run -> run.parts.failure()).or(stopped::failure);
    try {
      shared.close();
    } catch (Exception e) {
      why = why.or(() -> Optional.of("it did not stop cleanly: " + e));
    }
    failure = why.orElse(null);
    RuntimeException closed = new ClosedReplicaException(why.orElse("the member is closed"));
    // First, because a callback of ended may wait for a thread that waits for a request.
    (last == null ? first : last.next).completeExceptionally(closed);
    if (why.isPresent()) {
      ended.completeExceptionally(closed);
    } else {
      ended.complete(null);
    }
  }

  // ---- The host's calls.

  @Override
  public StateMachine machine() {
    return machines.get();
  }

  @Override
  public void started(Member member) {
    hostThread = Thread.currentThread();
    Run run = new Run(member.parts());
    Run former = newest;
    synchronized (this) {
      newest = run;
      tasks.forEach(task -> lead(run.parts, task));
    }
    (former == null ? first : former.next).complete(run);
  }

  @Override
  public Optional<String> waitsFor() {
    return Optional.ofNullable(newest)
        .map(run -> run.parts.serviceWaitsFor())
        .filter(reason -> !reason.isEmpty());
  }

  @Override
  public void stopping() {
    Run run = newest;
    if (run != null) {
      run.isStopping = true;
    }
  }

  // ---- The application's calls.

  private Run newest() {
    return Objects.requireNonNull(newest);
  }

  @Override
  public MemberParts parts() {
    return newest().parts;
  }

  @Override
  public <T> CompletableFuture<T> command(Function<MemberParts, CompletableFuture<T>> send) {
    // Any other command may be in the final state, and would take effect twice.
    return send(
        newest(),
        send,
        cause ->
            cause instanceof RequestGates.NotSentException || cause instanceof LogEndedException);
  }

  @Override
  public <T extends @Nullable Object> CompletableFuture<T> query(
      Function<MemberParts, CompletableFuture<T>> send) {
    return send(newest(), send, cause -> true);
  }

  private <T extends @Nullable Object> CompletableFuture<T> send(
      Run run,
      Function<MemberParts, CompletableFuture<T>> send,
      Predicate<@Nullable Throwable> mayRepeatAfter) {
    if (!hasSuccessors) {
      return send.apply(run.parts);
    }
    if (run.isStopping) {
      return successor(run).thenCompose(next -> send(next, send, mayRepeatAfter));
    }
    return send.apply(run.parts)
        .exceptionallyCompose(
            thrown -> {
              Throwable why = thrown instanceof CompletionException ? thrown.getCause() : thrown;
              return why instanceof ClosedReplicaException
                      && mayRepeatAfter.test(why.getCause())
                      && run.isOver()
                  ? successor(run).thenCompose(next -> send(next, send, mayRepeatAfter))
                  : CompletableFuture.failedFuture(thrown);
            });
  }

  private CompletableFuture<Run> successor(Run run) {
    if (waiting.incrementAndGet() > WAITING_MAX) {
      waiting.decrementAndGet();
      return CompletableFuture.failedFuture(
          new OverloadedException(WAITING_MAX + " requests wait for the group's new machines"));
    }
    return run.next.whenComplete((next, thrown) -> waiting.decrementAndGet());
  }

  @Override
  public synchronized void whileLeading(LeaderTask task) {
    // Each log has another thread for the task, and the former one may still run.
    Lock running = new ReentrantLock();
    LeaderTask alone =
        term -> {
          running.lockInterruptibly();
          try {
            task.run(term);
          } finally {
            running.unlock();
          }
        };
    tasks.add(alone);
    lead(parts(), alone);
  }

  private void lead(MemberParts parts, LeaderTask task) {
    long earlierLogs = hasSuccessors ? ByzantineGroup.of(parts.group).log().number() : 0;
    parts.whileLeading(term -> task.run((earlierLogs << TERM_BITS) + term));
  }

  @Override
  public void awaitReady(Duration timeout) throws InterruptedException, TimeoutException {
    long start = platform.nanoTime();
    Run run = newest();
    for (Duration left = timeout; ; left = left(timeout, start)) {
      try {
        run.parts.awaitReady(left);
        return;
      } catch (ClosedReplicaException closed) {
        if (!hasSuccessors) {
          throw closed;
        }
      }
      try {
        run =
            run.next.get(TimeUnit.NANOSECONDS.convert(left(timeout, start)), TimeUnit.NANOSECONDS);
      } catch (ExecutionException e) {
        throw new ClosedReplicaException(failure().orElse("the member is closed"));
      } catch (TimeoutException e) {
        throw new TimeoutException(
            "replica %d is not ready after %d ms: it waits for the group's new machines"
                .formatted(run.parts.log.process(), timeout.toMillis()));
      }
    }
  }

  private Duration left(Duration timeout, long start) {
    return timeout.minusNanos(platform.nanoTime() - start);
  }

  @Override
  public Optional<String> failure() {
    return Optional.ofNullable(failure)
        .or(() -> Optional.ofNullable(newest).flatMap(run -> run.parts.failure()));
  }

  @Override
  public CompletableFuture<@Nullable Void> ended() {
    return ended.copy();
  }

  @Override
  public void close(boolean aborts) {
    Objects.requireNonNull(host).stop(aborts);
    if (parts().mayWaitForClose() && !Thread.currentThread().equals(hostThread)) {
      awaitEnd();
    }
  }

  private void awaitEnd() {
    platform.join(ended.handle((none, why) -> true));
  }
}
