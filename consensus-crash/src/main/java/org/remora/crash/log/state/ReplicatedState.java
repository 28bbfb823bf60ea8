package org.remora.crash.log.state;

import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.StateMachine;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Addresses;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.Membership;
import org.remora.crash.log.format.Shape;
import org.remora.log.internal.FeatureTable;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.internal.LogIdentity;
import org.remora.memory.parts.Parts;

/**
 * The state that all replicas agree on: the state machine, the sessions, the members and the
 * region, after all entries up to {@link #decided}. It changes in two ways only: the next decided
 * entry is applied, or a snapshot replaces everything. The state machine and the sessions may lag
 * by a {@link Backlog}; the members and the region never do.
 */
public final class ReplicatedState implements StatePersister.Owner {
  /** The replica, which is notified of each change. */
  public interface Owner {
    /** All entries up to this index are known now, one by one or from a snapshot. */
    void learned(long index);

    /** A new entry was applied or put into the backlog, and handed to the archive. */
    void applied(long index);

    /** A pause has ended, or entries of the backlog were applied. */
    void backlogShrank();

    /** A command has opened a session. */
    void sessionOpened(Sessions.Session session);

    /** A session has ended, to make room for another. */
    void sessionEnded(Sessions.Session session);

    /** A command was not applied: its session has ended, or its number is out of bounds. */
    void commandRefused(Command command, boolean hasEnded);

    /** A command was not applied yet: an earlier one is missing, or its result has no room. */
    void commandSkipped(Command command, boolean lacksRoom);

    /** An entry has changed the members. */
    void reconfigured(Configuration next);

    /** An entry or a snapshot has brought newer addresses. */
    void relocated(Value addresses);

    /** The log has moved to another region. */
    void moved(LogSettings settings);

    /** A snapshot has replaced the state, and perhaps the members. */
    void replaced();

    /** Stops the replica, and logs the reason and the cure. */
    void refuse(String why, String cure);

    /** The archive has begun or ceased to fail. */
    void diskChanged();

    /** Tries once to append {@link Command#COMPARE}. */
    void appendCompare();

    /** A majority agrees with this replica, so it may answer again. */
    void disputeEnded();
  }

  /** The entries that are kept for a replica that pauses, and how long after its pause. */
  private static final long KEPT_BYTES_MIN = 256 << 20;

  private static final long KEPT_NANOS = 30_000_000_000L;

  private final LogContext core;
  private final Owner owner;
  private final UserMachine machine;
  private final LogRegion region;
  private final EntryCache cache;
  private final StatePersister keeper;
  private final DivergenceDetector divergence;
  private final History history;
  private final Backlog backlog;
  private Clock.@Nullable Timer pauseEnd;
  private LogIdentity identity;

  /** The value of {@link History#log} at the last {@link #checkLog}. */
  private long checkedLog;

  /** c: all entries up to here are decided. Those after {@link #applied} are in the backlog. */
  private long decided;

  private long applied;

  private Configuration configuration;

  private Sessions sessions;
  private Addresses addresses = Addresses.NONE;
  private volatile FeatureTable features = FeatureTable.EMPTY;

  /** The state before the first entry. */
  public ReplicatedState(
      LogContext core,
      Owner owner,
      StateMachine machine,
      LogSettings settings,
      Configuration configuration,
      Archive archive) {
    this.core = core;
    this.owner = owner;
    this.configuration = configuration;
    this.machine = new UserMachine(core, machine);
    region = new LogRegion(core, settings, owner::moved);
    cache = new EntryCache(settings.tailBytes(), archive::stage);
    sessions = new Sessions(settings);
    keeper = new StatePersister(core, this, archive);
    divergence = new DivergenceDetector(core, this, owner, this.machine.applier.checked);
    history = new History(settings.ring());
    backlog = new Backlog(core, this.machine, archive, this::applyDeferred, this::backlogShrank);
    this.machine.applier.allowPauses(archive, () -> core.process().execute(backlog::resume));
    identity =
        new LogIdentity(
            0, core.process().processes(), core.process().memories(), configuration.memories());
  }

