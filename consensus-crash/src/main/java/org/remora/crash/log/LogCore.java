package org.remora.crash.log;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Omega;
import org.remora.crash.log.catchup.CatchUp;
import org.remora.crash.log.client.ChangeGuard;
import org.remora.crash.log.client.HealthCheck;
import org.remora.crash.log.client.LeadRequests;
import org.remora.crash.log.client.Requests;
import org.remora.crash.log.client.Resizing;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.context.Messenger;
import org.remora.crash.log.context.RingPadding;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.crash.log.leader.DiskComparison;
import org.remora.crash.log.leader.FeatureProposer;
import org.remora.crash.log.leader.LeaderTerm;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.leader.StatusProbe;
import org.remora.crash.log.recovery.Founding;
import org.remora.crash.log.recovery.LossSurvey;
import org.remora.crash.log.recovery.QuorumLossRecovery;
import org.remora.crash.log.recovery.RingGap;
import org.remora.crash.log.state.HistoryComparison;
import org.remora.crash.log.state.LogRegion;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.Sessions;
import org.remora.log.LeadershipListener.Reason;
import org.remora.log.LogStatus;
import org.remora.log.internal.ReleaseExchange;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of the log, on the event loop of its process. This class builds the parts, passes
 * events and messages between them, and starts and stops them. Each part owns its state:
 *
 * <ul>
 *   <li>{@link ReplicatedState} applies the decided entries.
 *   <li>{@link HistoryComparison} holds or stops the replica if its entries differ from others'.
 *   <li>{@link Leadership} begins and ends this replica's terms.
 *   <li>{@link Requests} holds the pending commands and reads.
 *   <li>{@link CatchUp} learns the decisions of other leaders.
 *   <li>{@link QuorumLossRecovery} continues the log after the loss of most memories, and {@link
 *       RingGap} after the loss of entries that the rings no longer have.
 * </ul>
 *
 * <p>A part calls those before it in this list directly, and those after it through this class.
 *
 * <p>New decisions come from one source at a time: from this replica's term if it has one, and
 * otherwise from {@link CatchUp}. {@link Invariants} states what holds between two steps.
 */
