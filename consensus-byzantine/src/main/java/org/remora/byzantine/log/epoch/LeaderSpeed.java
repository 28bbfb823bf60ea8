package org.remora.byzantine.log.epoch;

import java.util.Arrays;
import java.util.function.LongSupplier;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.ActiveSets;
import org.remora.memory.Clock;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;

/**
 * Votes to replace a leader that stays within the timeout ({@link EpochTimer}), but is much slower
 * than it could be. Safety does not depend on this class, because a vote to replace the leader is
 * always safe.
 *
 * <p>While requests wait, a follower samples the age of the oldest one, {@value #SAMPLES} times per
 * timeout. A sample is late if that age exceeds the <em>allowed delay</em>. Only the oldest request
 * counts, so a leader cannot hide the delay of one request by ordering others quickly.
 *
 * <p>A counter goes up by one for each late sample, and down by one for any other sample, but not
 * below zero. The follower votes when the counter reaches {@value #LEAD_TO_VOTE}. That takes
 * several timeouts, so a single short pause of the leader does not cause a vote.
 *
 * <p>Three rules protect correct leaders:
 *
 * <ul>
 *   <li>The allowed delay is at least {@value #ROUND_TRIPS} round trips to a majority of the
 *       memories. It therefore grows if the network or this process is slow. Memories do not lie,
 *       so a Byzantine process cannot fake this measure.
 *   <li>A Byzantine sender may give a request to the followers but not to the leader, so that the
 *       leader seems slow. Normally a follower forwards only overdue requests to the leader. Once
 *       the counter reaches {@value #LEAD_TO_SPREAD}, well before the vote, it forwards each
 *       request without delay.
 *   <li>If replacing leaders has not helped, the follower assumes overload, under which every
 *       leader seems slow. It then doubles the allowed delay instead of voting. A steady overload
 *       therefore causes a bounded number of votes. The allowed delay is halved again once the
 *       samples have stayed far below it for a long time.
 * </ul>
 *
 * <p>The last rule needs a test for whether replacing leaders has helped. In each epoch, a fixed
 * set of processes signs the log, and the leader is one of them. The epochs go through these sets
 * in a cycle ({@link ActiveSets}). In at least one epoch of each cycle, all signers are correct.
 * Suppose that a whole cycle has passed since the follower's first vote with the current allowed
 * delay, and the current leader is too slow as well. Then even a correct leader with correct
 * signers was replaced, so further votes are unlikely to help.
 */
public final class LeaderSpeed {
  private static final int SAMPLES = 8;
  private static final int LEAD_TO_SPREAD = SAMPLES;
  private static final int LEAD_TO_VOTE = 3 * SAMPLES;
  private static final int LEAD_TO_HALVE = 256 * SAMPLES;
  private static final int ROUND_TRIPS = 8;

  /** After this many doublings the allowed delay is at least the timeout. */
  public static final int DOUBLINGS_MAX = 6;

  private static final long IDLE = Long.MAX_VALUE;

  private final Config config;
  private final ProcessContext process;
  private final Clock clock;
  private final Region region;
  private final ActiveSets sets;
  private final Status status;
  private final int majority;
  private final LongSupplier oldestRequest;
  private final Runnable spread;
  private final Runnable vote;

  /** By memory, from 0: the duration of the last round trip, and the start of the current one. */
  private final long[] took;

  private final long[] started;

  private int doublings;

  /** The lead of late samples over the others in this epoch; never negative. */
  private int late;

  /** The lead of samples within a quarter of the allowed delay over the others; never negative. */
  private int fast;

  /** The epoch of the first vote with the current allowed delay; 0 if there was none. */
  private long firstVote;

  private boolean voted;
  private boolean sampling;

