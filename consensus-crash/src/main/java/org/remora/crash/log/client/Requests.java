package org.remora.crash.log.client;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.OverloadedException;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.Sessions;

/**
 * The pending requests of this replica's callers: {@link Appends} and {@link Reads}. This class
 * decides whether a new request is accepted, and sends the pending ones again when the leader
 * changes, or a {@link LogMessage.RequestMarker} shows that they were lost.
 */
public final class Requests implements Appends.Owner, Reads.Owner {
  /** The replica, as far as this part needs it. */
  public interface Owner {
    /** The failure of requests after the replica has stopped, or while it is closing. */
    RuntimeException closedException();

    /** As {@link Appends.Owner#sessionOpened}. */
    void ownSessionOpened();

    /** As {@link Reads.Owner#leadsElsewhere}. */
    void leadsElsewhere(int from, long upTo);
  }

  /** The shortest time between two reports of refused commands. */
  private static final long REFUSALS_TOLD_NANOS = 1_000_000_000L;

  /** The longest wait for decided entries at a stop. The last member of a group gets no answer. */
  private static final long BARRIER_NANOS = 300_000_000L;

  private final LogContext core;
  private final Owner owner;
  private final ReplicatedState state;
  private final Leadership leadership;
  private final Appends appends;
  private final Reads reads;

  private boolean resendSet;

  private long resendNanos;

  /** The receiver of the last requests, and the newest term that was known then. */
  private int sentTo;

  private long sentIn;

  /** The number of the next marker. Pending commands before the marker {@link #lost} are lost. */
  private long marker = 1;

  private long lost;

  /** The echo that waits until this replica has applied as much as its sender. */
  private LogMessage.@Nullable RequestEcho echo;

  private boolean drains;

  /** When to ask next who leads, and how long to wait after that. */
  private long seekAt;

  private long seekNanos;

  /** How many commands were refused since the last report, and the time of that report. */
  private long refusals;

  private long refusalsToldAt = Long.MIN_VALUE / 2;

  /** A replica without pending requests. */
  public Requests(LogContext core, Owner owner, ReplicatedState state, Leadership leadership) {
    this.core = core;
    this.owner = owner;
    this.state = state;
    this.leadership = leadership;
    appends = new Appends(core, this);
    reads = new Reads(core, this, state.machine(), () -> state.identity().name());
    resendNanos = core.settings().timing().resendNanos();
  }

  /** The pending commands. */
  public Appends appends() {
    return appends;
  }

  /** The pending reads. */
  public Reads reads() {
    return reads;
  }

  /** Sets the time of the first {@link #seekLeader}. */
  public void start() {
    seekNanos = core.settings().timing().resendNanos();
    seekAt = core.process().clock().now() + seekNanos;
  }

  /**
   * Looks for the leader if none is known. A leader sends notices only when something is decided.
   * So this replica asks the process that Ω names, as for a read: an answer proves that it leads.
   * To be called regularly.
   */
  public void seekLeader() {
    long now = core.process().clock().now();
    if (leadership.leader() == 0
        && core.rules().seeksLeader()
        && now >= seekAt
        && core.configuration().replicas().contains(core.process().self())) {
      seekNanos = Math.min(2 * seekNanos, 16 * core.settings().timing().resendNanos());
      seekAt = now + seekNanos;
      reads.askWhetherLeads();
    }
  }

  @Override
  public boolean refuses(CompletableFuture<?> future) {
    if (core.isClosed() || drains) {
      future.completeExceptionally(closedException());
      return true;
    }
    return false;
  }

  @Override
  public void busy() {
    leadership.busy();
  }

  @Override
  public void overloaded(CompletableFuture<?> result, String why) {
    refusals++;
    long now = core.process().clock().now();
    if (now - refusalsToldAt >= REFUSALS_TOLD_NANOS) {
      refusalsToldAt = now;
      core.listener().overloaded(refusals, why);
      refusals = 0;
    }
    result.completeExceptionally(new OverloadedException(why));
  }

  /** Sends the present leader all pending requests that it may lack. */
  public void pushAll() {
    var _ = nextMarker();
    appends.pushAll(lost);
    reads.pushAll();
  }

  @Override
  public long nextMarker() {
    if (sentTo != target() || sentIn != leadership.leaderProposal()) {
      sentTo = target();
      sentIn = leadership.leaderProposal();
      lost = marker++;
      echo = null;
    }
    return sentTo == 0 ? 0 : marker;
  }

  private void resend() {
    if (term() != null) {
      pushAll();
    } else if (nextMarker() != 0) {
      core.send(sentTo, new LogMessage.RequestMarker(marker++));
    }
  }

  /** Another replica has sent a marker after its requests. */
  public void received(int from, LogMessage.RequestMarker itsMarker) {
    LeaderTerm current = term();
    if (current != null && current.isLeading()) {
      current.echo(from, itsMarker.number());
    }
  }

  /** The leader has decided all commands that it has got before a marker. */
  public void received(int from, LogMessage.RequestEcho echoed) {
    // A higher number is of an earlier run.
    if (from == sentTo && echo == null && echoed.number() < marker) {
      echo = echoed;
      resendLost();
    }
  }

  private void resendLost() {
    LogMessage.RequestEcho echoed = echo;
    if (echoed != null && core.applied() >= echoed.decided()) {
      echo = null;
      lost = Math.max(lost, echoed.number());
      pushAll();
    }
  }

  @Override
  public void resendLater() {
    if (resendSet) {
      return;
    }
    resendSet = true;
    long before = core.decided();
    core.after(
        resendNanos,
        () -> {
          resendSet = false;
          if (!(appends.isWaiting() || reads.isWaiting()) || core.isClosed()) {
            resendNanos = core.settings().timing().resendNanos();
            return;
          }
          resendNanos =
              core.decided() > before
                  ? core.settings().timing().resendNanos()
                  : Math.min(2 * resendNanos, 16 * core.settings().timing().resendNanos());
          busy();
          resend();
          resendLater();
        });
  }

  /** The state has advanced: answers the reads that waited for it, and admits waiting commands. */
  public void advanced() {
    reads.answer();
    appends.admitLater();
    resendLost();
  }

  /** Answers and sends the requests that a dispute has held back. */
  public void resume() {
    if (!core.isDisputed()) {
      appends.restored(state.sessions());
      advanced();
      pushAll();
    }
  }

  /** Refuses all further requests. */
  public void drain() {
    if (state.divergence().savesAtClose() && !leadership.isLeading()) {
      // The last snapshot must have all answered commands: the next run may have another program.
      reads.barrier(BARRIER_NANOS);
    }
    drains = true;
  }

  /** Whether any request is not answered yet. */
  public boolean isWaiting() {
    return appends.isWaiting() || appends.isWaitingForRoom() || reads.isWaiting();
  }

  /** Fails all pending requests, because the replica has stopped. */
  public void fail() {
    appends.fail(closedException());
    reads.fail(closedException());
  }

  @Override
  public Sessions sessions() {
    return state.sessions();
  }

  @Override
  public @Nullable LeaderTerm term() {
    return leadership.term();
  }

  @Override
  public int target() {
    return leadership.target();
  }

  @Override
  public void sessionOpened() {
    owner.ownSessionOpened();
  }

  @Override
  public void leadsElsewhere(int from, long upTo) {
    owner.leadsElsewhere(from, upTo);
  }

  @Override
  public RuntimeException closedException() {
    return owner.closedException();
  }
}
