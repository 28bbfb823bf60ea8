package org.remora.byzantine.log.core;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.catchup.AnswerLimits;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.catchup.CommitVotes;
import org.remora.byzantine.log.catchup.Divergence;
import org.remora.byzantine.log.catchup.HistoryFetcher;
import org.remora.byzantine.log.catchup.StateTransfer;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.disk.Rejoining;
import org.remora.byzantine.log.epoch.EarlyMessages;
import org.remora.byzantine.log.epoch.Epoch;
import org.remora.byzantine.log.epoch.EpochTimer;
import org.remora.byzantine.log.epoch.LeaderSpeed;
import org.remora.byzantine.log.epoch.Pace;
import org.remora.byzantine.log.epoch.Timeout;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.memory.CertificateWriter;
import org.remora.byzantine.log.memory.EpochVotes;
import org.remora.byzantine.log.memory.FencedWriter;
import org.remora.byzantine.log.memory.ReadIndex;
import org.remora.byzantine.log.memory.RingWriter;
import org.remora.byzantine.log.memory.RosterWatch;
import org.remora.byzantine.log.memory.SignedWishes;
import org.remora.byzantine.log.request.Clients;
import org.remora.byzantine.log.request.Failures;
import org.remora.byzantine.log.request.FeatureProposer;
import org.remora.byzantine.log.request.LearnerFeed;
import org.remora.byzantine.log.request.Reads;
import org.remora.byzantine.log.request.RequestPool;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.Decider;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.crash.log.StateMachine;
import org.remora.log.internal.ReleaseExchange;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a Byzantine log. This class makes the parts and connects them: it passes each
 * message to its part, and each decision, new epoch and installed state to all parts that it
 * concerns. Only {@link Lifecycle} knows this class. Its fields are open only to the facade, the
 * liars and tests. Up to f replicas may be Byzantine.
 *
 * <p>The leader and the other replicas decide by different rules:
 *
 * <ul>
 *   <li>The leader writes signed entries into its ring buffer at every memory. It decides an entry
 *       as soon as a quorum of the memories has that entry, without waiting for other signatures.
 *       See {@code Leader}.
 *   <li>The other replicas cannot trust the leader, so they need a certificate. The leader and f
 *       other replicas, fixed for the epoch, sign histories, that is, prefixes of the log. Their f
 *       + 1 signatures over one history are a certificate. A replica that has a certificate,
 *       whether it signed or not, writes it into its own registers at every memory. It decides the
 *       history as soon as a quorum of the memories has the certificate. See {@code Cosigner} for
 *       the signing, and {@link CertificateWriter} for the writing.
 * </ul>
 *
 * <p>Replicas send their votes for the next epoch to the memories. A memory that has counted f + 1
 * votes refuses all operations of the current epoch. Once a quorum of the memories does so, no
 * further write of that epoch can reach a quorum. So a replica that reads a quorum afterwards finds
 * everything that was decided. See {@link EpochVotes} for the votes, and {@code EpochChange} for
 * that read.
 */
public final class Core {
  private static final Logger LOG = LoggerFactory.getLogger(Core.class);

  /** A restarted replica usually has its state back before so many timeouts have passed. */
  private static final int TIMEOUTS_BEFORE_WARNING = 4;

  /** The settings, the process and the keys. */
  public final Context context;

  /** The current epoch, and whether the replica has stopped. */
  public final Status status;

  /** The links to the other replicas. */
  public final Peers peers;

  /** The entries that are held. */
  public final History history;

  /** The archive, and which histories it has. */
  public final Disk disk;

  /** The state after the decided entries. */
  public final RequestExecutor executor;

  /** The votes for later epochs. */
  public final EpochVotes votes;

  /** The stable checkpoint, and the states that are kept. */
  public final Checkpoints checkpoints;

  /** Fetches a state when the entries before it are gone. */
  public final StateTransfer transfer;

  /** The highest certificate of this process. */
  public final CertificateWriter mark;

  /** The requests that are not applied yet. */
  public final RequestPool requests;

  /** The linearizable reads. */
  public final Reads reads;

  /** The requests and questions of clients. */
  public final Clients clients;

  /** Votes against a slow leader. */
  public final LeaderSpeed speed;

