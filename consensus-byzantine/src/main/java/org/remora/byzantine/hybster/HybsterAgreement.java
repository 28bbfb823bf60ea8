package org.remora.byzantine.hybster;

import static org.remora.byzantine.hybster.Certifier.at;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.hybster.HybsterViewChange.Content;
import org.remora.byzantine.hybster.HybsterViewChange.Link;
import org.remora.byzantine.hybster.HybsterViewChange.Prepared;
import org.remora.byzantine.hybster.HybsterViewChange.Purpose;
import org.remora.byzantine.hybster.Slot.Vote;
import org.remora.byzantine.hybster.TrustedCounter.Certified;
import org.remora.byzantine.hybster.TrustedCounter.Position;
import org.remora.byzantine.hybster.ViewChanges.Change;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.view.Packet;
import org.remora.byzantine.view.ReplicatedApplication;
import org.remora.byzantine.view.ViewProtocol;
import org.remora.crash.log.StateMachine;
import org.remora.memory.MalformedValueException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The {@link Hybster} protocol at one replica. A quorum is more than half of the replicas, so any
 * two quorums share a replica. That replica may be Byzantine, but it cannot hide a message that its
 * {@link TrustedCounter} has certified: each certificate names the counter's previous value, so a
 * gap shows.
 *
 * <p>Below, v is the current view, w is the new view, and k is the index of a batch of requests,
 * from 1. The initial batches of a view are those carried over from earlier views. "Certified at
 * (v, s)" means that the sender's counter certifies the message with the value (v, s), a view and a
 * step within it. Steps 0 and 1 are reserved for the view change.
 *
 * <pre>
 * ordering:
 *   the leader sends PREPARE(v, k, batch), certified at (v, k + 1)
 *   the others send COMMIT(v, k, digest), certified at (v, k + 1), strictly in the order of k
 *   when a replica has a quorum of matching messages, counting the PREPARE, the batch is committed
 *   each replica executes the committed batches in order, and answers the clients
 * view change:
 *   if a request waits too long, or f + 1 replicas want a higher view, a replica sends
 *     VIEW_CHANGE(w, all batches that may have been committed), certified at (w, 0)
 *   the new leader sends NEW_VIEW(w, the VIEW_CHANGE messages of a quorum)
 *   each replica computes the initial batches of w from those messages, and sends
 *     JOIN(w, digest of the initial batches), certified at (w, 1)
 *   when a quorum has sent matching JOINs, w has begun
 *   the leader of w proposes the initial batches again, then new batches
 * </pre>
 *
 * <p>JOIN is not in the Hybster paper. It keeps the messages of a view change small. The JOIN
 * certificates of a quorum prove the initial batches of a view. Without these certificates, a
 * replica could prove those batches only by sending the VIEW_CHANGE messages of this view and of
 * all earlier views.
 */
final class HybsterAgreement extends ViewProtocol {
  static final int CHANNEL = 4;

  private static final int PREPARE = 1;
  private static final int COMMIT = 2;

  /** The view change of process {@code index}. */
  static final int VIEW_CHANGE = 3;

  private static final int NEW_VIEW = 4;

  /** Process {@code index} has certified what the view begins with. */
  private static final int JOIN = 5;

  /** Asks for the batches that were proposed in a view from an index on. */
  private static final int WANT = 6;

  /**
   * A batch that was committed in a view that the receiver has left, with the certificates of a
   * quorum.
   */
  private static final int COMMITTED = 7;

  /** The most batches with which a replica answers one {@link #WANT}. */
  private static final int ANSWERS_MAX = 64;

  private final Certifier certifier;
  private final ViewChanges changes;
  private final HybsterRules rules;

  /** By index, after the stable checkpoint. */
  private final TreeMap<Long, Slot> slots = new TreeMap<>();

  /** The initial batches of this replica's last view. */
  private Basis basis = Basis.FIRST;

  /** The certificates of a quorum for {@link #basis}, by process. */
  private SortedMap<Integer, Certified> joined = new TreeMap<>();

  /** The index up to which this replica has certified the batches of the current view. */
  private long ordered;

