package org.remora.crash.log.catchup;

import java.util.Arrays;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving end of a state transfer; {@link TransferSource} sends. This replica gets the
 * decided entries that it lacks. If those are no longer kept, it gets a snapshot ({@link
 * Download}), and then the entries after it. It gets only what it asks for, so a slow receiver
 * delays nobody else.
 *
 * <pre>
 * inquire of one replica after the other; it sends the entries if they are few, or else an offer
 * choose one source among the offers; for a snapshot rather not the leader, which it would pause
 * ask the source for one piece after the other
 * while a piece is missing, send a marker now and then; on its echo, ask again
 * if the source's connection breaks, or it is silent for much longer than before: inquire again
 * </pre>
 *
 * <p>Late answers count, and a partial snapshot is kept until another one begins to arrive. So a
 * transfer ends at any speed of link and state machine.
 */
final class Transfer {
  /** The part that owns this one. */
  interface Owner {
    /** Whether entries may be learned from others, because there is no own term. */
    boolean follows();

    /** Whether only a snapshot will do, even if the entries are kept. */
    default boolean needsState() {
      return false;
    }

    /** The last known leader; 0 for none. */
    int leader();

    /** Records a proposal number that is in use. */
    void seen(long proposal);

    /** The next entry is decided: applies it. */
    void decide(long index, Value batch);

    /** Room for the state of another replica while it arrives. */
    Archive.Staging stage();

    /** Whether too many entries wait for the state machine or for the disk. */
    default boolean isBacklogged() {
      return false;
    }

    /** Runs a step once the state machine has read the parts of the last {@link #install}. */
    default void afterInstall(Runnable step) {
      step.run();
    }

    /**
     * Replaces everything by a snapshot that holds all up to {@code index}; false if that failed.
     *
     * @param parts the state machine's state
     */
    boolean install(int from, long index, Value snapshot, Iterator<Value> parts);

    /** Notifies Ω again whether this replica is fit to lead. */
    void updateCandidacy();

    /** A transfer has ended. */
    void transferred();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** After so many transfers that brought nothing, and so long, a warning is logged. */
  private static final int ATTEMPTS_TOLD = 10;

  private static final long ATTEMPTS_TOLD_NANOS = 10_000_000_000L;

  /**
   * The shortest wait for a source, in {@code silenceNanos}. A snapshot may block its event loop.
   */
  static final int SNAPSHOT_SILENCES = 200;

  private static final int ENTRIES_SILENCES = 20;

  /** The longest time between two markers, or two inquiries, in {@code silenceNanos}. */
  private static final int REPEAT_SILENCES = 16;

  private enum Phase {
    IDLE,
    INQUIRING,
    ENTRIES,
    SNAPSHOT
  }

  private final LogContext core;
  private final Owner owner;
  private final CommitTracker commits;
  private final Download download;
  private final long silenceNanos;
  private Phase phase = Phase.IDLE;

  /** The replica that is asked now, and how many in a row were of no help. */
  private int peer;

  private int helpless;
  private Clock.@Nullable Timer timer;

  /** The highest entry that another replica is known to have. */
  private long wanted;

  /** When the inquiries began, and the offer of {@link #peer} while a better one may come. */
  private long inquiredAt;

  private LogMessage.@Nullable Offer offer;

  /** The sources that have refused or fallen silent. */
  private ProcessSet failed = ProcessSet.none();

  /** By process: the first entry of its unanswered request, or 0, and the number of the request. */
  private long[] askedFor = {};

  private long[] requests = {};

  /**
   * For how many {@code silenceNanos} the source has sent nothing new, now and at most. Timers are
   * counted, so a pause of this process is no silence.
   */
  private long silences;

  private long silencesMax;

  /** Whether a source was given up since the last progress. */
  private boolean gaveUp;

  /** Whether it was logged, since this replica last caught up, that it gets no snapshot. */
  private boolean logged;

  /**
   * How many transfers in a row have begun at the same entry. Only a warning and the status depend
   * on this and on the next three fields.
   */
  @Forgettable private int attempts;

  /** The replicas that have answered since that they lack the entry. */
  @Forgettable private ProcessSet lacking = ProcessSet.none();

