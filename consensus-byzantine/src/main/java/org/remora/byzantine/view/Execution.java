package org.remora.byzantine.view;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.common.Findings;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.common.Statement.Kind;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Executes committed batches in order, whichever protocol has committed them. Makes checkpoints of
 * the state. If this replica lacks batches or a snapshot, this class fetches them from the other
 * replicas. The class has a message channel of its own.
 *
 * <p>A checkpoint is stable once a quorum of replicas has signed it. Then at least one correct
 * replica has that state, and nobody needs the messages about the batches up to the checkpoint.
 */
public final class Execution {
  private static final int CHANNEL = 2;

  /** The most batches with which a replica answers one {@link #WANT}. */
  private static final int ANSWERS_MAX = 64;

  /** The sender has signed the checkpoint in the body. */
  private static final int CHECKPOINT = 1;

  /** The body is a stable checkpoint with its signatures. */
  private static final int STABLE = 2;

  /** Asks for the batches from an index on. */
  private static final int WANT = 3;

  /** The sender has executed the batch in the body at an index. */
  private static final int EXECUTED = 4;

  /**
   * Asks for chunk {@code index} of the snapshot with the checkpoint in the body. The answer
   * repeats the view, which numbers the question.
   */
  static final int FETCH = 5;

  /** Answers {@link #FETCH}; an empty body if the sender does not keep that snapshot. */
  static final int CHUNK = 6;

  /** The protocol that commits the batches. */
  public interface Protocol {
    /** The stable checkpoint or the last executed batch has moved on. */
    void moved();

    /** The replica cannot go on. */
    void failed(Throwable why);
  }

  final ByzantineLog log;
  final ProcessContext process;
  private final ReplicatedApplication application;
  private final Protocol protocol;
  private final Signatures signatures;
  private final Findings findings;
  private final Links links;
  private final int quorum;
  private final SnapshotTransfer transfer;

  /** The newest stable checkpoint; empty if there is none. */
  private Value stable = Value.EMPTY;

  /** The stable checkpoint with its signatures; empty if there is none. */
  private Value proof = Value.EMPTY;

  /** By process and index, the checkpoints that were signed after the stable one. */
  private final List<TreeMap<Long, Signed>> signed = new ArrayList<>();

  /** By index, the last batches that were executed. */
  private final TreeMap<Long, Value> executed = new TreeMap<>();

  /** By process and index, batches that it says it has executed, and that this one has not. */
  private final List<TreeMap<Long, Value>> told = new ArrayList<>();

  private boolean failed;

  private record Signed(Value checkpoint, Value signature) {}

  /**
   * The execution at one replica.
   *
   * @param quorum how many replicas must sign a checkpoint. One of them must be correct, and the
   *     correct replicas must be that many
   * @param findings gets proofs that a replica is Byzantine
   */
  public Execution(
      ByzantineLog log,
      ProcessContext process,
      ReplicatedApplication application,
      int quorum,
      Findings findings,
      Protocol protocol) {
    this.log = log;
    this.process = process;
    this.application = application;
    this.quorum = quorum;
    this.findings = findings;
    this.protocol = protocol;
    signatures = application.signatures();
    for (int p = 0; p <= log.processes(); p++) {
      signed.add(new TreeMap<>());
      told.add(new TreeMap<>());
    }
    links = process.links(CHANNEL, Execution::describe);
    transfer = new SnapshotTransfer(this);
  }

  /** Starts to take part. Asks for what the others have executed before this replica started. */
  public void begin() {
    links.onReceive(this::received);
    catchUp();
  }

  /** The index of the newest stable checkpoint; 0 if there is none. */
  public long stable() {
    return ReplicatedApplication.indexOf(stable);
  }

  /** The newest stable checkpoint with its signatures; empty if there is none. */
  public Value proof() {
    return proof;
  }

  /** Whether this replica has not reached the stable checkpoint. */
  public boolean isBehind() {
    return application.applied() < stable();
  }

  /** Executes a committed batch if it is the next one. */
  public void execute(long index, Value batch) {
    if (index != application.applied() + 1 || failed) {
      return;
    }
    application.apply(batch);
    executed.put(index, batch);
    told.forEach(batches -> batches.headMap(index, true).clear());
    if (index % log.checkpointEvery() == 0 && !failed) {
      checkpoint(index);
    }
  }

