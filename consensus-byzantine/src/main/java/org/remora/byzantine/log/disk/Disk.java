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
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Parts;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Archive;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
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
public final class Disk {
  private static final Logger LOG = LoggerFactory.getLogger(Disk.class);

  private final Context context;
  private final Config config;
  private final ProcessContext process;
  private final ByzantineLogRules rules;
  private final Status status;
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

  /** The state that the archive may be reading, and whether it is to be closed afterwards. */
  private @Nullable Snapshot writing;

  private boolean closesWriting;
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
    this.context = context;
    config = context.config();
    process = context.process();
    rules = context.rules();
    status = context.status();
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
    try {
      last = archive.recover(replay);
    } catch (Snapshot.NoRoomException full) {
      status.stop(full);
    } catch (RuntimeException unusable) { // wrong contents, or a failed read
      status.stop(
          new IllegalStateException(
              "the store of replica "
                  + context.self()
                  + " cannot be used: "
                  + unusable.getMessage()
                  + ". Start the replica with the right store, or move this one aside: the replica"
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
      write(Records.head(history.identity(), context.self()));
    } else if (!archive.isWhole() && archive.wantsSnapshot()) {
      // A killed process leaves records that can be read, although they were never forced.
      openGap(true);
    }
    for (String damage : archive.damage()) {
      LOG.warn("replica {} counts as faulty until it has rejoined: {}", context.self(), damage);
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
    // Later records continue a state that the disk lacks. Alone they could not be read again.
    if (exists() && !recovering && rules.keepsInstalled()) {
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
    if (!exists() || recovering || status.isStopped()) {
      return;
    }
    Node base = history.find(state == null ? history.identity() : state.checkpoint.history());
    boolean closesGap = hasGap() && (urgent || kept >= last);
    if (base == null || base.index < stateIndex || !(closesGap || archive.wantsSnapshot())) {
      return;
    }
    List<Iterator<Value>> parts = new ArrayList<>();
    parts.add(List.of(Records.head(history.identity(), context.self())).iterator());
    if (state != null) {
      parts.add(List.of(Records.state(state.checkpoint, proven)).iterator());
      parts.add(IntStream.range(0, state.checkpoint.chunks()).mapToObj(state::chunk).iterator());
    }
    parts.add(recordsAfter(base).iterator());
    if (!hasGap()) {
      write(Records.complete(complete)); // Two snapshots must not have the same number.
    }
    long number = Math.max(last, gapEnd);
    parts.add(Stream.of(Records.complete(complete)).map(part -> took(number, part)).iterator());
    last = number;
    probe = 0;
    bytesSinceProbe = 0;
    stateIndex = base.index;
    stateBytes = state == null ? 0 : state.bytes();
    archive.snapshot(number, Parts.concat(parts));
    archive.hurry();
    Snapshot before = writing;
    if (before != null && closesWriting) {
      archive.offload(before::close); // The archive abandons that snapshot.
    }
    writing = state;
    writingNumber = number;
    closesWriting = false;
  }

  /** The archive takes the last part of a snapshot, on its own thread. */
  private Value took(long number, Value part) {
    taken = number;
    return part;
  }

  /** The records that restore everything after a state. */
  private List<Value> recordsAfter(Node base) {
    List<Value> records = new ArrayList<>();
    records.add(Records.stable(proof));
    if (wishes.length() > 0) {
      records.add(Records.wishes(wishes));
    }
    for (Node node : history.held()) {
      // An undecided entry may be certified, and this replica may be its only correct signer.
      boolean needed = node.index <= decided.index || rules.keepsSignedTail();
      if (node.index > base.index && node.record > 0 && needed) {
        records.add(Records.entry(node));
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
    if (state.equals(writing)) {
      closesWriting = true;
    } else if (exists()) {
      archive.offload(state::close); // Freeing a large file takes long.
    }
    Snapshot written = writing;
    // The archive completes a snapshot that closes a gap even after a stop, and frees its state.
    boolean isNeeded = taken < writingNumber && (!status.isStopped() || kept < gapEnd);
    if (written != null && closesWriting && !isNeeded) {
      writing = null;
      archive.offload(written::close);
    }
  }

  /** Why the disk cannot be written now, as text for users; empty if it can. For any thread. */
  public String trouble() {
    String failure = trouble;
    return failure.isEmpty() ? archive.hang() : failure;
  }

  /** Only logs. The others replace a leader or signer that holds up a request. */
  private void slow(String now) {
    if (now.isEmpty() && !hang.isEmpty()) {
      LOG.info("the disk of replica {} answers again", context.self());
    } else if (!now.equals(hang)) {
      LOG.warn("replica {} signs nothing that it cannot store: {}", context.self(), now);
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
    process
        .clock()
        .after(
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
    kept = Math.max(kept, archive.kept());
    String now = archive.trouble();
    if (now.isEmpty() && !trouble.isEmpty()) {
      LOG.info("the disk of replica {} works again", context.self());
    } else if (trouble.isEmpty() && !now.isEmpty()) {
      LOG.error(
          "replica {} signs nothing that it cannot store: {}. Free space or repair the disk; the"
              + " replica then continues by itself",
          context.self(),
          now);
    }
    trouble = now;
    pollLater();
    listener.run();
  }
}