  /** The index of the next batch that this replica proposes as leader. */
  private long next = 1;

  /**
   * The content of this replica's view changes since it left its last view; null while it is in
   * one.
   */
  private @Nullable Value content;

  /** The last view change of this replica; null if there was none. */
  private @Nullable Packet ownChange;

  /** The basis of the view that this replica joins; null if there is none. */
  private @Nullable Basis joining;

  /** The message that has begun the current view, or will; null in the first. */
  private @Nullable Packet newView;

  /** By process, its JOIN for the highest view. */
  private final Map<Integer, Link> joins = new TreeMap<>();

  /** The last view that this replica has announced as its leader. */
  private long announced;

  HybsterAgreement(
      ByzantineLog log,
      ProcessContext process,
      StateMachine machine,
      TrustedCounter counter,
      HybsterRules rules) {
    super(log, process, machine, quorum(log), CHANNEL);
    this.rules = rules;
    certifier = new Certifier(counter);
    changes = new ViewChanges(log, quorum, this::leader, certifier, execution, application, rules);
  }

  /** How many processes commit a batch. */
  static int quorum(ByzantineLog log) {
    return log.processes() / 2 + 1;
  }

  @Override
  protected List<String> kinds() {
    return List.of("prepare", "commit", "view-change", "new-view", "join", "want", "committed");
  }

  @Override
  protected void received(int from, Packet packet) {
    try {
      switch (packet.kind()) {
        case PREPARE -> prepared(packet);
        case COMMIT -> voted(from, packet);
        case VIEW_CHANGE -> changed(packet);
        case NEW_VIEW -> announced(packet);
        case JOIN -> joined(packet);
        case WANT -> serve(from, packet);
        case COMMITTED -> learned(packet);
        default -> guilty(from);
      }
    } catch (MalformedValueException garbage) {
      guilty(from);
    }
  }

  // Order.

  private Slot slot(long index) {
    return slots.computeIfAbsent(index, i -> new Slot());
  }

  @Override
  protected void propose() {
    Position last = certifier.position();
    if (!isActive || leader(view) != self || last.view() != view) {
      return;
    }
    next = Math.max(next, last.step()); // The counter may be further than this replica remembers.
    while (next <= basis.last()) {
      propose(basis.batch(next));
    }
    while (next <= Math.min(limit(), application.applied() + log.ring())) {
      Value batch = application.take();
      if (batch.equals(ReplicatedApplication.EMPTY_BATCH)) {
        return;
      }
      propose(batch);
    }
  }

  private void propose(Value batch) {
    long index = next++;
    Certified certified = certifier.order(view, index, Statement.digest(batch));
    broadcast(new Packet(PREPARE, view, index, batch, certified.encode()));
    if (isNear(index)) {
      // At once: a view change must show everything that was certified.
      prepare(index, new Prepared(batch, certified));
    }
  }

  /** A leader has proposed a batch. Any process may pass on this message. */
  private void prepared(Packet packet) {
    long index = packet.index();
    if (packet.view() < view || !isNear(index) || packet.body().length() > log.entryBytes()) {
      return;
    }
    Slot slot = slot(index);
    boolean isEarly = packet.view() > view || !isActive;
    Certified certified = Certified.decode(packet.signature());
    // The counter certifies one batch for each view and index, so all processes see the same.
    if ((isEarly ? slot.earlyView : slot.view) >= packet.view()
        || !certifier.isCertified(
            leader(packet.view()),
            certified,
            at(packet.view(), index),
            Purpose.ORDER,
            Statement.digest(packet.body()))) {
      return;
    }
    if (isEarly) {
      // Apart from the batch of this view, which this replica may still have to show.
      slot.earlyView = packet.view();
      slot.early = new Prepared(packet.body(), certified);
      return;
    }
    prepare(index, new Prepared(packet.body(), certified));
  }

  /** The leader of the current view has proposed a batch. */
  private void prepare(long index, Prepared batch) {
    Slot slot = slot(index);
    slot.prepare(view, batch);
    if (index <= ordered) {
      commit(slot);
    }
    follow();
  }

