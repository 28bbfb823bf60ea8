package org.remora.byzantine.log.epoch;

import java.util.Locale;
import java.util.function.LongSupplier;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.rules.ActiveSets;

/**
 * Votes to replace a leader that stays within the timeout ({@link EpochTimer}), but is much slower
 * than it could be. Safety does not depend on this class, because a vote to replace the leader is
 * always safe.
 *
 * <p>A follower is <em>late</em> while the age of its oldest request exceeds the <em>allowed
 * delay</em>. Only the oldest request counts, so a leader cannot hide the delay of one request by
 * ordering others quickly. The follower adds up that time exactly: if it only took samples, a liar
 * could let each request through just before one.
 *
 * <p>While requests wait, the follower updates its <em>lead</em> {@value #SAMPLES} times per
 * timeout: it adds the late time, and subtracts the rest, but not below zero. It votes at a lead of
 * {@value #TIMEOUTS_TO_VOTE} timeouts, so a single short pause of the leader does not cause a vote.
 * If the {@link Timeout} has grown beyond that, the lead must reach it: a slow leader gets as much
 * time as a silent one.
 *
 * <p>All the time between two updates is late if {@link Pace} has found a starved sender in it.
 *
 * <p>The cause may be another active, which delays its signatures. The leader decides without them,
 * so its requests are not late. From a lead of one timeout on, a follower therefore asks for
 * certificates ({@link CertificateRelay}). The leader then judges, too, by the age of its oldest
 * entry without a certificate, and names the slowest signer.
 *
 * <p>Three rules protect correct leaders:
 *
 * <ul>
 *   <li>The allowed delay is at least the delay that the {@link RoundTrips} to the memories
 *       explain. It therefore grows if the network or this process is slow.
 *   <li>A Byzantine sender may give a request to the followers but not to the leader, so that the
 *       leader seems slow. Normally a follower forwards only overdue requests to the leader. Once
 *       the lead reaches one timeout, well before the vote, it forwards each request without delay.
 *   <li>If a whole {@linkplain ActiveSets#round round} of epochs was slow, one of them had only
 *       correct actives, so the cause is overload. The allowed delay then doubles, up to half of
 *       the timeout. A steady overload therefore causes a bounded number of votes. The delay is
 *       halved again once the samples have stayed far below it for a long time.
 * </ul>
 *
 * <p>A liar can cause the overload. So the longer delay holds only while the log decides at least a
 * quarter as many bytes as it did then.
 */
public final class LeaderSpeed extends ReplicaPart {
  private static final int SAMPLES = 8;
  private static final int TIMEOUTS_TO_VOTE = 3;

  /** The followers replace a slow leader well within so many timeouts. */
  private static final int KEPT = 32;

  /** A single pause of a signer can exceed the leader's short lead, but shows as so few waits. */
  private static final int WAITS_OF_A_PAUSE = 2;

  private static final int LEAD_TO_HALVE = 256 * SAMPLES;

  /** After this many doublings the allowed delay is half of the longest timeout. */
  public static final int DOUBLINGS_MAX = 5 + Timeout.DOUBLINGS_MAX;

  /** Acts when requests are late. */
  public interface Listener {
    /** Forwards the waiting requests. */
    void spread();

    /** Asks the other processes for certificates. */
    void askForCertificates();

    /** Whether this process has asked, and the others still help it or another one. */
    boolean isHelped();

    /** Votes to leave the epoch. */
    void vote();
  }

  private final LongSupplier oldestRequest;
  private final Timeout timeout;
  private final Pace pace;
  private final Listener listener;

  private int doublings;

  /** The allowed delay, as of the last sample. */
  private long allowed;

  /** The lead of late time over other time in this epoch, in nanoseconds; never negative. */
  private long lead;

  /** The number of different late waits since the lead was 0, and the beginning of the last. */
  private int waits;

  private long lastWait;

  /** The late time since the last sample. */
  private long late;

  /** The time of the last {@link #watch}, and since when the oldest request was waiting then. */
  private long looked;

  private long oldest = Long.MAX_VALUE;

  /** The lead of samples within a quarter of the allowed delay over the others; never negative. */
  private int fast;

  /** The number of slow epochs in a row, and whether only {@link Pace} found the last one slow. */
  private long slowEpochs;

  private long enteredAt;

  private boolean onlyStarved;
  private final Load load;

  /** The remaining samples after the end of help, in which a single late one renews it. */
  private int probation;

  private boolean voted;
  private long votedAt;
  private boolean sampling;

  /**
   * A judge that allows the shortest delay.
   *
   * @param oldestRequest supplies the time since which the oldest request has been waiting, or
   *     {@link Long#MAX_VALUE}. At the leader it is the oldest entry without a certificate
   */
  public LeaderSpeed(
      Context context, Timeout timeout, Pace pace, LongSupplier oldestRequest, Listener listener) {
    super(context);
    this.oldestRequest = oldestRequest;
    this.timeout = timeout;
    this.pace = pace;
    this.listener = listener;
    allowed = config.promptNanos();
    load = new Load(clock, config.patienceNanos(), pace::decidedBytes);
  }

  /** How often the allowed delay is doubled. */
  public int doublings() {
    return doublings;
  }

  /** Describes how far this judge is relaxed now, for an operator; empty if it is not. */
  public String relaxation() {
    if (!load.isAsHigh() || (doublings == 0 && pace.factor() == 1)) {
      return "";
    }
    long nanos = Math.max(allowedNanos(doublings), pace.limitNanos());
    return String.format(
        Locale.ROOT,
        "all leaders were slow under this load, so one may delay a request by %.1f ms",
        nanos / 1e6);
  }

