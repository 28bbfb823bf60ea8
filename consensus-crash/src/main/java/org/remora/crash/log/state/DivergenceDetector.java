package org.remora.crash.log.state;

import java.util.List;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.LogMessage.Vote;
import org.remora.log.internal.DivergenceText;
import org.remora.log.internal.OutcomeHash;
import org.remora.memory.Value;

/**
 * Finds out whether this replica's state machine behaves as those of the others, and as in its own
 * previous run. {@link FailureDigest} compares which commands fail, for every state machine. For a
 * {@link CheckedMachine}, {@link Outcomes} compares the results too, and {@link StateChecks} the
 * states. {@link HashVotes} decides about each difference.
 *
 * <p>A replica does not take back the answers that it gave before it learned of a difference.
 */
public final class DivergenceDetector implements HashVotes.Owner {
  /** An entry has fewer commands than 2 to the power of this. */
  private static final int PLACE_BITS = 24;

  private static final int LAST_PLACE = (1 << PLACE_BITS) - 1;

  /** So many bytes of the latest entries are kept, to name a command that differs. */
  private static final long NAMED_BYTES = 8 << 20;

  private final LogContext core;
  private final ReplicatedState state;
  private final ReplicatedState.Owner owner;
  private final HashVotes ballots;
  final FailureDigest failures;
  final Lineage lineage;
  private final @Nullable Checks checks;

  /** Whether the entry that is being applied holds {@link Command#COMPARE}. */
  private boolean compares;

  /** Whether the state of a checked machine is no longer only the program's initial one. */
  private boolean founded;

  /** The first difference between the replay and the store; empty if there is none. */
  private String replayDiffers = "";

  /** Whether the store is barred for a dispute that this replica may still win. */
  private boolean barred;

  /** The parts for a checked machine. */
  private record Checks(
      CheckedMachine machine,
      Outcomes outcomes,
      StateChecks states,
      EntryCache entries,
      UncomparedEntries uncompared) {}

  DivergenceDetector(
      LogContext core,
      ReplicatedState state,
      ReplicatedState.Owner owner,
      @Nullable CheckedMachine checked) {
    this.core = core;
    this.state = state;
    this.owner = owner;
    ballots = new HashVotes(core, this);
    failures = new FailureDigest(core, ballots);
    lineage = new Lineage(core, state.keeper(), checked != null);
    checks =
        checked != null
            ? new Checks(
                checked,
                new Outcomes(core, ballots),
                new StateChecks(core, state, checked, ballots, owner::appendCompare),
                new EntryCache(NAMED_BYTES),
                new UncomparedEntries(state.cache()))
            : null;
  }

  /** The position of a command in the log; {@code place} is its place in the entry. */
  static long position(long index, int place) {
    return index << PLACE_BITS | place;
  }

  /** The position after all commands of an entry. */
  static long after(long index) {
    return position(index, LAST_PLACE);
  }

  static long index(long position) {
    return position >> PLACE_BITS;
  }

  /** As {@link LogContext#dispute}. */
  public String dispute() {
    return core.rules().waitsInDispute() ? ballots.dispute() : "";
  }

  // ---- Entries and snapshots.

  /** An entry is decided, and not yet in the cache. */
  void decided(long index, Value batch) {
    if (checks == null) {
      return;
    }
    // Only members get reports, and none for a replay. Without a store, entries would fill the
    // heap.
    var members = core.configuration().replicas();
    if (members.size() > 1
        && members.contains(core.process().self())
        && hasStore()
        && !state.keeper().isRecovering()) {
      checks.uncompared.add(index, batch, Math.min(core.settings().ring(), Outcomes.KEPT));
    } else {
      checks.uncompared.compared(index);
    }
  }

  void beginEntry(Value batch) {
    compares = false;
    if (checks != null) {
      checks.outcomes.beginEntry();
      checks.entries.add(batch);
    }
  }

  void compareAfterEntry() {
    compares = true;
  }

  /** The state machine has applied a command; {@code outcome} is from {@link UserMachine#apply}. */
  void applied(long index, int place, Value command, int outcome) {
    if (outcome == OutcomeHash.FAILED) {
      failures.failed(index, place);
    }
    if (checks != null) {
      checks.outcomes.add(position(index, place), outcome);
      checks.states.applied(command);
      boolean isFirst = !founded;
      founded = true;
      if (isFirst && guardsReplay()) {
        state.keeper().requestSnapshot(); // A later program may have another initial state.
      }
    }
  }

  /** Ends a new entry, and returns its record for the store. */
  Value endEntry(long index, Value batch) {
    if (checks == null) {
      return batch;
    }
    boolean requested = checks.machine.takeSnapshotRequest();
    if (requested) {
      state.keeper().requestSnapshot();
    }
    if (requested || (compares && founded)) {
      checks.states.compare(index, requested);
    }
    return guardsReplay() ? checks.outcomes.record(batch) : batch;
  }

  /** Ends an entry from the store; {@code hashes} is empty if its outcomes are not known. */
  void endReplayedEntry(Value hashes) {
    if (checks == null) {
      return;
    }
    boolean known = hashes.length() > 0;
    if (checks.machine.takeSnapshotRequest()
        || (!known && guardsReplay() && checks.outcomes.hasCommands())) {
      state.keeper().requestSnapshot();
    }
    long position = known ? checks.outcomes.firstOtherThan(hashes) : 0;
    if (position != 0 && replayDiffers.isEmpty() && core.rules().checksReplay()) {
      replayDiffers = DivergenceText.replay(index(position), describe(position));
    }
  }

