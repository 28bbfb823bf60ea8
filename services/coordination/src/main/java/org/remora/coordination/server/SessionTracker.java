package org.remora.coordination.server;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.tree.Transaction;
import org.remora.coordination.tree.Tree;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the periodic tasks of a coordination server: reports which clients are alive, expires the
 * sessions of silent ones, and deletes expired container and TTL nodes. Used on the event loop.
 *
 * <p>Every server reports, through the log, which clients it has heard from. A client's silence
 * counts only while the log is committing commands, because otherwise the reports cannot get
 * through, and a live client would lose its session. The command that expires a session ({@link
 * Command.Expire}) has no effect if a server has reported that client again in the meantime.
 *
 * <p>{@link CrashTracker} and {@link ByzantineTracker} have all that a server does differently on
 * the two logs.
 */
abstract class SessionTracker {
  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  /** Rounds per tick. The shortest time-out by default is 2 ticks, which is 8 rounds. */
  static final int ROUNDS_PER_TICK = 4;

  /** No connection closes before the log has been silent for this time, and for one tick. */
  private static final long SILENT_NANOS_MIN = 1_000_000_000L;

  /** Covers the slowest leader change: the default failure detector takes up to 2.08 s. */
  private static final long LEADER_CHANGE_NANOS = 3_000_000_000L;

  /** How many containers and TTL nodes are checked at once, since that holds up the log. */
  private static final int SWEPT_AT_ONCE = 10_000;

  /**
   * The last sign of life of a session or server, and {@link #lived} when this was first observed.
   */
  record Silence(long heard, long since) {}

  final ProcessContext process;
  final Log replica;
  final Clients clients;
  final Batches batches;
  final ReplicatedState state;
  final long roundNanos;
  final long sweepNanos;
  private final long silentNanosMax;
  private final long cutOffNanos;
  private Map<Long, Silence> silences = new HashMap<>();

  /** The time during which this server has watched and the log has answered, in nanoseconds. */
  long lived;

  /** The time of the last round, and the result of {@link #watchedSilence} then. */
  long roundAt;

  private long watched;

  private long answeredAt;
  long sweptAt;

  /** The last path that the current sweep has checked; empty if none is in progress. */
  private String sweptTo = "";

  /** Whether deletions wait for the log. A sweep would only request them again. */
  private boolean awaitsDeletions;

  /** The last sample of the replica's applied entry, its time, and the sample before it. */
  private long sampled;

  private long sampledAt;
  private long appliedEarlier;

  private int leader;
  private long ledSince;
  private boolean leads;
  private boolean ended;

  /** A tick that is longer than {@code tickNanosMax} does not slow the rounds. */
  SessionTracker(ProcessContext process, Log replica, Clients clients, long tickNanosMax) {
    this.process = process;
    this.replica = replica;
    this.clients = clients;
    batches = clients.batches;
    state = clients.state;
    long tick = 1_000_000L * clients.settings.tickMillis();
    silentNanosMax = Math.max(SILENT_NANOS_MIN, tick);
    cutOffNanos = Math.max(silentNanosMax, Math.min(3 * tick / 2, LEADER_CHANGE_NANOS));
    roundNanos = Math.min(tick, tickNanosMax) / ROUNDS_PER_TICK;
    sweepNanos = 1_000_000L * clients.settings.sweepMillis();
  }

  /** Creates the tracker for a log, and sets the clients and their batches up for that log. */
  static SessionTracker of(ProcessContext process, Log replica, Clients clients) {
    return replica.toleratesLies()
        ? new ByzantineTracker(process, replica, clients)
        : new CrashTracker(process, replica, clients);
  }

  /** Runs at the beginning of each round. */
  void beginRound() {}

  /** Runs at the end of each round. Calls {@link #probe} if this server expires sessions. */
  abstract void endRound();

  /** Calls {@link #sweep} if that is due, and is the task of this server. */
  abstract void sweepIfDue(long now);

  /** See {@link Server#lie}. May be called on any thread. */
  abstract void lie(Function<Forger, List<Value>> lie);

  /** The role of this server, by ZooKeeper's name for it. */
  abstract String mode();

  void start() {
    batches.onLost(
        () -> clients.closeAll("it is unknown whether the clients' pending requests took effect"));
    batches.onRoom(() -> {
      batchEnded();
      clients.proceedWithWrites();
    });
    sweptAt = process.clock().now();
    answeredAt = sweptAt;
    roundAt = sweptAt;
    batches.clock.start(state.clock(), roundNanos / 1_000_000);
    round();
    sweepRound();
  }

  void end() {
    ended = true;
    batches.end();
  }

  /** Whether the replica of this server leads the log. */
  boolean leads() {
    return leads;
  }

  /** Whether the log answers: no batch has waited for too long. */
  boolean serves() {
    return watchedSilence() <= cutOffNanos;
  }

  /**
   * For how long the log has been silent while this server ran. After a pause of this JVM the
   * answer may be waiting unread, so a late round counts little more than a punctual one.
   */
  private long watchedSilence() {
    long silent = batches.silentNanos();
    long elapsed = process.clock().now() - roundAt;
    return Math.min(silent, (silent < elapsed ? 0 : watched) + Math.min(elapsed, longestRound()));
  }

