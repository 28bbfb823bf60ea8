package org.remora.crash.log.client;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.leader.Leadership;

/** Carries out {@link org.remora.log.LeadTransfer}. Safety does not depend on who leads. */
public final class LeadRequests {
  private static final long WAIT_NANOS = 10_000_000_000L;

  private final LogContext core;
  private final Requests requests;
  private final Leadership leadership;
  private final List<CompletableFuture<Boolean>> waiting = new ArrayList<>();

  /** No request waits yet. */
  public LeadRequests(LogContext core, Requests requests, Leadership leadership) {
    this.core = core;
    this.requests = requests;
    this.leadership = leadership;
  }

  /** Completes {@code result} when this replica leads. */
  public void ask(CompletableFuture<Boolean> result) {
    if (requests.refuses(result)) {
      return;
    }
    // A replica that is behind or cut off would stop the log, so it first has to pass a read.
    CompletableFuture<Long> read = new CompletableFuture<>();
    requests.reads().confirm(read);
    waiting.add(result);
    poll(result, read, !leadership.isLeading(), core.process().clock().now() + WAIT_NANOS);
  }

  private void poll(
      CompletableFuture<Boolean> result,
      CompletableFuture<Long> read,
      boolean changes,
      long until) {
    boolean isCurrent = read.isDone() && !read.isCompletedExceptionally();
    if (isCurrent && leadership.isLeading()) {
      result.complete(changes);
    } else if (core.process().clock().now() >= until) {
      String why = leadership.unfitness();
      if (why.isEmpty()) {
        why =
            isCurrent
                ? "the others do not choose it. Check that they can connect to it"
                : "it is behind, or the log does not answer it";
      }
      result.completeExceptionally(
          new IllegalArgumentException(
              "replica " + core.process().self() + " cannot take the lead: " + why));
    } else {
      if (isCurrent) {
        leadership.bid();
      }
      core.after(core.settings().timing().silenceNanos(), () -> poll(result, read, changes, until));
    }
    waiting.removeIf(CompletableFuture::isDone);
  }

  /** Fails all requests that are not answered yet. */
  public void fail(RuntimeException why) {
    List.copyOf(waiting).forEach(result -> result.completeExceptionally(why));
  }
}