  /**
   * The replay is over. It has gone on after a difference, so that the saved state has all entries.
   * The others have heard nothing of it, and so a wrong replay cannot get them into a dispute.
   */
  void endReplay() {
    if (replayDiffers.isEmpty()) {
      advanced();
    } else {
      String steps = state.keeper().keepDiverged(true);
      owner.refuse(
          replayDiffers + (steps.isEmpty() ? "" : ". If that is not possible: " + steps),
          "It has answered nothing");
    }
  }

  void restored(long index, NavigableMap<Long, Long> failed) {
    failures.restored(index, failed);
    ballots.restored();
    if (checks != null) {
      founded = true;
      checks.outcomes.restored();
      checks.entries.restart(index + 1);
      checks.states.restored(state.machine().restoredBytes());
    }
  }

  /** Reports and compares after a change of the state. That may stop this replica. */
  void advanced() {
    if (checks != null) {
      checks.outcomes.report();
      checks.states.plan();
    }
    failures.applied(core.applied());
    ballots.applied(core.applied());
  }

  /** Whether a later program may replay the store differently. */
  private boolean guardsReplay() {
    return checks != null && !checks.machine.hasStableReplay();
  }

  /** Whether {@link #closing} may store a snapshot. */
  public boolean savesAtClose() {
    return guardsReplay() && hasStore();
  }

  /** In a dispute, the latest entries if they reach back further than {@code usual}; else that. */
  public EntryCache entriesForVoters(EntryCache usual) {
    return checks != null
            && !dispute().isEmpty()
            && checks.entries.next() == usual.next()
            && checks.entries.first() < usual.first()
        ? checks.entries
        : usual;
  }

  /** A replica needs a snapshot, and gets none because of the dispute. */
  public void refusedSnapshot(int replica) {
    ballots.lagging.add(replica);
  }

  /** The replica is about to stop in good order. */
  public void closing() {
    if (core.isClosed()) {
      return;
    }
    if (!dispute().isEmpty()) {
      stop(dispute()); // Otherwise the next run would serve this state.
    } else if (founded && guardsReplay()) {
      state.keeper().leaveNoReplay();
    } else {
      state.keeper().replaceLostFiles();
    }
  }

  // ---- Messages.

  /** Processes a message; false if it is for another part. */
  public boolean received(int from, LogMessage message) {
    switch (message) {
      case LogMessage.Failed failed -> failures.received(from, failed);
      case Vote vote -> {
        if (checks != null && vote.subject() == Vote.Subject.STATE) {
          checks.states.reported(index(vote.position()));
        }
        ballots.received(from, vote);
      }
      case LogMessage.Results results when checks != null -> {
        long equal = checks.outcomes.received(from, results);
        if (ballots.dispute().isEmpty() && core.configuration().replicas().contains(from)) {
          checks.uncompared.compared(index(checks.outcomes.lastOf(results)));
        }
        // Equal results prove less than equal states, and nothing once one has differed.
        if (lineage.sourceAt(core.applied()) != 0
            && ballots.dispute().isEmpty()
            && !checks.machine.hasComparableState()) {
          lineage.agrees(from, equal);
        }
      }
      default -> {
        return false;
      }
    }
    return true;
  }

  // ---- The rest of the replica, for the ballots.

  @Override
  public @Nullable Long hashAt(HashVotes.Topic topic) {
    return switch (topic.subject()) {
      case FAILURES -> failures.totalAt(topic.position());
      case OUTCOME -> checks == null ? null : checks.outcomes.hashAt(topic.position());
      case STATE -> null; // Only the ballots keep these.
    };
  }

  @Override
  public int sourceAt(HashVotes.Topic topic) {
    return lineage.sourceAt(topic.index());
  }

  @Override
  public void sharesState(int replica) {
    lineage.agrees(replica, Lineage.RESULTS_PER_STATE);
  }

  @Override
  public String describe(long position) {
    if (checks != null && index(position) >= checks.entries.first()) {
      List<Command> commands = Command.decodeAll(checks.entries.from(index(position), 0).get(0));
      int place = (int) position & LAST_PLACE;
      if (place < commands.size()) {
        return checks.machine.describe(commands.get(place).payload());
      }
    }
    return "a command";
  }

  @Override
  public void abstained() {
    if (checks != null) {
      checks.states.hurry();
    }
  }

  @Override
  public void disputeChanged() {
    core.listener().disputed(core.dispute());
    if (dispute().isEmpty()) {
      if (barred) {
        barred = false;
        state.keeper().liftBar();
      }
      core.after(0, owner::disputeEnded);
    }
  }

  @Override
  public void disputeLasts() {
    barred = true;
    var _ = state.keeper().keepDiverged(false);
    state.keeper().bar(ballots.dispute());
  }

  @Override
  public boolean hasStore() {
    return state.keeper().hasStore();
  }

  @Override
  public void stop(String why) {
    String steps = state.keeper().keepDiverged(false);
    state.keeper().bar(why);
    owner.refuse(
        DivergenceText.withSteps(why, steps),
        hasStore() ? "Nothing was deleted" : "Nothing was saved");
  }
}
