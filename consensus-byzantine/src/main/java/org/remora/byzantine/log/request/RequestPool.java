package org.remora.byzantine.log.request;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.context.Status;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Replies;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestId;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.memory.Value;

/**
 * The pending requests at this process: its own, those of other replicas, and those of clients.
 * Each client may give it at most {@link RequestExecutor#AHEAD_MAX} of them. This process sends its
 * own requests to the leader. If any request is not decided in time, this process sends it to all
 * processes. So a leader that ignores it gets the votes of all correct ones.
 *
 * <p>Each other process and each client has a quota of {@link Config#waitingBytes} bytes for the
 * pending requests that arrive from it. Once the quota is full, further requests from that source
 * are refused. This process limits its own outstanding requests to half a quota, and sends more as
 * earlier ones are applied.
 *
 * <p>A forwarded request is charged to the quota of the forwarding process, not to that of the
 * original sender. Otherwise a Byzantine sender could make a correct leader look faulty. It would
 * fill its own quota at the leader, and then give one more request to a follower. The follower
 * would forward that request, and the leader would refuse it. The follower would then wait in vain
 * and suspect the leader.
 */
public final class RequestPool extends ReplicaPart {
  private static final int SPREADS_APART_MAX = 16;
  private static final int DOUBLINGS_MAX = 4;

  /** So many bytes of requests can be repeated in each timeout without harm to a thin link. */
  private static final int COPIED_BYTES = 2 * 1024;

  /** While at most so many bytes wait, new requests are spread for the sake of a late replica. */
  private static final int HELPED_BYTES = 2 * COPIED_BYTES;

  /** Watches the requests. */
  public interface Listener {
    /** Whether a new request is spread without waiting; {@code own} if it is this process's. */
    boolean spreadsAtOnce(boolean own);

    /** A request has begun to wait. */
    void added();

    /** The bytes of the entries that are decided here. */
    long decidedBytes();

    /** A request was applied. It has waited since a time, at which so many bytes were decided. */
    void waited(int sender, long since, long bytesThen);

    /** Whether some replica has reported late requests. */
    boolean isAnyLate();
  }

  private final RequestExecutor executor;
  private final Failures failures;
  private final Listener listener;

  /** In order of arrival. */
  private final Map<RequestId, Waiting> known = new LinkedHashMap<>();

  private final Turns<Waiting> turns = new Turns<>();

  /** A random number that distinguishes the requests of this run from those of earlier runs. */
  private long run;

  private long last;

  /** By the process or client that they came from, the bytes of the known requests. */
  private final Quotas held;

  /** The known requests that are still to be sent, in order. */
  private final Set<Waiting> unsent = new LinkedHashSet<>();

  /** The bytes of the known requests that count as sent. */
  private long sentBytes;

  /**
   * The value of {@link #sentBytes} at which sending pauses. It is one entry when an epoch begins,
   * and grows as sent requests are applied. Otherwise, on overloaded links, the requests would
   * delay the messages that the epoch needs to begin.
   */
  private long window;

  /**
   * The same limit for requests that are spread or sent again. It shrinks whenever requests are
   * late: their first copies may still be on the links, and the oldest one suffices for a vote.
   */
  private long copyWindow = COPIED_BYTES;

  /** The numbers of this process's unanswered requests. */
  private final TreeSet<Long> own = new TreeSet<>();

  /** The processes whose messages with requests are dropped unread. */
  private final BitSet ignored = new BitSet();

  /** An empty pool. It asks {@code executor} which requests can still take effect. */
  public RequestPool(
      Context context, RequestExecutor executor, Failures failures, Listener listener) {
    super(context);
    this.executor = executor;
    this.failures = failures;
    this.listener = listener;
    held = new Quotas(config, rules);
    window = config.entryBytes();
  }

  /** Begins a run. Call this before the first request. */
  public void begin() {
    run = process.nonceBelow(Long.MAX_VALUE);
  }

  /** The number of this run, which its requests carry. */
  public long run() {
    return run;
  }

  private static final class Waiting {
    Request request;

    /** The future that gets the result; null for a request of another process. */
    final @Nullable CompletableFuture<Value> answer;

    /** The future that gets the {@link Reply} to a client; null if none waits here. */
    @Nullable CompletableFuture<Value> reply;

    /** The number of operations that the client waits for. It may ask for the end of a batch. */
    int asked;

    long since;

    /** {@link Listener#decidedBytes} when it arrived. */
    long bytesThen;

    /** Its place while it waits for an entry of this process, as leader of the current epoch. */
    Turns.@Nullable Turn turn;

    /** The process or client that the request came from, and its cost there. */
    final int source;

    final int bytes;

    /** Whether it counts in {@link #sentBytes}. */
    boolean sent;

