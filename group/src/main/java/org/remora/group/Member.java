package org.remora.group;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Backups;
import org.remora.crash.log.CapturedState;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.ReplicaMetrics;
import org.remora.group.service.ServiceDriver;
import org.remora.group.spi.Supervision;
import org.remora.log.Log;
import org.remora.memory.Node;
import org.remora.memory.disk.StateFile;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.metrics.DiskMetrics;

/**
 * One running member of a {@link Group}. It owns a replica, the replica's connections and store,
 * and usually a memory with its store. Started by {@link Group#member}. A member from {@link
 * Group#learner} has a learner in place of the replica. Thread-safe.
 *
 * <p>The state machine, listeners, and callbacks on the log's futures run on the member's event
 * loop. A call that would block there throws an {@link IllegalStateException} at once.
 *
 * <p>If the group {@linkplain Group#opensAdmin has admin ports}, as from {@code remora init}, a
 * replica also serves its admin port, and follows the changes of a Byzantine group's machines. Each
 * change begins a new log, so {@link #log}, {@link #node} and {@link #group} then return other
 * objects. Typed requests, subscriptions and leaders' tasks go on by themselves. A member with a
 * state machine of bytes fails at such a change instead.
 */
public class Member implements AutoCloseable {
  static {
    Supervision.findWith(member -> member.parts().supervision());
  }

  final Lifetime lifetime;

  Member(Lifetime lifetime) {
    this.lifetime = lifetime;
  }

  final MemberParts parts() {
    return lifetime.parts();
  }

  /** The number of this member's replica, from 1. */
  public final int number() {
    return log().process();
  }

  /**
   * The size and the limit of the state; empty unless it is a service's, or a {@link
   * StateLimit.Machine}.
   */
  public final Optional<StateLimit> stateLimit() {
    return Optional.ofNullable(parts().stateLimit);
  }

  /**
   * Adds, replaces and removes the machines of the group.
   *
   * @throws UnsupportedOperationException at a learner, and on the Byzantine log unless the group
   *     {@linkplain Group#opensAdmin has admin ports}, or a {@code ServiceHost} runs this member
   */
  public final Machines machines() {
    Machines machines = parts().machines;
    if (machines == null) {
      throw new UnsupportedOperationException(
          "a Byzantine group changes its machines only if its replicas have admin ports: give each an 'admin' address and do not set 'open-admin: false', or run them in a ServiceHost");
    }
    return machines;
  }

  /** The group, as it was at the start of this member's {@link #log}. */
  public final Group group() {
    return parts().group;
  }

  /** The log, at this member's replica. */
  public final Log log() {
    return parts().log;
  }

  /** The process of the replica, for its event loop and its clock. The member closes it. */
  public final Node node() {
    return parts().node;
  }

  /**
   * The meters of the crash log; empty without Micrometer. The Byzantine log has its figures in the
   * feature {@link org.remora.log.FaultStatus} instead.
   */
  public final Optional<ReplicaMetrics> metrics() {
    return Optional.ofNullable(parts().metrics);
  }

  /** The measurements of the replica's store; empty if it has none. */
  @SuppressWarnings("exports") // only the admin port reads them
  public final Optional<DiskMetrics> storeMetrics() {
    return Optional.ofNullable(parts().resources.store);
  }

  /** The measurements of the journal; empty unless this member hosts a memory that has one. */
  @SuppressWarnings("exports") // only the admin port reads them
  public final Optional<DiskMetrics> journalMetrics() {
    return Optional.ofNullable(parts().resources.journal);
  }

  /**
   * The reason why the replica or its memory has stopped by itself; empty while both run. Close
   * such a member, and start it again with a new state machine. After {@link #close} it also
   * reports a part that did not stop cleanly.
   */
  public final Optional<String> failure() {
    return lifetime.failure();
  }

  /**
   * Completes when the member has been closed, or when a Byzantine group has removed or replaced
   * its machine. It fails with a {@link ClosedReplicaException} within about a second of a {@link
   * #failure}. Close the member in any case. In a seeded {@link TestGroup}, waiting for it does not
   * run the simulation.
   */
  public final CompletableFuture<@Nullable Void> ended() {
    return lifetime.ended();
  }

  /**
   * Waits until the log has a leader and this replica keeps up. Commands may be appended earlier;
   * they then wait.
   *
   * @throws TimeoutException that says what the member still waits for
   * @throws ClosedReplicaException if the member has stopped
   */
  public final void awaitReady(Duration timeout) throws InterruptedException, TimeoutException {
    lifetime.awaitReady(timeout);
  }

