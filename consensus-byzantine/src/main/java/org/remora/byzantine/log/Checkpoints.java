package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Certificate;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.History.Node;
import org.remora.byzantine.log.Message.Kind;
import org.remora.memory.Value;

/**
 * The checkpoints that replicas sign periodically, and once more when the log is closed
 * permanently. A checkpoint identifies the state after one entry. Of the n replicas, up to f may be
 * Byzantine. A checkpoint is stable once n − f replicas have signed it, which is at least f + 1. So
 * one of the signers is correct and has that state, and entries before the checkpoint may be
 * discarded. The correct replicas alone are enough to make a checkpoint stable, whatever the others
 * do.
 *
 * <p>A checkpoint is due after every {@link ByzantineLog#checkpointEvery} entries, whatever their
 * size. It is also due when the entries since the last checkpoint reach a size limit (the field
 * {@link #interval}). That limit is {@link ByzantineLog#checkpointBytes} or the size of the last
 * snapshot, whichever is larger. So the snapshots that the size limit triggers never cost much more
 * than the entries between them. Both triggers depend only on the log, so all replicas make their
 * checkpoints at the same entries.
 */
final class Checkpoints {
  private final Core core;

  /**
   * The newest known stable checkpoint, whether or not its state is held here; null if there is
   * none.
   */
  private @Nullable Checkpoint stable;

  /** Its signatures, as an encoded certificate; empty if there is none. */
  private Value proof = Value.EMPTY;

  /** Whether the data that the newest stable checkpoint replaces is still to be discarded. */
  private boolean due;

  /**
   * By index: states that may become stable, the stable one, and older ones that others are
   * fetching.
   */
  private final TreeMap<Long, Snapshot> snapshots = new TreeMap<>();

  /**
   * By process and index, the signed checkpoint. Signatures are checked only when enough processes
   * have signed the same one.
   */
  private final List<TreeMap<Long, Signed>> signed = new ArrayList<>();

  /** By process, whether it has sent an invalid proof. Its later proofs are ignored. */
  private final boolean[] lied;

  /** By process, the index of the state that it fetches here, and the time of its last request. */
  private final long[] fetched;

  private final long[] asked;

  /** The current interval in bytes, and the bytes of the entries since the last checkpoint. */
  private long interval;

  private long appliedBytes;

  /**
   * The {@link Node#bytes} at the stable checkpoint, or at an earlier decided entry while this
   * process is behind that checkpoint.
   */
  private long stableBytes;

  Checkpoints(Core core) {
    this.core = core;
    interval = core.log.checkpointBytes();
    for (int p = 0; p <= core.log.processes(); p++) {
      signed.add(new TreeMap<>());
    }
    lied = new boolean[signed.size()];
    fetched = new long[signed.size()];
    asked = new long[signed.size()];
  }

  private record Signed(Checkpoint checkpoint, Value signature) {}

  /** The newest stable checkpoint; null if there is none. */
  @Nullable Checkpoint stable() {
    return stable;
  }

  /** The certificate that proves the newest stable checkpoint; empty if there is none. */
  Value proof() {
    return proof;
  }

  /** The index of the newest stable checkpoint; 0 if there is none. */
  long index() {
    Checkpoint newest = stable;
    return newest == null ? 0 : newest.index();
  }

  /** The highest index that this process may sign. The limit lets the other replicas keep up. */
  long limit() {
    return limit(index());
  }

  /**
   * The highest index that may be signed if the checkpoint after entry {@code stable} is stable.
   */
  long limit(long stable) {
    return core.rules.staysNear() ? stable + core.log.entriesMax() : Long.MAX_VALUE;
  }

  /**
   * Whether this process may sign entries after a history, as far as their bytes matter. If it may
   * not, the history has a checkpoint that is not stable yet, so waiting cannot stop the log.
   */
  boolean hasRoomAfter(Node signed) {
    return signed.bytes - stableBytes < 2 * interval;
  }

  /** The number of states that are kept. */
  int size() {
    return snapshots.size();
  }

  /** The newest state that this process has made or fetched; null if there is none. */
  @Nullable Snapshot newest() {
    return snapshots.isEmpty() ? null : snapshots.lastEntry().getValue();
  }

  void keep(Snapshot snapshot) {
    snapshots.put(snapshot.checkpoint.index(), snapshot);
  }

  /** This process continues from a state of other replicas, and holds no entries. */
  void installed(Snapshot snapshot) {
    stableBytes = 0;
    reached(snapshot);
  }