    /** How often it was due to be {@linkplain #spread spread} in this epoch. */
    int spreads;

    /** Whether it has ever been sent, and how often to all processes. */
    boolean hasLeft;

    int broadcasts;

    /** For a long request, the time until which its last broadcast may be under way. */
    long travelsUntil = Long.MIN_VALUE;

    Waiting(
        Request request,
        int source,
        int bytes,
        @Nullable CompletableFuture<Value> answer,
        long since) {
      this.request = request;
      this.source = source;
      this.bytes = bytes;
      this.answer = answer;
      this.since = since;
    }
  }

  /** Submits a command of this process. */
  public void append(Value command, CompletableFuture<Value> answer) {
    Throwable end = status.failure();
    if (end != null) {
      answer.completeExceptionally(Status.stopped(end));
      return;
    }
    Successor successor = executor.successor();
    if (successor != null) {
      answer.completeExceptionally(failures.ended(successor));
      return;
    }
    long number = nextNumber();
    if (!executor.isOpen(new RequestId(self, 0, number))) {
      answer.completeExceptionally(new FullException());
      return;
    }
    last = number;
    own.add(number);
    long answered = own.first() - 1;
    add(new Request(self, run, number, answered, command, Value.EMPTY), self, answer);
  }

  /** Tells the lack of room from an exception of the state machine. */
  public static final class FullException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    FullException() {
      super(
          "command rejected: this replica has reached its limit of "
              + RequestExecutor.AHEAD_MAX
              + " unanswered commands");
    }
  }

  /** Whether {@link #append} would fail with a {@link FullException}. */
  public boolean isFull() {
    return executor.successor() == null && !executor.isOpen(new RequestId(self, 0, nextNumber()));
  }

  private long nextNumber() {
    long number = Math.max(last, executor.appliedUpTo(self)) + 1;
    while (isUsed(new RequestId(self, 0, number))) {
      number++; // used by an earlier run
    }
    return number;
  }

  private boolean isUsed(RequestId id) {
    return executor.isApplied(id) || known.containsKey(id);
  }

  private RequestId id(Request request) {
    return RequestId.of(request, config);
  }

  private Waiting add(Request request, int source, @Nullable CompletableFuture<Value> answer) {
    Waiting waiting = new Waiting(request, source, held.cost(request), answer, clock.now());
    known.put(id(request), waiting);
    held.add(source, waiting.bytes);
    queue(waiting);
    waiting.bytesThen = listener.decidedBytes();
    // The leader may ignore the late replica. Many copies would add to an overload, though.
    boolean helps =
        listener.isAnyLate()
            && held.bytes() <= HELPED_BYTES
            && rules.holds(Rule.FORWARDS_FOR_THE_LATE);
    boolean isLate = listener.spreadsAtOnce(answer != null);
    waiting.spreads = helps || isLate ? 1 : 0;
    // A late leader needs the votes of followers, which judge by the requests that they know.
    if (status.leads() ? answer != null && isLate : answer != null || waiting.spreads > 0) {
      unsent.add(waiting);
      send();
    }
    listener.added();
    return waiting;
  }

  private void queue(Waiting waiting) {
    waiting.turn =
        status.leads() ? turns.add(waiting.request.client(), waiting.bytes, waiting) : null;
  }

  private @Nullable Waiting remove(RequestId id) {
    Waiting waiting = known.remove(id);
    if (waiting != null) {
      held.remove(waiting.source, waiting.bytes);
      if (waiting.turn != null) {
        turns.remove(waiting.turn);
      }
      copyWindow = Math.min(copyWindow + waiting.bytes, config.waitingBytes());
      if (waiting.sent) {
        sentBytes -= waiting.bytes;
        window = Math.min(window + waiting.bytes, config.waitingBytes() / 2);
        if (!unsent.isEmpty() && unsent.iterator().next().spreads > 0) {
          // A replica that catches up would otherwise spread each request just before it applies
          // it.
          process.execute(this::send);
        } else {
          send();
        }
      } else if (!unsent.isEmpty()) {
        unsent.remove(waiting);
      }
    }
    return waiting;
  }

  /**
   * Another process has sent a request, its own or one that it forwards. That may be a request of
   * an earlier run of this process. The others wait for it, so this process must order it, too.
   */
  public void received(int from, Value body) {
    if (ignored.get(from)) {
      return;
    }
    Request request = Request.decode(body);
    if (request == null) {
      return;
    }
    boolean own = request.client() == self && request.run() == run;
    if (!own
        && request.command().length() <= config.commandBytes()
        && executor.knows(request)
        && executor.isOpen(id(request))
        && held.hasRoom(from)
        && !known.containsKey(id(request))) {
      if (proofs.isProven(request)) {
        add(request, from, null);
      } else {
        // A correct process sends only requests that it has signed or checked. A liar could
        // otherwise make this process check signatures without end.
        peers.guilty(from, Finding.Guilt.FALSE_STEP);
        ignore(from);
      }
    }
  }

  private boolean hasRoom(int client) {
    return held.count(client) < RequestExecutor.AHEAD_MAX && held.hasRoom(client);
  }

  /** The bytes of all known requests. */
  public long bytes() {
    return held.bytes();
  }

  /** The bytes of the known requests that came from one process or client. */
  public long bytesFrom(int source) {
    return held.bytes(source);
  }

  /** Drops all further requests that a process sends. */
  public void ignore(int process) {
    ignored.set(process);
  }

  /**
   * A client has sent a request, whose signature and key were checked.
   *
   * @param reply gets the {@link Reply}. If the client sends the request again before that, the
   *     earlier future gets {@link Reply#LATER}, so that at most one future waits for each request
   */
  public void order(Request request, CompletableFuture<Value> reply) {
    RequestId id = id(request);
    int count = Batch.size(request);
    if (settled(id) != null) {
      reply.complete(replies(id, count, Reply.LATER));
      return;
    }
    Waiting waiting = known.get(id);
    if (waiting == null) {
      if (!executor.isOpen(id) || !hasRoom(id.sender())) {
        // This replica may be behind the others, which have answered the client's last requests.
        reply.complete(Reply.LATER.encode());
        return;
      }
      waiting = add(request, id.sender(), null);
    }
    CompletableFuture<Value> before = waiting.reply;
    waiting.reply = reply;
    waiting.asked = count;
    if (before != null) {
      before.complete(Reply.LATER.encode());
    }
  }

  /** The answer to a batch that ends with an id. {@code otherwise} is for an unsettled part. */
  private Value replies(RequestId last, int count, Reply otherwise) {
    IntFunction<Reply> parts =
        place -> Objects.requireNonNullElse(settled(last.at(place, count)), otherwise);
    return Replies.of(config, count, parts, status.isActive()).encode();
  }

  /** The reply to a request that was applied, or never will be; null if it still may be. */
  private @Nullable Reply settled(RequestId id) {
    if (executor.isApplied(id)) {
      return executor.reply(id);
    }
    if (executor.hasEnded(id)) {
      return Reply.ENDED;
    }
    Successor successor = executor.successor();
    return successor == null ? null : new Reply(Reply.Kind.SUCCEEDED, successor.encode());
  }

  /** Takes the requests for the next entry; empty if none is waiting. */
  public List<Request> take() {
    List<Waiting> next = new ArrayList<>();
    int bytes = Entry.HEADER_BYTES;
    for (Iterator<Waiting> all = turns.iterator(); all.hasNext(); ) {
      Waiting waiting = all.next();
      if (executor.isOpen(id(waiting.request))) {
        bytes += waiting.request.bytes();
        if (bytes > config.entryBytes()) {
          break;
        }
        next.add(waiting);
      }
    }
    List<Request> taken = new ArrayList<>(next.size());
    for (Waiting waiting : next) {
      turns.take(Objects.requireNonNull(waiting.turn));
      waiting.turn = null;
      taken.add(waiting.request);
    }
    return taken;
  }

  /** This process has entered an epoch. Sends its own requests to the new leader. */
  public void entered() {
    long now = clock.now();
    unsent.clear();
    turns.clear();
    sentBytes = 0;
    copyWindow = COPIED_BYTES;
    window = config.entryBytes();
    for (Waiting waiting : known.values()) {
      waiting.since = now;
      queue(waiting);
      waiting.sent = false;
      waiting.spreads = 0;
      if (waiting.answer != null && !status.leads() && now >= waiting.travelsUntil) {
        unsent.add(waiting);
      }
    }
    send();
  }

  /**
   * Requests are late. Sends them to all processes. A request is repeated at growing intervals,
   * because the cause may be overloaded links.
   */
  public void spread() {
    copyWindow = COPIED_BYTES;
    for (Waiting waiting : known.values()) {
      waiting.spreads++;
      boolean isDue =
          waiting.travelsUntil > Long.MIN_VALUE
              ? clock.now() >= waiting.travelsUntil
              : Integer.bitCount(waiting.spreads) == 1 || waiting.spreads % SPREADS_APART_MAX == 0;
      if (isDue && waiting.sent) {
        waiting.sent = false;
        sentBytes -= waiting.bytes;
      }
      // Adding it again puts the queue in order of age, so that the oldest request is sent first.
      if (unsent.remove(waiting) || isDue) {
        unsent.add(waiting);
      }
    }
    send();
  }

  /** Sends as many of the unsent requests as the window allows. */
  private void send() {
    while (!unsent.isEmpty()) {
      Waiting waiting = unsent.iterator().next();
      long most = waiting.hasLeft || waiting.spreads > 0 ? Math.min(window, copyWindow) : window;
      if (sentBytes > 0 && sentBytes + waiting.bytes > most) {
        return;
      }
      unsent.remove(waiting);
      waiting.sent = true;
      waiting.hasLeft = true;
      sentBytes += waiting.bytes;
      if (waiting.spreads > 0
          && (waiting.answer != null || rules.holds(Rule.SPREADS_ALL_REQUESTS))) {
        if (waiting.bytes > COPIED_BYTES) {
          int doublings = Math.min(waiting.broadcasts++, DOUBLINGS_MAX);
          waiting.travelsUntil = clock.now() + ((4 * config.patienceNanos()) << doublings);
        }
        peers.broadcast(message(waiting));
      } else if (status.leader() != 0 && !status.leads()) {
        peers.send(status.leader(), message(waiting));
      }
    }
  }

  /** Encodes a request. A request of this replica is signed when it is sent for the first time. */
  private Message message(Waiting waiting) {
    if (waiting.request.signature().length() == 0) {
      waiting.request = proofs.sign(waiting.request);
    }
    return Message.of(Kind.REQUEST, 0, waiting.request.encode());
  }

  /**
   * The time since which the oldest request has been waiting in this epoch; {@link Long#MAX_VALUE}
   * if there is none.
   */
  public long since() {
    return known.isEmpty() ? Long.MAX_VALUE : known.values().iterator().next().since;
  }

  /** A request was applied. */
  public void applied(Request request, Value result, @Nullable Throwable thrown) {
    Waiting waiting = remove(id(request));
    if (waiting == null) {
      return;
    }
    if (!status.leads()) {
      listener.waited(request.client(), waiting.since, waiting.bytesThen);
    }
    if (waiting.answer == null) {
      reply(waiting);
      return;
    }
    own.remove(request.number());
    if (request.run() != run) {
      append(waiting.request.command(), waiting.answer); // An earlier run has used the number.
    } else if (thrown == null) {
      waiting.answer.complete(result);
    } else {
      waiting.answer.completeExceptionally(thrown);
    }
  }

  /** Answers a client whose request was applied, or can no longer be. */
  private void reply(Waiting waiting) {
    CompletableFuture<Value> reply = waiting.reply;
    if (reply != null) {
      reply.complete(replies(id(waiting.request), waiting.asked, Reply.ENDED));
    }
  }

  /**
   * Drops the requests of ended sessions and removed keys, or all if the log has ended. They are
   * never applied, so this process would otherwise wait for them, and leave epoch after epoch.
   */
  public void dropClosed() {
    dropStrangers();
    Successor successor = executor.successor();
    for (RequestId id : List.copyOf(known.keySet())) {
      if (successor == null && !executor.hasEnded(id)) {
        continue;
      }
      Waiting waiting = remove(id);
      if (waiting == null) {
        continue;
      }
      if (successor != null && waiting.answer != null) {
        own.remove(id.number());
        waiting.answer.completeExceptionally(failures.ended(successor));
      } else {
        reply(waiting);
      }
    }
  }

  /** Drops the requests of removed keys. Their clients learn the reason when they ask again. */
  private void dropStrangers() {
    for (Waiting waiting : List.copyOf(known.values())) {
      if (rules.holds(Rule.DROPS_THE_REMOVED) && !executor.knows(waiting.request)) {
        remove(id(waiting.request));
        if (waiting.reply != null) {
          waiting.reply.complete(Reply.LATER.encode());
        }
      }
    }
  }

  /** A snapshot of other replicas was installed, in which more requests are applied. */
  public void restored() {
    dropStrangers(); // first, because a removed key must get no result
    for (RequestId id : List.copyOf(known.keySet())) {
      Waiting waiting = executor.isApplied(id) ? remove(id) : null;
      if (waiting == null) {
        continue;
      }
      CompletableFuture<Value> answer = waiting.answer;
      if (answer == null) {
        reply(waiting);
        continue;
      }
      own.remove(id.number());
      RequestExecutor.Answer found = executor.answer(id);
      if (found == null || found.run() != run) {
        append(waiting.request.command(), answer); // An earlier run has used the number.
      } else if (found.failure().isEmpty()) {
        answer.complete(found.result());
      } else {
        answer.completeExceptionally(failures.threw(found.failure()));
      }
    }
    dropClosed();
  }

  /** Fails all waiting requests: the replica has stopped. */
  public void fail(RuntimeException why) {
    for (Waiting waiting : List.copyOf(known.values())) {
      if (waiting.answer != null) {
        waiting.answer.completeExceptionally(why);
      }
      if (waiting.reply != null) {
        waiting.reply.completeExceptionally(why);
      }
    }
    known.clear();
    unsent.clear();
    turns.clear();
  }
}
