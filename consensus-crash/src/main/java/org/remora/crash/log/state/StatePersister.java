package org.remora.crash.log.state;

import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.context.Memories;
import org.remora.log.internal.FetchingMachine;
import org.remora.log.internal.Thrown;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.internal.Forgettable;
import org.remora.memory.parts.Parts;
import org.remora.memory.parts.Rereadable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this replica's state in an archive on its own disk. The replica adds each log entry to the
 * archive when it learns that the entry is decided. From time to time, a snapshot replaces the
 * entries that it covers.
 *
 * <p>The memories hold only the most recent entries, in a ring buffer. Without archives, all
 * earlier entries would be lost if all replicas stopped at once. So a leader overwrites an entry in
 * the ring only after that entry, or a snapshot that includes it, is in the leader's own archive
 * ({@link LogRules#mayReuseRing}). When the replicas start again, the last leader's archive and the
 * memories together hold every entry. To survive the loss of that archive too, the leader also
 * waits for those of other replicas ({@code RingGuard}).
 */
public final class StatePersister {
  /** The part that owns this one. */
  interface Owner {
    /** A snapshot with an empty state of the state machine. */
    Value frame();

    /** The present state, in parts that any thread may take. Throws what the user's code throws. */
    Iterator<Value> capture();

    /** As above. A large state may be encoded into one of these rooms. */
    default Iterator<Value> capture(Supplier<Archive.Staging> rooms) {
      return capture();
    }

    /** The size of the state if its capture pauses the state machine; else 0. */
    long pausedBytes();

    /** As {@link FetchingMachine#lacksSkippedData}. */
    boolean lacksSkippedData();

    /** Restores a snapshot that this replica has kept itself, in the parts that it was made of. */
    void recover(long index, Value frame, Iterator<Value> state);

    /** Applies the next stored entry. It must have these outcomes again, unless there are none. */
    void replay(long index, Value batch, Value outcomes);

    /** All stored entries are applied. Stops the replica if one had another outcome. */
    void endReplay();

    /** The disk has begun to fail, or stores entries again. */
    void diskChanged();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** How often the disk is checked, and how long to wait after a failed snapshot. */
  private static final long LOOK_NANOS = 1_000_000_000L;

  private static final long RETRY_NANOS = 30 * LOOK_NANOS;

  final SnapshotTurns turns;
  private final LogContext core;
  private final Owner owner;
  private final Archive archive;

  /** The size of the ring for which the archive was last configured. */
  private int ring;

  private boolean recovers;
  private boolean lookSet;

  /** Whether nothing suggests that this replica has answered commands in an earlier run. */
  private boolean isFirstRun;

  private long noSnapshotUntil = Long.MIN_VALUE;

  /** Whether the archive lacks the entries of a snapshot that was installed here. */
  private boolean lacksSnapshot;

  /** Whether the archive gets nothing; see {@link #awaitSkippedData}. */
  private boolean awaitsData;

  /** The archive's mark as incomplete, apart from {@link #awaitsData}. */
  @Forgettable private boolean isIncomplete;

  /** The reason why nothing can be written at present; empty if all is well. */
  private String trouble = "";

  /** Names the disk while it does not answer; otherwise empty. */
  private String hang = "";

  private boolean yields;
  private boolean allowsDeferral;

  /** The last entry of the newest snapshot in the archive; 0 for none. */
  private long snapshotAt;

  /** The size of the state in the last snapshot that was read or written to its end. */
  private volatile long stateBytes;

  private boolean snapshotRequested;

  /** The operator's decision, until the archive gets a snapshot of the state that it leads to. */
  private Archive.@Nullable Resolution resolution;

  /** The last entry of the contents that a resolution replaces; 0 without one. */
  private long replacedUpTo;

  StatePersister(LogContext core, Owner owner, Archive archive) {
    this.core = core;
    this.owner = owner;
    this.archive = archive;
    turns = new SnapshotTurns(core);
    for (String damage : archive.damage()) {
      LOG.warn(
          "replica {} uses its store only up to the damage that it has found, and takes the rest"
              + " from the memories and the other replicas: {}",
          core.process().self(),
          damage);
    }
  }

  /** Restores the state that the previous run of this replica has left. */
  public void recover() {
    recovers = true;
    resolution = archive.resolution().orElse(null);
    if (resolution instanceof Archive.Resolution.Take take) {
      Iterator<Value> parts = take.parts().iterator();
      owner.recover(take.index(), parts.next(), parts);
    }
    long last =
        archive.recover(
            new Archive.Recovery() {
              @Override
              public void snapshot(long number, Iterator<Value> parts) {
                if (resolution == null) {
                  snapshotAt = number;
                  owner.recover(number, parts.next(), Rereadable.like(parts, measured(parts)));
                }
              }

              @Override
              public void record(long number, Value record) {
                Outcomes.Stored stored = Outcomes.Stored.decode(record);
                if (resolution == null) {
                  owner.replay(number, stored.batch(), stored.hashes());
                } else if (!needsState() && number == core.decided() + 1) {
                  // The memories may lack this entry. Its outcomes are of the rejected state.
                  owner.replay(number, stored.batch(), Value.EMPTY);
                }
              }
            });
    recovers = false;
    markIncomplete(!archive.isWhole());
    isFirstRun = last == 0 && !isDamaged();
    replacedUpTo = resolution == null ? 0 : last;
    if (!core.isClosed()) {
      owner.endReplay();
    }
    if (resolution != null) {
      core.after(
          10 * LOOK_NANOS,
          () -> {
            if (!pendingResolution().isEmpty()) {
              LOG.warn("replica {} cannot serve: {}", core.process().self(), pendingResolution());
            }
          });
    }
    if (core.isClosed() || core.decided() == 0) {
      return;
    }
    LOG.info(
        "replica {} has loaded its state up to entry {}", core.process().self(), core.decided());
    if (resolution != null) {
      restored(core.decided());
    } else if (snapshotRequested) {
      snapshot(last);
    }
  }

  /** Whether the previous run has left its whole state, and this run has it. */
  public boolean isWhole() {
    return archive.isWhole() && resolution == null;
  }

  /** Why the operator's decision is not carried out yet, and the way on; otherwise empty. */
  public String pendingResolution() {
    if (needsState()) {
      return "after 'remora resolve --follow' it waits for the state of another replica. If no"
          + " majority went on, stop all members, and run 'remora resolve STORE --take FILE'"
          + " at each";
    }
    return core.decided() >= replacedUpTo
        ? ""
        : ("after 'remora resolve' it lacks the entries %s to %s. If all members run, the chosen"
                + " state is too old: stop them, and take a later one, or run 'remora resolve STORE"
                + " --cancel'")
            .formatted(core.decided() + 1, replacedUpTo);
  }

  /** Whether this replica has an archive that stores anything. */
  public boolean hasStore() {
    return !archive.equals(Archive.NONE);
  }

  boolean isResolving() {
    return resolution != null;
  }

  /** Whether this replica must fetch a snapshot before it applies any entry. */
  public boolean needsState() {
    return resolution instanceof Archive.Resolution.Follow
        && core.decided() == 0
        && core.rules().followsBySnapshot();
  }

  /** Asks for a snapshot after the present entry, or after the replay. */
  void requestSnapshot() {
    snapshotRequested = true;
  }

  /** Stores the present state, unless a snapshot includes this entry. */
  void cover(long index) {
    if (snapshotAt < index) {
      turns.request();
      snapshotIfDue();
    }
  }

  /** Stores the present state, because the next run may have a program with other commands. */
  void leaveNoReplay() {
    if (archive.findsLoss() || snapshotAt < core.decided() || !archive.trouble().isEmpty()) {
      noSnapshotUntil = Long.MIN_VALUE;
      snapshot(core.decided());
    }
    archive.finishSnapshot();
  }

  /** Stores the present state if the archive has lost a file. The heap may have the only copy. */
  void replaceLostFiles() {
    if (archive.findsLoss()) {
      leaveNoReplay();
    }
  }

  /**
   * Records whether this replica may lack commands that it has answered. A clean stop must not make
   * the next run forget that: the log could continue without them, and nobody would have accepted
   * the loss.
   */
  public void mayLackAnswered(boolean mayLack) {
    isFirstRun = false;
    markIncomplete(mayLack);
  }

  private void markIncomplete(boolean incomplete) {
    isIncomplete = incomplete;
    archive.markIncomplete(incomplete || awaitsData);
  }

  /** Whether damaged files of the archive are kept. They prove that there was a log. */
  public boolean isDamaged() {
    return !archive.damage().isEmpty();
  }

  /** Whether the entries that are decided now come from the archive. */
  public boolean isRecovering() {
    return recovers;
  }

  /** An entry was learned and applied. */
  void decided(long index, Value record) {
    if (ring != core.settings().ring()) {
      ring = core.settings().ring();
      // The leader stops appending if an archive lags by more than the ring (see FollowerProgress).
      archive.gatherAtMost(ring / 4);
    }
    if (isFirstRun) {
      mayLackAnswered(false);
    }
    if (awaitsData) {
      return;
    }
    if (index <= replacedUpTo) {
      restored(index);
      return;
    }
    boolean mayDefer = hasStore() && owner.pausedBytes() == 0 && memoriesForce();
    if (mayDefer != allowsDeferral) {
      allowsDeferral = mayDefer;
      archive.allowDeferral(mayDefer);
    }
    // Beside a forced write, empty entries cost little.
    core.padding().follow(mayDefer ? stateBytes : -1);
    archive.append(index, record);
    snapshotIfDue();
    lookLater();
  }

  /**
   * Whether the memories keep their entries through a power failure. Only their hosts know: an
   * operator may have started one with other settings than this replica has.
   */
  private boolean memoriesForce() {
    ProcessContext process = core.process();
    return core.configuration().memories().stream()
        .allMatch(
            m -> m <= process.memories() && Memories.newest(process.memory(m)).forcesEachWrite());
  }

  /** Takes a snapshot that is due, unless that would block the event loop. */
  void snapshotIfDue() {
    if (archive.wantsSnapshot()) {
      turns.request();
    }
    if ((snapshotRequested || (turns.isWaiting() && hasTurn())) && !core.hasBacklog()) {
      snapshot(core.decided());
    } else if (turns.isWaiting()) {
      lookLater();
    }
  }

  /** A small state needs no turn. A store that lags may need the snapshot to go on. */
  private boolean hasTurn() {
    return owner.pausedBytes() == 0
        || core.decided() - archive.kept() >= core.layout().reach
        || turns.hasCome();
  }

  /** Keeps the stored entries up to {@code last} when the next snapshot replaces them. */
  void keepUncompared(long last) {
    String place = archive.keepReplaced();
    if (!place.isEmpty()) {
      LOG.warn(
          "replica {} has fetched a state, and could not confirm that it includes its own entries"
              + " up to {}. That is usual after a long absence. Their files are kept as {}."
              + " If members have lost or damaged files, these"
              + " may be the only copy of answered commands: copy them to a safe place",
          core.process().self(),
          last,
          place);
    }
  }

  /** A snapshot of another replica was installed, with all entries up to this one. */
  void restored(long index) {
    if (index < replacedUpTo) {
      return; // An archive cannot go back. A restart before that entry repeats the resolution.
    }
    if (isFirstRun) {
      mayLackAnswered(false);
    }
    if (!awaitsData) {
      awaitSkippedData();
    }
  }

  /**
   * Stores an installed state once the data of the skipped entries is on the disk. If this store
   * counted earlier, the leader could overwrite entries whose data only its own disk has.
   *
   * <p>Until then the archive stays as it was, so a restart returns to the state before the skip.
   * It gets no entries either: they are useless without the snapshot, and would fill the disk.
   */
  private void awaitSkippedData() {
    boolean hasWaited = awaitsData;
    awaitsData = owner.lacksSkippedData();
    if (awaitsData) {
      core.after(core.settings().timing().silenceNanos(), this::awaitSkippedData);
    } else {
      storeInstalled(core.decided());
    }
    if (awaitsData != hasWaited) {
      markIncomplete(isIncomplete);
      owner.diskChanged();
    }
  }

  /** Whether the store waits for a {@link FetchingMachine}. A leader could not reuse its ring. */
  public boolean awaitsData() {
    return awaitsData;
  }

  private void storeInstalled(long index) {
    noSnapshotUntil = Long.MIN_VALUE;
    lacksSnapshot = !archive.equals(Archive.NONE);
    snapshot(index);
    if (lacksSnapshot) {
      // The archive must know that it has a gap, or it would take itself for whole.
      archive.snapshot(
          index,
          noState(
              "the state from another replica was installed, but cannot be saved to disk:"
                  + " saving needs a snapshot of the state machine, and none could be taken"));
    }
    lookLater(); // The write may fail, and no further entry may come.
  }

  private void snapshot(long index) {
    long now = core.process().clock().now();
    turns.end();
    if (archive.equals(Archive.NONE)
        || now < noSnapshotUntil
        || index < replacedUpTo
        || needsState()
        || awaitsData) {
      return;
    }
    try {
      // The frame is encoded here, because only this thread may read the sessions.
      Value frame = owner.frame();
      Iterator<Value> state = owner.capture(archive.stageSnapshot(index, frame));
      Iterator<Value> parts = Parts.prepend(List.of(frame), measured(state));
      archive.snapshot(index, owner.pausedBytes() == 0 ? parts : cancelling(parts));
      lacksSnapshot = false;
      snapshotRequested = false;
      snapshotAt = index;
      if (resolution != null) {
        resolution = null;
        archive.resolved();
      }
    } catch (Throwable thrown) { // the user's code; all entries are still kept one by one
      noSnapshotUntil = now + RETRY_NANOS;
      warnOfNoSnapshot(thrown);
    }
  }

  /** Sets {@link #stateBytes} when the last part is taken. */
  private Iterator<Value> measured(Iterator<Value> parts) {
    return new Iterator<>() {
      private long bytes;

      @Override
      public boolean hasNext() {
        boolean hasNext = parts.hasNext();
        if (!hasNext) {
          stateBytes = bytes;
        }
        return hasNext;
      }

      @Override
      public Value next() {
        Value part = parts.next();
        bytes += part.length();
        return part;
      }
    };
  }

  private void warnOfNoSnapshot(Throwable thrown) {
    LOG.warn(
        "replica {} cannot write a snapshot of its state; its log on disk keeps"
            + " growing until a snapshot is written",
        core.process().self(),
        thrown);
  }

  /** A large state is encoded later. Its failure must not count as one of the disk. */
  private Iterator<Value> cancelling(Iterator<Value> parts) {
    return Parts.of(
        parts::hasNext,
        () -> {
          try {
            return parts.next();
          } catch (RuntimeException thrown) {
            warnOfNoSnapshot(thrown);
            core.process().execute(this::retryLater);
            throw new CancellationException(Thrown.text(thrown));
          }
        });
  }

  private void retryLater() {
    snapshotAt = 0;
    snapshotRequested = true;
    noSnapshotUntil = core.process().clock().now() + RETRY_NANOS;
    core.after(RETRY_NANOS, this::snapshotIfDue);
  }

  /** Stands for the parts of a state that could not be copied. */
  private static Iterator<Value> noState(String why) {
    return Parts.of(
        () -> true,
        () -> {
          throw new IllegalStateException(why);
        });
  }

  /** Records the log in the archive. If that fails, its snapshots and entries still name it. */
  void identify(String log) {
    int self = core.process().self();
    archive.offload(() -> {
      String failure = archive.identify(log);
      if (!failure.isEmpty()) {
        LOG.warn("replica {} cannot record its log: {}", self, failure);
      }
    });
  }

  /** Keeps later runs from serving this state, for example in a loop of automatic restarts. */
  void bar(String why) {
    String failure = archive.bar(why);
    if (!failure.isEmpty()) {
      LOG.warn("replica {} cannot bar its store: {}", core.process().self(), failure);
    }
  }

  /** As {@link Archive#tie}. */
  String tie() {
    return archive.tie();
  }

  void noteTie(String note) {
    String failure = archive.noteTie(note);
    if (!failure.isEmpty()) {
      LOG.warn("replica {} cannot update the note of a tie: {}", core.process().self(), failure);
    }
  }

  /** As {@link Archive#source}. */
  String source() {
    return archive.source();
  }

  /** Writes on another thread, because a hanging disk must not block the event loop. */
  void noteSource(String note) {
    int self = core.process().self();
    archive.offload(() -> {
      String failure = archive.noteSource(note);
      if (!failure.isEmpty()) {
        LOG.warn("replica {} cannot record the source of its state: {}", self, failure);
      }
    });
  }

  void liftBar() {
    String failure = archive.liftBar();
    if (!failure.isEmpty()) {
      LOG.warn("replica {} cannot lift the bar of its store: {}", core.process().self(), failure);
    }
  }

  /** As {@link Archive#offload}. */
  public void offload(Runnable job) {
    archive.offload(job);
  }

  /** As {@link Archive#isBacklogged}. */
  public boolean isBacklogged() {
    return archive.isBacklogged();
  }

  /** Room for the state of another replica while it arrives. */
  public Archive.Staging stage() {
    return archive.stage();
  }

  /** The last entry that this replica would find again after a crash. */
  public long kept() {
    return Math.min(core.decided(), archive.kept());
  }

  /** As {@link Archive#hurry}. */
  public void hurry() {
    archive.hurry();
  }

  /** Whether the leader may overwrite an old entry. If not, it asks again soon. */
  public boolean mayReuseRing(long next) {
    long kept = archive.kept();
    int reach = core.layout().reach;
    if (next - kept > reach / 2) {
      archive.hurry(); // before the leader has to wait
    }
    return core.rules().mayReuseRing(next, kept, reach);
  }

  /** Saves the present state for the operator, and returns the next steps. */
  String keepDiverged(boolean replayed) {
    if (!hasStore()) {
      return "It has no store, so its state is lost. If a majority went on, mend the program and"
          + " restart this replica";
    }
    Iterator<Value> parts;
    try {
      parts = Parts.prepend(List.of(owner.frame()), owner.capture());
    } catch (Throwable thrown) { // the user's code; the operator can still choose another state
      LOG.warn("replica {} cannot save its state", core.process().self(), thrown);
      parts = noState(Thrown.text(thrown));
    }
    return replayed
        ? archive.keepReplayed(core.decided(), parts)
        : archive.keepDiverged(core.decided(), parts);
  }

  /** Whether another replica should lead, because nothing can be written here. */
  public boolean isStuck() {
    return yields || !trouble.isEmpty();
  }

  /** Why a disk of this process cannot be written at this moment; empty if all can. */
  public String trouble() {
    String failure = archive.trouble();
    return failure.isEmpty() ? archive.hang() : failure;
  }

  /** As {@link Archive#shortage}. */
  public String shortage() {
    return archive.shortage();
  }

  /**
   * Reports a hanging disk from now on, and runs a task as often as {@link Archive#onSlow} says.
   */
  public void watchDisk(Runnable whileSlow) {
    archive.onSlow(now -> core.process().execute(() -> slow(now, whileSlow)));
  }

  private void slow(String now, Runnable whileSlow) {
    if (core.isClosed()) {
      return;
    }
    if (!now.equals(hang) && trouble.isEmpty()) {
      core.listener().diskFails(now);
    }
    hang = now;
    if (yields && now.isEmpty()) {
      yields = false;
      owner.diskChanged();
    }
    if (now.isEmpty()) {
      snapshotIfDue(); // An idle log brings no entry that would.
    }
    lookLater(); // A hang often ends with an error.
    whileSlow.run();
  }

  /** Yields leadership until the disk answers again. Without effect unless it hangs. */
  public void yieldIfHanging() {
    if (!yields && !hang.isEmpty()) {
      yields = true;
      owner.diskChanged();
    }
  }

  private void lookLater() {
    if (!lookSet && !archive.equals(Archive.NONE)) {
      lookSet = true;
      core.after(
          LOOK_NANOS,
          () -> {
            lookSet = false;
            look();
          });
    }
  }

  private void look() {
    // A lone leader may decide nothing more until the archive is complete again. So the next entry
    // cannot be what brings the snapshot.
    if (lacksSnapshot) {
      turns.request();
    }
    snapshotIfDue();
    String now = archive.trouble();
    if (now.isEmpty() != trouble.isEmpty()) {
      trouble = now;
      core.listener().diskFails(now.isEmpty() ? hang : now);
      owner.diskChanged();
    }
    if (!now.isEmpty() || lacksSnapshot || archive.kept() < core.decided()) {
      lookLater();
    }
  }
}
