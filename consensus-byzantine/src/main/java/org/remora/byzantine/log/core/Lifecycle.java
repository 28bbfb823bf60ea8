package org.remora.byzantine.log.core;

import java.util.Arrays;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.AnswerLimits;
import org.remora.byzantine.log.catchup.SavedState;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.disk.OwnState;
import org.remora.byzantine.log.disk.Rejoining;
import org.remora.byzantine.log.disk.Replay;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a replica from its disk, carries out an operator's resolution, and stops it cleanly. */
public final class Lifecycle extends ReplicaPart {
  private static final Logger LOG = LoggerFactory.getLogger(Lifecycle.class);
  private static final int DOUBLINGS_MAX = 12;

  private final Core core;
  private final History history;
  private final Disk disk;
  private final Archive archive;
  private final Rejoining rejoining;
  private final AnswerLimits limits;

  /** By replica, how often it has made this one fill the log, and when it last did. */
  private final int[] fillings;

  private final long[] filledAt;

  /** By replica, the entry that it reports as the log's end; 0 for none. */
  private final long[] ends;

  /** The state with which the log begins; null if there is none, and once it was restored. */
  private RequestExecutor.@Nullable Predecessor beginning;

  /** Why the machine has refused that state; null if it has not. */
  private @Nullable Throwable unreadable;

  /** Whether the disk had entries or a state at the start. */
  private boolean hasRecovered;

  /** This replica appends empty requests until a checkpoint from this entry on is stable. */
  private long goal;

  private boolean fills;
  private boolean hasFoundEpoch;

  /** The reason for a clean stop that waits for the last state; null before that. */
  private @Nullable Throwable closing;

  Lifecycle(
      Core core,
      Archive archive,
      Rejoining rejoining,
      AnswerLimits limits,
      RequestExecutor.@Nullable Predecessor beginning) {
    super(core.context);
    this.core = core;
    history = core.history;
    disk = core.disk;
    this.archive = archive;
    this.rejoining = rejoining;
    this.limits = limits;
    fillings = new int[config.processes() + 1];
    filledAt = new long[fillings.length];
    ends = new long[fillings.length];
    this.beginning = beginning;
  }

  /** Brings the replica to the state that its disk describes, or stops it. */
  void recover() {
    core.executor.begin();
    core.executor.machine.allowPauses(archive, () -> process.execute(this::pauseEnded));
    RequestExecutor.Predecessor before = beginning;
    beginning = null;
    if (before != null && !restores(() -> succeed(before))) {
      return;
    }
    if (archive.resolution().isPresent()) {
      status.awaitState(Long.MAX_VALUE);
    }
    disk.recover(new Recovered(before == null));
    hasRecovered = history.size() > 1 || history.decided().index > 0;
    if (unreadable != null && status.awaitedState() > 0 && archive.resolution().isEmpty()) {
      if (hasRecovered) {
        cannotRestore(unreadable); // The stored entries continue that state.
      } else {
        LOG.warn("replica {} cannot serve yet: {}", self, describeWait());
      }
    }
  }

  /** Tells an operator why this replica waits for a state. */
  String describeWait() {
    return unreadable == null
        ? "it follows the others, and waits for a stable state from entry "
            + status.awaitedState()
            + " on"
        : "it waits for a later state of the others, because it cannot read the first: "
            + unreadable.getMessage();
  }

  /** A later program may lack parts of the final state. It needs a later state then. */
  private void succeed(RequestExecutor.Predecessor before) {
    try {
      core.executor.succeed(before);
    } catch (IllegalArgumentException refused) {
      if (core.executor.machine.checked == null) {
        throw refused;
      }
      unreadable = refused;
      status.awaitState(1);
    }
  }

  private void cannotRestore(Throwable why) {
    status.stop(new IllegalStateException("the state machine failed to restore a snapshot", why));
  }

  private final class Recovered implements Replay.Listener {
    private final boolean isFirstLog;

    Recovered(boolean isFirstLog) {
      this.isFirstLog = isFirstLog;
    }

    @Override
    public void install(Snapshot snapshot) {
      core.install(snapshot);
    }

    @Override
    public void stable(Value proof) {
      core.checkpoints.found(proof);
    }

    @Override
    public void foresee(Value proof) {
      core.checkpoints.foresee(proof);
    }

    @Override
    public void decide(Node node) {
      core.decide(node);
    }

    @Override
    public void hold(Snapshot snapshot) {
      core.checkpoints.hold(snapshot);
    }

    @Override
    public void resume(OwnState own) {
      status.awaitState(0);
      disk.resumed(own);
      core.checkpoints.resumed(own);
      restores(() -> core.executor.restore(own.state()));
    }

    @Override
    public void outcomes(Node node, Value stored) {
      if (core.executor.checks.exist()) {
        core.divergence.compareWithStore(node, stored);
      }
    }