  /** That entry. */
  @Forgettable private long attemptsAt = -1;

  /** When the first of these transfers began. */
  @Forgettable private long attemptsSince;

  Transfer(LogContext core, Owner owner, CommitTracker commits) {
    this.core = core;
    this.owner = owner;
    this.commits = commits;
    peer = core.process().self();
    grow();
    download = new Download(core, owner, this::noSnapshot);
    silenceNanos = core.settings().timing().silenceNanos();
  }

  boolean isActive() {
    return phase != Phase.IDLE;
  }

  /**
   * For the status: whether this replica needs the transfer. A first inquiry does not show that,
   * because another memory may have the entries, as after a change of the leader.
   */
  boolean isNeeded() {
    boolean isStuck =
        core.decided() == attemptsAt
            && core.process().clock().now() - attemptsSince >= silenceNanos;
    return isActive() && (hasSource() || core.decided() < wanted || isStuck);
  }

  /** Whether one replica was chosen to send all that is missing. */
  boolean hasSource() {
    return phase == Phase.ENTRIES || phase == Phase.SNAPSHOT;
  }

  /** Begins to fetch missing entries, unless that is under way; {@code upTo} is 0 if unknown. */
  void begin(int preferred, long upTo) {
    wanted = Math.max(wanted, upTo);
    if (!isActive()) {
      activate();
      inquiredAt = core.process().clock().now();
      if (preferred != 0 && preferred != core.process().self()) {
        peer = preferred;
      } else {
        next();
      }
      inquire();
    }
  }

  private void activate() {
    if (!isActive()) {
      phase = Phase.INQUIRING;
      helpless = 0;
      owner.updateCandidacy();
    }
  }

  void stop() {
    phase = Phase.IDLE;
    download.drop();
    cancel();
  }

