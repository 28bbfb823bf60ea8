package org.remora.byzantine.log.catchup;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.disk.OwnState;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.Decider;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Value;

/**
 * The checkpoints that replicas sign periodically, and once more when the log is closed
 * permanently. A checkpoint identifies the state after one entry. Of the n replicas, up to f may be
 * Byzantine. A checkpoint is stable once n − f replicas have signed it, which is at least f + 1. So
 * one of the signers is correct and has that state, and entries before the checkpoint may be
 * discarded. The correct replicas alone are enough to make a checkpoint stable, whatever the others
 * do.
 *
 * <p>A checkpoint is due after every {@link Config#checkpointEvery} entries, whatever their size.
 * It is also due when the entries since the last checkpoint reach a size limit (the field {@link
 * #interval}). That limit is {@link Config#checkpointBytes} or the size of the last snapshot,
 * whichever is larger. So the snapshots that the size limit triggers never cost much more than the
 * entries between them. A checked machine may ask for one, too. All triggers depend only on the
 * log, so all replicas make their checkpoints at the same entries.
 *
 * <p>A replica with a disk learns the size of a snapshot only when another thread has hashed it
 * ({@link States}). Until then it applies entries only as far as that size cannot matter.
 */
public final class Checkpoints extends ReplicaPart {
  /** A state is kept for a fetcher for at least so many timeouts after its last request. */
  private static final int TIMEOUTS_OF_A_FETCH = 16;

  private final History history;
  private final Decider decider;
  private final RequestExecutor executor;
  private final Disk disk;
  private final LongConsumer stabilized;
  private final Runnable resumed;
  private final Divergence divergence;

  /**
   * The newest known stable checkpoint, whether or not its state is held here; null if there is
   * none.
   */
  private @Nullable Checkpoint stable;

  /** Its signatures, as an encoded certificate; empty if there is none. */
  private Value proof = Value.EMPTY;

  /** The index of the newest stable checkpoint that the disk had at the start; 0 for none. */
  private long foreseen;

  /** Whether the data that the newest stable checkpoint replaces is still to be discarded. */
  private boolean due;

  /**
   * By index: states that may become stable, the stable one, and older ones that others are
   * fetching.
   */
  private final States snapshots;

  /** The index of the last captured state while its size is unknown; else 0. */
  private long unsized;

  /** Whether no replica could save the state of the last checkpoint. */
  private boolean isUnsavable;

  /** The proof of the state that is being hashed, if that has become stable meanwhile. */
  private Value hashingProof = Value.EMPTY;

  /** This process's checkpoints that wait for its disk, each with the record that it waits for. */
  private final Queue<Unsigned> unsigned = new ArrayDeque<>();

  /** The earliest time at which signatures are sent again. */
  private long repeatsAt = Long.MIN_VALUE;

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

  /** By process, the time between its last two requests for that state. */
  private final long[] pace;

  /** The current interval in bytes, and the bytes of the entries since the last checkpoint. */
  private long interval;

  private long appliedBytes;

  /**
   * The {@link Node#bytes} at the stable checkpoint, or at an earlier decided entry while this
   * process is behind that checkpoint.
   */
  private long stableBytes;

  /**
   * The checkpoints of a replica that has applied nothing.
   *
   * @param stabilized gets the index of each newer stable checkpoint
   * @param resumed runs when another thread has hashed a state, which may make room for entries
   */
  public Checkpoints(
      Context context,
      History history,
      Decider decider,
      RequestExecutor executor,
      Disk disk,
      Divergence divergence,
      LongConsumer stabilized,
      Runnable resumed) {
    super(context);
    this.history = history;
    this.decider = decider;
    this.executor = executor;
    this.disk = disk;
    this.divergence = divergence;
    this.stabilized = stabilized;
    this.resumed = resumed;
    snapshots = new States(context, executor, disk, this::hashed, this::skipped);
    interval = config.checkpointBytes();
    for (int p = 0; p <= config.processes(); p++) {
      signed.add(new TreeMap<>());
    }
    lied = new boolean[signed.size()];
    fetched = new long[signed.size()];
    asked = new long[signed.size()];
    pace = new long[signed.size()];
  }

  private record Signed(Checkpoint checkpoint, Value signature) {}

  private record Unsigned(Checkpoint checkpoint, long record) {}

  /** The newest stable checkpoint; null if there is none. */
  public @Nullable Checkpoint stable() {
    return stable;
  }

  /** The certificate that proves the newest stable checkpoint; empty if there is none. */
  public Value proof() {
    return proof;
  }

