package org.remora.byzantine.view;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Signatures;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Replies;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestId;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.request.Clients;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Runs the application at one replica, for a protocol such as PBFT. The protocol only decides the
 * order of requests. This class does everything else, in the same way as a {@link ByzantineLog}: it
 * checks the requests of {@link ByzantineClient}s, applies each exactly once in the order that the
 * protocol decides, answers the clients, and makes and installs snapshots.
 *
 * <p>The protocol decides one batch of requests for each index, from 1 on. The replicas have the
 * same state as long as they apply the same batches. Not thread-safe: use this class on the
 * process's event loop only.
 */
public final class ReplicatedApplication {
  /** The batch without requests, for an index at which nothing is to be applied. */
  public static final Value EMPTY_BATCH = Value.EMPTY;

  /** How many snapshots are kept besides the newest stable one and later ones. */
  private static final int OLD_SNAPSHOTS = 1;

  private final Config config;
  private final Clock clock;
  private final Proofs proofs;
  private final RequestExecutor executor;

  /** The requests that are not applied yet, in order of arrival. */
  private final Map<RequestId, Waiting> waiting = new LinkedHashMap<>();

  /** By client, how many of its requests are waiting. */
  private final int[] counts;

  /** By index. */
  private final TreeMap<Long, Snapshot> snapshots = new TreeMap<>();

  /** The hash of all batches that were applied. */
  private Value history;

  private static final class Waiting {
    final Request request;

    /** The future that gets the {@link Reply}; null if no client waits here. */
    @Nullable CompletableFuture<Value> reply;

    /** The number of operations that the client waits for. */
    int asked;

    long since;

    /** Whether {@link #take} has returned it since the last {@link #restartWaiting}. */
    boolean taken;

    Waiting(Request request, long since) {
      this.request = request;
      this.since = since;
    }
  }

  /**
   * The application at one replica.
   *
   * @param log the configuration, equal at all replicas and clients. Of the log itself, only the
   *     limits are used
   * @param failed gets an error of the JVM that the state machine threw: the replica must stop
   * @throws IllegalArgumentException if the log has an administrator or a predecessor: only a log
   *     over memories can end and be succeeded
   * @throws IllegalStateException if the process has no signer
   */
  public ReplicatedApplication(
      ByzantineLog log, ProcessContext process, StateMachine machine, Consumer<Throwable> failed) {
    if (log.administrator() > 0 || log.predecessor().length() > 0) {
      throw new IllegalArgumentException(
          "PBFT and Hybster do not support the settings 'administrator' and 'predecessor'");
    }
    config = log.config();
    clock = process.clock();
    Value identity = log.identity(process.signer().group());
    proofs = new Proofs(config, process.self(), process.signer(), identity, ByzantineLogRules.KEPT);
    executor =
        new RequestExecutor(
            config,
            ByzantineLogRules.KEPT,
            process.signer(),
            proofs.signatures(),
            machine,
            new Results(failed));
    counts = new int[log.clients() + 1];
    history = identity;
  }

  private final class Results implements RequestExecutor.Listener {
    private final Consumer<Throwable> failed;

    Results(Consumer<Throwable> failed) {
      this.failed = failed;
    }

    @Override
    public void applied(Request request, Value result, @Nullable Throwable thrown) {
      answer(id(request));
    }

    @Override
    public void closed() {
      answerSettled();
    }

    @Override
    public void failed(Throwable thrown) {
      failed.accept(thrown);
    }
  }

  /** Signs with this log's identity, which no other log has. */
  public Signatures signatures() {
    return proofs.signatures();
  }

  /** The reason why a request is invalid; null if it is valid. The clients never change here. */
  private @Nullable String refusal(Request request) {
    String refusal = Clients.refusal(config, proofs, request);
    return refusal != null || executor.knows(request) ? refusal : Clients.stranger(config, request);
  }

  private RequestId id(Request request) {
    return RequestId.of(request, config);
  }