    @Override
    public void chosen(long index, long floor) {
      disk.chose(index, floor);
    }

    /**
     * In a log that began with features, a typed service notes its outcomes, and refuses commands
     * until it is founded. Behind a wrapper that hid it, it did neither. Without that wrapper it
     * would refuse all that was answered, and found the group anew with an empty state.
     */
    @Override
    public void hadNoOutcomes() {
      if (isFirstLog && !config.features().isEmpty() && core.executor.checks.hasRefusedAll()) {
        status.stop(
            new IllegalStateException(
                "its store was written through a wrapper that hid the service, which alone would"
                    + " lose that data. Give the former wrapper to OfflineBackup.write, and restore"
                    + " that backup into a new group"));
      }
    }

    @Override
    public void end(Node decided) {
      Archive.Resolution resolution = archive.resolution().orElse(null);
      if (resolution instanceof Archive.Resolution.Take chosen) {
        take(chosen, decided);
      } else if (resolution != null) {
        // From an earlier state, this replica would compute the entry again at which it differed.
        status.awaitState(decided.index + 1);
        disk.owe(decided.index + 1);
      } else if (status.awaitedState() == 0) {
        if (core.executor.checks.exist()) {
          core.checkpoints.replayed(); // Else the replica would serve before it has compared.
        }
        core.divergence.replayed(decided.index);
      }
    }
  }

  private void take(Archive.Resolution.Take chosen, Node decided) {
    Iterator<Value> parts;
    Node node;
    try {
      parts = chosen.parts().iterator();
      node = SavedState.history(chosen.index(), parts, history, core.checkpoints, decided);
    } catch (RuntimeException unusable) { // wrong contents, or a failed read
      status.stop(
          new IllegalStateException(
              "the chosen state cannot be taken: "
                  + unusable.getMessage()
                  + ". Run 'remora resolve' again, with another state or with --follow",
              unusable));
      return;
    }
    if (!restores(() -> core.executor.restore(node.index, parts))) {
      return;
    }
    // A learner may have applied any entry that is held here to a state of its own.
    disk.chose(
        node.index, history.held().stream().mapToLong(each -> each.index).max().orElseThrow() + 1);
    history.skipTo(node);
    disk.decided(node);
    disk.owe(node.index);
    status.awaitState(0);
    core.checkpoints.taken(node);
    core.decide(decided);
    core.checkpoints.forget();
  }

  /** Whether the next entry would block the event loop. A recovery has nothing else to do. */
  boolean awaitsPause() {
    return core.executor.machine.isPaused() && !disk.isRecovering();
  }

  private void pauseEnded() {
    if (!status.isStopped()
        && !core.executor.machine.isPaused()
        && restores(core.executor.machine::awaitPause)) {
      core.executor.held.answerAll();
      core.resume();
    }
  }

  /** As below. Outside a recovery, a large state may still be loading afterwards. */
  boolean restores(Snapshot snapshot) {
    boolean restored = restores(() -> core.executor.restore(snapshot, !disk.isRecovering()));
    core.timeout.pauses.set(core.executor.machine.isPaused());
    return restored;
  }

  /** Restores a state; false if the state machine has thrown. Then this replica stops. */
  boolean restores(Runnable restoring) {
    try {
      restoring.run();
      return true;
    } catch (Throwable thrown) { // user code: the state is unknown after an exception
      cannotRestore(thrown);
      return false;
    }
  }

  /** Begins to take part in epochs. A replica that follows the others first fetches their state. */
  void join() {
    if (status.awaitedState() == 0) {
      core.votes.findEpoch(this::found);
    } else {
      askForState();
    }
  }

  private void askForState() {
    if (status.awaitedState() > 0 && !status.isStopped()) {
      peers.broadcast(Message.at(Kind.NEEDS_STATE, status.awaitedState()));
      core.transfer.begin();
      clock.after(config.patienceNanos(), this::askForState);
    }
  }

  /** A replica waits for a stable checkpoint from an entry on. It asks again in each timeout. */
  void needsState(int from, long index) {
    limits.serve(
        from,
        () -> {
          core.checkpoints.show(from);
          if (core.executor.end() > 0) {
            peers.send(from, Message.at(Kind.ENDED, core.executor.end()));
          }
          return core.checkpoints.proof().length();
        });
    // One short message costs up to an interval of entries, so the pause for its sender doubles.
    long wanted = Math.min(index, history.decided().index + 1);
    long timeouts = (clock.now() - filledAt[from]) / config.patienceNanos();
    if (wanted > Math.max(goal, core.checkpoints.index())
        && (fillings[from] == 0 || timeouts >= 1L << fillings[from])) {
      fillings[from] = Math.min(fillings[from] + 1, DOUBLINGS_MAX);
      filledAt[from] = clock.now();
      fillUntil(wanted);
    }
  }