  /** The application's state machine, for backups. */
  public final StateMachine machine;

  /** Fetches entries. */
  public final HistoryFetcher fetcher;

  /** The timeout, as it has adapted to the machines. */
  public final Timeout timeout;

  /** Compares outcomes and states. */
  public final Divergence divergence;

  /** The start from the disk, and the clean stop. */
  public final Lifecycle lifecycle;

  /** Tells and learns the replicas' releases. */
  public final ReleaseExchange releases;

  private final EpochTimer timer;
  private final Pace pace;
  private final AnswerLimits answers;
  private final LearnerFeed feed;
  private final Rejoining rejoining;
  private final CommitVotes commits;
  private final EarlyMessages early;
  private final Epoch.Parts parts;

  /** By process, how many messages have arrived from it. */
  private final long[] arrived;

  private Runnable observer = () -> {};
  private Runnable afterEntry = () -> {};

  /** How many timeouts have passed since this replica began to miss the whole log. */
  private int timeoutsWithoutState;

  private Epoch epoch;

  /** The highest epoch that was reached while this replica has waited for a state. */
  private long postponed;

  /** A decided history whose entries wait for a hash or a pause; null if none does. */
  private @Nullable Node deferred;

  /**
   * Makes the parts, each from those before it. They do nothing until {@link #begin}.
   *
   * @param identity the hash that every signature of this log covers
   * @param beginning the final state of the predecessor; null if the log has none
   */
  public Core(
      Config config,
      Value identity,
      ProcessContext process,
      ByzantineLogRules rules,
      StateMachine machine,
      Archive archive,
      Failures failures,
      RequestExecutor.@Nullable Predecessor beginning) {

    this.machine = machine;
    Decider decider = this::decide;
    history = new History(identity);
    context = Context.of(config, process, rules, history, this::stopped);
    status = context.status();
    peers = context.peers();
    executor =
        new RequestExecutor(
            config, rules, process.signer(), context.proofs().signatures(), machine, new Results());
    context.proofs().useTable(executor::knows);
    disk = new Disk(context, history, archive, this::kept);
    rejoining = new Rejoining(context, history, disk);
    answers = new AnswerLimits(context);
    divergence =
        new Divergence(context, history, executor, disk, archive, answers, this::checkpoints);
    checkpoints =
        new Checkpoints(
            context, history, decider, executor, disk, divergence, this::stabilized, this::resume);
    transfer =
        new StateTransfer(
            context, history, decider, checkpoints::stable, disk::stage, this::install);

    votes = new EpochVotes(context, new SignedWishes(context, disk), this::enter);
    context
        .memories()
        .onRestartable(new RosterWatch(context, votes, () -> epoch().catchUp())::start);
    FencedWriter writer = new FencedWriter(context, votes::ask);
    mark = new CertificateWriter(context, history, decider, checkpoints, writer, this::marked);
    RingWriter ring = new RingWriter(context, mark, writer);
    requests = new RequestPool(context, executor, failures, new Waiting());
    releases =
        new ReleaseExchange(
            process, 0, rules.release(), new FeatureProposer(context, executor.features, requests));
    pace = new Pace(context, history, disk, mark);
    timeout = new Timeout(context);
    reads =
        new Reads(
            context,
            history,
            executor,
            requests,
            failures,
            pace::limitNanos,
            timeout::explains,
            () -> new ReadIndex(context, history, epoch()::written));
    feed =
        new LearnerFeed(context, history, executor, checkpoints, disk, reads, answers, mark::shown);
    clients =
        new Clients(
            context, executor, requests, reads, feed, checkpoints::finalPart, votes::chosen);
    timer =
        new EpochTimer(context, history, timeout, requests::since, mark::covered, new Timeouts());
    speed = new LeaderSpeed(context, timeout, pace, this::waitingSince, new Slowness());
    fetcher =
        new HistoryFetcher(
            context,
            history,
            timer::nanos,
            checkpoints::stable,
            checkpoints::show,
            transfer::begin);
    commits = new CommitVotes(context, history, decider, timer::expectsDecided);
    early = new EarlyMessages(config);
    arrived = new long[config.processes() + 1];
    parts =
        new Epoch.Parts(
            history,
            disk,
            decider,
            checkpoints,
            fetcher,
            commits,
            votes,
            mark,
            ring,
            timer,
            pace,
            requests::take);
    epoch = new Epoch(context, parts);
    lifecycle = new Lifecycle(this, archive, rejoining, answers, beginning);
  }