  /**
   * A client has sent a request. Any input is safe.
   *
   * @param reply gets the answer for the client, maybe only when the request was applied
   * @return whether the request is new here and must be ordered
   */
  public boolean request(Value bytes, CompletableFuture<Value> reply) {
    Request request = Request.decode(bytes);
    if (request == null) {
      reply.complete(Reply.refused("the request is malformed").encode());
      return false;
    }
    String refusal = refusal(request);
    if (refusal != null) {
      reply.complete(Reply.refused(refusal).encode());
      return false;
    }
    RequestId id = id(request);
    if (request.number() == 0) {
      reply.complete(Reply.LATER.encode()); // The client will order its question.
      return false;
    }
    if (executor.isApplied(id) || executor.hasEnded(id)) {
      reply.complete(replies(id, Batch.size(request)));
      return false;
    }
    boolean isNew = add(request);
    Waiting known = waiting.get(id);
    if (known == null) {
      reply.complete(Reply.LATER.encode());
      return false;
    }
    CompletableFuture<Value> before = known.reply;
    known.reply = reply;
    known.asked = Batch.size(request);
    if (before != null) {
      before.complete(Reply.LATER.encode()); // At most one future waits for each request.
    }
    return isNew;
  }

  /**
   * Another replica has forwarded a client's request. Any input is safe.
   *
   * @return whether the request is new here and must be ordered
   */
  public boolean forwarded(Value bytes) {
    Request request = Request.decode(bytes);
    return request != null
        && request.number() > 0
        && !waiting.containsKey(id(request))
        && refusal(request) == null
        && add(request);
  }

  private boolean add(Request request) {
    int client = request.client() - config.processes();
    RequestId id = id(request);
    if (waiting.containsKey(id)
        || !executor.isOpen(id)
        || counts[client] >= RequestExecutor.AHEAD_MAX) {
      return false;
    }
    waiting.put(id, new Waiting(request, clock.now()));
    counts[client]++;
    return true;
  }

  /** The requests that are not applied yet, to forward them to another replica. */
  public List<Value> waiting() {
    return waiting.values().stream().map(each -> each.request.encode()).toList();
  }

  /**
   * The time since which the oldest request has been the oldest one here; {@link Long#MAX_VALUE} if
   * there is none. Under load requests may wait for long, although one after the other is applied.
   * That is no reason to replace the leader.
   */
  public long waitingSince() {
    return waiting.isEmpty() ? Long.MAX_VALUE : waiting.values().iterator().next().since;
  }

  /** Another replica leads. All requests wait as if they had just arrived. */
  public void restartWaiting() {
    long now = clock.now();
    for (Waiting each : waiting.values()) {
      each.since = now;
      each.taken = false;
    }
  }

  /** Takes the next batch of waiting requests; {@link #EMPTY_BATCH} if there is none. */
  public Value take() {
    List<Request> taken = new ArrayList<>();
    int bytes = Entry.HEADER_BYTES;
    for (Waiting each : waiting.values()) {
      if (!each.taken) {
        bytes += each.request.bytes();
        if (bytes > config.entryBytes()) {
          break;
        }
        each.taken = true;
        taken.add(each.request);
      }
    }
    return taken.isEmpty() ? EMPTY_BATCH : new Entry(0, taken).encode();
  }

  /** Whether a batch has at least one request, and each is signed by its client. */
  public boolean isValid(Value batch) {
    Entry entry = batch.length() > config.entryBytes() ? null : Entry.decode(batch);
    return entry != null
        && !entry.requests().isEmpty()
        && entry.requests().stream().allMatch(r -> refusal(r) == null);
  }

  /** The index of the last batch that was applied; 0 if there is none. */
  public long applied() {
    return executor.lastApplied();
  }

  /** Applies the next batch, and answers its clients. */
  public void apply(Value batch) {
    history = History.hash(history, batch);
    executor.apply(applied() + 1, batch);
  }

  private void answer(RequestId id) {
    boolean isOldest = !waiting.isEmpty() && waiting.keySet().iterator().next().equals(id);
    Waiting each = waiting.remove(id);
    if (isOldest && !waiting.isEmpty()) {
      waiting.values().iterator().next().since = clock.now();
    }
    if (each != null) {
      counts[id.sender() - config.processes()]--;
      CompletableFuture<Value> reply = each.reply;
      if (reply != null) {
        reply.complete(replies(id, each.asked));
      }
    }
  }

