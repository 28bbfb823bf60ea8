package org.remora.crash;

import java.util.Arrays;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;

/**
 * Chooses the leader among the live processes of a {@link HeartbeatOmega}. It prefers, in this
 * order:
 *
 * <ol>
 *   <li>a process that at least half of the other running processes can connect to;
 *   <li>the highest <em>claim</em>. A process that takes over publishes a claim above all that it
 *       has seen, and withdraws it when it yields or names another leader;
 *   <li>the lowest number.
 * </ol>
 *
 * <p><b>Convergence.</b> Once suspicions and connections are stable, all processes compare the same
 * heartbeats. Only the preferred process makes a claim, and only the others withdraw one. Neither
 * step changes the preferred process. An operator's {@linkplain Omega#bid bid} is one further
 * claim.
 *
 * <p>A detector that is not adaptive chooses by the same rules, but makes no claim and reports no
 * process as unreachable. So among such detectors the lowest number leads.
 */
final class Election {
  /** A running process is reported as unreachable after this time without a connection to it. */
  private static final long UNREACHABLE_NANOS = 2_000_000_000L;

  private final int self;
  private final boolean adaptive;
  private final Links links;

  /** By process: its newest heartbeat. */
  private long[] words = {};

  /** By process: whether its counter moves, even if it yields. */
  private boolean[] runs = {};

  /** By process: when it was last connected, or not running. */
  private long[] excusedAt = {};

  /**
   * The time for which the first leader of a group holds back its claim. Processes that start
   * together thus begin with the lowest number, whichever is ready first.
   */
  private long startNanos;

  private boolean hasTakenOver;
  private long tookOverAt;
  private int claim;

  /** Whether the next heartbeat makes a claim without a takeover. */
  private boolean bids;

  Election(ProcessContext process, Links links, boolean adaptive, long startNanos) {
    self = process.self();
    this.links = links;
    this.adaptive = adaptive;
    this.startNanos = self == 1 ? 0 : startNanos;
    grow(process.processes() + 1);
    runs[self] = true;
  }

  void grow(int size) {
    words = Arrays.copyOf(words, size);
    runs = Arrays.copyOf(runs, size);
    excusedAt = Arrays.copyOf(excusedAt, size);
  }

  void saw(int other, long word) {
    words[other] = word;
  }

  /** Records, in each period, whether the counter of another process moves. */
  void judged(int other, boolean running, long now) {
    if (running ? claims(other) : runs[other]) {
      startNanos = 0; // The group has had a leader, or a failure.
    }
    runs[other] = running;
    if (!adaptive || !running || links.unreachableNanos(other) == 0) {
      excusedAt[other] = now;
    }
  }

  /** The newest heartbeat of another process; 0 if there is none. */
  long word(int other) {
    return words[other];
  }

  boolean runs(int process) {
    return runs[process];
  }

  boolean claims(int process) {
    return claimOf(process) > 0;
  }

  private int claimOf(int process) {
    return process == self ? claim : Heartbeat.claim(words[process]);
  }

  void tookOver(long now) {
    if (!hasTakenOver) {
      hasTakenOver = true;
      tookOverAt = now;
    }
  }

  /** This process names another one. */
  void deposed() {
    hasTakenOver = false;
    withdraw();
  }

  void bid() {
    bids = true;
  }

  /** Withdraws the claim of a bid that has failed. It would depose a leader at some later time. */
  void settleBid(boolean isNamed) {
    if (!isNamed && !hasTakenOver) {
      claim = 0;
    }
  }

  void withdraw() {
    claim = 0;
  }

  /** The next heartbeat of this process. */
  long next(long count, boolean yields, long now) {
    if (adaptive
        && claim == 0
        && !yields
        && (bids || (hasTakenOver && now - tookOverAt >= startNanos))) {
      int highest = IntStream.range(1, words.length).map(this::claimOf).max().orElseThrow();
      claim = Math.min(Heartbeat.CLAIM_MAX, highest + 1);
    }
    long word = Heartbeat.of(count, claim);
    for (int p = 1; adaptive && p < words.length; p++) {
      if (p != self && now - excusedAt[p] > UNREACHABLE_NANOS) {
        word |= Heartbeat.unreachable(p);
      }
    }
    bids = false;
    words[self] = word;
    return yields ? word | Heartbeat.YIELDS : word;
  }

  /** The preferred one of the eligible processes; 0 if there is none. */
  int choose(IntPredicate eligible) {
    int best = 0;
    int bestRank = -1;
    for (int p = 1; p < words.length; p++) {
      if (eligible.test(p)) {
        int rank = claimOf(p) + (isReachable(p) ? Heartbeat.CLAIM_MAX + 1 : 0);
        if (rank > bestRank) {
          best = p;
          bestRank = rank;
        }
      }
    }
    return best;
  }

  private boolean isReachable(int process) {
    int balance = 0;
    for (int p = 1; p < words.length; p++) {
      if (p != process && runs[p]) {
        balance += (words[p] & Heartbeat.unreachable(process)) == 0 ? 1 : -1;
      }
    }
    return balance >= 0;
  }
}