  /**
   * A judge that allows the shortest delay.
   *
   * @param oldestRequest supplies the time since which the oldest request has been waiting, or
   *     {@link Long#MAX_VALUE}
   * @param spread forwards the waiting requests
   * @param vote votes to leave the epoch
   */
  public LeaderSpeed(Context context, LongSupplier oldestRequest, Runnable spread, Runnable vote) {
    config = context.config();
    process = context.process();
    clock = context.clock();
    region = context.region();
    sets = context.sets();
    status = context.status();
    majority = context.majority();
    this.oldestRequest = oldestRequest;
    this.spread = spread;
    this.vote = vote;
    took = new long[process.memories()];
    started = new long[took.length];
    Arrays.fill(started, IDLE);
  }

  /** How often the allowed delay is doubled. */
  public int doublings() {
    return doublings;
  }

  /** This process has entered an epoch. */
  public void entered() {
    late = 0;
    voted = false;
    watch();
  }

  /**
   * Whether a new request must be spread at once. After its vote a process still sends its own
   * requests to all, because the other followers may have none by which to judge the leader.
   */
  public boolean spreads(boolean own) {
    return late >= LEAD_TO_SPREAD && (own || !voted);
  }

  /** Schedules the next sample if a request waits for another process that leads. */
  public void watch() {
    if (!sampling && isWaiting()) {
      sampling = true;
      clock.after(Math.max(1, config.patienceNanos() / SAMPLES), this::sample);
    }
  }

  private boolean isWaiting() {
    return follows() && oldestRequest.getAsLong() < Long.MAX_VALUE;
  }

  private boolean follows() {
    return status.epoch() > 0 && !status.leads() && !status.isStopped();
  }

  private void sample() {
    sampling = false;
    if (!follows()) {
      return;
    }
    long age = isWaiting() ? clock.now() - oldestRequest.getAsLong() : 0;
    long least = config.patienceNanos() >> DOUBLINGS_MAX;
    long allowed = Math.max(least, ROUND_TRIPS * roundTrip()) << doublings;
    if (age > least << doublings) {
      measure();
    }
    fast = age <= allowed / 4 ? fast + 1 : Math.max(0, fast - 1);
    if (fast == LEAD_TO_HALVE) {
      allow(Math.max(0, doublings - 1));
    }
    if (age <= allowed || doublings == DOUBLINGS_MAX) {
      late = Math.max(0, late - 1);
    } else if (late < LEAD_TO_VOTE) {
      late++;
      if (late == LEAD_TO_SPREAD && !voted) {
        spread.run();
      } else if (late == LEAD_TO_VOTE && !voted) {
        tooSlow();
      }
    }
    watch();
  }

  private void tooSlow() {
    if (firstVote > 0 && status.epoch() - firstVote >= sets.cycle()) {
      allow(doublings + 1);
      late = 0;
      return;
    }
    if (firstVote == 0) {
      firstVote = status.epoch();
    }
    voted = true;
    vote.run();
  }

  private void allow(int times) {
    doublings = times;
    firstVote = 0;
    fast = 0;
  }

  /** Starts a round trip to each memory that has none in flight. A wish for 0 changes nothing. */
  private void measure() {
    for (int i = 0; i < started.length; i++) {
      int memory = i;
      if (started[memory] == IDLE) {
        started[memory] = clock.now();
        process
            .memory(memory + 1)
            .wish(
                region,
                0,
                (outcome, epoch) -> {
                  long nanos = clock.now() - started[memory];
                  took[memory] = outcome == Outcome.ACK ? nanos : config.patienceNanos();
                  started[memory] = IDLE;
                });
      }
    }
  }

  /** The duration of a round trip to a majority of the memories; 0 before the first one. */
  private long roundTrip() {
    long now = clock.now();
    long[] ascending = took.clone();
    for (int memory = 0; memory < ascending.length; memory++) {
      if (started[memory] != IDLE) {
        ascending[memory] = Math.max(took[memory], now - started[memory]);
      }
    }
    Arrays.sort(ascending);
    return ascending[majority - 1];
  }
}
