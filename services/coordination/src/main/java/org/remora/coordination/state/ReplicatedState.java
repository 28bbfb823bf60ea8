package org.remora.coordination.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.tree.Change;
import org.remora.coordination.tree.Multi;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Transaction;
import org.remora.coordination.tree.Tree;
import org.remora.coordination.tree.TreeParts;
import org.remora.coordination.tree.Write;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.Refusal;
import org.remora.group.StateLimit;
import org.remora.log.Origin;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * The replicated state of the coordination service: the tree of nodes and the sessions of the
 * clients. Used on the event loop.
 *
 * <p>All checks of a request are made here, at its position in the log. Nothing may depend on a
 * clock or on randomness. A command may do only what the {@link Rule}s permit to its sender.
 *
 * <p>Stored commands are replayed, and replicas compare their results and snapshots. So those must
 * stay the same, byte for byte.
 */
public final class ReplicatedState implements StateLimit.Machine {
  /**
   * A {@code reconfig} request that was accepted and has not ended yet.
   *
   * @param id the {@link #step} that has accepted it
   * @param server the number of the client's server
   * @param record as the client sent it
   */
  public record Reconfig(long id, int server, Value record) {}

  private final Trust trust;
  private final Senders senders;
  private final ServiceClock clock;
  private final Owners owners;
  private final Rights rights;
  private final StateQuota room;
  private final StateLimit limit = new StateLimit();

  /** {@link Trust#log} of the log that has applied the last command. */
  int log;

  private Node root = Tree.empty();
  private long zxid;
  private long step;
  private long lastSession;
  private final TreeMap<Long, Session> sessions = new TreeMap<>();

  /** The paths of all containers and TTL nodes. */
  private final TreeSet<String> expirable = new TreeSet<>();

  final PartialBatches partial = new PartialBatches();
  final StateImport stateImport = new StateImport();
  private @Nullable Reconfig reconfig;
  private StateObserver observer = StateObserver.NONE;

  /** The state of a new service on the crash log. */
  public ReplicatedState() {
    this(Trust.FULL);
  }

  /** The state of a new service. */
  public ReplicatedState(Trust trust) {
    this.trust = trust;
    clock = new ServiceClock(trust);
    owners = new Owners(trust);
    rights = new Rights(trust);
    room = new StateQuota(trust, limit);
    senders = trust.toleratesLies() ? new UntrustedSenders(this) : new TrustedSenders(this);
    reindex();
  }

  /**
   * The state of another service.
   *
   * @param zxid its last transaction
   * @param open the open sessions; clients resume them with their passwords
   */
  public ReplicatedState(Node root, long zxid, Collection<Session> open) {
    this(Trust.FULL);
    this.root = root;
    this.zxid = zxid;
    open.forEach(session -> sessions.put(session.id, session.imported()));
    reindex();
  }

  /**
   * The nodes and sessions of this state, as the start of another service. The list of members is
   * left out: clients that read it would connect to the old servers.
   */
  public ReplicatedState forAnotherService() {
    Node unlisted = Tree.replace(root, Paths.CONFIG, Tree.get(Tree.empty(), Paths.CONFIG));
    ReplicatedState other = new ReplicatedState(unlisted, zxid, sessions());
    other.lastSession = lastSession;
    return other;
  }

  /** Sets the observer of changes. Call this on the event loop. */
  public void observe(StateObserver newObserver) {
    observer = newObserver;
  }

  /** The current tree. It is immutable, so later changes do not affect it. */
  public Node root() {
    return root;
  }

  /** The last transaction that took effect. */
  public long zxid() {
    return zxid;
  }

  /** How many nodes there are. */
  public int nodes() {
    return 1 + root.children().nodes();
  }

  @Override
  public StateLimit stateLimit() {
    return limit;
  }

  /** The limits of the servers. */
  public StateQuota room() {
    return room;
  }

  /** The fault model. */
  public Trust trust() {
    return trust;
  }

  /** The service's clock. */
  public ServiceClock clock() {
    return clock;
  }

  /** The servers that own sessions. */
  public Owners owners() {
    return owners;
  }

  /** The rights of the servers. */
  public Rights rights() {
    return rights;
  }

  /** The number of batches that have taken effect. */
  public long step() {
    return step;
  }

  /** The open sessions, in the order of their ids. */
  public Collection<Session> sessions() {
    return sessions.values();
  }

  /** The open session with this id; null if it has ended or never existed. */
  public @Nullable Session session(long id) {
    return sessions.get(id);
  }

  /**
   * The last transaction that the client of a session can have seen in this history. For an
   * imported session that is unused so far, it is that of the import: its former service has given
   * the later ids to other transactions.
   */
  public long zxidFor(long session) {
    Session known = sessions.get(session);
    return known != null && known.heard == 0 && !stateImport.origin().isEmpty()
        ? stateImport.zxid()
        : zxid;
  }