  private Checkpoints checkpoints() {
    return checkpoints;
  }

  private final class Results implements RequestExecutor.Listener {
    @Override
    public void applied(Request request, Value result, @Nullable Throwable thrown) {
      if (request.client() > context.config().processes()) {
        peers.servesClients();
      }
      requests.applied(request, result, thrown);
    }

    @Override
    public void closed() {
      requests.dropClosed();
    }

    @Override
    public void failed(Throwable thrown) {
      status.stop(thrown);
    }
  }

  private final class Waiting implements RequestPool.Listener {
    @Override
    public boolean spreadsAtOnce(boolean own) {
      return speed.spreads(own);
    }

    @Override
    public boolean isAnyLate() {
      return epoch.relay.isAsked();
    }

    @Override
    public long decidedBytes() {
      return history.decided().bytes;
    }

    @Override
    public void waited(int sender, long since, long bytesThen) {
      pace.waited(sender, timeout.pauses.shorten(since), bytesThen);
    }

    @Override
    public void added() {
      if (!status.isActive() || epoch.relay.isAsked()) {
        peers.await();
      }
      epoch.requested();
      timer.watch();
      speed.watch();
    }
  }

  /**
   * The time by which {@link #speed} judges. The leader decides alone, so it looks at its marks.
   */
  private long waitingSince() {
    if (!status.leads()) {
      return requests.since();
    }
    boolean judges =
        (epoch.relay.isAsked() || epoch.hasFullRing())
            && context.rules().holds(Rule.JUDGES_THE_ACTIVES);
    return judges ? timer.uncoveredSince() : Long.MAX_VALUE;
  }

  private final class Slowness implements LeaderSpeed.Listener {
    @Override
    public void spread() {
      requests.spread();
    }

    @Override
    public void askForCertificates() {
      epoch.relay.ask();
    }

    @Override
    public boolean isHelped() {
      return epoch.relay.isHelped() && context.rules().holds(Rule.ASKS_AGAIN_AT_ONCE);
    }

    @Override
    public void vote() {
      if (status.leads()) {
        epoch.accuseSlowest();
      }
      votes.timedOut(timer.nanos());
    }
  }

  private final class Timeouts implements EpochTimer.Listener {
    @Override
    public void expired() {
      votes.timedOut(timer.nanos());
      divergence.stall();
      boolean lacksState = executor.lastApplied() == 0 && status.certified() > 0;
      if (lacksState && ++timeoutsWithoutState == TIMEOUTS_BEFORE_WARNING) {
        LOG.warn("replica {} makes no progress: {}", context.self(), missingEntries());
      }
    }

    @Override
    public void late() {
      epoch.signatures.show();
      // A correct leader then sends a certificate or names a signer, so that it is not blamed.
      boolean waits = !status.leads() && status.hasBegun() && timer.isLate(requests.since());
      if (epoch.hasFullRing() || waits) {
        epoch.relay.ask();
      }
      requests.spread();
      checkpoints.repeat();
    }

    @Override
    public void behind() {
      transfer.useEntries();
      // A disk with a gap stores no wish until it has the state. Without that wish, the read of the
      // marks may never reach a quorum, so the transfer must not wait for it.
      if (!epoch.readsMarks() || votes.awaitsTheDisk()) {
        transfer.behind(fetcher.size() > 0);
      }
      epoch.catchUp();
    }
  }

  private void kept() {
    votes.kept();
    epoch.kept();
    checkpoints.kept();
    lifecycle.stored();
    rejoining.check(mark.shown());
    observer.run();
  }

  /** A state was hashed, or a pause has ended. Continues with what has waited for that. */
  void resume() {
    timeout.pauses.set(executor.machine.isPaused());
    if (deferred != null) {
      decide(deferred);
    }
    checkpoints.forget();
    checkpoints.store();
    epoch.decided();
    lifecycle.stored();
  }

  private void stabilized(long index) {
    timer.expectsDecided(index);
    epoch.stable();
  }

