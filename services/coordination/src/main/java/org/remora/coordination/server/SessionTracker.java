package org.remora.coordination.server;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Owners;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Rule;
import org.remora.coordination.state.ServiceClock;
import org.remora.coordination.state.Session;
import org.remora.coordination.tree.Transaction;
import org.remora.coordination.tree.Tree;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.Origin;
import org.remora.memory.ProcessContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the periodic tasks of a coordination server: reports which clients are alive, expires the
 * sessions of silent ones, and deletes expired container and TTL nodes. Used on the event loop.
 *
 * <p>Every server reports, through the log, which clients it has heard from. Only the leader's
 * server expires sessions. It counts a client's silence only while the log is committing commands,
 * because otherwise the reports cannot get through, and a live client would lose its session. A new
 * leader counts each silence from zero. The command that expires a session ({@link Command.Expire})
 * has no effect if a server has reported that client again in the meantime.
 *
 * <p>A service without sessions is <em>quiet</em>: its servers append nothing, so their disks rest.
 * A check of the log's health then shows that a server is cut off. A quiet server answers another
 * server's batch with an empty one, because that server needs the other clocks ({@link
 * GroupClock}).
 *
 * <p>Among liars the leader has no special role. Each server expires its own sessions, and sweeps.
 * It appends a batch in every round, which is its sign of life and carries its clock. A replica
 * counts the silence of other servers in the same way as that of clients, and votes ({@link
 * Command.Silent}).
 */
final class SessionTracker {
  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  /** Rounds per tick. The shortest time-out by default is 2 ticks, which is 8 rounds. */
  static final int ROUNDS_PER_TICK = 4;

  /** No connection closes before the log has been silent for this time, and for one tick. */
  private static final long SILENT_NANOS_MIN = 1_000_000_000L;

  /** Covers the slowest leader change: the default failure detector takes up to 2.08 s. */
  private static final long LEADER_CHANGE_NANOS = 3_000_000_000L;

  /** Among liars, a longer tick does not slow the rounds. */
  private static final long TICK_NANOS_MAX = 2_000_000_000L;

  /** See {@link Rule#CURRENT_TIME}. The other half is for the time until a batch is applied. */
  private static final long AHEAD_MILLIS_MAX = ServiceClock.AHEAD_MILLIS_MAX / 2;

  /** In a successor, each server has this many more rounds to fetch the state and appear. */
  private static final int FOLLOW_ROUNDS = 15 * ROUNDS_PER_TICK;

  /** A server becomes quiet after so many rounds. They are enough to compare all clocks twice. */
  private static final int ROUNDS_UNTIL_QUIET = 2 * ROUNDS_PER_TICK;

  /** How many containers and TTL nodes are checked at once, since that holds up the log. */
  private static final int SWEPT_AT_ONCE = 10_000;

  /**
   * The last sign of life of a session or server, and {@link #lived} when this was first observed.
   */
  private record Silence(long heard, long since) {}

  private final ProcessContext process;
  private final Log replica;
  private final Clients clients;
  private final boolean amongLiars;
  private final long roundNanos;
  private final long silentNanosMax;
  private final long cutOffNanos;
  private Map<Long, Silence> silences = new HashMap<>();
  private Map<Origin, Silence> silentServers = new HashMap<>();

  /** The time during which this server has watched and the log has answered, in nanoseconds. */
  private long lived;

  /** The time of the last round, and the result of {@link #watchedSilence} then. */
  private long roundAt;

  private long watched;

  private long answeredAt;
  private long sweptAt;

  /** The last path that the current sweep has checked; empty if none is in progress. */
  private String sweptTo = "";

  /** Whether deletions wait for the log. A sweep would only request them again. */
  private boolean awaitsDeletions;

  /** The last sample of the replica's applied entry, its time, and the sample before it. */
  private long sampled;

  private long sampledAt;
  private long appliedEarlier;

  /** The rounds since this server last had a reason to append, up to the limit. */
  private int idleRounds;

  /** Whether the log has passed the check of its health in the last round. */
  private boolean isHealthy;

  /** When this server last looked for expired nodes without knowing the other clocks. */
  private long lookedAt;

  private int leader;
  private long ledSince;
  private boolean leads;
  private boolean hasVoted;
  private boolean ended;

  SessionTracker(ProcessContext process, Log replica, Clients clients) {
    this.process = process;
    this.replica = replica;
    this.clients = clients;
    amongLiars = replica.toleratesLies();
    long tick = 1_000_000L * clients.settings().tickMillis();
    silentNanosMax = Math.max(SILENT_NANOS_MIN, tick);
    cutOffNanos = Math.max(silentNanosMax, Math.min(3 * tick / 2, LEADER_CHANGE_NANOS));
    if (amongLiars) { // the rounds must also renew the shortest lease, and the agreed time
      long shortest = 1_000_000L * clients.settings().sessionMillisMin();
      tick = Math.min(tick, Math.min(shortest / 2, TICK_NANOS_MAX));
    }
    roundNanos = tick / ROUNDS_PER_TICK;
  }