  private void cancel() {
    offer = null;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void after(long nanos, Runnable step) {
    cancel();
    timer = core.after(nanos, step);
  }

  // ---- Finding a source.

  /**
   * Chooses the next process to ask. That may be any process, because this replica may have missed
   * a change of the membership.
   */
  private void next() {
    int processes = core.process().processes();
    peer = 1 + peer % processes;
    if (peer == core.process().self()) {
      peer = 1 + peer % processes;
    }
  }

  private void inquire() {
    inquireOf(peer);
    after(silenceNanos, this::noHelp);
  }

  private void inquireOf(int replica) {
    if (askedFor[replica] == 0) {
      request(replica, new LogMessage.Inquiry(core.decided() + 1));
    } else {
      core.send(replica, new LogMessage.FetchMarker(requests[replica]));
    }
  }

  private void request(int to, LogMessage.Fetch fetch) {
    askedFor[to] = fetch.next();
    requests[to]++;
    core.send(to, fetch);
  }

  private void inquireOfAllBut(int replica) {
    for (int p = 1; p <= core.process().processes(); p++) {
      if (p != replica && p != core.process().self()) {
        inquireOf(p);
      }
    }
  }

  private void noHelp() {
    phase = Phase.INQUIRING;
    // The replica that was asked first may be asked again, so this allows more attempts than there
    // are others.
    if (++helpless > core.process().processes()) {
      end();
    } else {
      next();
      inquire();
    }
  }

  /** Lets this replica lead again. Inquiries go on while it is behind: an idle log starts none. */
  private void end() {
    phase = Phase.IDLE;
    inquireLater();
    owner.transferred();
  }

  private void inquireLater() {
    if (core.decided() >= wanted) {
      wanted = 0;
      stop();
      return;
    }
    after(
        REPEAT_SILENCES * silenceNanos,
        () -> {
          if (core.decided() < wanted && owner.follows()) {
            inquiredAt = core.process().clock().now();
            inquireOfAllBut(0);
          }
          inquireLater();
        });
  }

  /** A replica could help. */
  void received(int from, LogMessage.Offer offered) {
    askedFor[from] = 0;
    if (!owner.follows() || offered.decided() <= core.decided()) {
      return;
    }
    attemptsAt = -1;
    if (phase == Phase.ENTRIES && from == peer && needsSnapshot(offered)) {
      phase = Phase.INQUIRING;
    }
    LogMessage.Offer earlier = offer;
    if (hasSource() || (earlier != null && cost(peer, earlier) <= cost(from, offered))) {
      return;
    }
    wanted = Math.max(wanted, offered.decided());
    activate();
    peer = from;
    if (cost(from, offered) == 0) {
      choose(from, needsSnapshot(offered) ? Phase.SNAPSHOT : Phase.ENTRIES);
    } else {
      long wait =
          Math.min(2 * (core.process().clock().now() - inquiredAt), REPEAT_SILENCES * silenceNanos);
      if (earlier == null) {
        inquireOfAllBut(from);
      }
      after(silenceNanos + wait, () -> choose(from, Phase.SNAPSHOT));
      offer = offered;
    }
  }

  private boolean needsSnapshot(LogMessage.Offer offered) {
    return core.decided() + 1 < offered.first() || owner.needsState();
  }

  /** Ranks the offers; no better one is awaited after a cost of 0. */
  private int cost(int from, LogMessage.Offer offered) {
    if (!needsSnapshot(offered) || from == download.sender()) {
      return 0;
    }
    return (failed.contains(from) ? 4 : 0)
        + (from == owner.leader() ? 2 : 0)
        + (download.sender() != 0 ? 1 : 0);
  }

  // ---- Fetching from the source.

  private void choose(int source, Phase next) {
    activate();
    if (failed.contains(source)) {
      failed = ProcessSet.none(); // each has had its turn
    }
    peer = source;
    phase = next;
    silences = 0;
    ask();
  }

  private void progressed(int source, Phase next) {
    helpless = 0;
    gaveUp = false;
    silencesMax = Math.max(silencesMax, silences);
    choose(source, next);
  }

  private void ask() {
    if (phase == Phase.SNAPSHOT ? download.isBacklogged() : owner.isBacklogged()) {
      // More would fill the heap, or make the event loop wait.
      download.keepAlive();
      after(core.settings().timing().pollNanosMax(), this::ask);
      return;
    }
    request(
        peer,
        phase == Phase.SNAPSHOT
            ? download.request(peer)
            : new LogMessage.FetchEntries(core.decided() + 1));
    after(silenceNanos, this::silent);
  }

  private void silent() {
    silences++;
    if (silences
        >= Math.max(
            phase == Phase.SNAPSHOT ? SNAPSHOT_SILENCES : ENTRIES_SILENCES, 4 * silencesMax)) {
      silencesMax = silences / 2; // the next source gets twice the time
      giveUp();
      return;
    }
    if (silences <= REPEAT_SILENCES || silences % REPEAT_SILENCES == 0) {
      core.send(peer, new LogMessage.FetchMarker(requests[peer]));
    }
    after(silenceNanos, this::silent);
  }

  /** The connection from a replica has ended, so it has probably crashed. */
  void broken(int from) {
    if (hasSource() && from == peer) {
      giveUp();
    }
  }

  private void giveUp() {
    if (gaveUp) {
      download.drop(); // Its sender has had a second chance.
    }
    gaveUp = true;
    phase = Phase.INQUIRING;
    failed = failed.union(ProcessSet.of(peer));
    silences = 0;
    inquiredAt = core.process().clock().now();
    after(silenceNanos, this::noHelp);
  }

  /** The echo of a marker has arrived. If it is that of the last request, the answer was lost. */
  void received(int from, LogMessage.FetchEcho echo) {
    if (echo.number() == requests[from]) {
      lost(from);
    }
  }

  private void lost(int at) {
    if (hasSource() && at == peer) {
      ask();
    } else if (askedFor[at] != 0) {
      askedFor[at] = 0;
      if (!hasSource() && (isActive() || core.decided() < wanted)) {
        inquireOf(at);
      }
    }
  }

  /** Entries have arrived. */
  void received(int from, LogMessage.Entries message) {
    // Other entries are the leader's news. A request after each of those would multiply the
    // answers.
    boolean isAnswer = message.first() == askedFor[from];
    askedFor[from] = isAnswer ? 0 : askedFor[from];
    if (!owner.follows()) {
      return;
    }
    owner.seen(message.proposal());
    if (owner.needsState()) {
      received(from, new LogMessage.Offer(message.decided(), message.first()));
      return;
    }
    if (phase == Phase.SNAPSHOT && from != peer) {
      return; // A snapshot's history is comparable only at the entry at which it was requested.
    }
    long before = core.decided();
    long index = message.first();
    for (Value batch : message.batches()) {
      if (index++ == core.decided() + 1) {
        owner.decide(index - 1, batch);
      }
    }
    if (!isActive()) {
      return;
    }
    boolean helped = core.decided() > before;
    if (!helped && message.decided() <= before) {
      lacking = lacking.union(ProcessSet.of(from));
    }
    if (from != peer && (hasSource() || !helped)) {
      return;
    }
    if (core.decided() < message.decided()) {

      if (isAnswer && !message.batches().isEmpty()) {
        progressed(from, Phase.ENTRIES);
      }
    } else if (helped || commits.highest() <= core.decided()) {
      logged = false;
      failed = ProcessSet.none();
      silencesMax = 0;
      end();
    } else {
      noHelp();
    }
  }

  /** Some bytes of a snapshot have arrived. */
  void received(int from, LogMessage.SnapshotChunk chunk) {
    if (takesChunk(from, chunk.snapshot(), chunk.offset())) {
      owner.seen(chunk.proposal());
      took(from, download.add(from, chunk));
    }
  }

  /** The snapshot that begins to arrive first is taken, also from a source that was given up. */
  private boolean takesChunk(int from, long snapshot, long offset) {
    boolean takes =
        owner.follows()
            && ((isActive() && from == peer)
                || from == download.sender()
                || (offset == 0
                    && (download.sender() == 0 || !hasSource())
                    && phase != Phase.ENTRIES));
    wanted = takes ? Math.max(wanted, snapshot) : wanted;
    return takes;
  }

  private void took(int from, Download.Step step) {
    if (core.isClosed()) {
      return;
    }
    if (step == Download.Step.PROGRESS) {
      progressed(from, download.sender() == 0 ? Phase.ENTRIES : Phase.SNAPSHOT);
    } else if (step == Download.Step.REJECTED && isActive() && from == peer) {
      giveUp();
    }
  }

  /** Another replica has no snapshot. */
  void received(int from, LogMessage.Refused refused) {
    askedFor[from] = 0;
    if (from == download.sender()) {
      download.reject();
    }
    if (isActive() && from == peer) {
      noSnapshot("replica " + from + " cannot provide a snapshot: " + refused.why());
      giveUp();
    }
  }

  /** Logs once why this replica stays behind. */
  void noSnapshot(String why) {
    if (!logged) {
      logged = true;
      LOG.warn(
          "replica {} has only reached entry {} and cannot obtain a snapshot to catch up: {}",
          core.process().self(),
          core.decided(),
          why);
    }
  }

  /**
   * The next entries are overwritten in the memories, and a transfer begins. If that happens again
   * and again while nothing arrives, perhaps nobody has them any more.
   */
  void countAttempt() {
    long now = core.process().clock().now();
    if (core.decided() != attemptsAt) {
      attemptsAt = core.decided();
      attemptsSince = now;
      attempts = 0;
      lacking = ProcessSet.none();
    }
    attempts++;
    if (attempts >= ATTEMPTS_TOLD && now - attemptsSince >= ATTEMPTS_TOLD_NANOS) {
      attempts = Integer.MIN_VALUE; // once is enough
      ProcessSet silent =
          core.configuration()
              .replicas()
              .without(lacking)
              .without(ProcessSet.of(core.process().self()));
      noSnapshot(
          !silent.isEmpty()
              ? "replicas "
                  + silent
                  + " do not answer, and no other has the next entries. Start them with their"
                  + " existing data on disk, and check that they can reach this replica"
              : "no reachable replica has the next entries. Start all replicas with their existing"
                  + " data on disk. If no replica has these entries, the entries are lost:"
                  + " go on without them ('remora client accept-loss'), or create a new group from"
                  + " a backup ('remora replica --restore')");
    }
  }

  /** Makes room for the machines that were added. */
  void grow() {
    askedFor = Arrays.copyOf(askedFor, core.process().processes() + 1);
    requests = Arrays.copyOf(requests, core.process().processes() + 1);
  }
}