  private void marked(int memory) {
    epoch.marked(memory);
    rejoining.check(mark.shown());
    speed.watch();
    observer.run();
  }

  private void stopped(Throwable why) {
    requests.fail(Status.stopped(why));
    reads.fail(Status.stopped(why));
    executor.held.failAll(Status.stopped(why));
    feed.close();
    if (disk.exists()) {
      checkpoints.close();
    }
    observer.run();
  }

  /**
   * Sets the observer. It runs after each message, decision, new epoch and new mark, and when the
   * replica stops. It must not call other parts at once, except to query them.
   */
  public void observe(Runnable changed) {
    observer = changed;
  }

  /** Sets a step that runs after each decided entry was applied, before the next one is. */
  public void afterEachEntry(Runnable step) {
    afterEntry = step;
  }

  /** The current timeout for a decision, in nanoseconds. */
  public long timeoutNanos() {
    return timer.nanos();
  }

  /** How many messages have arrived from a process. */
  public long arrivedFrom(int process) {
    return arrived[process];
  }

  /** Describes the entries that this replica misses, for an operator. */
  public String missingEntries() {
    if (status.awaitedState() > 0) {
      return lifecycle.describeWait();
    }
    long applied = executor.lastApplied();
    return "it waits for other replicas to send the entries after "
        + applied
        + (applied > 0
            ? ""
            : ". If all replicas were restarted without their disks, their state is lost, and this"
                + " log cannot continue");
  }

  /** The role of this process in the current epoch. */
  public Epoch epoch() {
    return epoch;
  }

  /** Starts to take part. The first call on the event loop. */
  public void begin() {
    // First, because messages pile up without a receiver, even if this replica has stopped.
    peers.onReceive(this::received);
    requests.begin();
    lifecycle.recover();
    if (status.isStopped()) {
      return;
    }
    if (disk.isComplete()) {
      status.keptItsDisk();
    }
    if (history.decided().index > 0) {
      tellDecided(history.decided());
      checkpoints.showAll();
    }
    checkpoints.kept();
    timer.entered();
    lifecycle.join();
  }

  /**
   * Enters an epoch that a quorum of the memories has reached, if it is higher than the current
   * one.
   */
  private void enter(long number) {
    if (number <= status.epoch() || status.isStopped()) {
      return;
    } else if (status.awaitedState() > 0) {
      postponed = Math.max(postponed, number);
      return;
    }
    epoch.leave();
    fetcher.clear();
    if (timer.isLate() || speed.isLate()) {
      votes.blameLeader(); // With one correct vote, liars could end the epoch before all others.
    }
    // Without the excuse, a lying memory would double the timeout again and again.
    timer.leaves(context.memories().leavesEpoch(timer.isLate()));
    speed.leaves();
    status.enter(number);
    epoch = new Epoch(context, parts);
    votes.entered(number);
    timer.entered();
    requests.entered();
    speed.entered();
    epoch.begin();
    lifecycle.entered();
    reads.entered();
    early.replay(number, this::handle);
    observer.run();
  }

  private void received(int from, Value bytes) {
    if (status.isStopped()) {
      return;
    }
    Message message = Message.decode(bytes);
    if (message == null || message.body().length() > bodyBytes(message.kind())) {
      peers.guilty(from, Finding.Guilt.MALFORMED_MESSAGE);
      return;
    }
    handle(from, message);
    arrived[from]++;

    observer.run();
  }

  /** The most bytes in the body of a message, for the kinds of which something is kept here. */
  private int bodyBytes(Message.Kind kind) {
    return switch (kind) {
      case PROPOSE -> context.config().entryBytes();
      case INPUT, START, CERTIFIED, WISH -> context.config().reportsBytes();
      case SIGNED, DECIDED, LATE, WANT, FETCH, NEEDS_STATE, ENDED, RESIGNS -> 0;
      default -> Integer.MAX_VALUE;
    };
  }