  /** The index of the newest stable checkpoint; 0 if there is none. */
  public long index() {
    Checkpoint newest = stable;
    return newest == null ? 0 : newest.index();
  }

  /** The highest index that this process may sign. The limit lets the other replicas keep up. */
  public long limit() {
    return limit(index());
  }

  /**
   * The highest index that may be signed if the checkpoint after entry {@code stable} is stable.
   */
  public long limit(long stable) {
    return rules.holds(Rule.STAYS_NEAR) ? stable + config.entriesMax() : Long.MAX_VALUE;
  }

  /**
   * Whether this process may sign entries after a history, as far as their bytes matter. If it may
   * not, the history has a checkpoint that is not stable yet, so waiting cannot stop the log.
   */
  public boolean hasRoomAfter(Node signed) {
    return signed.bytes - stableBytes < 2 * interval;
  }

  /** The number of states that are kept. */
  public int size() {
    return snapshots.size();
  }

  /** The newest state that this process has made or fetched; null if there is none. */
  public @Nullable Snapshot newest() {
    return snapshots.newest();
  }

  /** Keeps a state, and serves its chunks to other processes. */
  public void keep(Snapshot snapshot) {
    snapshots.keep(snapshot);
  }

  /** This process continues from a state of other replicas, and holds no entries. */
  public void installed(Snapshot snapshot) {
    stableBytes = history.decided().bytes;
    appliedBytes = 0;
    keep(snapshot);
    sized(snapshot);
  }

  /** The kept state after an entry; null if there is none. */
  public @Nullable Snapshot state(long index) {
    return snapshots.get(index);
  }

  /** Keeps a state from the disk, and signs it again unless it is stable. */
  public void hold(Snapshot snapshot) {
    keep(snapshot);
    if (snapshot.checkpoint.index() > index()) {
      unsigned.add(new Unsigned(snapshot.checkpoint, 0));
    }
  }

  /** This process continues from an own state on its disk. */
  public void resumed(OwnState own) {
    snapshots.keepOwn(own);
    appliedBytes = own.appliedBytes();
    interval = own.interval();
  }

  /**
   * This process continues from the state that an operator has chosen. That state becomes a
   * checkpoint, because the log may be at its limit. So does the next one, because another state of
   * this entry may be stable already.
   */
  public void taken(Node node) {
    if (node.index > index()) {
      snapshots.capture(node);
    }
  }

  /**
   * A replay will find this proof, so it captures no earlier state. The records may pass hundreds
   * of checkpoints, and a capture can encode the whole state.
   */
  public void foresee(Value proven) {
    Checkpoint checkpoint = proofs.stable(proven);
    foreseen = checkpoint == null ? 0 : checkpoint.index();
  }

  /** The index before which nobody needs a state. */
  private long firstNeeded() {
    return Math.max(index(), foreseen);
  }

  /** Hashes and compares the states of a replay at once. */
  public void replayed() {
    snapshots.hashAll();
    forget();
  }

  /** Whether the log cannot grow, or complete its end, until another checkpoint is stable. */
  public boolean isAtLimit() {
    return history.decided().index >= limit()
        || !hasRoomAfter(history.decided())
        || executor.end() > index();
  }

  /** Whether the log is at its limit, and has no checkpoint that could become stable. */
  public boolean isBlocked() {
    Snapshot newest = snapshots.newest();
    return isUnsavable
        && unsized == 0
        && isAtLimit()
        && (newest == null || newest.checkpoint.index() <= index());
  }

  private void sized(Snapshot snapshot) {
    isUnsavable = false;
    unsized = 0;
    interval = Math.max(config.checkpointBytes(), snapshot.bytes());
  }

  /**
   * Whether the next decided entry may be applied now. It may not while an unknown size decides
   * whether a checkpoint follows it: all replicas must make their checkpoints at the same entries.
   */
  public boolean mayApply(Node node) {
    return unsized == 0
        || node.index <= firstNeeded()
        || appliedBytes + node.entry.length() < config.checkpointBytes();
  }

  /** This process has applied all entries up to this one. */
  public void applied(Node node) {
    appliedBytes += node.entry.length();
    if (executor.checks.wantsState()) {
      disk.owe(node.index);
    }
    // A process that skips snapshots, below, does not know the intervals. It learns them again at
    // the stable checkpoint.
    boolean isDue =
        node.index % config.checkpointEvery() == 0
            || appliedBytes >= interval
            || node.index == firstNeeded()
            || executor.checks.wantsState()
            || node.index == disk.chosen() + 1
            || node.index == executor.end();
    if (!isDue || status.isStopped()) {
      return;
    }
    divergence.sendOutcomes(); // before the checkpoint lets the others discard theirs
    appliedBytes = 0;
    if (node.index < index()) {
      // Nobody needs a state older than the stable one, nor the entries before it.
      forgetBefore(node.index);
    } else if (node.index >= foreseen) {
      unsized = node.index;
      snapshots.capture(node);
    }
  }