  /** The request in progress; null if there is none. */
  public @Nullable Reconfig reconfig() {
    return reconfig;
  }

  /** The paths of all containers and TTL nodes, sorted. */
  public NavigableSet<String> expirable() {
    return expirable;
  }

  @Override
  public Value apply(long index, Value fragment) {
    return apply(Origin.TRUSTED, index, fragment);
  }

  /**
   * Applies one fragment of a batch. The last one executes all requests of the batch. Among liars,
   * no bytes make it throw.
   *
   * @return empty while fragments are missing. Otherwise the answers; among liars only the error
   *     code of the last one, because that log stores and sends the results
   */
  @Override
  public Value apply(Origin sender, long index, Value fragment) {
    if (!senders.includes(sender)) {
      throw new IllegalStateException("this coordination state was made for the other kind of log");
    }
    return limit.apply(sender, fragment) ? Value.EMPTY : senders.apply(sender, fragment);
  }

  /**
   * Adds a fragment of a server. Returns its batch if that is complete and begins now, else null.
   */
  @Nullable Batch assemble(int server, Fragment fragment) {
    Value whole = partial.add(server, fragment);
    if (whole == null) {
      return null;
    }
    Batch batch = Batch.decode(whole);
    observer.begins(server, batch);
    step++;
    return batch;
  }

  /** Executes a command of the batch that has begun, and notifies the observer. */
  Answer perform(Origin sender, Batch batch, int number) {
    Answer answer = perform(sender, batch.commands().get(number));
    observer.answered(sender, batch.run(), number, answer);
    return answer;
  }

  private Answer perform(Origin sender, Command command) {
    try {
      RecordWriter reply = new RecordWriter();
      switch (command) {
        case Command.Request request -> perform(sender, request, reply);
        case Command.Open open -> open(sender, open, reply);
        case Command.Resume resume -> resume(sender, resume, reply);
        case Command.Heard heard -> heard.sessions().forEach(id -> touch(sender, id));
        case Command.Expire expire -> {
          Session session = sessions.get(expire.session());
          // Expire it only if the client was not heard from since the proposer looked.
          if (session != null && session.heard == expire.heard()) {
            require(session.owner.equals(sender), Rule.OWNER_EXPIRES);
            end(session);
          }
        }
        case Command.Silent vote -> owners.vote(sender, vote).forEach(this::end);
        case Command.Sweep sweep -> {
          Transaction transaction =
              new Transaction(root, zxid + 1, senders.timeForSweeps(), 0, List.of(), false);
          transaction.sweep(sweep.path());
          commit(transaction);
        }
        case Command.Allow allow -> {
          require(trust.isAdministrator(sender), Rule.ADMINISTRATOR);
          rights.set(allow.server(), allow.identities());
          if (!rights.admits(allow.server())) {
            partial.drop(Trust.code(allow.server()));
          }
        }
        case Command.ImportPiece piece -> {
          require(rights.permits(sender, Identity.SUPER), Rule.IMPORT);
          importPiece(sender, piece);
        }
        default -> {
          senders.checkChangeOfMembers();
          changeMembers(command);
        }
      }
      return new Answer(Errors.OK, zxid, reply.toValue());
    } catch (Refusal refusal) {
      return new Answer(refusal.code(), zxid, Value.EMPTY);
    } catch (MalformedValueException malformed) {
      return new Answer(Errors.MARSHALLING, zxid, Value.EMPTY);
    }
  }

  void require(boolean condition, Rule rule) {
    if (!condition && trust.keeps(rule)) {
      throw new Refusal(Errors.NO_AUTH);
    }
  }

  private void changeMembers(Command command) {
    if (command instanceof Command.Members members) {
      list(members.data());
    } else if (command instanceof Command.BeginReconfig begin) {
      beginReconfig(begin);
    } else if (command instanceof Command.EndReconfig end) {
      endReconfig(end);
    }
  }

  private void beginReconfig(Command.BeginReconfig begin) {
    if (reconfig != null) {
      throw new Refusal(Errors.RECONFIG_IN_PROGRESS);
    }
    if (ConfigVersion.of(Tree.get(root, Paths.CONFIG).data()) > begin.version()) {
      throw new Refusal(Errors.BAD_VERSION);
    }
    reconfig = new Reconfig(step, begin.server(), begin.record());
  }

  private void endReconfig(Command.EndReconfig end) {
    if (reconfig != null && reconfig.id == end.id()) {
      reconfig = null;
      list(end.data());
    }
  }