  private void reached(Snapshot snapshot) {
    keep(snapshot);
    appliedBytes = 0;
    interval = Math.max(core.log.checkpointBytes(), snapshot.bytes());
  }

  /** This process has applied all entries up to this one. */
  void applied(Node node) {
    appliedBytes += node.entry.length();
    // A process that skips snapshots, below, does not know the intervals. It learns them again at
    // the stable checkpoint.
    boolean isDue =
        node.index % core.log.checkpointEvery() == 0
            || appliedBytes >= interval
            || node.index == index()
            || node.index == core.executor.end();
    if (!isDue || core.end() != null) {
      return;
    }
    if (node.index < index()) {
      // Nobody needs a state older than the stable one, nor the entries before it.
      appliedBytes = 0;
      forgetBefore(node.index);
      return;
    }
    Snapshot snapshot;
    try {
      snapshot = Snapshot.of(node.index, node.hash, core.executor.capture(), core.log.chunkBytes());
    } catch (Throwable thrown) { // user code: without snapshots the log cannot continue
      core.stop(new IllegalStateException("the state machine failed to make a snapshot", thrown));
      return;
    }
    reached(snapshot);
    if (!core.rules.forgetsOnlyStable()) {
      core.history.forget(core.decided, node.index);
    }
    if (node.index > index()) {
      Value signature = core.proofs.sign(snapshot.checkpoint);
      core.broadcast(Message.of(Kind.CHECKPOINT, 0, snapshot.checkpoint.encode(), signature));
      add(core.self, snapshot.checkpoint, signature);
    }
  }

  /** Another process has signed a checkpoint. */
  void signed(int from, Message message) {
    Checkpoint checkpoint = Checkpoint.decode(message.body());
    if (checkpoint == null) {
      core.guilty(from, Finding.Guilt.MALFORMED_MESSAGE);
    } else if (from != core.self) {
      add(from, checkpoint, message.signature());
    }
  }

  private void add(int from, Checkpoint checkpoint, Value signature) {
    if (checkpoint.index() <= index()) {
      return;
    }
    TreeMap<Long, Signed> known = signed.get(from);
    known.putIfAbsent(checkpoint.index(), new Signed(checkpoint, signature));
    // A correct process signs at most this many before one becomes stable.
    if (known.size() > core.log.checkpointsMax()) {
      known.pollFirstEntry();
    }
    SortedMap<Integer, Value> alike = new TreeMap<>();
    for (int p = 1; p < signed.size(); p++) {
      Signed other = signed.get(p).get(checkpoint.index());
      if (other != null && other.checkpoint.equals(checkpoint)) {
        alike.put(p, other.signature);
      }
    }
    if (alike.size() < core.proofs.checkpointSigners()) {
      return;
    }
    for (var each : List.copyOf(alike.entrySet())) {
      if (!core.proofs.isSigned(each.getKey(), checkpoint, each.getValue())) {
        core.guilty(each.getKey(), Finding.Guilt.FALSE_STEP);
        signed.get(each.getKey()).remove(checkpoint.index());
        alike.remove(each.getKey());
      }
    }
    if (alike.size() >= core.proofs.checkpointSigners()) {
      adopt(new Certificate(checkpoint.encode(), alike).encode(), checkpoint);
    }
  }

  /** Another process has sent a stable checkpoint with its signatures. */
  void shown(int from, Value body) {
    if (!lied[from] && !isOld(body) && !found(body)) {
      lied[from] = true;
      core.guilty(from, Finding.Guilt.FALSE_STEP);
    }
  }

  /** Whether a proof claims to be for a checkpoint that is not newer than the known one. */
  private boolean isOld(Value proven) {
    Certificate certificate = Certificate.decode(proven, Checkpoint.BYTES, core.log.processes());
    Checkpoint checkpoint = certificate == null ? null : Checkpoint.decode(certificate.content());
    return checkpoint != null && checkpoint.index() <= index();
  }

  /**
   * Adopts a stable checkpoint that another process has proven, if it is newer than the known one.
   *
   * @param proven as of {@link #proof}. Any input is safe
   * @return whether it was adopted
   */
  boolean found(Value proven) {
    Checkpoint checkpoint = isOld(proven) ? null : core.proofs.stable(proven);
    if (checkpoint != null) {
      adopt(proven, checkpoint);
    }
    return checkpoint != null;
  }

  /** Sends the newest stable checkpoint to a process that asks for data that may be discarded. */
  void show(int to) {
    if (proof.length() > 0) {
      core.send(to, Message.of(Kind.STABLE, 0, proof));
    }
  }