  /** All replicas skip this checkpoint, so all keep their interval. */
  private void skipped(long index) {
    unsized = index == unsized ? 0 : unsized;
    isUnsavable = true;
    process.execute(() -> {
      if (!status.isStopped()) {
        snapshots.hashNext();
        resumed.run();
      }
    });
  }

  private void hashed(Snapshot snapshot) {
    Checkpoint checkpoint = snapshot.checkpoint;
    if (checkpoint.index() == unsized) {
      sized(snapshot);
    }
    if (!rules.holds(Rule.FORGETS_ONLY_STABLE)) {
      history.forget(checkpoint.index());
    }
    if (!rules.holds(Rule.REPLACES_BY_STABLE_ONLY)) {
      disk.offer(snapshot, Value.EMPTY);
    }
    if (checkpoint.index() > index()) {
      unsigned.add(new Unsigned(checkpoint, disk.flush()));
      signKept();
    } else {
      due = true;
      // A replica that always finishes after the next checkpoint must shorten its records, too.
      if (checkpoint.index() < index() && checkpoint.equals(proofs.stable(hashingProof))) {
        disk.offer(snapshot, hashingProof);
      }
      discardOldStates(checkpoint.index());
    }
    if (disk.exists()) {
      resumed.run();
    }
  }

  /** The replica has read its disk, or the disk has made progress. */
  public void kept() {
    snapshots.hashNext();
    signKept();
    offerStable();
    store();
  }

  private void signKept() {
    // The others may discard their entries once this signature makes the checkpoint stable. This
    // process must then be able to make the state again, whenever it crashes.
    while (!unsigned.isEmpty()
        && !disk.isRecovering()
        && (disk.has(unsigned.element().record) || !rules.holds(Rule.CHECKPOINTS_ONLY_KEPT))) {
      Checkpoint checkpoint = unsigned.remove().checkpoint;
      Signed own = new Signed(checkpoint, proofs.sign(checkpoint));
      send(own);
      add(self, checkpoint, own.signature);
    }
  }

  private void send(Signed own) {
    peers.broadcast(Message.of(Kind.CHECKPOINT, 0, own.checkpoint.encode(), own.signature));
  }

  /**
   * Sends the stable checkpoint and this process's later signatures again, at most twice per
   * timeout. Links lose messages when they break, and a restarted process has lost all. Without
   * these messages the log would stop at its limit for good.
   */
  public void repeat() {
    if (clock.now() >= repeatsAt) {
      repeatsAt = clock.now() + config.patienceNanos() / 2;
      showAll();
      signed.get(self).values().forEach(this::send);
    }
  }

  /** Gives the disk the state that it is {@linkplain Disk#owed owed}, now or soon. */
  public void store() {
    if (disk.owed() > 0) {
      offerStable();
      snapshots.captureOwn(history.decided(), appliedBytes, interval, resumed);
    }
  }

  private void offerStable() {
    Snapshot state = snapshots.get(index());
    if (state != null && !state.checkpoint.equals(stable)) {
      return;
    }
    OwnState own = snapshots.own();
    if (own != null
        && (own.index() < history.root().index || (state != null && own.index() <= index()))) {
      snapshots.keepOwn(null);
      own = null;
    }
    if (own != null && (own.index() >= index() || disk.owed() > 0)) {
      // A replica that is behind stores no stable state. A correct signer of the newest one has it.
      Node base = history.decided().upTo(Math.min(index(), own.index()));
      long last = rules.holds(Rule.STORES_UNSTABLE_STATES) ? own.index() : base.index;
      disk.offer(base, state, proof, snapshots.between(base.index, last), own);
    } else if (stable == null || state != null) {
      disk.offer(state, proof);
    }
  }

  /** Another process has signed a checkpoint. */
  public void signed(int from, Message message) {
    Checkpoint checkpoint = Checkpoint.decode(message.body());
    if (checkpoint == null) {
      peers.guilty(from, Finding.Guilt.MALFORMED_MESSAGE);
    } else if (from != self) {
      add(from, checkpoint, message.signature());
    }
  }

