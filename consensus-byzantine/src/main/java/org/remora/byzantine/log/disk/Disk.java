package org.remora.byzantine.log.disk;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.parts.Parts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a replica's entries, decisions and stable states to its {@link Archive}.
 *
 * <p>Durability rests on one rule: <b>a signature leaves a replica only when the history that it
 * covers is on that replica's disk.</b> A decision rests on a certificate, or on a certificate and
 * the ring of a correct leader, and the memories keep both. Every certificate and every stable
 * checkpoint has a correct signer, whose disk therefore has the history. Entries and states are
 * checked by their hashes, so a replica that lies about its disk can only withhold them.
 *
 * <p>No method waits for the disk. A signer calls {@link #keep}, and asks {@link #has} whenever the
 * listener runs. The archive forces all records that have arrived meanwhile together.
 *
 * <p>The disk has a <em>gap</em> when further records would not continue its contents: after a
 * state transfer, after it has fallen too far behind, and when the archive doubts what it has
 * recovered. No record is written then, and nothing is signed. The next snapshot closes the gap,
 * and includes all that was to be written meanwhile.
 *
 * <p>With {@link Archive#NONE} nothing is written, and everything counts as kept at once.
 */
public final class Disk extends ReplicaPart {
  private static final Logger LOG = LoggerFactory.getLogger(Disk.class);

  private final Context context;
  private final History history;
  private final Archive archive;
  private final Runnable listener;

  private boolean recovering;

  /** The last record that the archive has got, the last one that is safe, and the last awaited. */
  private long last;

  private long kept;
  private long awaited;

  /** The number of the snapshot that closes the last gap. No earlier record counts without it. */
  private long gapEnd;

  /** Whether that snapshot need not wait until the disk has caught up. */
  private boolean urgent;

  /** A record that should be safe by now, and the bytes of the records after it. */
  private long probe;

  private long bytesSinceProbe;

  // The contents of the newest notes, for the next snapshot.
  private Node decided;
  private Value proof = Value.EMPTY;
  private Value wishes = Value.EMPTY;
  private boolean complete;

  /** The index and the size of the last state that was stored. */
  private long stateIndex;

  private long stateBytes;

  /** The entry of the newest stored state, own or stable, and the entry that it must reach. */
  private long storedIndex;

  private long owedIndex;
  private long chosen = -1;
  private long floor;

  /** Whether the last snapshot has an own state. */
  private boolean hasOwn;

  /** Whether the next state carries out the archive's resolution. */
  private boolean resolving;

  /** Whether the archive completes its snapshot after the replica has stopped. */
  private boolean finishes;

  /** The states that the archive may be reading, and those to be closed afterwards. */
  private final List<Snapshot> writing = new ArrayList<>();

  private final List<Snapshot> released = new ArrayList<>();
  private long writingNumber;

  /** The last snapshot whose parts the archive has taken completely. Set on another thread. */
  private volatile long taken;

  private boolean polling;
  private volatile String trouble = "";

  /** The last hang that was logged. Used by the thread of {@link Archive#onSlow}. */
  private String hang = "";

  /**
   * A disk that is idle until {@link #recover}.
   *
   * @param listener runs when more may be on the disk, and periodically while something is awaited
   */
  public Disk(Context context, History history, Archive archive, Runnable listener) {
    super(context);
    this.context = context;
    this.history = history;
    this.archive = archive;
    this.listener = listener;
    decided = history.decided();
  }

  /** Whether the replica has an archive. */
  @SuppressWarnings("ReferenceEquality") // there is one such archive
  public boolean exists() {
    return archive != Archive.NONE;
  }

  /** Whether the archive is being read. Nothing is written meanwhile. */
  public boolean isRecovering() {
    return recovering;
  }

  /** Hands over what the previous run has left. If that cannot be used, the replica stops. */
  public void recover(Replay.Listener replica) {
    if (!exists()) {
      return;
    }
    Replay replay = new Replay(context, history, archive, replica);
    recovering = true;
    resolving = archive.resolution().isPresent();
    try {
      last = replay.run();
      replay.end();
    } catch (Snapshot.NoRoomException full) {
      status.stop(full);
    } catch (RuntimeException unusable) { // wrong contents, or a failed read
      status.stop(
          new IllegalStateException(
              "the store of replica "
                  + self
                  + " cannot be used: "
                  + unusable.getMessage()
                  + ". Start the replica with the right store, or move this one to a safe place: the replica"
                  + " then fetches the state from the others",
              unusable));
    }
    recovering = false;
    if (status.isStopped()) {
      return;
    }
    complete = replay.isComplete();
    wishes = replay.wishes();
    kept = last;
    archive.onKept(() -> process.execute(this::look));
    archive.onSlow(this::slow);
    if (last == 0) {
      write(Records.head(history.identity(), self));
    } else if (!archive.isWhole() && archive.wantsSnapshot()) {
      // A killed process leaves records that can be read, although they were never forced.
      openGap(true);
    }
    if (resolving) {
      openGap(true); // Later records continue a state that the disk lacks.
    }
    for (String damage : archive.damage()) {
      LOG.warn("replica {} counts as faulty until it has rejoined: {}", self, damage);
      complete = false;
      write(Records.complete(false));
    }
  }

  /** Begins to write a history, because a signature waits for it. */
  public void keep(Node node) {
    if (exists()) {
      store(node);
      await(node.record);
    }
  }

  /** Whether a history that was given to {@link #keep} survives a crash now. */
  public boolean has(Node node) {
    return !exists() || ((node.record > 0 || node.index <= stateIndex) && has(node.record));
  }

  /** Asks that all notes so far be written soon. Returns the number for {@link #has(long)}. */
  public long flush() {
    long number = Math.max(last, gapEnd);
    await(number);
    return number;
  }

  /** Whether all records up to a number survive a crash now. */
  public boolean has(long number) {
    return kept >= Math.max(number, gapEnd);
  }

  /** Notes a decision, with its entries. Nothing waits for that. */
  public void decided(Node node) {
    if (exists() && node.index > decided.index) {
      decided = node;
      store(node);
      write(Records.decided(node));
    }
  }

  /** Notes the outcomes of an entry that was just applied. */
  public void applied(Node node) {
    write(Records.outcomes(node));
    // Without a state, a program with other initial values would give another past.
    // After a replay, the disk may lack outcomes.
    if (recovering || (storedIndex == 0 && owedIndex == 0)) {
      owe(node.index);
    }
  }

  /** The disk is to get a state of this entry or a later one, even if no snapshot is due. */
  public void owe(long index) {
    owedIndex = exists() ? Math.max(owedIndex, index) : 0;
  }

  /** Cancels {@link #owe}, unless it was for a later entry than this one. */
  public void waive(long index) {
    owedIndex = owedIndex > index ? owedIndex : 0;
  }

  /** Whether an operator's resolution still waits for its state. */
  public boolean isResolving() {
    return resolving;
  }

  /** The entry of {@link #owe} until such a state was given to the archive; else 0. */
  public long owed() {
    return owedIndex > storedIndex ? owedIndex : 0;
  }

  /** The replica is closing. The disk is to get its last state, unless it never had a command. */
  public void oweLast() {
    if (storedIndex > 0 || owedIndex > 0) {
      owe(history.decided().index);
    }
  }

  /**
   * The replica is closing. Returns whether the archive has lost a file; the next {@link #offer}
   * then replaces it, and the archive completes that snapshot.
   */
  public boolean findsLoss() {
    boolean hasLost = archive.findsLoss();
    if (hasLost) {
      openGap(true);
      finish();
    }
    return hasLost;
  }

  /** Makes the archive complete its last snapshot when it is closed. */
  public void finish() {
    finishes = true;
    archive.finishSnapshot();
  }

  /**
   * A state before this entry may be from the time before an operator has chosen one, so no other
   * process may continue from it. 0 if there is no such entry.
   */
  public long floor() {
    return floor;
  }

  /** The entry of the state that an operator has chosen; −1 if there is none. */
  public long chosen() {
    return chosen;
  }

  /** Sets {@link #chosen} and {@link #floor}. The next snapshot stores them. */
  public void chose(long index, long newFloor) {
    chosen = index;
    floor = newFloor;
  }

  /** The replica continues from an own state on this disk. */
  public void resumed(OwnState own) {
    decided = history.decided();
    stateIndex = history.root().index;
    storedIndex = own.index();
    hasOwn = true;
    stateBytes = own.state().bytes();
  }

  /** Notes the proof of a newer stable checkpoint. It lets a restart discard older entries. */
  public void stable(Value proven) {
    proof = proven;
    write(Records.stable(proven));
  }

  /**
   * Writes signed wishes in place of the earlier ones. Returns the number for {@link #has(long)}.
   */
  public long keepWishes(Value signed) {
    wishes = signed;
    write(Records.wishes(signed));
    return flush();
  }

  /** The wishes that this run or an earlier one has written last; empty if there are none. */
  public Value wishes() {
    return wishes;
  }

  /** Whether the disk holds all that this replica's signatures still promise, as far as known. */
  public boolean isComplete() {
    return complete;
  }

  /** Notes that {@link #isComplete} holds from here on. */
  public void completed() {
    if (!complete) {
      complete = true;
      write(Records.complete(true));
    }
  }

  /** The history begins anew with a state, which comes from other replicas or from this disk. */
  public void installed(Snapshot snapshot) {
    decided = history.decided();
    stateIndex = snapshot.checkpoint.index();
    stateBytes = snapshot.bytes();
    storedIndex = recovering ? stateIndex : storedIndex;
    // Later records continue a state that the disk lacks. Alone they could not be read again.
    if (exists() && !recovering && rules.holds(Rule.KEEPS_INSTALLED)) {
      openGap(true);
    }
  }

  private void store(Node node) {
    Deque<Node> missing = new ArrayDeque<>();
    for (Node each = node;
        each != null && each.parent() != null && each.record == 0 && each.index > stateIndex;
        each = each.parent()) {
      missing.push(each);
    }
    for (Node each : missing) {
      each.record = write(Records.entry(each));
    }
  }

  /** Appends a record. Returns its number; in a gap, that of the snapshot that stands in for it. */
  private long write(Value record) {
    if (!exists() || recovering || hasGap() || status.isStopped()) {
      return Math.max(last, gapEnd);
    }
    archive.append(++last, record);
    bytesSinceProbe += record.length();
    long most = Math.max(2L * config.checkpointBytes(), 4L * config.ring() * config.entryBytes());
    // A large snapshot may delay the records for long. Else they must not pile up on the heap.
    if (bytesSinceProbe > (trouble.isEmpty() ? Math.max(most, stateBytes) : most)) {
      if (archive.kept() < probe) {
        openGap(false);
      }
      probe = last;
      bytesSinceProbe = 0;
      await(last);
    }
    return last;
  }

  private boolean hasGap() {
    return gapEnd > last;
  }

  private void openGap(boolean closesAtOnce) {
    gapEnd = last + 1;
    urgent = closesAtOnce;
    await(gapEnd);
  }

  /**
   * Offers a state to replace the older contents of the disk. It is taken if a snapshot is due.
   *
   * @param state of a stable checkpoint that this replica has reached; null if none is stable
   * @param proven the proof of that checkpoint
   */
  public void offer(@Nullable Snapshot state, Value proven) {
    Value base = state == null ? history.identity() : state.checkpoint.history();
    offer(history.find(base), state, proven, List.of(), null);
  }

  /**
   * As the other method, with a later state of this replica.
   *
   * @param base the history of {@code state}; without one, a prefix of that of {@code own}
   * @param unstable the states of the checkpoints in between, which the next run cannot make again
   */
  public void offer(
      @Nullable Node base,
      @Nullable Snapshot state,
      Value proven,
      List<Snapshot> unstable,
      @Nullable OwnState own) {
    if (!exists() || recovering || status.isStopped() || base == null || base.index < stateIndex) {
      return;
    }
    long newest = own == null ? base.index : own.index();
    boolean isOwed = owed() > 0 && newest >= owedIndex;
    boolean closesGap = hasGap() && (urgent || kept >= last);
    // A backup from the stores trusts only stable states, so the next one follows an own state.
    boolean proves =
        state != null && base.index > stateIndex && (hasOwn || archive.wantsCheckpoint());
    boolean isDue = closesGap || proves || archive.wantsSnapshot();
    if (!isOwed && (resolving || newest < storedIndex || !isDue)) {
      return;
    }
    List<Snapshot> abandoned = List.copyOf(released);
    released.clear();
    writing.clear();
    List<Iterator<Value>> parts = contents(base, state, proven, unstable, own);
    if (!hasGap()) {
      write(Records.complete(complete)); // Two snapshots must not have the same number.
    }
    long number = Math.max(last, gapEnd);
    parts.add(Stream.of(Records.complete(complete)).map(part -> took(number, part)).iterator());
    last = number;
    probe = 0;
    bytesSinceProbe = 0;
    stateIndex = base.index;
    storedIndex = newest;
    hasOwn = own != null;
    stateBytes = writing.stream().mapToLong(Snapshot::bytes).sum();
    archive.snapshot(number, Parts.concat(parts));
    archive.hurry();
    abandoned.forEach(each -> archive.offload(each::close));
    writingNumber = number;
    if (resolving) {
      resolving = false;
      archive.resolved();
    }
  }

  private List<Iterator<Value>> contents(
      Node base,
      @Nullable Snapshot state,
      Value proven,
      List<Snapshot> unstable,
      @Nullable OwnState own) {
    List<Iterator<Value>> parts = new ArrayList<>();
    parts.add(List.of(Records.head(history.identity(), self)).iterator());
    if (own != null) {
      parts.add(List.of(Records.root(base)).iterator());
    }
    if (state != null) {
      parts.add(withChunks(Records.state(state.checkpoint, proven), state));
    }
    long applied = own == null ? base.index : own.index();
    if (own != null) {
      // Other replicas may need these entries, although this one will not apply them again.
      parts.add(
          history.decided().upTo(applied).since(base).stream()
              .map(Records::entry)
              .toList()
              .iterator());
      unstable.forEach(each -> parts.add(withChunks(Records.unstable(each.checkpoint), each)));
      parts.add(withChunks(Records.own(own), own.state()));
    }
    parts.add(recordsAfter(base, applied).iterator());
    return parts;
  }

  private Iterator<Value> withChunks(Value record, Snapshot state) {
    writing.add(state);
    return IntStream.range(-1, state.checkpoint.chunks())
        .mapToObj(chunk -> chunk < 0 ? record : state.chunk(chunk))
        .iterator();
  }

  /** The archive takes the last part of a snapshot, on its own thread. */
  private Value took(long number, Value part) {
    taken = number;
    return part;
  }

  /** The records that restore everything after the state of entry {@code applied}. */
  private List<Value> recordsAfter(Node base, long applied) {
    List<Value> records = new ArrayList<>();
    records.add(Records.stable(proof));
    if (wishes.length() > 0) {
      records.add(Records.wishes(wishes));
    }
    if (floor > base.index) {
      records.add(Records.chosen(chosen, floor));
    }
    for (Node node : history.held()) {
      // An undecided entry may be certified, and this replica may be its only correct signer.
      boolean needed = node.index <= decided.index || rules.holds(Rule.KEEPS_SIGNED_TAIL);
      if (node.index > applied && node.record > 0 && needed) {
        records.add(Records.entry(node));
      }
      // Also before an own state, because a replica that catches up compares with these outcomes.
      if (node.index > base.index && node.outcomes.length() > 0) {
        records.add(Records.outcomes(node));
      }
    }
    if (decided.index > base.index) {
      records.add(Records.decided(decided));
    }
    return records;
  }

  /** Room for the chunks of a state. A job of {@link #offload} may call this. */
  public Archive.Staging stage() {
    return archive.stage();
  }

  /** Runs a job off the event loop, if there is an archive. */
  public void offload(Runnable job) {
    archive.offload(job);
  }

  /** Frees the room of a state that is no longer served, once the archive has read it. */
  public void release(Snapshot state) {
    if (writing.remove(state)) {
      released.add(state);
    } else if (exists()) {
      archive.offload(state::close); // Freeing a large file takes long.
    }

    // The archive completes a snapshot that closes a gap even after a stop, and frees its state.
    boolean isNeeded = taken < writingNumber && (!status.isStopped() || kept < gapEnd || finishes);
    if (!isNeeded) {
      released.forEach(each -> archive.offload(each::close));
      released.clear();
    }
  }

  /** Why the disk cannot be written now, as text for users; empty if it can. For any thread. */
  public String trouble() {
    String failure = trouble;
    return failure.isEmpty() ? archive.hang() : failure;
  }

  /** As {@link Archive#shortage}. */
  public String shortage() {
    return archive.shortage();
  }

  /** A hang is only logged. The others replace a leader or signer that holds up a request. */
  private void slow(String now) {
    if (now.isEmpty()) {
      process.execute(this::look); // An idle log brings no other reason to.
    }
    if (now.isEmpty() && !hang.isEmpty()) {
      LOG.info("the disk of replica {} answers again", self);
    } else if (!now.equals(hang)) {
      LOG.warn("replica {} signs nothing that it cannot store: {}", self, now);
    }
    hang = now;
  }

  private void await(long number) {
    if (number > awaited && !recovering) {
      awaited = number;
      archive.hurry();
      pollLater();
    }
  }

  /** Polls while something is amiss: an archive need not call back, and a failing one does not. */
  private void pollLater() {
    if (polling || (kept >= awaited && trouble.isEmpty())) {
      return;
    }
    polling = true;
    clock.after(
        config.pauseNanos(),
        () -> {
          polling = false;
          if (!status.isStopped()) {
            // After a failure the archive chooses when to try again.
            if (kept < awaited && trouble.isEmpty()) {
              archive.hurry();
            }
            look();
            pollLater();
          }
        });
  }

  private void look() {
    if (status.isStopped()) {
      return;
    }
    kept = archive.kept(); // It falls if a file is lost. No signature may rest on that file.
    String now = archive.trouble();
    if (now.isEmpty() && !trouble.isEmpty()) {
      LOG.info("the disk of replica {} works again", self);
    } else if (trouble.isEmpty() && !now.isEmpty()) {
      LOG.error(
          "replica {} signs nothing that it cannot store: {}. Free space or repair the disk; the"
              + " replica then continues by itself",
          self,
          now);
    }
    trouble = now;
    pollLater();
    listener.run();
  }
}
