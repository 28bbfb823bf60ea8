package org.remora.group;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.Replacement;
import org.remora.group.spi.HostProvider;
import org.remora.log.internal.LogEnd;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.platform.Platform;

/** A member that a host runs, with its admin port. */
sealed class HostedLifetime implements Lifetime, HostProvider.Listener permits SuccessiveLifetime {
  private final Supplier<StateMachine> machines;
  final Platform platform = Platform.current();
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

  /** Guarded by this object, so that each task runs once in each log. */
  private final List<LeaderTask> tasks = new ArrayList<>();

  /** It must not hold the first run, which leads to the logs of all later ones. */
  private final CompletableFuture<@Nullable Void> first = new CompletableFuture<>();

  private volatile @Nullable Run newest;
  private volatile HostProvider.@Nullable Host host;
  private volatile @Nullable String failure;

  /** It runs the callbacks of requests that have waited, and those may close the member. */
  private volatile @Nullable Thread hostThread;

  /** The member in one log. */
  static final class Run {
    final MemberParts parts;

    /** Fails if the host ends first. */
    final CompletableFuture<Run> next;

    volatile boolean isStopping;

    Run(MemberParts parts) {
      this.parts = parts;
      next = new LoopFuture<>(parts.node);
    }

    /** Empty while the host may still find a successor. If it finds none, it reports the reason. */
    Optional<String> failure() {
      return parts
          .failure()
          .filter(why -> parts.log.feature(LogEnd.class).filter(LogEnd::mayBeMissed).isEmpty());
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

  /** {@code machines} gives the state machine for each log. */
  HostedLifetime(Supplier<StateMachine> machines) {
    this.machines = machines;
  }

  /**
   * Starts the member, and waits until it has a log.
   *
   * @param shared outlives the logs, and is closed after the last one
   */
  void start(HostProvider provider, MemberStarter starter, AutoCloseable shared)
      throws IOException {
    HostProvider.Host started = provider.start(starter, this);
    host = started;
    var _ = started.ended().whenComplete((none, why) -> end(started, shared));
    try {
      platform.get(first);
    } catch (ExecutionException e) {
      throw new IOException(failure().orElse("the member has stopped before it began"), e);
    } catch (InterruptedException e) {
      started.stop(false);
      awaitEnd();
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
    if (former == null) {
      first.complete(null);
    } else {
      former.next.complete(run);
    }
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

  Run newest() {
    return Objects.requireNonNull(newest);
  }

  @Override
  public MemberParts parts() {
    return newest().parts;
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

  /** Runs a task whenever the member leads in one log. */
  void lead(MemberParts parts, LeaderTask task) {
    parts.whileLeading(task);
  }

  @Override
  public void awaitReady(Duration timeout) throws InterruptedException, TimeoutException {
    parts().awaitReady(timeout);
  }

  @Override
  public Optional<String> failure() {
    return Optional.ofNullable(failure).or(() -> Optional.ofNullable(newest).flatMap(Run::failure));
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