  void start() {
    Batches batches = clients.batches();
    batches.onLost(
        () -> clients.closeAll("it is unknown whether the clients' pending requests took effect"));
    batches.onRoom(
        () -> {
          batchEnded();
          clients.proceedWithWrites();
        });
    batches.onBegin(this::batchBegins);
    sweptAt = process.clock().now();
    answeredAt = sweptAt;
    roundAt = sweptAt;
    batches.clock().start(clients.state().clock(), roundNanos / 1_000_000);
    round();
    sweepIfDue();
  }

  void end() {
    ended = true;
    clients.batches().end();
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
    long silent = clients.batches().silentNanos();
    long elapsed = process.clock().now() - roundAt;
    return Math.min(silent, (silent < elapsed ? 0 : watched) + Math.min(elapsed, longestRound()));
  }

  private long longestRound() {
    return roundNanos + roundNanos / 2;
  }

  private boolean isQuiet() {
    return idleRounds == ROUNDS_UNTIL_QUIET;
  }

  private void batchBegins() {
    // An answer gets no answer, because the batch that it answers has just ended.
    if (isQuiet() && clients.batches().restedNanos() >= roundNanos) {
      process.execute(
          () -> {
            if (clients.batches().isIdle()) {
              clients.batches().addHeard(List.of());
              clients.batches().flush();
            }
          });
    }
    if (!clients.state().sessions().isEmpty()) {
      idleRounds = 0;
    }
  }

  /** Counts a round in which this server needs no batches, or ends its quiet time. */
  private void countIdleRound() {
    boolean isIdle =
        !amongLiars && process.processes() > 1 && isHealthy && clients.state().sessions().isEmpty();
    if (isQuiet() && !isHealthy) {
      // The failed check counts as a batch that has had no answer since the last round.
      clients.batches().addHeard(List.of());
      clients.batches().flush();
      clients.batches().silentSince(roundAt);
    }
    idleRounds = isIdle ? Math.min(idleRounds + 1, ROUNDS_UNTIL_QUIET) : 0;
    isHealthy = false;
    if (isQuiet() && clients.batches().isIdle()) {
      clients.batches().clock().forgetIfOld(clients.batches().unconfirmedNanos() / 1_000_000);
    }
  }

  /** Accepts clients again as soon as the log answers, without waiting for the next round. */
  private void batchEnded() {
    if (clients.isCutOff() && serves()) {
      clients.cutOff(false);
    }
    if (amongLiars) {
      admit();
    }
  }

  /** Among liars, closes the server to clients while it lacks the right or a current time. */
  private void admit() {
    ReplicatedState state = clients.state();
    boolean isAdmitted = state.rights().admits(clients.self());
    String obstacle = "";
    if (!isAdmitted) {
      obstacle = "the administrator has not allowed this server to open sessions";
    } else if (!clients.isCutOff() // read-only clients need no time
        && clients.batches().millis() - state.clock().agreed() > AHEAD_MILLIS_MAX
        && state.trust().keeps(Rule.CURRENT_TIME)) {
      obstacle =
          "too few replicas report their clocks, or the clock of this machine is more than "
              + AHEAD_MILLIS_MAX / 1_000
              + " s ahead of theirs";
    }
    if (!obstacle.isEmpty()) {
      clients.closeAllButNew(obstacle); // a new one is refused when it asks for a session
    }
    // A replica that is not meant to have clients is healthy.
    clients.waitFor(!isAdmitted && clients.self().kind() == Origin.Kind.REPLICA ? "" : obstacle);
  }