  private void checkpoint(long index) {
    Value checkpoint;
    try {
      checkpoint = application.checkpoint();
    } catch (RuntimeException | Error thrown) { // user code: there are no snapshots without it
      fail(new IllegalStateException("the state machine failed to make a snapshot", thrown));
      return;
    }
    if (index > stable()) {
      Value signature = signatures.sign(Kind.CHECKPOINT, 0, index, checkpoint);
      links.broadcast(new Packet(CHECKPOINT, 0, index, checkpoint, signature).encode());
    } else {
      forget();
    }
  }

  void send(int to, Packet packet) {
    links.send(to, packet.encode());
  }

  private void received(int from, Value bytes) {
    Packet packet = Packet.decode(bytes);
    if (failed) {
      return;
    }
    if (packet == null) {
      guilty(from);
      return;
    }
    switch (packet.kind()) {
      case CHECKPOINT -> signed(from, packet);
      case STABLE -> adopt(from, packet);
      case WANT -> serve(from, packet.index());
      case EXECUTED -> told(from, packet);
      case FETCH ->
          send(
              from,
              new Packet(
                  CHUNK,
                  packet.view(),
                  packet.index(),
                  application.chunk(
                      packet.body(), (int) Math.min(Integer.MAX_VALUE, packet.index()))));
      case CHUNK -> transfer.received(from, packet);
      default -> guilty(from);
    }
  }

  void guilty(int process) {
    findings.record(process, Finding.Guilt.MALFORMED_MESSAGE, 0);
  }

  private void signed(int from, Packet packet) {
    long index = ReplicatedApplication.indexOf(packet.body());
    if (index == 0 || index % log.checkpointEvery() != 0) {
      guilty(from);
      return;
    }
    if (index <= stable()) {
      return;
    }
    TreeMap<Long, Signed> known = signed.get(from);
    known.putIfAbsent(index, new Signed(packet.body(), packet.signature()));
    // A correct process signs at most this many before one becomes stable.
    if (known.size() > log.entriesMax() / log.checkpointEvery() + 1) {
      known.pollFirstEntry();
    }
    SortedMap<Integer, Value> alike = new TreeMap<>();
    for (int p = 1; p < signed.size(); p++) {
      Signed other = signed.get(p).get(index);
      if (other != null && other.checkpoint.equals(packet.body())) {
        alike.put(p, other.signature);
      }
    }
    if (alike.size() < quorum) {
      return; // Signatures are checked only when they are enough.
    }
    for (Map.Entry<Integer, Value> each : List.copyOf(alike.entrySet())) {
      if (!isSigned(each.getKey(), packet.body(), each.getValue())) {
        guilty(each.getKey());
        signed.get(each.getKey()).remove(index);
        alike.remove(each.getKey());
      }
    }
    if (alike.size() >= quorum) {
      adopt(packet.body(), new Certificate(packet.body(), alike).encode());
    }
  }

  private boolean isSigned(int process, Value checkpoint, Value signature) {
    long index = ReplicatedApplication.indexOf(checkpoint);
    return signatures.verify(process, Kind.CHECKPOINT, 0, index, checkpoint, signature);
  }

  /**
   * The checkpoint in a {@link #proof} of any replica; null if the proof is invalid. An empty proof
   * is valid, and gives an empty checkpoint. Any input is safe.
   */
  public @Nullable Value proven(Value bytes) {
    if (bytes.length() == 0 || bytes.equals(proof)) {
      return bytes.length() == 0 ? Value.EMPTY : stable;
    }
    Certificate certificate =
        Certificate.decode(bytes, ReplicatedApplication.checkpointBytes(), log.processes());
    return certificate != null
            && ReplicatedApplication.indexOf(certificate.content()) > 0
            && certificate.signatures().size() >= quorum
            && certificate.signatures().entrySet().stream()
                .allMatch(each -> isSigned(each.getKey(), certificate.content(), each.getValue()))
        ? certificate.content()
        : null;
  }

  private void adopt(int from, Packet packet) {
    Value checkpoint = proven(packet.body());
    if (checkpoint == null) {
      guilty(from);
      return;
    }
    adopt(checkpoint, packet.body());
    if (packet.index() > application.applied()) {
      transfer.begin(stable); // The sender no longer has the batch that this replica needs.
    }
  }