  /**
   * Sends the newest stable checkpoint to all. A process that does not know it has a lower signing
   * limit than the leader.
   */
  void showAll() {
    if (proof.length() > 0) {
      core.broadcast(Message.of(Kind.STABLE, 0, proof));
    }
  }

  private void adopt(Value proven, Checkpoint checkpoint) {
    stable = checkpoint;
    proof = Value.of(proven.toBytes()); // A copy, because the value may be part of a long message.
    due = true;
    showAll(); // A Byzantine process may have sent its signature to this process alone.
    for (int p = 1; p < signed.size(); p++) {
      Signed other = signed.get(p).get(checkpoint.index());
      if (other != null
          && !other.checkpoint.equals(checkpoint)
          && core.proofs.isSigned(p, other.checkpoint, other.signature)) {
        core.guilty(p, Finding.Guilt.FALSE_STEP); // Its state differs from that of the others.
      }
      signed.get(p).headMap(checkpoint.index(), true).clear();
    }
    Node node = core.history.find(checkpoint.history());
    if (node != null) {
      core.decide(node); // A correct process has decided it.
    }
    // This also discards entries while this process is behind the checkpoint, which may last.
    forgetBefore(Math.min(core.decided.index, checkpoint.index()));
    forget();
    core.timer.expectsDecided(checkpoint.index());
    core.epoch.stable();
  }

  /**
   * Discards the states and entries that the newest stable checkpoint replaces, once this process
   * has reached it.
   */
  void forget() {
    Checkpoint newest = stable;
    if (!due || newest == null || core.decided.index < newest.index() || core.end() != null) {
      return;
    }
    due = false;
    Snapshot own = snapshots.get(newest.index());
    if (own != null && !own.checkpoint.equals(newest)) {
      core.stop(
          new IllegalStateException(
              "the state after entry "
                  + newest.index()
                  + " differs between this replica and the other replicas: check that the"
                  + " state machine and its snapshots are deterministic"));
      return;
    }
    // A replica that fetches a state asks the others in turns, and returns to this one after them.
    long round = core.log.processes() * StateTransfer.turnNanos(core.log);
    long since = core.process.clock().now() - Math.max(core.log.patienceNanos(), round);
    snapshots.headMap(newest.index()).keySet().removeIf(index -> !isFetched(index, since));
    forgetBefore(newest.index());
  }

  /**
   * Discards old entries, but keeps the last {@link ByzantineLog#entriesMax} before the index, and
   * at most two intervals of bytes. A replica slightly behind can fetch those and does not need the
   * whole state.
   */
  private void forgetBefore(long index) {
    Node node = core.decided.upTo(index);
    stableBytes = Math.max(stableBytes, node.bytes);
    long bytes = node.bytes - 2 * interval;
    while (node.parent != null
        && node.index > index - core.log.entriesMax()
        && node.parent.bytes >= bytes) {
      node = node.parent;
    }
    core.history.forget(node, node.index);
  }

  private boolean isFetched(long index, long since) {
    for (int p = 1; p < fetched.length; p++) {
      if (fetched[p] == index && asked[p] >= since) {
        return true;
      }
    }
    return false;
  }

  /**
   * Part {@code number} of {@link FinalState#parts}, a chunk with its path in the hash tree. It is
   * empty if the log has not ended, or if that state is not stable or not held here. Later
   * checkpoints have the same state, because nothing is applied after the end.
   */
  Value finalPart(int number) {
    Checkpoint newest = stable;
    Snapshot snapshot = newest == null ? null : snapshots.get(newest.index());
    if (newest == null
        || snapshot == null
        || core.executor.successor() == null
        || newest.index() < core.executor.end()
        || number < 0
        || number > newest.chunks()) {
      return Value.EMPTY;
    }
    return number == 0 ? proof : snapshot.proven(number - 1);
  }

  /** Sends a chunk of a state; an empty one if that state is not kept. */
  void serve(int from, Message wanted) {
    Snapshot snapshot = snapshots.get(wanted.index());
    long number = wanted.epoch();
    Value body = Value.EMPTY;
    if (snapshot != null
        && snapshot.checkpoint.root().equals(wanted.hash())
        && number < snapshot.checkpoint.chunks()) {
      fetched[from] = wanted.index();
      asked[from] = core.process.clock().now();
      body = snapshot.proven((int) number);
    } else {
      show(from);
    }
    core.send(
        from, new Message(Kind.CHUNK, number, wanted.index(), wanted.hash(), body, Value.EMPTY));
  }
}
