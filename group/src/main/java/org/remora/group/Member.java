package org.remora.group;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Backups;
import org.remora.crash.log.CapturedState;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.ReplicaMetrics;
import org.remora.crash.log.StateMachine;
import org.remora.group.member.LeaderThread;
import org.remora.group.member.Resources;
import org.remora.group.service.ServiceKeeper;
import org.remora.group.service.ServiceMachine;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.memory.Node;
import org.remora.memory.disk.StateFile;
import org.remora.memory.metrics.DiskMetrics;

/**
 * One running member of a {@link Group}. It owns a replica, the replica's connections and store,
 * and usually a memory with its store. Started by {@link Group#member}. A member from {@link
 * Group#learner} has a learner in place of the replica. Thread-safe.
 *
 * <p>The state machine, listeners, and callbacks on the log's futures run on the member's event
 * loop. A call that would block there throws an {@link IllegalStateException} at once.
 */
public class Member implements AutoCloseable {
  private static final long HAND_OVER_SECONDS_MAX = 5;

  /** A service also saves its state, which may be large. Only a blocked command takes this long. */
  private static final long SAVE_SECONDS_MAX = 300;

  private static final long POLL_MILLIS = 10;

  private final Group group;
  private final Node node;
  private final Log log;
  private final @Nullable ReplicaMetrics metrics;
  private final AtomicBoolean aborted;
  private final @Nullable StateLimit stateLimit;

  /** Parts that are added later are closed before the log. */
  final Resources resources;

  /** Null unless the state machine is that of a {@link Service}. */
  final @Nullable ServiceKeeper keeper;

  /** The machines of a Byzantine group; null unless a host runs this member. */
  volatile @Nullable Machines administered;

  Member(
      Group group,
      Node node,
      Log log,
      @Nullable ReplicaMetrics metrics,
      Resources resources,
      StateMachine machine,
      @Nullable ServiceMachine restored) {
    this.group = group;
    stateLimit = machine instanceof StateLimit.Machine limited ? limited.stateLimit() : null;
    this.node = node;
    this.log = log;
    this.metrics = metrics;
    this.resources = resources;
    aborted = new AtomicBoolean();
    resources.add(this::handOver);
    keeper =
        machine instanceof ServiceMachine typed
            ? new ServiceKeeper(typed, restored, node, log, resources::failure)
            : null;
    if (keeper != null) {
      resources.watch(keeper::failure);
      resources.add(keeper);
      keeper.start();
    }
  }

  /** Another view of a running member. */
  Member(Member same) {
    group = same.group;
    node = same.node;
    log = same.log;
    metrics = same.metrics;
    resources = same.resources;
    aborted = same.aborted;
    stateLimit = same.stateLimit;
    keeper = same.keeper;
    administered = same.administered;
  }

  /** The number of this member's replica, from 1. */
  public final int number() {
    return log.process();
  }

  /** The size and the limit of the state; empty unless it is a {@link StateLimit.Machine}. */
  public final Optional<StateLimit> stateLimit() {
    return Optional.ofNullable(stateLimit);
  }

  /**
   * Adds, replaces and removes the machines of the group.
   *
   * @throws UnsupportedOperationException at a learner, and on the Byzantine log unless a {@code
   *     ServiceHost} runs this member
   */
  public final Machines machines() {
    Machines machines = resources.machines == null ? administered : resources.machines;
    if (machines == null) {
      throw new UnsupportedOperationException(
          "a Byzantine group changes its machines only if its replicas run in a ServiceHost. Ask one of those, or use MachineClient");
    }
    return machines;
  }

  /** The group, as it was at this member's start. */
  public final Group group() {
    return group;
  }

  /** The log, at this member's replica. */
  public final Log log() {
    return log;
  }

  /** The process of the replica, for its event loop and its clock. The member closes it. */
  public final Node node() {
    return node;
  }

  /**
   * The meters of the crash log; empty without Micrometer. The Byzantine log has its figures in the
   * feature {@link org.remora.log.FaultStatus} instead.
   */
  public final Optional<ReplicaMetrics> metrics() {
    return Optional.ofNullable(metrics);
  }

  /** The measurements of the replica's store; empty if it has none. */
  public final Optional<DiskMetrics> storeMetrics() {
    return Optional.ofNullable(resources.store);
  }

  /** The measurements of the journal; empty unless this member hosts a memory that has one. */
  public final Optional<DiskMetrics> journalMetrics() {
    return Optional.ofNullable(resources.journal);
  }