  private void round() {
    if (ended) {
      return;
    }
    long now = process.clock().now();
    boolean hasPaused = now - roundAt > longestRound();
    countIdleRound();
    watched = watchedSilence();
    roundAt = now;
    boolean serves = serves();
    clients.cutOff(!serves);
    // Short sessions cannot wait longer. They also age during a pause, so the log gets only one
    // more
    // round after it.
    long silent = clients.batches().silentNanos();
    if ((hasPaused ? watched : silent) > silentNanosMax) {
      clients.closeExpiring(client -> client.timesOutBefore(2 * (cutOffNanos + silent - watched)));
    }
    if (serves) { // otherwise report them when the log answers again
      awaitsDeletions = false; // their batch may be lost
      List<Long> heard = clients.heard();
      // An idle server of a group appends an empty report, to notice when it is cut off.
      if (!heard.isEmpty()
          || (process.processes() > 1 && !isQuiet() && clients.batches().isIdle())) {
        clients.batches().addHeard(heard);
      }
      clients.reconfiguration().round(leads);
      clients.earlier().round();
    }
    if (amongLiars) {
      clients.closeExpiring(Client::lacksLease);
      admit();
      probe();
    } else {
      var unused = replica.summary().thenAccept(this::lead);
    }
    clients.batches().flush();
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

  private void lead(LogStatus status) {
    long now = process.clock().now();
    if (now - sampledAt >= silentNanosMax) {
      sampledAt = now;
      appliedEarlier = sampled;
      sampled = status.applied();
    }
    isHealthy = status.health().serves();
    boolean led = leads;
    leader = status.leader();
    leads = leader == replica.process();
    if (!leads) {
      silences = new HashMap<>();
      return;
    }
    if (!led) {
      answeredAt = now;
      ledSince = now;
    }
    if (!clients.state().sessions().isEmpty()) {
      probe();
    }
    clients.batches().flush();
  }

  private void probe() {
    // Add a command even while a batch is in flight, but not while the log does not answer: the
    // commands would pile up.
    if (clients.batches().silentNanos() < 2 * roundNanos) {
      // This command is empty. Its answer shows that the log works.
      clients.batches().add(new Command.Heard(List.of()), answer -> watch());
    }
  }

  private void watch() {
    long now = process.clock().now();
    lived += Math.min(now - answeredAt, 2 * roundNanos);
    answeredAt = now;
    Map<Long, Silence> still = new HashMap<>();
    for (Session session : clients.state().sessions()) {
      if (!session.owner.equals(clients.self())) {
        continue;
      }
      Silence silence = silences.get(session.id);
      if (silence == null || silence.heard != session.heard) {
        silence = new Silence(session.heard, lived);
      } else if (lived - silence.since > 1_000_000L * session.timeoutMillis) {
        if (clients.state().trust().needs(Rule.CLOSE_BEFORE_EXPIRY)) {
          clients.lost(session.id);
        }
        clients
            .batches()
            .add(new Command.Expire(session.id, session.heard), answer -> expired(session));
      }
      still.put(session.id, silence);
    }
    silences = still;
    if (clients.self().kind() == Origin.Kind.REPLICA) {
      vote();
    }
  }

  private void vote() {
    Map<Origin, Silence> still = new HashMap<>();
    for (Owners.Owner owner : clients.state().owners().all()) {
      Silence silence = silentServers.get(owner.server());
      if (silence == null || silence.heard != owner.sign()) {
        boolean mayFollow = !hasVoted && clients.state().trust().log() > 0;
        silence = new Silence(owner.sign(), lived + (mayFollow ? FOLLOW_ROUNDS * roundNanos : 0));
      }
      long millis = (lived - silence.since) / 1_000_000;
      if (millis > owner.shortestMillis()) {
        clients
            .batches()
            .add(new Command.Silent(owner.server(), owner.sign(), millis), answer -> {});
      }
      still.put(owner.server(), silence);
    }
    silentServers = still;
    hasVoted = true;
  }

  private void expired(Session session) {
    if (clients.state().session(session.id) == null) {
      clients.counts().expiredSessions++;
      LOG.info(
          "session 0x{} has expired: its client was silent for {} ms",
          Long.toHexString(session.id),
          session.timeoutMillis);
    }
  }

  /** Has its own timer, because sweeps may be more frequent than rounds. */
  private void sweepIfDue() {
    if (ended) {
      return;
    }
    long period = 1_000_000L * clients.settings().sweepMillis();
    long now = process.clock().now();
    if ((leads || amongLiars)
        && clients.batches().clock().isKnown()
        && !awaitsDeletions
        && (!sweptTo.isEmpty() || now - sweptAt >= period)) {
      sweptAt = now;
      sweep();
      if (awaitsDeletions) {
        clients.batches().add(new Command.Heard(List.of()), answer -> awaitsDeletions = false);
        clients.batches().flush();
      }
    } else if (isQuiet() && now - Math.max(sweptAt, lookedAt) >= period) {
      lookedAt = now;
      // Each server looks, because the leader's clock may be slow. The leader sweeps as soon as it
      // knows the other clocks again.
      if (hasExpiredNode()) {
        idleRounds = 0;
      }
    }
    process.clock().after(Math.min(period, roundNanos), this::sweepIfDue);
  }

  private boolean hasExpiredNode() {
    ReplicatedState state = clients.state();
    long time = clients.batches().millis();
    return state.expirable().stream()
        .anyMatch(path -> Transaction.isOver(Tree.find(state.root(), path), time));
  }

  private void sweep() {
    ReplicatedState state = clients.state();
    long time = amongLiars ? state.clock().agreed() : clients.batches().clock().forSweeps();
    int left = SWEPT_AT_ONCE;
    for (String path : state.expirable().tailSet(sweptTo, false)) {
      if (left-- == 0) {
        return;
      }
      sweptTo = path;
      if (Transaction.isOver(Tree.find(state.root(), path), time)) {
        clients.batches().add(new Command.Sweep(path), answer -> {});
        awaitsDeletions = true;
      }
    }
    sweptTo = "";
  }
}