  /** As {@link LogContext#decided}. */
  public long decided() {
    return decided;
  }

  /** As {@link LogContext#applied}. */
  public long applied() {
    return applied;
  }

  /** As {@link LogContext#hasBacklog}. */
  public boolean hasBacklog() {
    return backlog.exists();
  }

  /** Whether a leader should propose no more entries for now. */
  public boolean isBacklogFull() {
    return backlog.isFull();
  }

  @Override
  public long pausedBytes() {
    return machine.applier.pausedBytes();
  }

  @Override
  public boolean lacksSkippedData() {
    return machine.applier.lacksSkippedData();
  }

  /** The members after the entry {@link #decided}. */
  public Configuration configuration() {
    return configuration;
  }

  /** The features that are on after the entry {@link #decided}. For any thread. */
  public FeatureTable features() {
    return features;
  }

  /** The sessions after the entry {@link #applied}. A snapshot replaces the object. */
  public Sessions sessions() {
    return sessions;
  }

  /** The application's state machine, for queries. */
  public UserMachine machine() {
    return machine;
  }

  /** The region and the settings of the entries after {@link #decided}. */
  public LogRegion region() {
    return region;
  }

  /** The newest decided entries, for replicas that are behind. */
  public EntryCache cache() {
    return cache;
  }

  /** The log that this state belongs to, and the hash of its entries. */
  public History history() {
    return history;
  }

  /** The log that this process belongs to. It may be known before the state names it. */
  public LogIdentity identity() {
    return identity;
  }

  /** Uses the identity that the connections of the process have. Call it before the start. */
  public void share(LogIdentity ofProcess) {
    identity = ofProcess;
  }

  /** Passes on the log that the state has come to name; stops the replica if it has another one. */
  void checkLog() {
    if (history.log() == checkedLog) {
      return;
    }
    checkedLog = history.log();
    if (identity.learn(checkedLog)) {
      keeper.identify(LogIdentity.text(checkedLog));
    } else if (core.rules().refusesOtherLogs()) {
      owner.refuse(
          "it belongs to %s, but %s to %s"
              .formatted(
                  LogIdentity.describe(identity.value()),
                  keeper.isRecovering() ? "the state in its store" : "entry " + decided,
                  LogIdentity.describe(checkedLog)),
          "Its store is unchanged. Check the group file, and the stores of this replica and of"
              + " the memories");
    }
  }

  /** Why a snapshot in parts must not be installed, because of its log; empty if it may. */
  public String otherLog(SnapshotCodec.Decoded snapshot) {
    long theirs = History.logIn(snapshot.state());
    return theirs == 0
            || LogIdentity.admits(identity.value(), theirs)
            || !core.rules().refusesOtherLogs()
        ? ""
        : "belongs to %s, but this replica to %s"
            .formatted(LogIdentity.describe(theirs), LogIdentity.describe(identity.value()));
  }

  /** The copy of this state on disk. */
  public StatePersister keeper() {
    return keeper;
  }

  @Override
  public void diskChanged() {
    owner.diskChanged();
  }

  // ---- Entries.

  @Override
  public void replay(long index, Value batch, Value outcomes) {
    decide(index, batch, null);
    if (!core.isClosed()) {
      divergence.endReplayedEntry(outcomes);
    }
  }

  @Override
  public void endReplay() {
    divergence.endReplay();
  }

  /** Applies the next entry, which is decided. */
  public void decide(long index, Value batch) {
    decide(index, batch, null);
  }

  /** Applies the next entry, which is decided. {@code known} has its commands, or is null. */
  public void decide(long index, Value batch, @Nullable List<Command> known) {
    if (core.isClosed()) {
      return; // an earlier entry of the same group has stopped this replica
    }
    if (index != decided + 1) {
      throw new IllegalStateException(
          "entry " + index + " was decided out of order, directly after entry " + decided);
    }
    decided = index;
    history.add(batch);
    checkLog();
    if (core.isClosed()) {
      return;
    }
    divergence.decided(index, batch);
    cache.add(batch);
    owner.learned(index);
    List<Command> commands =
        batch.length() == 0 ? List.of() : known != null ? known : commandsOf(index, batch);
    if (mayWait(commands)) {
      defer(index, batch, commands);
    } else {
      var _ = backlog.finish();
      apply(index, batch, commands);
      if (core.isClosed() || keeper.isRecovering()) {
        return;
      }
      keeper.decided(index, divergence.endEntry(index, batch));
      divergence.advanced();
    }
    if (!core.isClosed()) {
      owner.applied(index);
    }
  }