final class LogCore
    implements LogContext,
        ReplicatedState.Owner,
        Leadership.Owner,
        Requests.Owner,
        CatchUp.Owner,
        HistoryComparison.Owner {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private final ProcessContext process;
  private final RingPadding padding = new RingPadding();
  private final LogRules rules;
  private final ReplicaListener listener;
  private final LogRegion region;
  private final Messenger messenger;
  private final int entryBytesMax;
  private final Memories memories;
  final ReplicatedState state;
  private final HistoryComparison comparison;
  final Founding founding;
  final Leadership leadership;
  final Requests requests;
  final CatchUp catchUp;
  final QuorumLossRecovery recovery;
  final Resizing resizing;
  final ChangeGuard guard;
  final LeadRequests leadRequests;
  final StatusProbe statusProbe;
  private final RingGap gap;
  final LossSurvey lossSurvey;
  final HealthCheck health;
  final ReleaseExchange releases;
  private final DiskComparison disks;
  private final StatusReporter reporter;

  /** Null if the settings are not compared with those of the memories. */
  private @Nullable Admission admission;

  /** Applies new addresses, and returns the reason why the replica must stop, if any. */
  volatile Function<Value, String> relocation = addresses -> "";

  private boolean closed;

  /** The reason why this replica has stopped; empty while it runs. */
  private String ended = "";

  /** The callers of {@link #handOver}. */
  private final List<CompletableFuture<@Nullable Void>> closing = new ArrayList<>();

  LogCore(
      ProcessContext process,
      Omega omega,
      StateMachine machine,
      LogSettings settings,
      Configuration configuration,
      ReplicaListener listener,
      Archive archive,
      LogRules rules) {
    this.process = process;
    this.rules = rules;
    this.listener = BothListeners.guarding(listener, rules);
    state = new ReplicatedState(this, this, machine, settings, configuration, archive);
    region = state.region();
    comparison = new HistoryComparison(this, this, state);
    founding = new Founding(this, state);
    messenger = new Messenger(process, settings);
    entryBytesMax = Math.max(settings.entryBytes(), messenger.entryBytesMax());
    memories = new Memories(this);
    leadership = new Leadership(this, this, omega, state, memories);
    requests = new Requests(this, this, state, leadership);
    catchUp = new CatchUp(this, this, state, leadership, memories);
    gap = new RingGap(this, state, leadership, this::installed);
    recovery =
        new QuorumLossRecovery(
            this, founding, state.keeper(), leadership, catchUp, memories, requests.appends(), gap);
    resizing = new Resizing(this, requests, region, messenger, memories, requests.appends());
    guard = new ChangeGuard(this, requests, memories);
    leadRequests = new LeadRequests(this, requests, leadership);
    reporter =
        new StatusReporter(this, state, comparison, memories, leadership, catchUp, gap, recovery);
    statusProbe = new StatusProbe(this, leadership, this::status, memories);
    disks = new DiskComparison(this, leadership, state.keeper());
    health = new HealthCheck(this, requests, leadership, state, this::summary);
    lossSurvey = new LossSurvey(this, requests, memories, recovery, gap);
    releases =
        new ReleaseExchange(
            process,
            settings.number(),
            rules.release(),
            new FeatureProposer(this, state, leadership));
  }

  // ---- Start.

  /** Loads the stored state, and begins to follow the log; on the event loop. */
  void start() {
    if (closed) {
      return;
    }
    requests.start();
    state.keeper().recover();
    if (closed) {
      return; // the state machine threw on what the previous run had left
    }
    comparison.start();
    state.keeper().watchDisk(disks::look);
    messenger.onReceive(this::received);
    messenger.onBreak(this::broken);
    leadership.start(catchUp::wake);
    catchUp.follow();
    catchUp.fetchNeededState();
    leadership.updateCandidacy();
    recovery.begin(state.keeper().isWhole());
    leadership.advance();
  }

  /** Leaves the call of {@link #start} to an {@link Admission}. May be called on any thread. */
  void hold() {
    Admission waiting = new Admission(this, leadership, messenger, this::start, this::refuse);
    admission = waiting;
    process.execute(() -> {
      leadership.updateCandidacy();
      after(Admission.WAIT_NANOS, waiting::expired);
    });
  }

  /** Uses the identity that the connections of the process have; before {@link #start}. */
  void share(LogIdentity identity) {
    state.share(identity);
    // In a task of its own, because the change may come in the middle of an entry.
    identity.onChange(() -> process.execute(comparison::checkIdentity));
    identity.onChange(() -> process.execute(leadership::updateCandidacy));
    identity.onChange(founding::seekIdentity);
    comparison.checkIdentity();
  }

  Admission admission() {
    return Objects.requireNonNull(admission);
  }

  // ---- The context of all parts.

  @Override
  public ProcessContext process() {
    return process;
  }

  @Override
  public LogRules rules() {
    return rules;
  }

  @Override
  public ReplicaListener listener() {
    return listener;
  }

  @Override
  public LogSettings settings() {
    return region.settings();
  }

  @Override
  public RingPadding padding() {
    return padding;
  }

  @Override
  public Layout layout() {
    return region.layout();
  }

  @Override
  public long decided() {
    return state.decided();
  }

  @Override
  public long applied() {
    return state.applied();
  }

  @Override
  public boolean hasBacklog() {
    return state.hasBacklog();
  }

  @Override
  public List<String> missingFeatures() {
    return releases.missing();
  }

  @Override
  public Configuration configuration() {
    return state.configuration();
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  @Override
  public String dispute() {
    return isTied() ? comparison.tie() : state.divergence().dispute();
  }

  @Override
  public boolean isTied() {
    return !comparison.tie().isEmpty();
  }

  @Override
  public void send(int to, LogMessage message) {
    messenger.send(to, message);
  }

  @Override
  public void broadcast(LogMessage message) {
    messenger.broadcast(configuration().replicas(), message);
  }

  @Override
  public Clock.Timer after(long nanos, Runnable task) {
    return process
        .clock()
        .after(
            nanos,
            () -> {
              if (!closed) {
                task.run();
              }
            });
  }

  // ---- Changes of the replicated state.

  @Override
  public void learned(long index) {
    leadership.learned();
    catchUp.learned(index);
  }

  @Override
  public void applied(long index) {
    requests.advanced();
    leadership.progress().applied(index);
    health.advanced();
    comparison.advanced();
  }

  @Override
  public void backlogShrank() {
    requests.advanced();
    LeaderTerm term = leadership.term();
    if (term != null) {
      term.fillSoon();
    }
  }

  @Override
  public void sessionOpened(Sessions.Session session) {
    requests.appends().opened(session);
    LeaderTerm term = leadership.term();
    if (term != null) {
      term.opened(session.openedAs);
    }
  }

  @Override
  public void sessionEnded(Sessions.Session session) {
    requests.appends().ended(session);
  }

  @Override
  public void commandRefused(Command command, boolean hasEnded) {
    requests.appends().refused(command, hasEnded);
  }

  @Override
  public void commandSkipped(Command command, boolean lacksRoom) {
    requests.appends().skipped(command, lacksRoom);
  }

  @Override
  public void reconfigured(Configuration next) {
    membersChanged();
    leadership.progress().judge();
    leadership.updateCandidacy();
    // Ω may have named this process before it was a member, and does not repeat that.
    process.execute(leadership::advance);
    listener.configurationChanged(next);
  }

  @Override
  public void moved(LogSettings settings) {
    // The log may have grown over another transport. A large command would stop this process later.
    if (settings.entryBytes() > entryBytesMax) {
      refuse(
          "the log has entries of "
              + settings.entryBytes()
              + " bytes, but this transport limits an entry to "
              + messenger.entryBytesMax()
              + " bytes",
          "Start all members with the former transport");
      return;
    }
    if (!state.keeper().isRecovering()) {
      membersChanged();
      process.execute(leadership::advance);
    }
    listener.resized(settings);
  }

  @Override
  public void relocated(Value addresses) {
    String why = relocation.apply(addresses);
    leadership.grow();
    comparison.grow();
    catchUp.grow();
    recovery.grow();
    statusProbe.grow();
    lossSurvey.grow();
    if (!why.isEmpty()) {
      refuse(why, "Its stores are kept");
    }
  }

  @Override
  public void replaced() {
    leadership.progress().judge();
    membersChanged();
  }

  @Override
  public boolean admitsSnapshot(int from, Value history) {
    return comparison.admitsSnapshot(from, history);
  }

  @Override
  public void installed(long index) {
    leadership.updateCandidacy();
    requests.appends().restored(state.sessions());
    listener.restored(index);
    requests.advanced();
    leadership.progress().tell();
    comparison.advanced();
  }

  @Override
  public void diskChanged() {
    leadership.updateCandidacy();
  }

  @Override
  public void appendCompare() {
    requests.appends().appendCompare();
  }

  @Override
  public void disputeEnded() {
    requests.resume();
  }

  @Override
  public void tieChanged() {
    listener.disputed(dispute());
    after(
        0,
        () -> {
          leadership.updateCandidacy();
          leadership.advance();
          requests.resume();
        });
  }

  private void membersChanged() {
    if (state.keeper().isRecovering()) {
      // The members of an old entry may be gone, and looking at them would open connections to lost
      // incarnations. The follower looks at the latest members when it starts.
      return;
    }
    memories.look();
    recovery.membersChanged();
    releases.replicasChanged();
    if (!leadership.hasTerm()) {
      catchUp.follow();
    }
  }

  // ---- Calls from a part to a later one.

  @Override
  public boolean isAdmitted() {
    return !state.keeper().needsState()
        && !isTied() // A leader would overwrite the rings with what may be the wrong history.
        && (admission == null || admission.mayLead(configuration().deciding()));
  }

  @Override
  public void pushAll() {
    requests.pushAll();
  }

  @Override
  public void termEnded() {
    requests.reads().termEnded();
  }

  @Override
  public void seekLeader() {
    requests.seekLeader();
  }

  @Override
  public void follow() {
    catchUp.follow();
  }

  @Override
  public void stopFollowing() {
    catchUp.stopFollowing();
  }

  @Override
  public boolean isFetching() {
    return catchUp.isFetching();
  }

  @Override
  public void behind() {
    gap.takeoverFailed();
    catchUp.behind();
  }

  @Override
  public void leadsElsewhere(int from, long upTo) {
    catchUp.leadsElsewhere(from, upTo);
  }

  @Override
  public boolean isRecoveryWaiting() {
    return recovery.isWaiting();
  }

  @Override
  public boolean mayBegin() {
    return recovery.mayBegin();
  }

  @Override
  public boolean waitsToBegin() {
    return recovery.waitsToBegin();
  }

  @Override
  public long nameToGive(List<Long> incarnations) {
    return comparison.nameToGive(incarnations);
  }

  @Override
  public boolean mayFound(long proposal) {
    return recovery.mayFound(proposal);
  }

  @Override
  public boolean holdsFollower() {
    return recovery.holdsFollower();
  }

  @Override
  public void ownSessionOpened() {
    recovery.sessionOpened();
    state.keeper().mayLackAnswered(false);
  }

  @Override
  public void continueChanges() {
    resizing.look();
    recovery.look();
  }

  @Override
  public ClosedReplicaException closedException() {
    return new ClosedReplicaException(
        "the replica has stopped participating: " + (ended.isEmpty() ? "it is closing" : ended));
  }

  /** As {@link LossRecovery#acceptLoss}. */
  void acceptLoss(long entry) {
    recovery.acceptLoss(entry);
    gap.acceptLoss(entry, lossSurvey::ask);
  }

  // ---- Messages.

  private void received(int from, Value value) {
    LogMessage message = closed ? null : messenger.decode(from, value);
    if (message == null || comparison.ignores(from, message)) {
      return;
    }
    switch (message) {
      case LogMessage.Forward forward -> leadership.received(from, forward);
      case LogMessage.Report report -> {
        disks.received(from, report);
        leadership.received(from, report);
      }
      case LogMessage.ReadAsk ask -> requests.reads().received(from, ask);
      case LogMessage.ReadFrom ready -> requests.reads().received(from, ready);
      case LogMessage.RequestMarker marker -> requests.received(from, marker);
      case LogMessage.RequestEcho echo -> requests.received(from, echo);
      case LogMessage.History history -> comparison.received(from, history);
      case LogMessage.Gather gather -> recovery.received(from, gather);
      case LogMessage.Gathered answer -> recovery.received(from, answer);
      case LogMessage.Survey survey -> recovery.received(from, survey);
      case LogMessage.Surveyed answer -> lossSurvey.received(from, answer);
      case LogMessage.Ping(long number) -> send(from, new LogMessage.Pong(number));
      case LogMessage.Pong pong -> guard.received(from, pong);
      case LogMessage.ProgressAsk(long round) ->
          send(from, new LogMessage.Progress(round, decided()));
      case LogMessage.Progress progress -> statusProbe.received(from, progress);
      default -> {
        if (!state.received(from, message)) {
          catchUp.received(from, message);
        }
      }
    }
  }

  private void broken(int from) {
    leadership.progress().broken(from);
    catchUp.broken(from);
  }

  // ---- Shutdown.

  @Override
  public void leave(String why, @Nullable Throwable cause) {
    leave(
        why,
        "Mend the cause and restart this replica. It then loads its store, and fetches the rest from the others",
        cause);
  }

  @Override
  public void refuse(String why, String cure) {
    leave(why, cure, null);
  }

  private void leave(String why, String cure, @Nullable Throwable cause) {
    if (!closed) {
      close(why, Reason.FAILED);
      leadership.abdicate();
      LOG.error("replica {} has stopped participating: {}. {}", process.self(), why, cure, cause);
      listener.ended(why);
    }
  }

  /** Stops this replica. Pending commands may or may not take effect. */
  void close() {
    close("it was closed", Reason.CLOSED);
  }

  private void close(String why, Reason reason) {
    if (!closed) {
      closed = true;
      ended = why;
      leadership.close(reason);
      catchUp.close();
      answerAll();
    }
  }

  private void answerAll() {
    requests.fail();
    resizing.fail(closedException());
    guard.fail(closedException());
    leadRequests.fail(closedException());
    statusProbe.end();
    health.answerAll();
    lossSurvey.fail(closedException());
    closing.forEach(each -> each.complete(null));
  }

  /** The process has ended. May be called on any thread, and does not use the process. */
  void processEnded(Throwable why) {
    if (!closed) {
      closed = true;
      ended = endOf(why);
      leadership.processEnded();
      answerAll();
    }
  }

  static String endOf(Throwable why) {
    return "the replica's process has ended: " + Thrown.text(why);
  }

  /** Drains: rejects new commands, waits a bounded time for pending ones, and closes. */
  void handOver(long waitNanosMax, CompletableFuture<@Nullable Void> done) {
    requests.drain();
    closing.add(done);
    long now = process.clock().now();
    drain(waitNanosMax > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + waitNanosMax, done);
  }

  private void drain(long until, CompletableFuture<@Nullable Void> done) {
    boolean waits = requests.isWaiting() || leadership.hasUndecided() || isDisputed();
    if (waits && !closed && process.clock().now() < until) {
      after(settings().timing().noticeNanos(), () -> drain(until, done));
      return;
    }
    leadership.resign();
    state.divergence().closing();
    close();
    done.complete(null);
  }

  // ---- Status.

  /** The status as far as it is known without asking anybody. */
  ReplicaStatus status() {
    return status(null);
  }

  private ReplicaStatus status(@Nullable StatusProbe asked) {
    ProcessSet awaited = admission == null ? ProcessSet.none() : admission.awaited();
    return reporter.status(asked, awaited, ended);
  }

  private LogStatus summary() {
    return reporter.summary(status());
  }
}
