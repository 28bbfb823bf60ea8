package org.remora.byzantine.log.epoch;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Clock;

/**
 * The timeout after which this process votes to leave an epoch. In each epoch, a fixed set of f + 1
 * processes must sign the leader's entries. The timer runs while one of these conditions holds:
 *
 * <ul>
 *   <li>this process knows of a request or a proposal that is still undecided, or it lags behind
 *       the decisions of other processes;
 *   <li>this process leads, and the other signers of the epoch ({@link Cosigner}) have not signed
 *       its entries;
 *   <li>this process has entered the epoch, but the leader has not started it yet. Leaving such an
 *       epoch may require the votes of all correct processes, so even an idle process must vote.
 * </ul>
 *
 * <p>One timeout covers all causes, because the process cannot tell them apart: the leader may be
 * silent or ignore some requests, or another process may withhold its signature.
 *
 * <p>After half of the timeout the process tries to catch up by itself and sends its requests to
 * all others. After the whole timeout it votes to leave the epoch, unless slow memories explain the
 * wait.
 *
 * <p>The timeout doubles after each {@linkplain ActiveSets#round round} of epochs that have failed
 * without a decision. It is at least the {@link Timeout}, which adapts to a busy machine.
 */
public final class EpochTimer extends ReplicaPart {
  private static final int DOUBLINGS_MAX = 10;

  /** Acts when this process has waited too long. */
  public interface Listener {
    /** The whole timeout has passed. */
    void expired();

    /** At least half of the timeout has passed. */
    void late();

    /** Follows {@link #late} if this process may have missed decisions or the epoch's beginning. */
    void behind();
  }

  private final Timeout timeout;
  private final LongSupplier oldestRequest;
  private final Listener listener;
  private final Goal decided;
  private final Goal covered;

  /** When this process entered the epoch. */
  private long entered;

  /** The highest index that a correct process has decided. */
  private long decidedElsewhere;

  /** The number of epochs that have failed since the last decision. */
  private long failures;

  /**
   * Whether this process has waited for half of the timeout in this epoch, and not decided since.
   */
  private boolean isLate;

  /**
   * The highest index of the {@linkplain #rumoured claims} that wait for a check; 0 if none does.
   */
  private long rumour;

  /** How often the roster had changed when this process entered the epoch. */
  private long rosters;

  private Clock.@Nullable Timer timer;

  /** Whether the last expiry was ignored, because this process itself had stood still. */
  private boolean excused;

  /**
   * A timer that is idle until {@link #entered}.
   *
   * @param oldestRequest supplies the time since which the oldest request has been waiting, or
   *     {@link Long#MAX_VALUE}
   * @param marked supplies the index up to which the marks of this process cover the history
   */
  public EpochTimer(
      Context context,
      History history,
      Timeout timeout,
      LongSupplier oldestRequest,
      LongSupplier marked,
      Listener listener) {
    super(context);
    this.oldestRequest = oldestRequest;
    this.timeout = timeout;
    this.listener = listener;
    decided = new Goal(() -> history.decided().index);
    covered = new Goal(marked);
  }

  /**
   * An index that should be reached, and the time since which this process has been waiting for it.
   */
  private final class Goal {
    private final LongSupplier reached;
    private long index;
    private long since;

    /** The highest index that should be reached. It becomes the next {@code index}. */
    private long last;

    Goal(LongSupplier reached) {
      this.reached = reached;
    }

    void raise(long to) {
      last = Math.max(last, to);
      since();
    }

    /** The time since which the index is awaited; {@link Long#MAX_VALUE} if it is reached. */
    long since() {
      long now = reached.getAsLong();
      if (index <= now && last > now) {
        index = last;
        since = clock.now();
      }
      return index > now ? since : Long.MAX_VALUE;
    }

    void restart(long to) {
      index = 0;
      last = to;
      since = clock.now(); // A new leader awaits index 0, because its marks cover nothing yet.
      since();
    }
  }

  /** There is an entry to decide. A leader also waits until the other actives have signed it. */
  void expects(long index) {
    decided.raise(index);
    if (status.leads()) {
      covered.raise(index);
    }
    watch();
  }

  /**
   * A correct process has decided this index. So this process can reach it in any epoch, which is
   * not certain of a proposal.
   */
  public void expectsDecided(long index) {
    decidedElsewhere = Math.max(decidedElsewhere, index);
    expects(index);
  }