  /**
   * Certifies the batches of the current view strictly in order. With a gap this replica could not
   * show all batches up to the last one that it has certified, and its view change would be
   * refused.
   */
  private void follow() {
    while (isActive) {
      long index = ordered + 1;
      Slot slot = slots.get(index);
      Prepared prepared = slot == null ? null : slot.prepared;
      // The limit also bounds the size of view changes.
      if (slot == null || prepared == null || slot.view != view || index > limit()) {
        return;
      }
      boolean isRight =
          index <= basis.last()
              ? prepared.batch().equals(basis.batch(index))
              : application.isValid(prepared.batch());
      if (!isRight) {
        changeView(view + 1);
        return;
      }
      ordered = index;
      // After a restart the counter may be further than this replica remembers.
      if (leader(view) != self && certifier.canCertify(at(view, index))) {
        Certified certified = certifier.order(view, index, slot.digest);
        slot.votes.put(self, new Vote(view, slot.digest, certified));
        broadcast(new Packet(COMMIT, view, index, slot.digest, certified.encode()));
      }
      commit(slot);
    }
  }

  private void voted(int from, Packet packet) {
    // The leader's vote is its PREPARE.
    if (packet.view() < view || !isNear(packet.index()) || from == leader(packet.view())) {
      return;
    }
    Slot known = slots.get(packet.index());
    Vote last = known == null ? null : known.votes.get(from);
    if ((last != null && last.view() >= packet.view())
        || (known != null && known.isCommitted && known.view == packet.view())) {
      return; // Not needed, so the counter need not check it.
    }
    // Only a certified vote counts: its sender can never leave this batch out of a view change.
    Certified certified = Certified.decode(packet.signature());
    if (!certifier.isCertified(
        from, certified, at(packet.view(), packet.index()), Purpose.ORDER, packet.body())) {
      guilty(from);
      return;
    }
    Slot slot = slot(packet.index());
    slot.votes.put(from, new Vote(packet.view(), packet.body(), certified));
    if (isActive && packet.index() <= ordered) {
      commit(slot);
    }
    watch();
  }

  private void commit(Slot slot) {
    if (slot.view != view || slot.isCommitted) {
      return;
    }
    SortedMap<Integer, Certified> alike = slot.matchingVotes();
    // A quorum, with the leader. Every later view begins with view changes of a quorum, one of
    // them from a process that has certified this batch and must show it.
    if (1 + alike.size() >= quorum || !rules.awaitsCommits()) {
      slot.isCommitted = true;
      slot.committed = alike;
      execute();
    }
  }