  /**
   * Writes a backup in the format of {@code remora client backup}. It includes every command that
   * any member has answered before this call. Like a read, it waits while the group does not serve.
   * On the Byzantine log it trusts this member's state alone.
   *
   * @param file appears whole or not at all, in place of any file of that name. Only its owner may
   *     read it
   * @return the last entry that the backup includes
   * @throws IOException if the member has stopped, its state cannot be captured, or the file cannot
   *     be written
   * @throws IllegalStateException on the event loop
   * @throws UnsupportedOperationException if the log lacks the feature {@link Backups}
   */
  public final long backup(Path file) throws IOException, InterruptedException {
    Objects.requireNonNull(file);
    if (node().isEventLoop()) {
      throw new IllegalStateException("a backup would block the event loop: use another thread");
    }
    Backups backups =
        log()
            .feature(Backups.class)
            .orElseThrow(() ->
                new UnsupportedOperationException(
                    "this member cannot make backups: ask a replica"));
    try {
      CapturedState state = backups.capture().get();
      StateFile.save(file, state.log(), state.index(), state.parts());
      return state.index();
    } catch (ExecutionException e) {
      throw new IOException("cannot capture the state: " + e.getCause(), e.getCause());
    }
  }

  /**
   * Fills a running group of a {@link Service} or a {@link DatabaseService} from a backup, as
   * {@code remora client restore} does, and migrates it to the service's version. The group must
   * not have had a command yet. Call it at one member of a crash log. On a Byzantine one, at least
   * half of the replicas must be correct and call it at the same time, such as four of seven. It
   * waits until the group has the backup; an interrupt withdraws it. A repeat with the same backup
   * has no effect.
   *
   * @throws IOException if the file is damaged or not of this service, the group has other data, or
   *     the member has stopped
   * @throws IllegalStateException on the event loop, and at a learner
   * @throws UnsupportedOperationException for a state machine of bytes
   */
  public final void restore(Path file) throws IOException, InterruptedException {
    LoopFuture.checkMayWait(node());
    ServiceDriver driver = parts().driver;
    if (driver == null) {
      throw new UnsupportedOperationException(
          "this member's state machine cannot restore a backup");
    }
    CompletableFuture<@Nullable Void> restored = driver.restore(file);
    try {
      restored.get();
    } catch (ExecutionException e) {
      throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
    } finally {
      restored.cancel(false);
    }
  }

  /**
   * Sets the {@linkplain Context#now agreed time} back to the clocks, as {@code remora client
   * reset-time} does. That is needed after most clocks were ahead. Each timer keeps the time that
   * it has left, and the times in the state stay as they are. Call it at a majority of the replicas
   * within 10 s.
   *
   * @return true once the time is set, and false if it is at most 5 s ahead of this member's clock.
   *     It fails with an {@link IllegalStateException} if too few replicas agree, and at a learner
   */
  public final CompletableFuture<Boolean> resetTime() {
    return lifetime.query(parts ->
        parts.driver == null ? CompletableFuture.completedFuture(false) : parts.driver.resetTime());
  }

  /**
   * Runs a task whenever this member leads, on a thread of its own. The thread is interrupted when
   * the leadership ends: the member is deposed, cut off or closed, or it fails. The task runs once
   * in each term, even if it returns early or throws, and never before its previous run has
   * returned. If it throws, the admin port says DEGRADED for the rest of the term, and so does the
   * status of a service's log. {@link #close} waits up to five seconds for it before it hands over.
   *
   * <p><b>The task can still run at two members at once</b>, because a leader learns of its
   * successor only after a delay. Use the term as a fencing token, as {@link
   * org.remora.log.LeadershipListener} describes. That also holds for the task's own commands: the
   * log accepts them from any replica. At a member that follows changes of machines, each successor
   * adds 2<sup>40</sup> to the terms that the task gets, so that they keep rising.
   *
   * @throws UnsupportedOperationException in a seeded {@link TestGroup}, which has one thread
   */
  public final void whileLeading(LeaderTask task) {
    lifetime.whileLeading(Objects.requireNonNull(task));
  }

  /**
   * Stops the member in good order: waits a second at most for the answers to pending commands,
   * hands over the leadership, saves the state of a {@link Service}, and releases ports and stores.
   * The other members go on.
   *
   * <p>It may be called at any time, more than once, and from any thread. It does not throw, and an
   * interrupt is kept but does not shorten it. It returns when all is released. It returns at once
   * on the event loop, in a {@link LeaderTask}, in a crash log's listener of {@link
   * Machines#watch}, and in the callback of a request that closing has failed. The member then
   * stops soon after.
   */
  @Override
  public final void close() {
    lifetime.close(false);
  }

  /**
   * Stops the member without telling the others, as a crash would: they must notice by themselves.
   * Pending commands may or may not take effect. Otherwise as {@link #close}.
   */
  public final void abort() {
    lifetime.close(true);
  }
}