  private void list(Value members) {
    Node node = Tree.get(root, Paths.CONFIG);
    // A server that lags behind must not bring back earlier members.
    if (members.equals(node.data()) || ConfigVersion.of(members) < ConfigVersion.of(node.data())) {
      return;
    }
    if (zxid != 0) { // a service without any client so far must still accept an import
      zxid++;
    }
    Node changed = node.withData(members, zxid, clock.stamp, -1); // as in ZooKeeper, -1 stays
    root = Tree.replace(root, Paths.CONFIG, changed);
    limit.setSize(limit.size() + members.length() - node.data().length());
    observer.changed(new Change(Change.Type.DATA, Paths.CONFIG, zxid, changed, List.of()));
  }

  /**
   * Collects the state of another service, and switches to it with the last piece. The sender owns
   * the imported sessions.
   */
  private void importPiece(Origin sender, Command.ImportPiece next) {
    if (zxid != 0) {
      // A client has connected first. Its session and its changes must not be lost.
      stateImport.drop();
      throw new Refusal(Errors.NODE_EXISTS);
    }
    List<Value> pieces = stateImport.add(next, limit);
    if (pieces.isEmpty()) {
      return;
    }
    ReplicatedState other = new ReplicatedState();
    other.restore(pieces.iterator());
    stateImport.requireRoom(other.limit.size(), limit);
    stateImport.end(next.origin(), other.zxid);
    root = other.root;
    zxid = other.zxid;
    lastSession = other.lastSession;
    other.sessions().forEach(session -> add(session.ownedBy(sender)));
    reindex();
  }

  void add(Session session) {
    Session replaced = sessions.put(session.id, session);
    if (replaced != null) { // by a second import, after one that had no transaction
      owners.remove(replaced);
    }
    owners.add(session);
  }

  private void touch(Origin sender, long id) {
    Session session = sessions.get(id);
    if (session != null && (session.owner.equals(sender) || !trust.keeps(Rule.OWNER_REPORTS))) {
      session.heard = step;
    }
  }

  private void perform(Origin sender, Command.Request request, RecordWriter reply) {
    require(rights.admits(sender), Rule.ADMISSION);
    Session session = sessions.get(request.session());
    if (session == null) {
      throw new Refusal(Errors.SESSION_EXPIRED);
    }
    require(session.owner.equals(sender), Rule.OWNER_WRITES);
    if (session.connection != request.connection()) {
      // The session has moved to another connection since. The client does not know the fate of
      // this request, and may have sent something else over the new connection.
      throw new Refusal(Errors.SESSION_MOVED);
    }
    session.heard = step;
    List<Identity> identities = rights.permitted(sender, request.identities());
    Transaction transaction =
        new Transaction(
            root, zxid + 1, clock.stamp, session.id, identities, request.enforcesQuotas());
    room.begin(sender, transaction);
    ValueReader record = new ValueReader(request.record());
    switch (request.op()) {
      case Ops.CLOSE_SESSION -> end(session);
      case Ops.SYNC -> reply.putText(Records.takePath(record));
      case Ops.MULTI -> {
        if (Multi.perform(record, transaction, () -> room.admits(sender, transaction), reply)) {
          commit(transaction);
        }
      }
      case Ops.CHECK -> throw new Refusal(Errors.UNIMPLEMENTED);
      default -> {
        Write write = Write.decode(request.op(), record);
        if (write.op() == Ops.DELETE_CONTAINER) {
          senders.checkDeleteContainer(write.path(), identities);
        }
        write.perform(transaction, reply);
        room.require(sender, transaction);
        commit(transaction);
      }
    }
  }

  private void commit(Transaction transaction) {
    if (transaction.hasChanged()) {
      zxid++;
    }
    take(transaction);
  }

  private void take(Transaction transaction) {
    root = transaction.root();
    room.take(transaction);
    for (Change change : transaction.changes()) {
      index(change);
      observer.changed(change);
    }
  }

  private void index(Change change) {
    Node.Birth birth = change.node().birth();
    boolean gone = change.type() == Change.Type.DELETED;
    switch (birth.kind()) {
      case EPHEMERAL -> {
        Session owner = sessions.get(birth.owner());
        if (owner != null) {
          put(owner.ephemerals, change.path(), gone);
        }
      }
      case CONTAINER, TTL -> put(expirable, change.path(), gone);
      case PERSISTENT -> {}
    }
  }

  private void reindex() {
    expirable.clear();
    room.recount(root);
    Tree.walk(
        "", root, (path, node) -> index(new Change(Change.Type.CREATED, path, 0, node, List.of())));
  }

  private static void put(Set<String> paths, String path, boolean gone) {
    if (gone) {
      paths.remove(path);
    } else {
      paths.add(path);
    }
  }