  /** Whether requests have been late for a timeout, or the leader's certificates for half of it. */
  public boolean isLate() {
    return lead >= toSpread();
  }

  private long toSpread() {
    return status.leads() ? config.patienceNanos() / 2 : config.patienceNanos();
  }

  /** The leader judges only once a follower has asked. It must name a signer before they vote. */
  private long toVote() {
    long ofFollowers = Math.max(TIMEOUTS_TO_VOTE * config.patienceNanos(), timeout.nanos());
    return status.leads() ? Math.max(toSpread(), ofFollowers / 6) : ofFollowers;
  }

  /** This process is about to enter another epoch. */
  public void leaves() {
    // A leader cannot tell whether it was too slow. It was not if the others have kept it for long.
    boolean isUnknown =
        status.leads() && !isLate() && clock.now() - enteredAt < KEPT * timeout.nanos();
    if (status.hasBegun() && !isUnknown) {
      // A liar can end the epochs of correct leaders early, so those must not count as slow.
      slowEpochs = isLate() ? slowEpochs + 1 : 0;
    }
    if (slowEpochs >= sets.round()) {
      slowEpochs = 0;
      boolean wasRelaxed = load.isAsHigh();
      load.remember();
      if (wasRelaxed || (doublings == 0 && pace.factor() == 1)) {
        pace.relax();
        allow(onlyStarved ? doublings : Math.min(DOUBLINGS_MAX, doublings + 1));
      }
    }
  }

  private long allowedNanos(int times) {
    long least = Math.max(config.promptNanos(), timeout.trips.explainedNanos());
    return Math.max(least, Math.min(least << times, timeout.nanos() / 2));
  }

  /** This process has entered an epoch. */
  public void entered() {
    enteredAt = clock.now();
    lead = 0;
    waits = 0;
    late = 0;
    oldest = Long.MAX_VALUE;
    voted = false;
    probation = 0;
    pace.entered();
    watch();
  }

  /**
   * Whether a new request must be spread at once. After its vote a process still sends its own
   * requests to all, because the other followers may have none by which to judge the leader.
   */
  public boolean spreads(boolean own) {
    return isLate() && (own || !voted);
  }

  /** The oldest request may have changed. Schedules the next sample if one waits. */
  public void watch() {
    look();
    if (!sampling && oldest < Long.MAX_VALUE) {
      sampling = true;
      long pause = Math.max(1, config.patienceNanos() / SAMPLES);
      long due = looked + pause;
      clock.after(pause, () -> sample(pause, clock.now() - due));
    }
  }

  private void look() {
    long now = clock.now();
    long since = timeout.pauses.shorten(oldest);
    if (now - allowed > since) {
      late += now - Math.max(looked, since + allowed);
    }
    looked = now;
    oldest = status.epoch() > 0 && !status.isStopped() ? oldestRequest.getAsLong() : Long.MAX_VALUE;
  }

  private void sample(long pause, long overdue) {
    sampling = false;
    if (status.isStopped()) {
      return;
    }
    timeout.ranLate(overdue);
    look();
    long age = oldest < Long.MAX_VALUE ? looked - timeout.pauses.shorten(oldest) : 0;
    // The time for which this process itself has stood still does not count against the leader.
    long lateTime = Math.max(0, late - overdue);
    boolean isRelaxed = load.isAsHigh();
    boolean isOverdue = 2 * lateTime > pause;
    if (pace.sample(timeout.trips.last(), isRelaxed)) {
      lateTime = Math.max(lateTime, pause - overdue);
    }
    onlyStarved = 2 * lateTime > pause ? !isOverdue : onlyStarved;
    late = 0;
    allowed = allowedNanos(isRelaxed ? doublings : 0);
    if (lateTime > 0 || age > config.promptNanos() << (isRelaxed ? doublings : 0)) {
      timeout.trips.measure();
    }
    fast = age <= allowed / 4 && lateTime < pause / 2 ? fast + 1 : Math.max(0, fast - 1);
    if (fast == LEAD_TO_HALVE) {
      allow(Math.max(0, doublings - 1));
    }
    long toSpread = toSpread();
    long toVote = toVote();
    long before = lead;
    lead = Math.max(0, Math.min(toVote, lead + 2 * lateTime - pause));
    waits = lead == 0 ? 0 : waits + (lateTime > 0 && oldest != lastWait ? 1 : 0);
    lastWait = oldest;
    if (relapses(2 * lateTime > pause) || (lead >= toSpread && lateTime > 0)) {
      listener.askForCertificates();
    }
    if (!voted && before < toSpread && lead >= toSpread) {
      listener.spread();
    } else if (lead == toVote
        && (!status.leads() || waits > WAITS_OF_A_PAUSE)
        && (!voted || looked - votedAt >= config.patienceNanos())) {
      vote(); // A held vote lapses, and the message that releases one may get lost.
    }
    watch();
  }

  /** The help hides its cause. So this process finds out only afterwards whether that lasts. */
  private boolean relapses(boolean isLate) {
    if (listener.isHelped()) {
      probation = SAMPLES;
      return false;
    }
    if (probation == 0) {
      return false;
    }
    if (probation-- == SAMPLES) {
      pace.suspect();
    }
    return isLate;
  }

  private void vote() {
    voted = true;
    votedAt = looked;
    listener.vote();
  }

  private void allow(int times) {
    doublings = times;
    fast = 0;
  }
}