  /**
   * A replica reports the log's end. One of f + 1 such replicas is correct. No later checkpoint may
   * come then, and the final state is enough, because no command follows it.
   */
  void ended(int from, long index) {
    ends[from] = index;
    if (index > 0
        && index < status.awaitedState()
        && Arrays.stream(ends).filter(end -> end == index).count() > config.faults()) {
      disk.waive(status.awaitedState());
      disk.owe(index);
      status.awaitState(index);
    }
  }

  /** Queries the current state. A replica that follows the others has none yet. */
  public void readStale(Value question, CompletableFuture<Value> answer) {
    if (status.awaitedState() > 0) {
      answer.completeExceptionally(
          new IllegalStateException("the replica has no state: " + core.missingEntries()));
    } else {
      core.executor.query(question, answer);
    }
  }

  /** No earlier run of this process has signed anything in a higher epoch than this one. */
  private void found(long highest) {
    if (status.isStopped()) {
      return;
    }
    if (highest == 0 && hasRecovered && rules.holds(Rule.FORGOES_EARLIER_EPOCHS)) {
      // Epoch 1 would begin again with the empty history, and could decide other entries.
      status.stop(
          new IllegalStateException(
              "the store of replica "
                  + self
                  + " has entries of this log, but the memories know nothing of it. Start the"
                  + " memories with their stores. If those are lost, run 'remora client backup FILE"
                  + " --from-stores', and restore that backup into a new group"));
      return;
    }
    status.signedUpTo(highest);
    hasFoundEpoch = true;
    entered();
    rejoining.found(highest);
    // This run signs nothing in that epoch, so an active need not wait for a timeout. The epoch
    // needs no signature of a passive replica.
    boolean leaves = disk.exists() && highest > 0 && sets.actives(highest).contains(self);
    core.votes.want(leaves ? highest + 1 : Math.max(1, highest));
    core.epoch().maySign();
    if (leaves) {
      // The others leave the epoch only if something waits. An idle log must not stay without a
      // signer, and this replica has rejoined only in the next epoch.
      core.requests.append(Value.BOTTOM, new CompletableFuture<>());
    }
    fillUntil(disk.floor());
  }

  /**
   * Appends empty requests, one at a time, until a checkpoint from an entry on is stable. An idle
   * log would never reach it.
   */
  private void fillUntil(long index) {
    goal = Math.max(goal, index);
    if (fills || goal <= core.checkpoints.index() || !status.applies() || core.executor.end() > 0) {
      return;
    }
    fills = true;
    CompletableFuture<Value> placed = new CompletableFuture<>();
    Runnable next =
        () -> {
          fills = false;
          fillUntil(goal);
        };
    long pause = config.patienceNanos();
    var _ =
        placed.whenComplete((result, full) -> {
          if (!status.isStopped()) {
            clock.after(full == null ? 0 : pause, next);
          }
        });
    core.requests.append(Value.BOTTOM, placed);
  }

  private void resign() {
    if (status.epoch() > 0 && status.isActive()) {
      peers.broadcast(Message.of(Kind.RESIGNS, status.epoch(), Value.EMPTY));
    }
  }

  /** Spares the others a timeout in an epoch that needs a signature which this run may not give. */
  void entered() {
    if (hasFoundEpoch && !status.maySignIn(status.epoch())) {
      resign();
    }
  }

  /** Stops cleanly. The disk of a checked machine first gets the state after the last entry. */
  public void close(Throwable why) {
    if (closing != null || status.isStopped()) {
      return;
    }
    closing = why;
    core.divergence.sendOutcomes();
    resign();
    if (disk.findsLoss()) {
      core.checkpoints.kept(); // This process may have the only copy of the state.
    }
    if (status.applies() && core.executor.checks.exist()) {
      status.beginToStop();
      disk.oweLast();
      core.checkpoints.store();
      stored();
      watchDisk(why);
    } else {
      core.divergence.conclude();
      status.stop(why);
    }
  }

  /** A large state may take any time, but a disk that hangs or fails must not block the stop. */
  private void watchDisk(Throwable why) {
    if (status.isStopped()) {
      return;
    }
    String trouble = archive.trouble().isEmpty() ? archive.hang() : archive.trouble();
    if (trouble.isEmpty()) {
      clock.after(config.patienceNanos(), () -> watchDisk(why));
    } else {
      LOG.warn("replica {} stops without storing its last state: {}", self, trouble);
      core.divergence.conclude();
      status.stop(why);
    }
  }

  /** The disk may have got a state. */
  void stored() {
    Throwable why = closing;
    if (why != null && !status.isStopped() && (disk.owed() == 0 || core.divergence.isProven())) {
      disk.finish();
      core.divergence.conclude();
      status.stop(why);
    }
  }
}