  private long longestRound() {
    return roundNanos + roundNanos / 2;
  }

  /** Whether this server appends no empty reports for now. */
  boolean isQuiet() {
    return false;
  }

  /** Accepts clients again as soon as the log answers, without waiting for the next round. */
  void batchEnded() {
    if (clients.isCutOff() && serves()) {
      clients.cutOff(false);
    }
  }

  private void round() {
    if (ended) {
      return;
    }
    long now = process.clock().now();
    boolean hasPaused = now - roundAt > longestRound();
    beginRound();
    watched = watchedSilence();
    roundAt = now;
    boolean serves = serves();
    clients.cutOff(!serves);
    // Short sessions cannot wait longer. They also age during a pause, so the log gets only one
    // more round after it.
    long silent = batches.silentNanos();
    if ((hasPaused ? watched : silent) > silentNanosMax) {
      clients.closeExpiring(client -> client.timesOutBefore(2 * (cutOffNanos + silent - watched)));
    }
    if (serves) { // otherwise report them when the log answers again
      awaitsDeletions = false; // their batch may be lost
      List<Long> heard = clients.heard();
      // An idle server of a group appends an empty report, to notice when it is cut off.
      if (!heard.isEmpty() || (process.processes() > 1 && !isQuiet() && batches.isIdle())) {
        batches.addHeard(heard);
      }
      clients.reconfiguration.round(leads);
    }
    endRound();
    batches.flush();
    process.clock().after(roundNanos, this::round);
  }

  /** The replica that leads the log; 0 if none is known. */
  int leader() {
    return leader;
  }

  /** For how long this server has led, in nanoseconds. */
  long ledNanos() {
    return process.clock().now() - ledSince;
  }

  /** An entry that this replica had applied one or two ticks ago, and at least a second ago. */
  long appliedEarlier() {
    return appliedEarlier;
  }

  /** Records which replica leads. A new leader counts each silence from zero. */
  void noteLeader(LogStatus status) {
    long now = process.clock().now();
    if (now - sampledAt >= silentNanosMax) {
      sampledAt = now;
      appliedEarlier = sampled;
      sampled = status.applied();
    }
    boolean led = leads;
    leader = status.leader();
    leads = leader == replica.process();
    if (!leads) {
      silences = new HashMap<>();
    } else if (!led) {
      answeredAt = now;
      ledSince = now;
    }
  }

  void probe() {
    // Add a command even while a batch is in flight, but not while the log does not answer: the
    // commands would pile up.
    if (batches.silentNanos() < 2 * roundNanos) {
      // This command is empty. Its answer shows that the log works.
      batches.addBarrier(answer -> watch());
    }
  }

  void watch() {
    long now = process.clock().now();
    lived += Math.min(now - answeredAt, 2 * roundNanos);
    answeredAt = now;
    Map<Long, Silence> still = new HashMap<>();
    for (Session session : state.sessions()) {
      if (!session.owner.equals(clients.self)) {
        continue;
      }
      Silence silence = silences.get(session.id);
      if (silence == null || silence.heard != session.heard) {
        silence = new Silence(session.heard, lived);
      } else if (lived - silence.since > 1_000_000L * session.timeoutMillis) {
        expire(session);
      }
      still.put(session.id, silence);
    }
    silences = still;
  }

  void expire(Session session) {
    batches.add(new Command.Expire(session.id, session.heard), answer -> expired(session));
  }

  private void expired(Session session) {
    if (state.session(session.id) == null) {
      clients.counts.expiredSessions++;
      LOG.info(
          "session 0x{} has expired: its client was silent for {} ms",
          Long.toHexString(session.id),
          session.timeoutMillis);
    }
  }

  /** Has its own timer, because sweeps may be more frequent than rounds. */
  private void sweepRound() {
    if (!ended) {
      sweepIfDue(process.clock().now());
      process.clock().after(Math.min(sweepNanos, roundNanos), this::sweepRound);
    }
  }

  boolean isSweepDue(long now) {
    return !awaitsDeletions && (!sweptTo.isEmpty() || now - sweptAt >= sweepNanos);
  }

  /** Deletes the nodes that have expired by {@code time}, in milliseconds since 1970. */
  void sweep(long now, long time) {
    sweptAt = now;
    requestDeletions(time);
    if (awaitsDeletions) {
      batches.addBarrier(answer -> awaitsDeletions = false);
      batches.flush();
    }
  }

  private void requestDeletions(long time) {
    int left = SWEPT_AT_ONCE;
    for (String path : state.expirable().tailSet(sweptTo, false)) {
      if (left-- == 0) {
        return;
      }
      sweptTo = path;
      if (Transaction.isOver(Tree.find(state.root(), path), time)) {
        batches.add(new Command.Sweep(path), answer -> {});
        awaitsDeletions = true;
      }
    }
    sweptTo = "";
  }
}