  private void add(int from, Checkpoint checkpoint, Value signature) {
    if (checkpoint.index() <= index()) {
      if (checkpoint.equals(stable)) {
        divergence.judge(from, checkpoint, signature, true);
      }
      return;
    }
    TreeMap<Long, Signed> known = signed.get(from);
    // A correct process signs a second state of one entry after an operator has chosen that.
    known.put(checkpoint.index(), new Signed(checkpoint, signature));
    divergence.signed(from, checkpoint);
    // A correct process signs at most this many before one becomes stable.
    if (known.size() > config.checkpointsMax()) {
      known.pollFirstEntry();
    }
    SortedMap<Integer, Value> alike = new TreeMap<>();
    for (int p = 1; p < signed.size(); p++) {
      Signed other = signed.get(p).get(checkpoint.index());
      if (other != null && other.checkpoint.equals(checkpoint)) {
        alike.put(p, other.signature);
      }
    }
    if (alike.size() < proofs.checkpointSigners()) {
      return;
    }
    for (var each : List.copyOf(alike.entrySet())) {
      if (!proofs.isSigned(each.getKey(), checkpoint, each.getValue())) {
        peers.guilty(each.getKey(), Finding.Guilt.FALSE_STEP);
        signed.get(each.getKey()).remove(checkpoint.index());
        alike.remove(each.getKey());
      }
    }
    if (alike.size() >= proofs.checkpointSigners()) {
      adopt(new Certificate(checkpoint.encode(), alike).encode(), checkpoint);
    }
  }

  /** Another process has sent a stable checkpoint with its signatures. */
  public void shown(int from, Value body) {
    if (!lied[from] && !isOld(body) && !found(body)) {
      lied[from] = true;
      peers.guilty(from, Finding.Guilt.FALSE_STEP);
    }
  }

  /** Whether a proof claims to be for a checkpoint that is not newer than the known one. */
  private boolean isOld(Value proven) {
    Certificate certificate = Certificate.decode(proven, Checkpoint.BYTES, config.processes());
    Checkpoint checkpoint = certificate == null ? null : Checkpoint.decode(certificate.content());
    return checkpoint != null && checkpoint.index() <= index();
  }

  /**
   * Adopts a stable checkpoint that another process has proven, if it is newer than the known one.
   *
   * @param proven as of {@link #proof}. Any input is safe
   * @return whether it was adopted
   */
  public boolean found(Value proven) {
    Checkpoint checkpoint = isOld(proven) ? null : proofs.stable(proven);
    if (checkpoint != null) {
      adopt(proven, checkpoint);
    }
    return checkpoint != null;
  }

  /** Sends the newest stable checkpoint to a process that asks for data that may be discarded. */
  public void show(int to) {
    if (proof.length() > 0) {
      peers.send(to, Message.of(Kind.STABLE, 0, proof));
    }
  }

  /**
   * Sends the newest stable checkpoint to all. A process that does not know it has a lower signing
   * limit than the leader.
   */
  public void showAll() {
    if (proof.length() > 0) {
      peers.broadcast(Message.of(Kind.STABLE, 0, proof));
    }
  }

  private void adopt(Value proven, Checkpoint checkpoint) {
    stable = checkpoint;
    proof = Value.of(proven.toBytes()); // A copy, because the value may be part of a long message.
    due = true;
    disk.stable(proof);
    hashingProof = snapshots.hashing() == checkpoint.index() ? proof : hashingProof;
    snapshots.skipBefore(checkpoint.index());
    unsigned.removeIf(each -> each.checkpoint.index() <= checkpoint.index());
    if (!disk.isRecovering()) {
      showAll(); // A Byzantine process may have sent its signature to this process alone.
    }
    for (int p = 1; p < signed.size(); p++) {
      Signed other = signed.get(p).get(checkpoint.index());
      if (other != null) {
        divergence.judge(p, other.checkpoint, other.signature, other.checkpoint.equals(checkpoint));
      }
      signed.get(p).headMap(checkpoint.index(), true).clear();
    }
    Node node = history.find(checkpoint.history());
    if (node != null) {
      decider.decide(node); // A correct process has decided it.
    }
    // This also discards entries while this process is behind the checkpoint, which may last.
    forgetBefore(Math.min(history.decided().index, checkpoint.index()));
    forget();
    stabilized.accept(checkpoint.index());
  }