  /**
   * Whether an entry goes into the backlog. A change of the members or the region must not: the
   * next entry is decided under it. It needs the sessions, so it waits for all earlier entries.
   */
  private boolean mayWait(List<Command> commands) {
    return backlog.exists()
        && !core.isClosed()
        && !keeper.isRecovering()
        && !keeper.isResolving()
        && commands.stream()
            .noneMatch(each -> each.isAlone() && each.kind() != Command.Kind.MEMORIES);
  }

  /** The store gets the entry now, without its outcomes, because the leader's ring waits for it. */
  private void defer(long index, Value batch, List<Command> commands) {
    if (namesMemories(commands)) {
      apply(index, 0, commands.get(0)); // It has no session.
    }
    backlog.add(index, batch);
    keeper.decided(index, batch);
    if (pausedBytes() > 0) {
      // The pause of a small state is short. An announcement would make all others spill their
      // entries.
      keeper.turns.announce();
    }
    backlog.keepUp(batch.length());
  }

  private static boolean namesMemories(List<Command> commands) {
    return commands.size() == 1 && commands.get(0).kind() == Command.Kind.MEMORIES;
  }

  private void applyDeferred(Value batch) {
    long index = applied + 1;
    List<Command> commands = batch.length() == 0 ? List.of() : Command.decodeAll(batch);
    apply(index, batch, namesMemories(commands) ? List.of() : commands);
    if (!core.isClosed()) {
      var _ = divergence.endEntry(index, batch);
    }
  }

  private void apply(long index, Value batch, List<Command> commands) {
    applied = Math.min(index, decided);
    divergence.beginEntry(batch);
    for (int i = 0; i < commands.size() && !core.isClosed(); i++) {
      apply(index, i, commands.get(i));
    }
  }

  private void backlogShrank() {
    divergence.advanced();
    if (!core.isClosed()) {
      owner.backlogShrank();
      keeper.snapshotIfDue();
    }
  }

  /** The commands of a batch; stops this replica if this release cannot read them. */
  private List<Command> commandsOf(long index, Value batch) {
    try {
      return Command.decodeAll(batch);
    } catch (MalformedValueException notOurs) {
      decided = index - 1;
      core.leave("entry " + index + " holds " + notOurs.getMessage(), null);
      return List.of();
    }
  }

  private void apply(long index, int place, Command command) {
    if (command.kind() == Command.Kind.OPEN) {
      owner.sessionOpened(sessions.open(command.session(), owner::sessionEnded));
      return;
    }
    if (command.kind() == Command.Kind.MEMORIES) {
      List<Long> answering = Membership.decodeIncarnations(command.payload());
      become(Membership.with(configuration, answering, index), index);
      return;
    }
    if (command.kind() == Command.Kind.FEATURE) {
      switchOn(index, command.payload().asText());
      return;
    }
    if (command.session() == Command.COMPARE.session()) {
      divergence.compareAfterEntry();
      return;
    }
    Sessions.Session session = sessions.use(command.session());
    if (session == null || !sessions.accepts(session, command)) {
      owner.commandRefused(command, session == null);
      return;
    }
    if ((session.isOvertakenBy(command) && core.rules().keepsOrder())
        || session.lacksRoomFor(command)) {
      owner.commandSkipped(command, session.lacksRoomFor(command));
      return;
    }
    if (!session.isDone(command.sequence())
        || !core.rules().deduplicates()
        || (session.hasFailed(command.sequence()) && !core.rules().keepsFailures())) {
      if (command.kind() == Command.Kind.RESIZE) {
        session.done(
            command.sequence(),
            Value.ofWord(region.apply(index, command.payload()) ? 1 : 0),
            false);
      } else if (command.kind() == Command.Kind.ADDRESSES) {
        Addresses next = Addresses.decode(command.payload());
        boolean isNewer =
            holds(next.members(), configuration.index())
                && adopt(new Addresses(next.version(), next.content()));
        session.done(command.sequence(), Value.ofWord(isNewer ? 1 : 0), false);
      } else if (!command.kind().applies()) {
        session.done(command.sequence(), configure(index, command.payload()), false);
      } else {
        divergence.applied(index, place, command.payload(), machine.apply(index, command, session));
      }
    }
    LocalSession local = session.local;
    if (local != null && !core.isDisputed()) {
      local.answered(command.sequence(), session);
    }
    sessions.limitResults(machine.applier.keptResultBytesMax(), features, owner::sessionEnded);
  }