  private Value replies(RequestId last, int count) {
    return Replies.of(config, count, place -> executor.reply(last.at(place, count)), false)
        .encode();
  }

  /** Answers the requests that were applied, or can no longer be. */
  private void answerSettled() {
    for (RequestId id : List.copyOf(waiting.keySet())) {
      if (executor.isApplied(id) || executor.hasEnded(id)) {
        answer(id);
      }
    }
  }

  /** Fails all waiting requests: the replica has stopped. */
  public void fail(RuntimeException why) {
    for (Waiting each : List.copyOf(waiting.values())) {
      if (each.reply != null) {
        each.reply.completeExceptionally(why);
      }
    }
    waiting.clear();
  }

  /**
   * Makes a snapshot of the current state, and keeps it.
   *
   * @return its checkpoint, which is equal at replicas with equal states
   * @throws RuntimeException that of the state machine
   */
  public Value checkpoint() {
    Snapshot snapshot = Snapshot.of(applied(), history, executor.capture(), config.chunkBytes());
    snapshots.put(applied(), snapshot);
    return snapshot.checkpoint.encode();
  }

  /** The size of every checkpoint, in bytes. */
  public static int checkpointBytes() {
    return Checkpoint.BYTES;
  }

  /** The index of a checkpoint; 0 if the bytes are none. Any input is safe. */
  public static long indexOf(Value checkpoint) {
    Checkpoint decoded = Checkpoint.decode(checkpoint);
    return decoded == null ? 0 : decoded.index();
  }

  /** The number of chunks of a checkpoint's snapshot; 0 if the bytes are no checkpoint. */
  public static int chunksOf(Value checkpoint) {
    Checkpoint decoded = Checkpoint.decode(checkpoint);
    return decoded == null ? 0 : decoded.chunks();
  }

  /**
   * Discards old snapshots. The previous stable one is kept, too, because another replica may be
   * fetching it.
   *
   * @param stable a stable checkpoint
   * @return false if this replica has had another state at that index. Then it must stop
   */
  public boolean keepFrom(Value stable) {
    long index = indexOf(stable);
    while (snapshots.headMap(index).size() > OLD_SNAPSHOTS) {
      snapshots.pollFirstEntry();
    }
    Snapshot own = snapshots.get(index);
    return own == null || own.checkpoint.encode().equals(stable);
  }

  /** A chunk of a snapshot, with its proof; empty if that snapshot is not kept. */
  public Value chunk(Value checkpoint, int number) {
    Snapshot snapshot = snapshots.get(indexOf(checkpoint));
    return snapshot != null
            && snapshot.checkpoint.encode().equals(checkpoint)
            && number >= 0
            && number < snapshot.checkpoint.chunks()
        ? snapshot.proven(number)
        : Value.EMPTY;
  }

  /**
   * Extracts the chunk from a result of {@link #chunk} of another replica. Any input is safe.
   *
   * @return the chunk; null if it is not the one of that checkpoint
   */
  public static @Nullable Value provenChunk(Value checkpoint, int number, Value message) {
    Checkpoint decoded = Checkpoint.decode(checkpoint);
    return decoded == null ? null : Snapshot.chunk(decoded, number, message, true);
  }

  /**
   * Replaces the state by a snapshot that other replicas have certified.
   *
   * @param chunks all its chunks, in order
   * @throws RuntimeException that of the state machine, whose state is unknown then
   */
  public void install(Value checkpoint, List<Value> chunks) {
    Checkpoint decoded = Checkpoint.decode(checkpoint);
    if (decoded == null) {
      throw new IllegalArgumentException("the checkpoint to install is malformed");
    }
    Snapshot snapshot = Snapshot.of(decoded, chunks);
    executor.restore(snapshot);
    history = decoded.history();
    snapshots.put(applied(), snapshot);
    answerSettled();
  }
}
