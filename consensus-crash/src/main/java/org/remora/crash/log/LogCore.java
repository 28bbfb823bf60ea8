package org.remora.crash.log;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Omega;
import org.remora.crash.internal.Proposals;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements one replica of the log, and runs on the event loop of its process. It holds the state
 * learned so far, and dispatches messages. While the replica leads, it also holds the current
 * {@link LeaderTerm}. The helper classes {@link Appends} and {@link Reads} hold the pending
 * requests. Helper classes see this class only through small interfaces ({@link LogContext}).
 *
 * <p>New decisions come from one source at a time. While this replica leads, they come from its own
 * term. Otherwise its {@link Follower} object reads them from a memory, or another replica sends
 * them.
 */
final class LogCore
    implements Admission.Owner,
        Appends.Owner,
        DivergenceDetector.Owner,
        Follower.Owner,
        QuorumLossRecovery.Owner,
        Reads.Owner,
        FollowerProgress.Owner,
        Resizing.Owner,
        StateKeeper.Owner,
        MemoryReplicator.Owner,
        StatusProbe.Owner,
        LeaderTerm.Owner,
        Transfer.Owner,
        TransferSource.Owner,
        QuorumMonitor.Owner {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** The shortest time between two reports of refused commands. */
  private static final long REFUSALS_TOLD_NANOS = 1_000_000_000L;

  /** More than any message adds to one entry. */
  private static final int MESSAGE_HEADER_BYTES_MAX = 64;

  private final ProcessContext process;
  private final LogRules rules;
  final Resizing resizing;
  private final CommitTracker commits;
  private final EntryCache cache;
  final Appends appends;
  final Reads reads;
  private final FollowerProgress progress;
  private final Memories memories;
  private final StateKeeper keeper;
  final QuorumLossRecovery recovery;
  final StatusProbe statusProbe;
  final LossSurvey lossSurvey;
  private final Omega omega;
  private final UserMachine machine;
  private final DivergenceDetector failures;
  private final ReplicaListener listener;
  private final Links links;
  private final Follower follower;
  private final Transfer transfer;
  private final TransferSource source;
  private final QuorumMonitor monitor;

  /** Written on the event loop only; read by every thread that checks a command. */
  private volatile LogSettings settings;

  /** The region of the entries after {@link #decided}. */
  private Layout layout;

  /** c: all entries up to here are decided, and applied. */
  private long decided;

  private Configuration configuration;

  /** Whether the next entry, which may be decided or not, makes this process a replica. */
  private boolean invited;

  private Sessions sessions;

  /** The highest proposal number seen anywhere, or used. */
  private long highestSeen;

  private @Nullable LeaderTerm term;
  private Clock.@Nullable Timer pause;
  private long attempts;

  /** The last known leader, 0 for none, and its term. */
  private int leader;

  private long leaderProposal;
  private boolean resendSet;
  private long resendNanos;
  private boolean closed;
  private boolean drains;

  /** The callers of {@link #handOver}. */
  private final List<CompletableFuture<@Nullable Void>> closing = new ArrayList<>();

  /** Whether Ω is being asked to prefer another leader, or no longer to. */
  private boolean stands;

  /** When to ask next who leads, and how long to wait after that. */
  private long seekAt;

  private long seekNanos;

  /** Null if the settings are not compared with those of the memories. */
  private @Nullable Admission admission;

  /** The reason why this replica has stopped; empty while it runs. */
  private String ended = "";

  /** How many commands were refused since the last report, and the time of that report. */
  private long refusals;

  private long refusalsToldAt = Long.MIN_VALUE / 2;

  /** The replicas that have sent messages unknown to this release; each is logged once. */
  private final Set<Integer> unreadable = new TreeSet<>();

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
    this.omega = omega;
    this.machine = new UserMachine(this, machine);
    this.settings = settings;
    this.configuration = configuration;
    this.listener = BothListeners.guarding(listener, rules);
    this.rules = rules;
    layout = new Layout(settings, process.processes());
    commits = new CommitTracker(rules);
    cache = new EntryCache(settings);
    sessions = new Sessions(settings);
    appends = new Appends(this);
    failures = new DivergenceDetector(this);
    reads = new Reads(this, this.machine);
    progress = new FollowerProgress(this);
    memories = new Memories(this);
    resizing = new Resizing(this, memories, appends, layout);
    keeper = new StateKeeper(this, archive);
    recovery = new QuorumLossRecovery(this, memories, appends);
    statusProbe = new StatusProbe(this, memories);
    lossSurvey = new LossSurvey(this, memories, recovery);
    follower = new Follower(this, memories, commits);
    transfer = new Transfer(this, commits);
    source = new TransferSource(this, cache);
    monitor = new QuorumMonitor(this, memories);
    resendNanos = settings.timing().resendNanos();
    links = process.links(settings.id(), message -> LogMessage.decode(message).toString());
    progress.judge();
  }

  /** Starts this replica; on the event loop. */
  @Override
  public void start() {
    if (closed) {
      return;
    }
    seekNanos = settings.timing().resendNanos();
    seekAt = process.clock().now() + seekNanos;
    keeper.recover();
    if (closed) {
      return; // the state machine threw on what the previous run had left
    }
    links.onReceive(this::received);
    omega.onChange(this::leaderNamed);
    follower.start();
    stand();
    recovery.begin(keeper.isWhole());
    advance();
  }

  /**
   * Looks for the leader if none is known. A leader sends notices only when something is decided.
   * So this replica asks the process that Ω names, as for a read: an answer proves that it leads.
   * To be called regularly.
   */
  @Override
  public void seekLeader() {
    long now = process.clock().now();
    if (leader == 0
        && rules.seeksLeader()
        && now >= seekAt
        && configuration.replicas().contains(process.self())) {
      seekNanos = Math.min(2 * seekNanos, 16 * settings.timing().resendNanos());
      seekAt = now + seekNanos;
      reads.askWhetherLeads();
    }
  }

  @Override
  public void leadsElsewhere(int from, long upTo) {
    if (leader == 0 && follows()) {
      heard(from, leaderProposal); // the number of its term comes with the next decision
      if (upTo > decided) {
        transfer.begin(from);
      }
    }
  }

  // ---- Settings, and questions of one part to another.

  @Override
  public ProcessContext process() {
    return process;
  }

  @Override
  public LogRules rules() {
    return rules;
  }

  @Override
  public LogSettings settings() {
    return settings;
  }

  @Override
  public Layout layout() {
    return layout;
  }

  @Override
  public void continueChanges() {
    resizing.look();
    recovery.look();
  }

  @Override
  public void forgetStoredState() {
    keeper.forget();
  }

  @Override
  public long kept() {
    return keeper.kept();
  }

  @Override
  public @Nullable Layout regionLeft() {
    return resizing.left();
  }

  @Override
  public Shape shape() {
    return resizing.shape();
  }

  @Override
  public void sessionOpened() {
    recovery.sessionOpened();
  }

  @Override
  public boolean holdsFollower() {
    return recovery.holdsFollower();
  }

  @Override
  public boolean mayBegin() {
    return recovery.mayBegin();
  }

  @Override
  public boolean mayFound(long proposal) {
    return recovery.mayFound(proposal);
  }

  @Override
  public boolean mayReuseRing(long next) {
    return keeper.mayReuseRing(next);
  }

  @Override
  public boolean hasGrown() {
    return resizing.hasGrown();
  }

  @Override
  public Archive.Staging stage() {
    return keeper.stage();
  }

  @Override
  public int entryBytesMax() {
    return links.messageBytesMax() - MESSAGE_HEADER_BYTES_MAX;
  }

  // ---- Learned state.

  @Override
  public long decided() {
    return decided;
  }

  @Override
  public Configuration configuration() {
    return configuration;
  }

  @Override
  public long highestSeen() {
    return highestSeen;
  }

  @Override
  public void seen(long proposal) {
    highestSeen = Math.max(highestSeen, proposal);
  }

  @Override
  public Sessions sessions() {
    return sessions;
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  @Override
  public boolean follows() {
    return term == null && !closed;
  }

  @Override
  public void claimed(long proposal, long upTo) {
    progress.claimed(Proposals.owner(proposal, layout.processes), upTo);
    if (upTo > decided) {
      // A term's number must be higher than that of every decision that its leader knows of.
      seen(proposal);
      commits.add(proposal, upTo);
    }
  }

  @Override
  public void decide(long index, Value batch) {
    decide(index, batch, null);
  }

  @Override
  public void decide(long index, Value batch, @Nullable List<Command> known) {
    if (closed) {
      return; // an earlier entry of the same group has stopped this replica
    }
    if (index != decided + 1) {
      throw new IllegalStateException(
          "entry " + index + " was decided out of order, directly after entry " + decided);
    }
    decided = index;
    invited = false;
    cache.add(batch);
    follower.progressed();
    commits.learned(index);
    if (batch.length() > 0) {
      List<Command> commands = known != null ? known : commandsOf(index, batch);
      for (int i = 0; i < commands.size() && !closed; i++) {
        apply(index, i, commands.get(i));
      }
      if (closed) {
        return;
      }
      failures.applied(index);
    }
    if (keeper.isRecovering()) {
      return;
    }
    keeper.decided(index, batch);
    reads.answer();
    appends.admitLater();
    progress.applied(index);
  }

  /** The commands of a batch; stops this replica if this release cannot read them. */
  private List<Command> commandsOf(long index, Value batch) {
    try {
      return Command.decodeAll(batch);
    } catch (MalformedValueException notOurs) {
      decided = index - 1;
      leave("entry " + index + " holds " + notOurs.getMessage(), null);
      return List.of();
    }
  }

  private void apply(long index, int place, Command command) {
    if (command.kind() == Command.Kind.OPEN) {
      appends.opened(sessions.open(command.session(), appends::ended));
      LeaderTerm current = term;
      if (current != null) {
        current.opened(command.session());
      }
      return;
    }
    if (command.kind() == Command.Kind.MEMORIES) {
      List<Long> answering = Configuration.decodeIncarnations(command.payload());
      become(configuration.with(answering, index), index);
      return;
    }
    Sessions.Session session = sessions.use(command.session());
    if (session == null || !sessions.accepts(session, command)) {
      appends.refused(command, session == null);
      return;
    }
    if (!session.isDone(command.sequence())
        || !rules.deduplicates()
        || (session.hasFailed(command.sequence()) && !rules.keepsFailures())) {
      if (command.kind() == Command.Kind.RESIZE) {
        session.done(
            command.sequence(),
            Value.ofWord(resizing.apply(index, command.payload()) ? 1 : 0),
            false);
      } else if (command.kind() != Command.Kind.APPLY) {
        session.done(command.sequence(), configure(index, command.payload()), false);
      } else if (!machine.apply(index, command, session)) {
        failures.failed(index, place);
      }
    }
    LocalSession local = session.local;
    if (local != null) {
      local.answered(command.sequence(), session);
    }
  }

  private Value configure(long index, Value payload) {
    return Value.ofWord(become(after(index, payload), index) ? 1 : 0);
  }

  private Configuration after(long index, Value change) {
    Configuration.Request request = Configuration.Request.decode(change);
    Configuration.Change decoded = request.change();
    return !request.appliesTo(configuration)
            || decoded.addsUnknown(Integer.MAX_VALUE, rules.memoriesMax(process.memories()))
        ? configuration
        : configuration.after(decoded, index, layout.processes);
  }

  /**
   * The next entry was found in a memory; it is not known whether it is decided. If it makes this
   * process a replica, this process may lead already, and have the entry decided. That may be
   * necessary: the leader that decided it may have been the last replica, and have crashed before
   * it notified anybody. Safety does not depend on who leads.
   */
  @Override
  public void found(Value batch) {
    if (!mayLead() && Command.isConfigure(batch)) {
      Value change = Command.decodeAll(batch).get(0).payload();
      invited = after(decided + 1, change).replicas().contains(process.self());
      if (invited) {
        stand();
        process.execute(this::advance);
      }
    }
  }

  @Override
  public boolean mayLead() {
    return (admission == null || admission.mayLead(configuration.memories()))
        && (invited || configuration.replicas().contains(process.self()));
  }

  /** Leaves the call of {@link #start} to an {@link Admission}. May be called on any thread. */
  void hold() {
    Admission waiting = new Admission(this, process.memories(), configuration.memories());
    admission = waiting;
    process.execute(
        () -> {
          stand();
          after(Admission.WAIT_NANOS, waiting::expired);
        });
  }

  Admission admission() {
    return Objects.requireNonNull(admission);
  }

  @Override
  public void admitted() {
    if (!closed) {
      stand();
      advance();
    }
  }

  @Override
  public void waitsFor(ProcessSet silent) {
    // From now on messages count as lost. They would pile up for as long as the memories are away.
    links.onReceive((from, message) -> {});
    silent.stream().forEach(listener::memorySilent);
  }

  @Override
  public void answers(int memory) {
    listener.memoryAnswers(memory);
  }

  @Override
  public void refused(String why) {
    leave(why, "Correct the settings, and start this replica again", null);
  }

  /**
   * Adopts the configuration after entry {@code index}; returns whether that entry has changed it.
   */
  private boolean become(Configuration next, long index) {
    boolean changes = next.index() == index;
    if (changes) {
      configuration = next;
      membersChanged();
      progress.judge();
      stand();
      // Ω may have named this process before it was a member, and does not repeat that.
      process.execute(this::advance);
      listener.configurationChanged(next);
    }
    return changes;
  }

  @Override
  public void moveTo(Layout next, LogSettings newSettings) {
    layout = next;
    settings = newSettings;
    if (!keeper.isRecovering()) {
      membersChanged();
      process.execute(this::advance);
    }
    listener.resized(newSettings);
  }

  private void membersChanged() {
    if (keeper.isRecovering()) {
      // The members of an old entry may be gone, and looking at them would open connections to lost
      // incarnations. The follower looks at the latest members when it starts.
      return;
    }
    memories.look();
    recovery.membersChanged();
    if (term == null) {
      follower.start();
    }
  }

  @Override
  public void behindOf(int other) {
    if (!closed) {
      transfer.begin(other);
    }
  }

  @Override
  public void contentsAreBack() {
    if (follows()) {
      follower.start();
      advance();
    }
  }

  @Override
  public boolean isFetching() {
    return transfer.isActive();
  }

  @Override
  public void abandonTerm() {
    follower.stop();
    LeaderTerm current = term;
    if (current != null) {
      current.end();
      termEnded(current, true);
    }
  }

  @Override
  public void behind() {
    if (!closed && !transfer.isActive()) {
      listener.behind(decided);
      transfer.begin(leader);
      transfer.countAttempt();
    }
  }

  @Override
  public void transferred() {
    // If no replica had the missing entries, leading may help: a takeover may find them.
    stand();
    advance();
    follower.hurry();
  }

  @Override
  public Iterator<Value> snapshot() {
    return machine.snapshot();
  }

  @Override
  public Value frame() {
    return SnapshotCodec.frame(rules, configuration, sessions, failures, resizing.shape());
  }

  @Override
  public Iterator<Value> capture() {
    return machine.capture();
  }

  @Override
  public boolean install(long index, Value snapshot) {
    return install(index, snapshot, state -> machine.restore(index, state));
  }

  @Override
  public boolean install(long index, Value frame, Iterator<Value> parts) {
    return install(index, frame, empty -> machine.restore(index, parts));
  }

  private boolean install(long index, Value snapshot, Predicate<Value> restores) {
    Sessions newer = new Sessions(settings);
    SnapshotCodec.Decoded decoded;
    try {
      decoded = SnapshotCodec.decode(snapshot, newer);
    } catch (MalformedValueException notOurs) {
      transfer.noSnapshot(
          "the snapshot of entry " + index + " is not readable: " + notOurs.getMessage());
      return false;
    }
    if (!restores.test(decoded.state())) {
      return false;
    }
    replace(index, decoded, newer);
    if (closed) {
      // This replica cannot follow the log to its present region. If it kept the snapshot, its next
      // run would go on in the region that the log has left.
      return false;
    }
    keeper.restored(index);
    stand();
    appends.restored(newer);
    listener.restored(index);
    reads.answer();
    appends.admitLater();
    progress.tell();
    return true;
  }

  @Override
  public void recover(long index, Value frame, Iterator<Value> state) {
    Sessions own = new Sessions(settings);
    SnapshotCodec.Decoded decoded;
    try {
      decoded = SnapshotCodec.decode(frame, own);
    } catch (MalformedValueException notOurs) {
      leave("its store holds " + notOurs.getMessage(), null);
      return;
    }
    if (machine.restore(index, state)) {
      replace(index, decoded, own);
    }
  }

  private void replace(long index, SnapshotCodec.Decoded decoded, Sessions newer) {
    sessions = newer;
    configuration = decoded.configuration();
    decided = index;
    Shape shape = decoded.shape();
    if (shape != null && !shape.equals(resizing.shape())) {
      resizing.become(shape);
      if (closed) {
        return;
      }
    }
    invited = false;
    failures.restored(index, decoded.failures());
    cache.restart(index + 1);
    commits.learned(index);
    follower.progressed();
    progress.judge();
    membersChanged();
  }

  // ---- Leadership.

  @Override
  public void advance() {
    boolean mine = !closed && omega.leader() == process.self() && mayLead();
    LeaderTerm current = term;
    if (!mine) {
      if (current != null) {
        current.end();
        termEnded(current, false);
      } else {
        pushAll();
      }
    } else if (current == null && pause == null && !transfer.isActive() && !recovery.isWaiting()) {
      follower.stop();
      highestSeen = Proposals.after(highestSeen, process.self(), layout.processes);
      attempts++;
      LeaderTerm next = new LeaderTerm(this, memories, progress, cache, highestSeen);
      term = next;
      monitor.begin();
      next.begin();
    }
  }

  /**
   * Asks Ω to prefer another leader while this replica cannot or should not lead. It cannot while
   * it is no member. It should not while it is catching up, reaches no majority of the memories, or
   * cannot write to its disk: the log goes on better under another leader.
   */
  @Override
  public void stand() {
    stands = true;
    omega.standBack(transfer.isActive() || monitor.isCutOff() || keeper.isStuck() || !mayLead());
    stands = false;
  }

  /**
   * Ω names another leader. It may do so while {@link #stand} asks it, in the middle of a group of
   * entries that this replica learns. A term must not begin before the last of them.
   */
  private void leaderNamed() {
    if (stands) {
      process.execute(this::advance);
    } else {
      advance();
    }
  }

  @Override
  public @Nullable LeaderTerm term() {
    return term;
  }

  @Override
  public boolean hasTerm() {
    return term != null;
  }

  @Override
  public ReplicaListener listener() {
    return listener;
  }

  @Override
  public void leads(LeaderTerm current) {
    attempts = 0;
    heard(process.self(), current.proposal);
    progress.judge();
    current.notice(true);
    pushAll();
  }

  @Override
  public void termEnded(LeaderTerm ended, boolean rival) {
    if (term != ended) {
      return;
    }
    term = null;
    reads.termEnded();
    if (leader == process.self()) {
      leader = 0;
      listener.leaderChanged(0, leaderProposal);
    }
    if (closed) {
      return;
    }
    follower.start();
    if (rival) {
      LogSettings.Timing timing = settings.timing();
      rest(
          Proposals.backoffNanos(
              process.coin(), attempts, timing.retryNanos(), timing.retryNanosMax()));
    }
    process.execute(this::advance);
  }

  @Override
  public void rest(long nanos) {
    pause =
        after(
            nanos,
            () -> {
              pause = null;
              advance();
            });
  }

  private void heard(int from, long proposal) {
    if (proposal >= leaderProposal && (leader != from || proposal > leaderProposal)) {
      leader = from;
      leaderProposal = proposal;
      listener.leaderChanged(from, proposal);
      pushAll();
    }
  }

  // ---- Requests.

  @Override
  public boolean refuses(CompletableFuture<?> future) {
    if (closed || drains) {
      future.completeExceptionally(closedException());
      return true;
    }
    return false;
  }

  @Override
  public ClosedReplicaException closedException() {
    return new ClosedReplicaException(
        "the replica has stopped participating: " + (ended.isEmpty() ? "it is closing" : ended));
  }

  @Override
  public void overloaded(CompletableFuture<?> result, String why) {
    refusals++;
    long now = process.clock().now();
    if (now - refusalsToldAt >= REFUSALS_TOLD_NANOS) {
      refusalsToldAt = now;
      listener.overloaded(refusals, why);
      refusals = 0;
    }
    result.completeExceptionally(new OverloadedException(why));
  }

  @Override
  public int target() {
    int named = omega.leader();
    int to = named != 0 && named != process.self() ? named : leader;
    return to == process.self() ? 0 : to;
  }

  /** Sends all pending requests to the present leader. */
  private void pushAll() {
    appends.pushAll();
    reads.pushAll();
  }

  @Override
  public void resendLater() {
    if (resendSet) {
      return;
    }
    resendSet = true;
    long before = decided;
    after(
        resendNanos,
        () -> {
          resendSet = false;
          if (!(appends.isWaiting() || reads.isWaiting()) || closed) {
            resendNanos = settings.timing().resendNanos();
            return;
          }
          resendNanos =
              decided > before
                  ? settings.timing().resendNanos()
                  : Math.min(2 * resendNanos, 16 * settings.timing().resendNanos());
          pushAll();
          resendLater();
        });
  }

  // ---- Messages.

  private void received(int from, Value value) {
    if (closed) {
      return;
    }
    LogMessage message;
    try {
      message = LogMessage.decode(value);
    } catch (MalformedValueException notOurs) {
      if (unreadable.add(from)) {
        LOG.warn(
            "replica {} ignores an unreadable message from replica {}: {}",
            process.self(),
            from,
            notOurs.getMessage());
      }
      return; // treated like a lost message
    }
    if (message instanceof LogMessage.Notice notice) {
      received(from, notice);
    } else if (message instanceof LogMessage.Report report) {
      received(from, report);
    } else if (message instanceof LogMessage.Forward forward) {
      received(from, forward);
    } else if (message instanceof LogMessage.Fetch fetch) {
      source.received(from, fetch);
    } else if (message instanceof LogMessage.Entries entries) {
      if (!statusProbe.received(from, entries)) {
        transfer.received(from, entries);
      }
    } else if (message instanceof LogMessage.Chunk chunk) {
      transfer.received(from, chunk);
    } else if (message instanceof LogMessage.SnapshotChunk chunk) {
      transfer.received(from, chunk);
    } else if (message instanceof LogMessage.ReadAsk ask) {
      reads.received(from, ask);
    } else if (message instanceof LogMessage.ReadFrom ready) {
      reads.received(from, ready);
    } else if (message instanceof LogMessage.Failed failed) {
      failures.received(from, failed);
    } else if (message instanceof LogMessage.Refused refused) {
      transfer.received(from, refused);
    } else if (message instanceof LogMessage.Gather gather) {
      recovery.received(from, gather);
    } else if (message instanceof LogMessage.Gathered answer) {
      if (!lossSurvey.received(from, answer)) {
        recovery.received(from, answer);
      }
    }
  }

  private void received(int from, LogMessage.Notice notice) {
    if (from == process.self()) {
      return;
    }
    claimed(notice.proposal(), notice.decided());
    LeaderTerm current = term;
    if (current != null && notice.proposal() > current.proposal) {
      // A leader that has nothing to write would never get a nak.
      seen(notice.proposal());
      current.giveUp();
    }
    heard(from, notice.proposal());
    if (notice.wantsReport()) {
      send(from, new LogMessage.Report(keeper.kept()));
    }
    if (follows() && notice.wantsReport() && notice.decided() > decided) {
      // These entries were decided before that leader's term, so its claims do not cover them.
      transfer.begin(from);
    } else if (term == null && commits.highest() > decided) {
      follower.hurry();
    }
  }

  private void received(int from, LogMessage.Report report) {
    progress.received(from, report);
    if (term != null) {
      term.fill();
    }
  }

  private void received(int from, LogMessage.Forward forward) {
    LeaderTerm current = term;
    if (current == null || !current.isLeading()) {
      return;
    }
    List<Command> commands;
    try {
      commands = Command.decodeAll(forward.batch());
      for (Command command : commands) {
        if (command.kind() == Command.Kind.CONFIGURE) {
          Configuration.Request.decode(command.payload());
        } else if (command.kind() == Command.Kind.RESIZE) {
          Resizing.decode(command.payload());
        } else if (command.kind() == Command.Kind.MEMORIES) {
          return; // only a leader creates this command, and for itself
        }
      }
    } catch (MalformedValueException notOurs) {
      return;
    }
    for (Command command : commands) {
      if (command.bytes() <= settings.entryBytes()) {
        current.enqueue(command, from);
      }
    }
    current.fillSoon();
  }

  @Override
  public void send(int to, LogMessage message) {
    links.send(to, message.encode());
  }

  @Override
  public void broadcast(LogMessage message) {
    Value value = message.encode();
    for (int p = 1; p <= process.processes(); p++) {
      if (p != process.self() && configuration.replicas().contains(p)) {
        links.send(p, value);
      }
    }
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

  // ---- Shutdown.

  @Override
  public void leave(String why, @Nullable Throwable cause) {
    leave(why, "Restart this replica, so that it fetches the state from the others", cause);
  }

  private void leave(String why, String cure, @Nullable Throwable cause) {
    if (!closed) {
      close(why);
      omega.abdicate();
      LOG.error(
          "replica {} has stopped participating: {}. The other replicas continue. {}",
          process.self(),
          why,
          cure,
          cause);
      listener.ended(why);
    }
  }

  /** Stops this replica. Pending commands may or may not take effect. */
  void close() {
    close("it was closed");
  }

  private void close(String why) {
    if (closed) {
      return;
    }
    closed = true;
    ended = why;
    LeaderTerm current = term;
    if (current != null) {
      current.end();
      term = null;
    }
    follower.stop();
    transfer.stop();
    if (pause != null) {
      pause.cancel();
    }
    answerAll();
  }

  private void answerAll() {
    appends.fail(closedException());
    reads.fail(closedException());
    resizing.fail(closedException());
    statusProbe.end();
    lossSurvey.fail(closedException());
    closing.forEach(each -> each.complete(null));
  }

  /** The process has ended. May be called on any thread, and does not use the process. */
  void processEnded(Throwable why) {
    if (!closed) {
      closed = true;
      ended = endOf(why);
      term = null;
      answerAll();
    }
  }

  static String endOf(Throwable why) {
    return "the replica's process has ended: " + UserMachine.text(why);
  }

  /** Drains: rejects new commands, waits a bounded time for pending ones, and closes. */
  void handOver(long waitNanosMax, CompletableFuture<@Nullable Void> done) {
    drains = true;
    closing.add(done);
    long now = process.clock().now();
    drain(waitNanosMax > Long.MAX_VALUE - now ? Long.MAX_VALUE : now + waitNanosMax, done);
  }

  private void drain(long until, CompletableFuture<@Nullable Void> done) {
    boolean waits = appends.isWaiting() || appends.isWaitingForRoom() || reads.isWaiting();
    LeaderTerm current = term;
    if (current != null && current.isLeading()) {
      waits |= current.queued() > 0 || current.next() - 1 > decided;
    }
    if (waits && !closed && process.clock().now() < until) {
      after(settings.timing().noticeNanos(), () -> drain(until, done));
      return;
    }
    if (current != null && current.isLeading()) {
      current.notice(false);
    }
    omega.abdicate();
    close();
    done.complete(null);
  }

  /** The status as far as it is known without asking anybody. */
  ReplicaStatus status() {
    return status(null);
  }

  @Override
  public ReplicaStatus status(@Nullable StatusProbe asked) {
    StatusProbe answered = asked != null && asked.isLeading() ? asked : null;
    LeaderTerm current = term;
    List<Long> acknowledged = new ArrayList<>();
    for (int m = 1; m <= process.memories(); m++) {
      boolean silent = answered != null && !answered.answers(m);
      acknowledged.add(current == null || silent ? -1 : current.acknowledgedAt(m));
    }
    List<Long> applied = new ArrayList<>();
    for (int p = 1; p <= process.processes(); p++) {
      long said = answered == null ? -1 : answered.applied(p);
      applied.add(p == process.self() ? decided : said >= 0 ? said : progress.of(p));
    }
    ProcessSet awaited = admission == null ? ProcessSet.none() : admission.awaited();
    return new ReplicaStatus(
        process.self(),
        current != null && current.isLeading(),
        leader,
        leaderProposal,
        decided,
        Math.max(decided, commits.highest()),
        transfer.isActive(),
        monitor.isCutOff() || memories.isMajorityLost() || !awaited.isEmpty(),
        awaited.isEmpty() ? monitor.silent() : awaited.stream().boxed().toList(),
        sessions.size(),
        configuration,
        applied,
        acknowledged,
        ended,
        answered != null && answered.isWhole(),
        memories.emptiedBefore().stream().boxed().toList());
  }
}