  private void handle(int from, Message message) {
    switch (message.kind()) {
      case WISH -> {
        votes.shown(from, message.body());
        votes.told(from, message.epoch());
      }
      case DECIDED -> {
        commits.add(from, message.index(), message.hash());
        if (peers.holds() && !status.isActive()) {
          timer.rumoured(message.index());
        }
      }
      case REQUEST -> requests.received(from, message.body());
      case WAITING -> peers.awaited(from);
      case LATE, CERTIFIED -> {
        if (message.epoch() == status.epoch()) {
          epoch.received(from, message);
          speed.watch();
        }
      }
      case WANT -> answers.serve(from, () -> fetcher.serve(from, message));
      case HISTORY -> fetcher.received(from, message);
      case CHECKPOINT -> checkpoints.signed(from, message);
      case STABLE -> checkpoints.shown(from, message.body());
      case FETCH -> answers.serve(from, () -> checkpoints.serve(from, message));
      case CHUNK -> transfer.received(from, message);
      case OUTCOMES, STOPPING, WITNESS -> compare(from, message);
      case NEEDS_STATE -> lifecycle.needsState(from, message.index());
      case ENDED -> lifecycle.ended(from, message.index());
      case RESIGNS -> votes.resigns(from, message.epoch());
      case INPUT, START, PROPOSE, SIGNED -> {
        if (message.epoch() == status.epoch()) {
          epoch.received(from, message);
        } else if (message.epoch() > status.epoch()) {
          early.keep(from, message);
        }
      }
    }
  }

  private void compare(int from, Message message) {
    try {
      if (from != context.self()) {
        divergence.received(from, message);
      }
    } catch (MalformedValueException garbage) {
      peers.guilty(from, Finding.Guilt.MALFORMED_MESSAGE);
    }
  }

  /** Decides a history: applies its new entries, and notifies the other processes. */
  void decide(Node node) {
    Node decided = history.decided();
    if (node.index <= decided.index || !status.applies()) {
      return;
    }
    if (!node.continues(decided)) {
      status.stop(
          new IllegalStateException(
              "two conflicting histories were decided: too many replicas are faulty"));
      return;
    }
    Node waiting = deferred;
    Node last = waiting != null && waiting.index >= node.index ? waiting : node;
    deferred = null;
    if (!disk.isRecovering() && (waiting == null || last.index > waiting.index)) {
      tellDecided(last);
    }
    disk.decided(last);
    for (Node entry : last.since(decided)) {
      if (!status.applies() || !checkpoints.mayApply(entry) || lifecycle.awaitsPause()) {
        deferred = last;
        break;
      }
      history.decide(entry);
      executor.apply(entry.index, entry.entry);
      if (!status.isStopped()) {
        divergence.applied(entry);
        checkpoints.applied(entry);
      }
      if (status.isStopped()) {
        return; // The state machine has failed.
      }
      afterEntry.run();
    }
    checkpoints.forget();
    checkpoints.store();
    timeout.pauses.set(
        executor.machine.isPaused() || (deferred != null && executor.machine.pausedBytes() > 0));
    fetcher.decided();
    reads.decided();
    feed.decided();
    epoch.decided();
    rejoining.check(mark.shown());
    speed.watch();
    observer.run();
  }

  private void tellDecided(Node decided) {
    peers.broadcast(
        new Message(Kind.DECIDED, 0, decided.index, decided.hash, Value.EMPTY, Value.EMPTY),
        ProcessSet.none());
    timer.decided();
    votes.decided();
  }

  /** Installs the snapshot of a stable checkpoint that is ahead of this process. */
  void install(Snapshot snapshot) {
    if (status.isStopping()) {
      disk.release(snapshot);
      return;
    } else if (!lifecycle.restores(snapshot)) {
      return;
    }
    Checkpoint checkpoint = snapshot.checkpoint;
    Node held = history.find(checkpoint.history());
    if (held == null) {
      history.restart(checkpoint.index(), checkpoint.history());
    } else {
      history.skipTo(held); // The entries after it may be signed.
      history.forget(held.index);
    }
    boolean wasAwaited = status.awaitedState() > 0;
    status.awaitState(0);
    deferred = null;
    disk.installed(snapshot);
    checkpoints.installed(snapshot);
    checkpoints.forget();
    if (disk.isRecovering()) {
      return;
    }
    tellDecided(history.decided());
    requests.restored();
    fetcher.retry();
    transfer.useEntries();
    epoch.proposals.retry();
    commits.count();
    reads.decided();
    feed.decided();
    epoch.decided();
    if (wasAwaited) {
      enter(postponed);
      lifecycle.join();
    }
  }
}