  private void switchOn(long index, String feature) {
    try {
      features = features.with(feature, index, core.rules().release());
      machine.switchedOn(feature, index);
    } catch (MalformedValueException notOurs) {
      decided = index - 1;
      applied = decided;
      owner.refuse("entry " + index + " holds " + notOurs.getMessage(), "Its store is unchanged");
    }
  }

  private static boolean holds(long condition, long present) {
    return condition == Membership.Request.ANY || condition == present;
  }

  /** The version of the addresses in the log. */
  public long addressVersion() {
    return addresses.version();
  }

  private boolean adopt(Addresses next) {
    boolean isNewer = core.rules().isNewerAddresses(next.version(), addresses.version());
    if (isNewer) {
      addresses = next;
      owner.relocated(next.content());
    }
    return isNewer;
  }

  private Value configure(long index, Value payload) {
    return Value.ofWord(become(after(index, payload), index) ? 1 : 0);
  }

  /** The members if entry {@code index}, the next one or the present one, holds this change. */
  public Configuration after(long index, Value change) {
    Membership.Request request = Membership.Request.decode(change);
    Configuration.Change decoded = request.change();
    return !request.appliesTo(configuration)
            || !holds(request.addresses(), addresses.version())
            || Membership.addsUnknown(
                decoded, Integer.MAX_VALUE, core.rules().memoriesMax(core.process().memories()))
        ? configuration
        : Membership.after(configuration, decoded, index, region.layout().processes);
  }

  /**
   * Adopts the configuration after entry {@code index}; returns whether that entry has changed it.
   */
  private boolean become(Configuration next, long index) {
    boolean changes = next.index() == index;
    if (changes) {
      configuration = next;
      owner.reconfigured(next);
    }
    return changes;
  }

  /** The comparison of the state machine with those of the others. */
  public DivergenceDetector divergence() {
    return divergence;
  }

  /** Processes a message; false if it is for another part. */
  public boolean received(int from, LogMessage message) {
    if (message instanceof LogMessage.Pausing) {
      keeper.turns.heard();
      keepEntriesForPause();
      return true;
    }
    return divergence.received(from, message);
  }

  /** A replica that pauses may fall behind. Entries cost far less than a snapshot of its state. */
  private void keepEntriesForPause() {
    if (pauseEnd != null) {
      pauseEnd.cancel();
    }
    cache.keepForPause(keeper.hasStore() ? Math.max(KEPT_BYTES_MIN, pausedBytes()) : 0);
    pauseEnd = core.after(KEPT_NANOS, () -> cache.keepForPause(0));
  }

  // ---- Snapshots.

  @Override
  public Value frame() {
    return frame(history.encode());
  }

  private Value frame(Value last) {
    // All parts of a snapshot must be of the same entry, and none may be half applied.
    if (!backlog.finish()) {
      throw new IllegalStateException("the replica has stopped before it applied all entries");
    }
    return SnapshotCodec.frame(
        core.rules(),
        configuration,
        sessions,
        divergence.failures,
        region.shape(),
        addresses,
        features,
        last);
  }

  @Override
  public Iterator<Value> capture() {
    Iterator<Value> parts = machine.applier.capture();
    keeper.turns.announce();
    return parts;
  }