  /**
   * Discards the states and entries that the newest stable checkpoint replaces, once this process
   * has reached it.
   */
  public void forget() {
    Checkpoint newest = stable;
    if (!due || newest == null || history.decided().index < newest.index() || status.isStopped()) {
      return;
    }
    due = false;
    Snapshot own = snapshots.get(newest.index());
    if (own != null && !own.checkpoint.equals(newest)) {
      divergence.outvoted(own.checkpoint, proof);
      return;
    } else if (own != null && divergence.signsLate(newest)) {
      send(new Signed(newest, proofs.sign(newest)));
    }
    discardOldStates(newest.index() - 1);
    forgetBefore(newest.index());
    offerStable();
  }

  /** Discards the states up to an index that are older than the stable one, and not fetched. */
  private void discardOldStates(long last) {
    snapshots.discardBefore(Math.min(last + 1, index()), this::isFetched);
  }

  /** Whether a process still fetches a state. On a thin link its requests are far apart. */
  private boolean fetches(int process) {
    return clock.now() - asked[process]
        <= TIMEOUTS_OF_A_FETCH * config.patienceNanos() + 4 * pace[process];
  }

  private void requested(int process, long index) {
    pace[process] =
        fetched[process] == index && fetches(process) ? clock.now() - asked[process] : 0;
    fetched[process] = index;
    asked[process] = clock.now();
  }

  /** The replica has stopped. Frees the room of its states. */
  public void close() {
    snapshots.discardBefore(Long.MAX_VALUE, index -> false);
    snapshots.keepOwn(null);
  }

  /**
   * Discards old entries, but keeps the last {@link Config#entriesMax} before the index, and at
   * most two intervals of bytes. A replica slightly behind can fetch those and does not need the
   * whole state.
   */
  private void forgetBefore(long index) {
    Node node = history.decided().upTo(index);
    stableBytes = Math.max(stableBytes, node.bytes);
    long bytes = node.bytes - 2 * interval;
    while (node.parent() != null
        && node.index > Math.max(disk.floor(), index - config.entriesMax())
        && node.parent().bytes >= bytes) {
      node = node.parent();
    }
    history.forget(node.index);
  }

  private boolean isFetched(long index) {
    for (int p = AnswerLimits.LEARNERS; p < fetched.length; p++) {
      if (fetched[p] == index && fetches(p)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Part {@code number} of {@code FinalState.parts}, a chunk with its path in the hash tree. It is
   * empty if the log has not ended, or if that state is not stable or not held here. Later
   * checkpoints have the same state, because nothing is applied after the end.
   */
  public Value finalPart(int number) {
    Checkpoint newest = stable;
    Snapshot snapshot = newest == null ? null : snapshots.get(newest.index());
    if (newest == null
        || snapshot == null
        || executor.successor() == null
        || newest.index() < executor.end()
        || number < 0
        || number > newest.chunks()) {
      if (executor.successor() != null) {
        repeat(); // No request waits after the end, so no timeout does this.
      }
      return Value.EMPTY;
    }
    return number == 0 ? proof : proven(snapshot, number - 1);
  }

  private Value proven(Snapshot snapshot, int chunk) {
    try {
      return snapshot.proven(chunk);
    } catch (RuntimeException unreadable) { // a restart makes the state again
      status.stop(
          new IllegalStateException(
              "the disk has failed: " + unreadable.getMessage() + ": " + unreadable.getCause(),
              unreadable));
      return Value.EMPTY;
    }
  }

  /**
   * A chunk of a state for a learner; empty if that state is not kept. All learners together keep
   * one old state from being discarded: the first that one of them fetches, until it stops.
   */
  public Value serveLearner(long index, int number) {
    Snapshot snapshot = snapshots.get(index);
    if (snapshot == null || number >= snapshot.checkpoint.chunks()) {
      return Value.EMPTY;
    }
    int all = AnswerLimits.LEARNERS;
    if (fetched[all] == 0 || fetched[all] == index || !fetches(all)) {
      requested(all, index);
    }
    return proven(snapshot, number);
  }

  /** Sends a chunk of a state; an empty one if that state is not kept. Returns its bytes. */
  public int serve(int from, Message wanted) {
    Snapshot snapshot = snapshots.get(wanted.index());
    long number = wanted.epoch();
    Value body = Value.EMPTY;
    if (snapshot != null
        && snapshot.checkpoint.root().equals(wanted.hash())
        && number < snapshot.checkpoint.chunks()) {
      requested(from, wanted.index());
      body = proven(snapshot, (int) number);
    } else {
      show(from);
    }
    peers.send(
        from, new Message(Kind.CHUNK, number, wanted.index(), wanted.hash(), body, Value.EMPTY));
    return body.length();
  }
}