  /**
   * Adopts a stable checkpoint if it is newer than this replica's.
   *
   * @param checkpoint the result of {@link #proven} for that proof
   */
  public void adopt(Value checkpoint, Value itsProof) {
    if (ReplicatedApplication.indexOf(checkpoint) <= stable()) {
      return;
    }
    stable = checkpoint;
    proof = itsProof;
    signed.forEach(each -> each.headMap(stable(), true).clear());
    // A Byzantine process may have sent its signature to this process alone.
    links.broadcast(new Packet(STABLE, 0, 0, proof).encode());
    forget();
    protocol.moved();
  }

  /** Discards what the stable checkpoint replaces, once this replica has reached it. */
  private void forget() {
    if (isBehind()) {
      return;
    }
    if (!application.keepFrom(stable)) {
      fail(
          new IllegalStateException(
              "the state after batch "
                  + stable()
                  + " differs between this replica and the other replicas: check that the"
                  + " state machine and its snapshots are deterministic"));
      return;
    }
    // A replica slightly behind can still fetch the last batches, and needs no snapshot.
    executed.headMap(stable() - log.checkpointEvery(), true).clear();
  }

  /** Asks all other replicas for the batches that this one has not executed. */
  public void catchUp() {
    if (isBehind() && log.processes() <= 3 * log.faults()) {
      // Only f other replicas may be correct, but f + 1 must report the same batch. A stable
      // checkpoint is proven, so one correct replica is enough for its snapshot.
      transfer.begin(stable);
    }
    links.broadcast(new Packet(WANT, 0, application.applied() + 1, Value.EMPTY).encode());
  }

  private void serve(int from, long index) {
    if (from == process.self() || index > application.applied()) {
      return;
    }
    if (!executed.containsKey(index)) {
      send(from, new Packet(STABLE, 0, index, proof));
      return;
    }
    executed
        .subMap(index, index + ANSWERS_MAX)
        .forEach((at, batch) -> send(from, new Packet(EXECUTED, 0, at, batch)));
  }

  private void told(int from, Packet packet) {
    long next = application.applied() + 1;
    if (packet.index() < next
        || packet.index() >= next + ANSWERS_MAX
        || packet.body().length() > log.entryBytes()) {
      return;
    }
    told.get(from).put(packet.index(), packet.body());
    while (!failed && executeTold()) {
      // Executes as many as possible.
    }
    if (application.applied() >= next) {
      protocol.moved();
      if (told.stream().allMatch(Map::isEmpty)) {
        catchUp(); // There may be more than one answer can hold.
      }
    }
  }

  /** Executes the next batch if f + 1 replicas have: one of them is correct. */
  private boolean executeTold() {
    long next = application.applied() + 1;
    for (TreeMap<Long, Value> one : told) {
      Value batch = one.get(next);
      if (batch != null
          && told.stream().filter(other -> Objects.equals(batch, other.get(next))).count()
              > log.faults()) {
        execute(next, batch);
        return true;
      }
    }
    return false;
  }

  /** Installs the snapshot of a stable checkpoint, unless this replica has got there without it. */
  void install(Value checkpoint, List<Value> chunks) {
    if (ReplicatedApplication.indexOf(checkpoint) <= application.applied()) {
      return;
    }
    try {
      application.install(checkpoint, chunks);
    } catch (RuntimeException
        | Error thrown) { // user code: the state is unknown after an exception
      fail(new IllegalStateException("the state machine failed to restore a snapshot", thrown));
      return;
    }
    executed.clear();
    told.forEach(batches -> batches.headMap(application.applied(), true).clear());
    forget();
    protocol.moved();
    catchUp();
  }

  long applied() {
    return application.applied();
  }

  /** Ends the execution. */
  public void stop() {
    failed = true;
    transfer.end();
  }

  private void fail(Throwable why) {
    stop();
    protocol.failed(why);
  }

  /** A message in a trace. */
  private static String describe(Value bytes) {
    Packet packet = Packet.decode(bytes);
    return packet == null
        ? Packet.notation(bytes)
        : switch (packet.kind()) {
          case CHECKPOINT -> "checkpoint";
          case STABLE -> "stable checkpoint";
          case WANT -> "asks for batches from " + packet.index();
          case EXECUTED -> "executed " + packet.index();
          case FETCH -> "asks for a part of a snapshot";
          case CHUNK -> "part of a snapshot";
          default -> Packet.notation(bytes);
        };
  }
}
