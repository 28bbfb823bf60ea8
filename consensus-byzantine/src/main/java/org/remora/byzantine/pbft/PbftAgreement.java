package org.remora.byzantine.pbft;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.common.Statement.Kind;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.pbft.PbftViewChange.Beginning;
import org.remora.byzantine.pbft.PbftViewChange.Known;
import org.remora.byzantine.pbft.PbftViewChange.Signed;
import org.remora.byzantine.view.Packet;
import org.remora.byzantine.view.ReplicatedApplication;
import org.remora.byzantine.view.ViewProtocol;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * PBFT at one replica, in the variant of [Castro, Liskov, TOCS 2002] that orders batches of
 * requests without signatures. Messages travel over authenticated channels. A view change needs no
 * signed proof for a batch: instead, f + 1 replicas must report that they accepted the batch.
 *
 * <p>Below, v is the number of a view, and k is the index of a batch. A quorum is more than (n + f)
 * / 2 replicas.
 *
 * <pre>
 * ordering:
 *   the leader sends PRE_PREPARE(v, k, batch) to all
 *   when another replica gets its first PRE_PREPARE for (v, k), it accepts the batch:
 *     it sends PREPARE(v, k, digest) to all
 *   when a replica has the PRE_PREPARE and quorum − 1 matching PREPAREs, the batch is prepared:
 *     the replica sends COMMIT(v, k, digest) to all
 *   when it also has a quorum of matching COMMITs, the batch is committed:
 *     the replica executes committed batches in order, and answers the clients
 * change to view v:
 *   when a request has waited too long at a replica, or f + 1 replicas want a higher view:
 *     the replica sends VIEW_CHANGE(v, prepared batches, accepted batches) to all
 *   the new leader sends NEW_VIEW(v, the VIEW_CHANGE messages of a quorum)
 *   from those messages, every replica computes the batches that v carries over from earlier views
 *     ({@link PbftViewChange#beginning}), and orders these batches again
 * </pre>
 */
final class PbftAgreement extends ViewProtocol {
  static final int CHANNEL = 3;

  static final int PRE_PREPARE = 1;
  private static final int PREPARE = 2;
  static final int COMMIT = 3;
  static final int VIEW_CHANGE = 4;
  private static final int NEW_VIEW = 5;

  /** Asks for the batch at an index whose digest is in the body. */
  private static final int WANT = 6;

  /** Answers {@link #WANT}. */
  private static final int BATCH = 7;

  /** Upper bound for the bytes of a view change about one index, on average. */
  private static final long SLOT_BYTES = 256;

  /** Upper bound for the rest of a view change. */
  private static final long CHANGE_BYTES = 1 << 15;

  private static final Value NO_BATCH = Statement.digest(ReplicatedApplication.EMPTY_BATCH);

  private final PbftRules rules;
  private final Signatures signatures;

  /** By index, after the stable checkpoint. */
  private final TreeMap<Long, Slot> slots = new TreeMap<>();

  /** The index of the next batch that this replica proposes as leader. */
  private long next = 1;

  /** By process, its view change for the highest view. */
  private final TreeMap<Integer, Change> changes = new TreeMap<>();

  /** The last view change of this replica; null if there was none. */
  private @Nullable Packet ownChange;

  /** The last view that this replica has announced as its leader. */
  private long announced;

  /** The messages with which the current view began; null in the first. */
  private @Nullable Packet newView;

  /**
   * By index, the digest of a batch that this replica needs and does not hold. One batch may be
   * needed at two indexes: a new leader orders again what was not executed yet.
   */
  private final TreeMap<Long, Value> wanted = new TreeMap<>();

  /** A checked view change of a process. */
  private record Change(long view, Signed signed, PbftViewChange content, Value checkpoint) {}

  PbftAgreement(ByzantineLog log, ProcessContext process, StateMachine machine, PbftRules rules) {
    // More than (n + f) / 2 processes: two quorums share a correct one.
    super(log, process, machine, (log.processes() + log.faults()) / 2 + 1, CHANNEL);
    this.rules = rules;
    signatures = application.signatures();
  }

  /** The size of the largest view change that is accepted. */
  static long changeBytesMax(ByzantineLog log) {
    return SLOT_BYTES * log.entriesMax() + CHANGE_BYTES;
  }

  private void broadcast(int kind, long index, Value body) {
    broadcast(new Packet(kind, view, index, body));
  }

  @Override
  protected List<String> kinds() {
    return List.of("pre-prepare", "prepare", "commit", "view-change", "new-view", "want", "batch");
  }

  @Override
  protected void received(int from, Packet packet) {
    switch (packet.kind()) {
      case PRE_PREPARE -> proposed(from, packet.view(), packet.index(), packet.body());
      case PREPARE, COMMIT -> voted(from, packet);
      case VIEW_CHANGE -> changed(from, packet);
      case NEW_VIEW -> announced(packet);
      case WANT -> serve(from, packet);
      case BATCH -> served(packet);
      default -> guilty(from);
    }
  }

  // Order.

  private Slot slot(long index) {
    return slots.computeIfAbsent(index, i -> new Slot());
  }

  @Override
  protected void propose() {
    next = Math.max(next, application.applied() + 1);
    while (isActive
        && leader(view) == self
        && next <= Math.min(limit(), application.applied() + log.ring())) {
      Value batch = application.take();
      if (batch.equals(ReplicatedApplication.EMPTY_BATCH)) {
        return;
      }
      long index = next++;
      broadcast(PRE_PREPARE, index, batch);
      // Accept the batch now, before its broadcast arrives here. If this replica gave up the view
      // in between, its view change would hide a batch that others may have prepared.
      proposed(self, view, index, batch);
    }
  }

  private void proposed(int from, long itsView, long index, Value batch) {
    if (from != leader(itsView)
        || itsView < view
        || !isNear(index)
        || batch.length() > log.entryBytes()) {
      return;
    }
    Slot slot = slot(index);
    if (itsView > view || !isActive || index > limit()) {
      Slot.Proposal before = slot.early.get(from);
      if (before == null || before.view() < itsView) {
        slot.early.put(from, new Slot.Proposal(itsView, batch));
      }
      return;
    }
    Value digest = Statement.digest(batch);
    // One PREPARE for each view and index. Two quorums share a correct process, so at most one
    // batch is prepared there.
    if (slot.view == view && rules.votesOnce()) {
      if (!slot.digest.equals(digest)) {
        changeView(view + 1); // The leader contradicts itself.
      }
      return;
    }
    // Every correct process finds the same, so a correct leader never loses its view by this.
    if (!application.isValid(batch)) {
      changeView(view + 1);
      return;
    }
    slot.batches.put(digest, batch);
    order(index, slot, digest);
  }

  /** The leader has proposed a batch in the current view. */
  private void order(long index, Slot slot, Value digest) {
    slot.view = view;
    slot.digest = digest;
    slot.isAccepted = false;
    slot.isPrepared = false;
    slot.isCommitted = false;
    accept(index, slot);
  }

  private void accept(long index, Slot slot) {
    // A replica that accepts a batch must hold it: a later view may have to fetch it from here.
    if (!slot.batches.containsKey(slot.digest)) {
      want(index, slot.digest);
      return;
    }
    slot.isAccepted = true;
    slot.accepted.put(slot.digest, view);
    if (leader(view) != self) {
      broadcast(PREPARE, index, slot.digest);
    }
    advance(slot, index);
  }

  private void voted(int from, Packet packet) {
    if (packet.body().length() != Statement.DIGEST_BYTES) {
      guilty(from);
      return;
    }
    boolean isPrepare = packet.kind() == PREPARE;
    // The leader's vote is its proposal: with a PREPARE of its own it would count twice.
    if (packet.view() < view
        || !isNear(packet.index())
        || (isPrepare && from == leader(packet.view()))) {
      return;
    }
    Slot slot = slot(packet.index());
    Slot.vote(isPrepare ? slot.prepares : slot.commits, from, packet.view(), packet.body(), rules);
    advance(slot, packet.index());
  }

  private void advance(Slot slot, long index) {
    if (!isActive || slot.view != view || !slot.isAccepted) {
      return;
    }
    if (!slot.isPrepared && slot.count(slot.prepares) >= quorum - 1) {
      // Recorded before COMMIT is sent: a replica that counts this vote relies on finding it in the
      // next view change.
      slot.isPrepared = true;
      slot.preparedView = view;
      slot.prepared = slot.digest;
      broadcast(COMMIT, index, slot.digest);
    }
    // A quorum has prepared it. Every later view begins with view changes of a quorum, and so finds
    // a correct process that knows of this batch.
    if (slot.isPrepared
        && !slot.isCommitted
        && (slot.count(slot.commits) >= quorum || !rules.awaitsCommits())) {
      slot.isCommitted = true;
      execute();
    }
  }

  /**
   * Executes committed batches in order. One that a new view orders again is not executed again.
   */
  private void execute() {
    long before = application.applied();
    Slot slot = slots.get(before + 1);
    while (slot != null && slot.isCommitted && end() == null) {
      long index = application.applied() + 1;
      execution.execute(index, Objects.requireNonNull(slot.batches.get(slot.digest)));
      slot = slots.get(index + 1);
    }
    if (application.applied() > before) {
      executed();
      propose();
    }
  }

  @Override
  public void moved() {
    slots.headMap(Math.min(execution.stable(), application.applied()), true).clear();
    boolean isMissing = !wanted.isEmpty();
    wanted.headMap(execution.stable(), true).clear();
    execute();
    replayEarly();
    propose();
    if (isMissing && wanted.isEmpty()) {
      announce(); // A new leader does not need the batches up to a stable checkpoint.
    }
    watch();
  }

  /** Handles the proposals that came too early. */
  private void replayEarly() {
    for (long index : List.copyOf(slots.headMap(limit(), true).keySet())) {
      Slot slot = slots.get(index);
      if (slot == null) {
        continue; // executed meanwhile
      }
      Slot.Proposal early = slot.early.get(leader(view));
      if (early != null && early.view() == view && isActive) {
        slot.early.remove(leader(view));
        proposed(leader(view), view, index, early.batch());
      }
    }
  }

  // Batches that a view begins with, and that this replica does not hold.

  private void want(long index, Value digest) {
    wanted.put(index, digest);
    broadcast(WANT, index, digest);
  }

  private void serve(int from, Packet packet) {
    Slot slot = slots.get(packet.index());
    Value batch = slot == null ? null : slot.batches.get(packet.body());
    if (batch != null) {
      send(from, new Packet(BATCH, view, packet.index(), batch));
    }
  }

  private void served(Packet packet) {
    long index = packet.index();
    Value digest = Statement.digest(packet.body());
    if (!wanted.remove(index, digest)) {
      return;
    }
    Slot slot = slot(index);
    slot.batches.put(digest, packet.body());
    if (isActive && slot.view == view && slot.digest.equals(digest) && !slot.isAccepted) {
      accept(index, slot);
    }
    if (wanted.isEmpty()) {
      announce(); // Not for each batch: it looks at all of them.
    }
  }

  // View change.

  @Override
  public void changeView(long to) {
    if (to <= view || end() != null) {
      return;
    }
    // From here on this replica sends no vote in a lower view: its view change would hide it.
    left(to);
    wanted.clear();
    Packet change = change();
    ownChange = change;
    broadcast(change);
  }

  private Packet change() {
    SortedMap<Long, Known> known = new TreeMap<>();
    slots
        .tailMap(execution.stable(), false)
        .forEach((index, slot) -> {
          if (!slot.accepted.isEmpty()) {
            known.put(index, new Known(slot.preparedView, slot.prepared, slot.accepted));
          }
        });
    Value content = new PbftViewChange(execution.proof(), known).encode();
    Value signature = signatures.sign(Kind.VIEW_CHANGE, 0, view, content);
    return new Packet(VIEW_CHANGE, view, 0, content, signature);
  }

  private @Nullable Change checked(int from, long itsView, Signed signed) {
    // The leader of a view sends all of them in one message, and links refuse large ones.
    if (signed.content().length() > changeBytesMax(log)) {
      return null;
    }
    PbftViewChange content = PbftViewChange.decode(signed.content());
    Value checkpoint = content == null ? null : execution.proven(content.proof());
    if (content == null
        || checkpoint == null
        || !signatures.verify(
            from, Kind.VIEW_CHANGE, 0, itsView, signed.content(), signed.signature())) {
      return null;
    }
    long stable = ReplicatedApplication.indexOf(checkpoint);
    boolean isNear =
        content.slots().isEmpty()
            || (content.slots().firstKey() > stable
                && content.slots().lastKey() <= stable + log.entriesMax());
    return isNear ? new Change(itsView, signed, content, checkpoint) : null;
  }

  private void changed(int from, Packet packet) {
    Change before = changes.get(from);
    if (before != null && before.view >= packet.view()) {
      return;
    }
    Change change = checked(from, packet.view(), new Signed(packet.body(), packet.signature()));
    if (change == null) {
      guilty(from);
      return;
    }
    changes.put(from, change);
    // One of f + 1 processes is correct, and has a reason. Fewer could be Byzantine.
    List<Long> higher =
        changes.values().stream().map(Change::view).filter(v -> v > view).sorted().toList();
    if (higher.size() > log.faults()) {
      changeView(higher.get(0));
    }
    if (changes.values().stream().filter(each -> each.view >= view).count() >= quorum) {
      expectView();
    }
    announce();
  }

  /** Leader of a new view: begins it once enough view changes are here. */
  private void announce() {
    if (isActive || leader(view) != self || announced == view) {
      return;
    }
    TreeMap<Integer, Change> current = new TreeMap<>(changes);
    current.values().removeIf(change -> change.view != view);
    Beginning beginning = beginning(current.values());
    if (beginning == null || !holds(beginning)) {
      return;
    }
    announced = view;
    TreeMap<Integer, Signed> shown = new TreeMap<>();
    current.forEach((from, change) -> shown.put(from, change.signed));
    Value body = PbftViewChange.encodeAll(shown);
    Value signature = signatures.sign(Kind.NEW_VIEW, 0, view, body);
    Packet begun = new Packet(NEW_VIEW, view, 0, body, signature);
    broadcast(begun);
    announced(begun); // For the same reason as a proposal.
  }

  private @Nullable Beginning beginning(Iterable<Change> all) {
    List<PbftViewChange> contents = new ArrayList<>();
    long stable = 0;
    for (Change change : all) {
      contents.add(change.content);
      stable = Math.max(stable, ReplicatedApplication.indexOf(change.checkpoint));
    }
    return contents.size() < quorum
        ? null
        : PbftViewChange.beginning(contents, stable, quorum, log.faults(), NO_BATCH, rules);
  }

  /** Whether this replica holds all batches with which a view begins. Asks for the others. */
  private boolean holds(Beginning beginning) {
    boolean holdsAll = true;
    long index = beginning.stable();
    for (Value digest : beginning.digests()) {
      index++;
      Slot slot = slots.get(index);
      if (index > execution.stable()
          && !digest.equals(NO_BATCH)
          && (slot == null || !slot.batches.containsKey(digest))) {
        holdsAll = false;
        if (!Objects.equals(digest, wanted.get(index))) {
          want(index, digest);
        }
      }
    }
    return holdsAll;
  }

  /** The leader of a view has begun it. Any process may pass on this message. */
  private void announced(Packet packet) {
    long itsView = packet.view();
    if (itsView < Math.max(1, view) || (itsView == view && isActive)) {
      return;
    }
    // Signed by the leader, because it stands for the leader's proposals.
    if (!signatures.verify(
        leader(itsView), Kind.NEW_VIEW, 0, itsView, packet.body(), packet.signature())) {
      return;
    }
    SortedMap<Integer, Signed> shown = PbftViewChange.decodeAll(packet.body(), log.processes());
    List<Change> all = new ArrayList<>();
    if (shown != null) {
      shown.forEach((from, signed) -> {
        Change change = checked(from, itsView, signed);
        if (change != null) {
          all.add(change);
        }
      });
    }
    Beginning beginning = shown == null || all.size() < shown.size() ? null : beginning(all);
    if (beginning == null) {
      findings.record(leader(itsView), Finding.Guilt.FALSE_STEP, itsView);
      return;
    }
    for (Change change : all) {
      execution.adopt(change.checkpoint, change.content.proof());
    }
    if (execution.isBehind()) {
      // The view does not order these batches again, and their votes in earlier views are ignored.
      execution.catchUp();
    }
    start(packet, beginning);
  }

  private void start(Packet packet, Beginning beginning) {
    newView = packet;
    entered(packet.view());
    wanted.clear();
    next = beginning.stable() + beginning.digests().size() + 1;
    long index = beginning.stable();
    for (Value digest : beginning.digests()) {
      index++;
      if (isNear(index)) {
        Slot slot = slot(index);
        if (digest.equals(NO_BATCH)) {
          slot.batches.put(NO_BATCH, ReplicatedApplication.EMPTY_BATCH);
        }
        order(index, slot, digest);
      }
    }
    replayEarly();
    propose();
    watch();
  }

  @Override
  protected void tellStatus(int to, long wantedView) {
    Packet begun = newView;
    if (begun != null && begun.view() >= wantedView) {
      send(to, begun);
    }
    if (!isActive && ownChange != null) {
      send(to, ownChange);
    }
  }

  @Override
  protected boolean misses() {
    return !wanted.isEmpty();
  }

  @Override
  protected void askAgain() {
    wanted.forEach((index, digest) -> broadcast(WANT, index, digest));
  }

  /** The number of indexes about which messages are kept. */
  int slots() {
    return slots.size();
  }
}