  /**
   * One other process claims to have decided this index. That may be a lie, so it causes no vote.
   * But this process looks for itself if it still lacks the index after half of the timeout.
   * Otherwise a Byzantine leader could leave it behind while clients ask only the actives.
   */
  public void rumoured(long index) {
    if (index <= decided.reached.getAsLong()) {
      return;
    }
    boolean isSet = rumour > 0;
    rumour = Math.max(rumour, index);
    if (!isSet) {
      clock.after(nanos() / 2 + 1, () -> checkRumour(index));
    }
  }

  private void checkRumour(long index) {
    long later = rumour;
    rumour = 0;
    if (index > decided.reached.getAsLong() && !status.isStopped()) {
      listener.behind();
    }
    if (later > index) {
      rumoured(later);
    }
  }

  /** Something was decided here. A timer that was set for a longer timeout is set again. */
  public void decided() {
    boolean wasDoubled = failures >= sets.round();
    failures = 0;
    isLate = false;
    if (wasDoubled && timer != null) {
      timer.cancel();
      timer = null;
      watch();
    }
  }

  /** Whether this process has been waiting for at least half of the timeout. */
  public boolean isLate() {
    return isLate(since());
  }

  /** Whether a wait from this time on has lasted for half of the timeout. */
  public boolean isLate(long since) {
    return since < Long.MAX_VALUE && clock.now() - countsFrom(since) >= nanos() / 2;
  }

  /**
   * This process is about to enter another epoch.
   *
   * @param isExcused whether a lying memory may have ended the current one
   */
  public void leaves(boolean isExcused) {
    if (isExcused) {
      failures = 0;
      timeout.excuseEpoch();
      timeout.left();
    } else if (status.hasBegun() || (isLate && !status.mayChangeRoster())) {
      failures += isLate ? 1 : 0;
      timeout.left();
    }
    timeout.excuseEpoch();
    isLate = false;
  }

  /** This process has entered an epoch. All waiting starts anew. */
  public void entered() {
    // A new roster is progress, too. An idle log takes up a memory without any decision.
    if (rosters != memories.changes()) {
      rosters = memories.changes();
      failures = 0;
    }

    entered = clock.now();
    decided.restart(decidedElsewhere);
    covered.restart(0);
    watch();
  }

  /** Starts the timer if this process waits for something and no timer is set. */
  public void watch() {
    long since = since();
    if (timer == null && since < Long.MAX_VALUE && !status.isStopped()) {
      long half = nanos() / 2 + 1;
      long waited = clock.now() - since;
      set(half - waited % half);
    }
  }

  private void set(long nanos) {
    long due = clock.now() + nanos;
    timer = clock.after(nanos, () -> expired(clock.now() - due));
  }

  private long since() {
    long leaders = status.leads() ? covered.since() : Long.MAX_VALUE;
    long beginning = status.hasBegun() ? Long.MAX_VALUE : entered;
    return Math.min(Math.min(beginning, leaders), missing());
  }

  /**
   * The time since which something is undecided here that could be decided; {@link Long#MAX_VALUE}
   * if there is nothing.
   */
  private long missing() {
    return Math.min(oldestRequest.getAsLong(), decided.since());
  }

  /**
   * The time since which this process, as leader, has waited for the certificate of an entry;
   * {@link Long#MAX_VALUE} if it waits for none.
   */
  public long uncoveredSince() {
    return covered.since();
  }

  /** The current timeout. */
  public long nanos() {
    long rounds = failures / sets.round();
    return Math.max(timeout.nanos(), config.patienceNanos() << Math.min(rounds, DOUBLINGS_MAX));
  }

  /** This process has waited for at least half of the timeout. */
  void waitedLong() {
    isLate = true;
    status.waitedLong();
    timeout.late();
  }

  /** The wait after which this process votes. */
  long voteNanos() {
    return Math.max(nanos(), timeout.explainedNanos());
  }

  /** As {@link Pauses#shorten}. */
  long countsFrom(long since) {
    return timeout.pauses.shorten(since);
  }

  private void expired(long lateNanos) {
    timer = null;
    // The awaited messages may be waiting to be read. Never twice in a row, so that a process that
    // is always late still votes.
    excused = timeout.ranLate(lateNanos) && !excused;
    if (excused) {
      set(nanos() / 8 + 1);
      return;
    }
    long since = since();
    if (since == Long.MAX_VALUE || status.isStopped()) {
      return;
    }
    long waited = clock.now() - since;
    if (clock.now() - countsFrom(since) >= voteNanos()) {
      listener.expired();
    }
    // Only the vote is put off. This process may have missed entries during its pause.
    if (waited >= nanos() / 2 && !timeout.pauses.isPaused()) {
      waitedLong();
      timeout.trips.measure();
      listener.late();
      if (missing() < Long.MAX_VALUE || !status.hasBegun()) {
        listener.behind();
      }
    }
    watch();
  }
}
