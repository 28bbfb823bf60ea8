package org.remora.crash.log.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.leader.QuorumMonitor;
import org.remora.crash.log.state.StateKeeper;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.log.internal.Thrown;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a replica which believes itself healthy could get a command decided. Its own status
 * does not show that: a follower learns entries from the memories, and so notices no broken link to
 * the leader. The check is a linearizable read without a question. It takes the way of a command,
 * from this replica to the leader and on to a majority of the memories, and appends nothing.
 *
 * <p>At most one read is pending, and its success is believed for a short time. So callers cannot
 * load the log with checks.
 */
public final class HealthCheck {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private final LogContext core;
  private final Reads reads;
  private final StateKeeper keeper;
  private final Supplier<LogStatus> known;
  private final List<CompletableFuture<LogStatus>> waiting = new ArrayList<>();
  private @Nullable CompletableFuture<Long> pending;

  /** Why the last read has failed, or that the pending one is late; otherwise empty. */
  private String trouble = "";

  private long believedUntil = Long.MIN_VALUE;

  /** A check of the status that {@code known} gives without asking anybody. */
  public HealthCheck(LogContext core, Reads reads, StateKeeper keeper, Supplier<LogStatus> known) {
    this.core = core;
    this.reads = reads;
    this.keeper = keeper;
    this.known = known;
  }

  /** Completes with the status, at the latest when the read is late. */
  public void ask(CompletableFuture<LogStatus> answer) {
    waiting.add(answer);
    if (!known.get().health().serves() || core.process().clock().now() < believedUntil) {
      answerAll();
    } else if (pending == null) {
      begin();
    } else if (!trouble.isEmpty()) {
      answerAll();
    }
  }

  private void begin() {
    CompletableFuture<Long> read = new CompletableFuture<>();
    pending = read;
    trouble = "";
    long silence = core.settings().timing().silenceNanos();
    var timer = core.after(QuorumMonitor.LOOKS * silence, this::late);
    var unused =
        read.whenComplete(
            (index, failure) -> {
              pending = null;
              trouble = failure == null ? "" : Thrown.text(failure);
              // A closed replica may be on another thread, and must not use its process.
              if (!core.isClosed()) {
                timer.cancel();
                if (failure == null) {
                  believedUntil = core.process().clock().now() + silence;
                }
              }
              answerAll();
            });
    reads.confirm(read);
  }

  private void late() {
    int leader = known.get().leader();
    trouble =
        leader == core.process().self()
            ? "it leads, but no majority of the memories answers in time"
            : "it gets no answer from the leader, replica "
                + leader
                + "; their link is broken, or the leader reaches no majority of the memories";
    if (known.get().health().serves()) {
      LOG.warn("replica {} cannot serve clients: {}", core.process().self(), trouble);
    }
    answerAll();
  }

  private void answerAll() {
    List<CompletableFuture<LogStatus>> callers = List.copyOf(waiting);
    waiting.clear();
    LogStatus status = checked(known.get());
    callers.forEach(caller -> caller.complete(status));
  }

  private LogStatus checked(LogStatus status) {
    if (!status.health().serves()) {
      return status;
    }
    // A leader appends only until its ring is full of entries that it could not store. A follower
    // cannot know that the leader's disk is better: all disks of a group fill at the same time.
    String disk = keeper.trouble();
    if (!disk.isEmpty()) {
      return with(status, Health.DISK_FAILS, disk);
    }
    return trouble.isEmpty() ? status : with(status, Health.NO_LEADER, trouble);
  }

  private static LogStatus with(LogStatus of, Health health, String detail) {
    return new LogStatus(
        of.process(), of.leads(), of.leader(), of.term(), of.applied(), health, detail);
  }
}