  private void execute() {
    long before = application.applied();
    Slot slot = slots.get(before + 1);
    while (slot != null && slot.isCommitted && slot.prepared != null && end() == null) {
      long index = application.applied() + 1;
      execution.execute(index, slot.prepared.batch());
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
    // Nobody needs votes for batches up to the stable checkpoint. A replica that was behind goes on
    // after it.
    ordered = Math.max(ordered, execution.stable());
    if (isActive) {
      List.copyOf(slots.headMap(ordered, true).values()).forEach(this::commit);
    }
    execute();
    follow();
    propose();
    watch();
  }

  @Override
  protected boolean misses() {
    Slot after = slots.get(ordered + 1);
    return isActive && after != null && !after.votes.isEmpty() && after.view < view;
  }

  @Override
  protected void askAgain() {
    long from = isActive ? ordered + 1 : application.applied() + 1;
    broadcast(new Packet(WANT, view, from, Value.EMPTY));
  }

  private void serve(int from, Packet packet) {
    if (from == self || !isNear(packet.index())) {
      return;
    }
    slots
        .subMap(packet.index(), packet.index() + ANSWERS_MAX)
        .forEach((index, slot) -> {
          Prepared prepared = slot.prepared;
          if (prepared != null && slot.view < packet.view() && slot.isCommitted) {
            Value body = committed(prepared.batch(), slot.committed);
            Value signature = prepared.certified().encode();
            send(from, new Packet(COMMITTED, slot.view, index, body, signature));
          } else if (prepared != null && slot.view == packet.view()) {
            send(
                from,
                new Packet(
                    PREPARE, slot.view, index, prepared.batch(), prepared.certified().encode()));
          }
        });
  }

  private static Value committed(Value batch, SortedMap<Integer, Certified> votes) {
    ValueWriter writer = new ValueWriter().putValue(batch);
    votes.forEach((from, vote) -> writer.putInt(from).putValue(vote.encode()));
    return writer.toValue();
  }

  /**
   * Executes a batch that was committed in a view that this replica has left. Maybe only one other
   * correct replica has executed it, and the client needs the answer of this one, too.
   */
  private void learned(Packet packet) {
    if (packet.index() != application.applied() + 1 || end() != null) {
      return;
    }
    ValueReader reader = new ValueReader(packet.body());
    Value batch = reader.takeValue();
    Value digest = Statement.digest(batch);
    Position position = at(packet.view(), packet.index());
    int leader = leader(packet.view());
    Certified leaders = Certified.decode(packet.signature());
    if (!certifier.isCertified(leader, leaders, position, Purpose.ORDER, digest)) {
      return;
    }
    Set<Integer> certifiers = new TreeSet<>(List.of(leader));
    while (!reader.isAtEnd()) {
      int process = reader.takeInt();
      if (certifier.isCertified(
          process, Certified.decode(reader.takeValue()), position, Purpose.ORDER, digest)) {
        certifiers.add(process);
      }
    }
    if (certifiers.size() >= quorum) {
      execution.execute(packet.index(), batch);
      moved();
    }
  }

  // View change.

  @Override
  public void changeView(long wanted) {
    // The counter may be further than this replica remembers.
    long to =
        certifier.canCertify(new Position(wanted, 0)) ? wanted : certifier.position().view() + 1;
    if (wanted <= view || end() != null || (isActive && hidesBatches())) {
      return;
    }
    if (!isActive) {
      // A Byzantine process may have sent its view change to this process alone. Then the others
      // do not follow, and this one would be ahead of them for ever.
      for (Map.Entry<Integer, Change> each : changes.atLeast(view).entrySet()) {
        Change change = each.getValue();
        if (each.getKey() != self) {
          broadcast(new Packet(VIEW_CHANGE, change.view(), each.getKey(), change.encoded()));
        }
      }
    }
    Value shown = leave();
    Value digest = Statement.digest(shown);
    // From here on the counter certifies nothing in lower views.
    certifier.extendChain(new Position(to, 0), Purpose.LEAVE, digest);
    Packet change =
        new Packet(VIEW_CHANGE, to, self, new HybsterViewChange(shown, certifier.chain()).encode());
    ownChange = change;
    joining = null;
    left(to);
    broadcast(change);
  }

  /**
   * Whether the counter has certified batches that this replica does not know since a restart. Its
   * view change would be refused, and so would all later ones until another view begins. So it
   * stays until it has these batches, or a stable checkpoint covers them.
   */
  private boolean hidesBatches() {
    Position last = certifier.position();
    return rules.mustShowAll()
        && (last.view() != basis.view() || last.step() - 1 > Math.max(ordered, basis.last()));
  }

  /** This replica's report on its last view, as the content of a view change. */
  private Value leave() {
    Value shown = content;
    if (shown == null) {
      SortedMap<Long, Prepared> prepared = new TreeMap<>();
      slots
          .subMap(Math.max(execution.stable(), basis.last()), false, Long.MAX_VALUE, false)
          .forEach((index, slot) -> {
            if (slot.prepared != null && slot.view == view && index <= ordered) {
              prepared.put(index, slot.prepared);
            }
          });
      shown = new Content(execution.proof(), basis, joined, prepared).encode();
      content = shown;
    }
    return shown;
  }

  private void changed(Packet packet) {
    if (!changes.add(packet)) {
      return;
    }
    // One of f + 1 processes is correct, and has a reason. Fewer could be Byzantine.
    List<Long> higher =
        changes.atLeast(view).values().stream()
            .map(Change::view)
            .filter(v -> v > view)
            .sorted()
            .toList();
    if (higher.size() > log.faults()) {
      changeView(higher.get(0));
    }
    if (changes.atLeast(view).size() >= quorum) {
      expectView();
    }
    announce();
  }

  /** Leader of a new view: begins it once enough view changes are here. */
  private void announce() {
    if (isActive || leader(view) != self || announced == view) {
      return;
    }
    TreeMap<Integer, Value> shown = new TreeMap<>();
    List<Change> current = new ArrayList<>();
    changes
        .atLeast(view)
        .forEach((from, change) -> {
          if (change.view() == view && shown.size() < quorum) {
            shown.put(from, change.encoded());
            current.add(change);
          }
        });
    Position position = new Position(view, 1);
    if (current.size() >= quorum && certifier.canCertify(position)) {
      announced = view;
      Value digest = changes.basis(view, current).digest();
      Certified certified = certifier.extendChain(position, Purpose.JOIN, digest);
      broadcast(
          new Packet(NEW_VIEW, view, 0, HybsterViewChange.encodeAll(shown), certified.encode()));
    }
  }

  /** The leader of a view shows with what it begins. Any process may pass on this message. */
  private void announced(Packet packet) {
    long itsView = packet.view();
    if (itsView < Math.max(1, view) || (itsView == view && (isActive || joining != null))) {
      return;
    }
    List<Change> all = changes.shownIn(packet);
    if (all == null) {
      return;
    }
    Basis found = changes.basis(itsView, all);
    Position position = new Position(itsView, 1);
    Value digest = found.digest();
    Certified leaders = Certified.decode(packet.signature());
    // Otherwise another process could show other view changes, and split those that join.
    if (!certifier.isCertified(leader(itsView), leaders, position, Purpose.JOIN, digest)) {
      return;
    }
    joins.put(leader(itsView), new Link(Purpose.JOIN, digest, leaders));
    for (Change change : all) {
      execution.adopt(change.checkpoint(), change.content().proof());
    }
    leave();
    if (certifier.canCertify(position)) {
      Certified certified = certifier.extendChain(position, Purpose.JOIN, digest);
      broadcast(new Packet(JOIN, itsView, self, digest, certified.encode()));
    }
    left(itsView);
    joining = found;
    newView = packet;
    expectView();
    join();
  }

  private void joined(Packet packet) {
    int from = (int) Math.min(packet.index(), Integer.MAX_VALUE);
    Certified certified = Certified.decode(packet.signature());
    Link before = joins.get(from);
    if (from < 1
        || from > log.processes()
        || (before != null && before.certified().position().view() >= packet.view())
        || !certifier.isCertified(
            from, certified, new Position(packet.view(), 1), Purpose.JOIN, packet.body())) {
      return;
    }
    joins.put(from, new Link(Purpose.JOIN, packet.body(), certified));
    join();
  }

  /** Begins a view once a quorum has certified the same basis. At most one basis gets there. */
  private void join() {
    Basis found = joining;
    if (found == null) {
      return;
    }
    Value digest = found.digest();
    SortedMap<Integer, Certified> alike = new TreeMap<>();
    joins.forEach((from, link) -> {
      if (link.certified().position().view() == found.view() && link.digest().equals(digest)) {
        alike.put(from, link.certified());
      }
    });
    if (alike.size() < quorum) {
      return;
    }
    joining = null;
    basis = found;
    joined = alike;
    content = null;
    certifier.clearChain();
    ordered = Math.max(found.stable(), execution.stable());
    next = found.stable() + 1;
    entered(found.view());
    for (Slot slot : slots.values()) {
      if (slot.early != null && slot.earlyView == view) {
        slot.prepare(view, slot.early);
      }
    }
    moved();
  }

  @Override
  protected void tellStatus(int to, long wanted) {
    Packet begun = newView;
    if (begun != null && begun.view() >= wanted) {
      send(to, begun);
      joins.forEach((from, link) ->
          send(
              to,
              new Packet(
                  JOIN,
                  link.certified().position().view(),
                  from,
                  link.digest(),
                  link.certified().encode())));
    }
    if (!isActive && ownChange != null) {
      send(to, ownChange);
    }
  }

  /** The number of indexes about which messages are kept. */
  int slots() {
    return slots.size();
  }
}