  private void open(Origin sender, Command.Open open, RecordWriter reply) {
    require(rights.admits(sender), Rule.ADMISSION);
    requireSeen(open.zxid());
    room.requireForSession(open, sessions.size(), owners.sessionsOf(sender));
    zxid++;
    do {
      lastSession++;
    } while (sessions.containsKey(lastSession)); // imported sessions may have any id
    Session session =
        new Session(lastSession, open.verifier(), open.timeoutMillis(), 1, step, sender);
    add(session);
    reply.putLong(session.id).putLong(session.connection);
  }

  private void resume(Origin sender, Command.Resume resume, RecordWriter reply) {
    require(rights.admits(sender), Rule.ADMISSION);
    requireSeen(resume.zxid());
    Session session = sessions.get(resume.session());
    if (session == null || !session.verifier.equals(resume.verifier())) {
      throw new Refusal(Errors.SESSION_EXPIRED);
    }
    require(session.owner.equals(sender), Rule.OWNER_RESUMES);
    session.connection++;
    owners.remove(session);
    session.timeoutMillis = resume.timeoutMillis();
    owners.add(session);
    session.heard = step;
    observer.moved(session.id);
    reply.putLong(session.id).putLong(session.connection);
  }

  /**
   * Refuses a client that has seen a later transaction than the last one here. All transactions
   * that any client saw before this command was appended are applied here. So such a client has
   * seen its transaction in another service.
   */
  private void requireSeen(long seen) {
    if (seen > zxid) {
      throw new Refusal(Errors.RUNTIME_INCONSISTENCY);
    }
  }

  /** Ends a session and deletes its ephemeral nodes, all in one transaction. */
  private void end(Session session) {
    zxid++;
    Transaction transaction = new Transaction(root, zxid, clock.stamp, 0, List.of(), false);
    transaction.removeAll(session.ephemerals);
    sessions.remove(session.id);
    owners.remove(session);
    take(transaction);
    observer.ended(session.id);
  }

  /**
   * Answers {@link Rights#QUESTION} among liars. Otherwise returns the last transaction and the
   * source of imported state: {@link StateImport#origin} and {@link StateImport#zxid}.
   */
  @Override
  public Value query(Value question) {
    return senders.query(question);
  }

  /** The last transaction and the source of imported state. */
  Value content() {
    return new RecordWriter()
        .putLong(zxid)
        .putText(stateImport.origin())
        .putLong(stateImport.zxid())
        .toValue();
  }

  /** The parts of {@link #capture} as one value, each after its length. */
  @Override
  public Value snapshot() {
    List<Value> parts = new ArrayList<>();
    capture()
        .forEachRemaining(
            part -> parts.add(new ValueWriter(ValueWriter.sizeOf(part)).putValue(part).toValue()));
    return Parts.join(parts);
  }

  @Override
  public void restore(Value snapshot) {
    ValueReader reader = new ValueReader(snapshot);
    List<Value> parts = new ArrayList<>();
    while (!reader.isAtEnd()) {
      parts.add(reader.takeValue());
    }
    restore(parts.iterator());
  }

  /**
   * Encodes the sessions immediately. The tree is encoded later, part by part, since it is
   * immutable.
   */
  @Override
  public Iterator<Value> capture() {
    RecordWriter head =
        new RecordWriter(1 << 12)
            .putByte(senders.format())
            .putLong(zxid)
            .putLong(clock.stamp)
            .putLong(step)
            .putLong(lastSession);
    senders.encode(head);
    if (reconfig != null) {
      head.putLong(reconfig.id).putInt(reconfig.server).putValue(reconfig.record);
    }
    List<Value> first = new ArrayList<>();
    first.add(limit.prepend(head.toValue()));
    first.addAll(stateImport.pieces());
    return Parts.prepend(first, TreeParts.encode(root));
  }

  @Override
  public void restore(Iterator<Value> parts) {
    ValueReader head = new ValueReader(limit.restore(parts.next()));
    // A backup may come from the other log.
    Senders ofSnapshot =
        Batch.takeFormat(head, UntrustedSenders.FORMAT) == UntrustedSenders.FORMAT
            ? new UntrustedSenders(this)
            : new TrustedSenders(this);
    zxid = head.takeLong();
    clock.stamp = head.takeLong();
    step = head.takeLong();
    lastSession = head.takeLong();
    sessions.clear();
    ofSnapshot.restore(head, parts);
    reconfig =
        head.isAtEnd()
            ? null
            : new Reconfig(head.takeLong(), head.takeInt(), Records.takeCopy(head));
    head.end();
    root = TreeParts.restore(parts, trust.limitsServers());
    reindex();
    observer.restored();
  }
}