  @Override
  public Iterator<Value> capture(Supplier<Archive.Staging> rooms) {
    return machine.applier.stagingIn(rooms, this::capture);
  }

  /**
   * The frame, and then the state machine's parts, for a replica that has the entries up to {@code
   * index}. Throws what the user's code throws.
   */
  public Iterator<Value> partsFor(long index) {
    return Parts.prepend(List.of(frame(history.encodeFor(index))), capture());
  }

  /**
   * Reads a snapshot, and changes nothing.
   *
   * @throws MalformedValueException if this release cannot read it
   */
  public SnapshotCodec.Decoded decode(Value snapshot) {
    return SnapshotCodec.decode(snapshot, new Sessions(region.settings()), core.rules().release());
  }

  /**
   * Replaces everything by another replica's snapshot of all entries up to {@code index}.
   *
   * @param parts the state machine's state
   * @return false if that failed, and this replica has stopped
   */
  public boolean install(
      int from, long index, SnapshotCodec.Decoded snapshot, Iterator<Value> parts) {
    // First, so that the note does not wait for the restore.
    divergence.lineage.fetched(from, index);
    backlog.clear();
    if (core.isKeptByMajority()) {
      machine.applier.expectSkip();
    }
    if (!machine.restore(index, parts)) {
      return false;
    }
    Value ofHistory = snapshot.state();
    long replaced = decided;
    boolean isIncluded = history.leadsTo(ofHistory);
    replace(index, snapshot, ofHistory);
    if (core.isClosed()) {
      // This replica cannot follow the log to its present region. If it kept the snapshot, its next
      // run would go on in the region that the log has left.
      return false;
    }
    if (!isIncluded && core.rules().comparesBeforeInstalling()) {
      keeper.keepUncompared(replaced);
    }
    keeper.restored(index);
    divergence.advanced();
    return true;
  }

  /**
   * Makes the present state that of a later entry, as if all entries up to there were empty. Other
   * replicas can get it only as a snapshot.
   *
   * @return false if nothing was skipped, or this replica has stopped
   */
  public boolean skipTo(long index) {
    if (keeper.isResolving() || core.isDisputed() || !backlog.finish()) {
      return false;
    }
    SnapshotCodec.Decoded present = decode(frame());
    History.Point before = history.find(decided);
    replace(index, present, present.state());
    if (before != null) {
      history.retain(before);
    }
    if (core.isClosed()) {
      return false;
    }
    keeper.restored(index);
    divergence.advanced();
    return true;
  }

  @Override
  public void recover(long index, Value frame, Iterator<Value> state) {
    SnapshotCodec.Decoded decoded;
    try {
      decoded = decode(frame);
    } catch (MalformedValueException notOurs) {
      core.leave("its store holds " + notOurs.getMessage(), null);
      return;
    }
    if (keeper.isResolving() && !otherLog(decoded).isEmpty()) {
      owner.refuse(
          "the chosen state " + otherLog(decoded),
          "Its store is unchanged. Run 'remora resolve' with a state of this log");
    } else if (machine.restore(index, state)) {
      machine.awaitPause(); // The archive closes the parts after this call.
      if (!core.isClosed()) {
        divergence.lineage.recovered(index);
        replace(index, decoded, decoded.state());
      }
    }
  }

  private void replace(long index, SnapshotCodec.Decoded decoded, Value ofHistory) {
    sessions = decoded.sessions();
    configuration = decoded.configuration();
    features = decoded.features();
    decided = index;
    applied = index;
    history.restore(index, ofHistory);
    checkLog();
    if (!core.isClosed()) {
      adopt(decoded.addresses()); // first, because the shape may have slots for added machines
    }
    if (core.isClosed()) {
      return;
    }
    Shape shape = decoded.shape();
    if (shape != null && !shape.equals(region.shape())) {
      region.become(shape);
      if (core.isClosed()) {
        return;
      }
    }
    divergence.restored(index, decoded.failures());
    cache.restart(index + 1);
    owner.learned(index);
    owner.replaced();
  }
}