  /**
   * The reason why the replica or its memory has stopped by itself; empty while both run. Close
   * such a member, and start it again with a new state machine. After {@link #close} it also
   * reports a part that did not stop cleanly.
   */
  public final Optional<String> failure() {
    return resources.failure();
  }

  /**
   * Waits until the log has a leader and this replica keeps up. Commands may be appended earlier;
   * they then wait.
   *
   * @throws TimeoutException that says what the member still waits for
   * @throws ClosedReplicaException if the member has stopped
   */
  public final void awaitReady(Duration timeout) throws InterruptedException, TimeoutException {
    long nanos = TimeUnit.NANOSECONDS.convert(timeout);
    long start = resources.platform.nanoTime();
    String waitsFor = "it is still restoring its state, or its state machine does not return";
    do {
      Optional<String> failure = failure();
      if (failure.isPresent() || resources.isClosing()) {
        throw new ClosedReplicaException(failure.orElse("the member is closed"));
      }
      try {
        long left = nanos - (resources.platform.nanoTime() - start);
        LogStatus status = log.summary().get(Math.max(left, 1_000_000_000), TimeUnit.NANOSECONDS);
        waitsFor = status.health().serves() ? serviceWaitsFor() : status.detail();
        if (status.health().serves() && waitsFor.isEmpty()) {
          return;
        }
      } catch (ExecutionException e) {
        throw new ClosedReplicaException(failure().orElse(String.valueOf(e.getCause())));
      } catch (TimeoutException e) {
        break;
      }
      resources.platform.sleep(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
    } while (resources.platform.nanoTime() - start < nanos);
    throw new TimeoutException(
        "replica " + number() + " is not ready after " + timeout.toMillis() + " ms: " + waitsFor);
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
    if (node.isEventLoop()) {
      throw new IllegalStateException("a backup would block the event loop: use another thread");
    }
    Backups backups =
        log.feature(Backups.class)
            .orElseThrow(
                () ->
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
   * Runs a task whenever this member leads, on a thread of its own. The thread is interrupted when
   * the leadership ends: the member is deposed, cut off or closed, or it fails. The task runs once
   * in each term, even if it returns early or throws, and never before its previous run has
   * returned. {@link #close} waits up to five seconds for it before it hands over.
   *
   * <p><b>The task can still run at two members at once</b>, because a leader learns of its
   * successor only after a delay. Use the term as a fencing token, as {@link
   * org.remora.log.LeadershipListener} describes. That also holds for the task's own commands: the
   * log accepts them from any replica.
   *
   * @throws UnsupportedOperationException in a seeded {@link TestGroup}, which has one thread
   */
  public final void whileLeading(LeaderTask task) {
    if (resources.platform.isSimulated()) {
      throw new UnsupportedOperationException(
          "a leader's task needs a thread, so it cannot run under a seed: use"
              + " log().watchLeadership, or a test group without a seed");
    }
    LeaderThread thread = new LeaderThread(log, Objects.requireNonNull(task));
    thread.start();
    log.watchLeadership(resources.add(thread));
  }

  /**
   * Stops the member in good order: waits a second at most for the answers to pending commands,
   * hands over the leadership, saves the state of a {@link Service}, and releases ports and stores.
   * The other members go on.
   *
   * <p>It may be called at any time, more than once, and from any thread. It does not throw, and an
   * interrupt is kept but does not shorten it. It returns when all is released; on the event loop
   * and in a {@link LeaderTask} it returns at once, and the member stops soon after.
   */
  @Override
  public final void close() {
    resources.close(!node.isEventLoop() && !LeaderThread.isCurrent(log));
  }

  /**
   * Stops the member without telling the others, as a crash would: they must notice by themselves.
   * Pending commands may or may not take effect. Otherwise as {@link #close}.
   */
  public final void abort() {
    aborted.set(true);
    close();
  }

  /** What a typed service waits for before it takes requests; empty for nothing. */
  final String serviceWaitsFor() {
    return keeper == null ? "" : keeper.waitsFor();
  }

  private void handOver() throws InterruptedException, ExecutionException, TimeoutException {
    if (aborted.get() || node.failure().isPresent()) {
      return;
    }
    log.close().get(keeper == null ? HAND_OVER_SECONDS_MAX : SAVE_SECONDS_MAX, TimeUnit.SECONDS);
  }
}
