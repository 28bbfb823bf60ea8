package org.remora.byzantine.log;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.client.Call;
import org.remora.byzantine.log.client.Exchanges;
import org.remora.byzantine.log.client.SessionNumbers;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.ClientChange;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.format.UsedNumbers;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.crash.log.SessionEndedException;
import org.remora.memory.Clock;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * A client of a Byzantine log. The client trusts no single replica. It signs its requests, sends
 * them to the replicas, and accepts an answer once f + 1 replicas have given that same answer. At
 * least one of those replicas is correct.
 *
 * <p>Requests that are made in one turn of the client's event loop are signed, sent and answered
 * together. That costs little more than one of them.
 *
 * <p>A command takes effect exactly once, however often it is sent, and whichever replica leads.
 * Until it is answered, the client sends it again at growing intervals.
 *
 * <p>Use a client on one thread only. The callbacks of its clock and of its connections must run on
 * that same thread.
 */
public final class ByzantineClient {
  /** The most unanswered requests of a client. Further ones fail. */
  public static final int REQUESTS_MAX = Request.UNANSWERED_MAX;

  /** How many sessions of each client the replicas remember: those with the highest numbers. */
  public static final int SESSIONS_MAX = RequestExecutor.SESSIONS_MAX;

  /**
   * Connections to the replicas. The client must be able to rely on who has answered: otherwise one
   * Byzantine replica could answer for all.
   */
  public interface Connections {
    /**
     * Sends a request to a replica, which passes it to {@link ByzantineReplica#answer}.
     *
     * @param replica the number of the replica, from 1
     * @param answer gets that replica's answer to this request, which is no longer than an entry
     *     unless a single result is. It is not called if there is none, for example because the
     *     connection failed. The client then sends the request again
     */
    void ask(int replica, Value request, Consumer<Value> answer);
  }

  private final ByzantineLog log;
  private final int self;

  private final Clock clock;
  private final Connections connections;
  private final ByzantineLogRules rules;
  private final Proofs proofs;
  private final Exchanges exchanges;
  private final Value ownGroup;
  private final SessionNumbers numbers;

  /** Null if the application has numbered the only session. */
  private SessionNumbers.@Nullable Seed seed;

  private long session;
  private boolean hasSession = true;

  /** The requests that wait for a session. None of them was sent. */
  private final List<Pending> unnumbered = new ArrayList<>();

  /** The clients with a new key whose session numbers are being checked. */
  private final List<Rekeyed> rekeyed = new ArrayList<>();

  private record Rekeyed(int client, CompletableFuture<Value> done) {}

  /** The number of the last request that is ordered in the log. */
  private long last;

  /** The unanswered requests that are ordered in the log, by number. */
  private final TreeMap<Long, Pending> ordered = new TreeMap<>();

  /** The questions that are not ordered in the log. */
  private final List<Pending> reads = new ArrayList<>();

  /** The result of {@link #continueIn}; null before that. */
  private @Nullable ByzantineClient heir;

  private boolean closed;
  private String closing = "the client was closed";

  /** The request to end the log; null if this client has made none. */
  private @Nullable Pending ending;

  /** Fetches the final state for {@link #end}; null before that. */
  private @Nullable FinalStateFetcher fetcher;

  private final CompletableFuture<Value> logEnded = new CompletableFuture<>();

  /**
   * Creates a client that opens its sessions by itself: one before its first command, and another
   * one whenever that has ended. Opening takes as long as a read. The other parameters are as for a
   * client with one session.
   *
   * @throws IllegalArgumentException if the log cannot have such a client
   */
  public ByzantineClient(
      ByzantineLog log,
      int number,
      Signer signer,
      SessionSeed seed,
      Clock clock,
      Connections connections) {
    this(log, number, signer, seed, clock, connections, ByzantineLogRules.KEPT);
  }

  ByzantineClient(
      ByzantineLog log,
      int number,
      Signer signer,
      SessionSeed seed,
      Clock clock,
      Connections connections,
      ByzantineLogRules rules) {
    this(log, number, signer, 0, clock, connections, rules);
    this.seed = new SessionNumbers.Seed(seed.random());
    hasSession = false;
  }

  /**
   * Creates a client with one session, which the application numbers. Prefer a {@link SessionSeed}.
   *
   * @param log as at the replicas
   * @param number the number of the client: from 1 to {@link ByzantineLog#clients}, or a result of
   *     {@link #addClient}
   * @param signer signs as process n + {@code number}, or with the key that the administrator has
   *     given this client. It names the group as the replicas' signers do
   * @param session a number that is higher than those of this client's earlier sessions, such as
   *     the time. Two sessions with the same number may get each other's answers
   * @throws IllegalArgumentException if the log cannot have such a client
   */
  public ByzantineClient(
      ByzantineLog log,
      int number,
      Signer signer,
      long session,
      Clock clock,
      Connections connections) {
    this(log, number, signer, session, clock, connections, ByzantineLogRules.KEPT);
  }

  ByzantineClient(
      ByzantineLog log,
      int number,
      Signer signer,
      long session,
      Clock clock,
      Connections connections,
      ByzantineLogRules rules) {
    proofs = proofs(log, number, signer, rules);
    this.log = log;
    self = log.processes() + number;
    this.session = session;
    this.clock = Objects.requireNonNull(clock);
    this.connections = Objects.requireNonNull(connections);
    this.rules = rules;
    ownGroup = signer.group();
    numbers = new SessionNumbers(log.config(), clock, rules, new Session(), this::rejected);
    exchanges =
        new Exchanges(
            log.config(), clock, new Session(), rules, log.commandBytes() - proofs.keyBytes());
  }

  /** Signs for a client; throws if the log cannot have one with this number. */
  @SuppressWarnings("exports") // for Remora's own modules alone
  public static Proofs proofs(
      ByzantineLog log, int number, Signer signer, ByzantineLogRules rules) {
    boolean mayBeAdded =
        signer.key().length() > 0 && (log.administrator() > 0 || log.predecessor().length() > 0);
    if (number < 1 || number > (mayBeAdded ? Integer.MAX_VALUE - log.processes() : log.clients())) {
      throw new IllegalArgumentException(
          "the client number must be from 1 to " + log.clients() + ", not " + number);
    }
    return new Proofs(
        log.config(), log.processes() + number, signer, log.identity(signer.group()), rules);
  }

  /** Makes all commands take effect in the order of their calls. Call it before the first one. */
  public void keepOrder() {
    exchanges.keepsOrder = true;
  }

  /** How many further requests this client takes now; see {@link #REQUESTS_MAX}. */
  public int room() {
    // The replicas accept no numbers far beyond an unanswered one.
    long span = ordered.isEmpty() ? 0 : last - ordered.firstKey();
    return REQUESTS_MAX - (int) Math.max(span, ordered.size() + reads.size() + unnumbered.size());
  }

  /** The answer of a replica in place of one that is too long for the client's connection. */
  public static Value discardedAnswer() {
    return new Reply(Reply.Kind.FAILURE, Value.of(RequestExecutor.DISCARDED)).encode();
  }

  /**
   * Appends a command. It is applied exactly once at every correct replica.
   *
   * @return the result of the state machine. It completes exceptionally with a {@link
   *     FailedCommandException} if the state machine threw an exception, with a {@link
   *     SessionEndedException} if this client has opened too many newer sessions, and with an
   *     {@link IllegalStateException} if too many requests are unanswered, if the replicas refuse
   *     the request, or if this client was closed. A refusal closes the client. If its key was
   *     removed meanwhile, the command may have taken effect before
   * @throws IllegalArgumentException if the command is ⊥ or too large
   */
  public CompletableFuture<Value> append(Value command) {
    return submit(Operation.Kind.COMMAND, command);
  }

  /**
   * Queries the state machine, linearizably: the answer reflects every command that was answered
   * before this call, to any client. If f + 1 replicas do not give the same answer at once, for
   * example because of a concurrent command, the question is ordered in the log.
   *
   * @return the answer; fails as that of {@link #append}
   * @throws IllegalArgumentException if the question is ⊥ or too large
   */
  public CompletableFuture<Value> read(Value question) {
    CompletableFuture<Value> result = new CompletableFuture<>();
    if (isPossible(question, result)) {
      ask(new Operation(Operation.Kind.QUESTION, question), result);
    }
    return result;
  }

  /**
   * Adds a client, as the administrator. Numbers of clients are never used again.
   *
   * @param key the client's public key, as of {@link Signer#key()}
   * @return the number of the client that has this key, also if it had it before. Fails as the
   *     result of {@link #append}, and with an {@link IllegalArgumentException} if the key is
   *     invalid or a replica's, or if the table is full
   * @throws IllegalArgumentException if this client is not the administrator
   */
  public CompletableFuture<Integer> addClient(Value key) {
    return change(ClientChange.Kind.ADD, 0, key).thenApply(keys -> keys.keySet().iterator().next());
  }

  /**
   * Removes a client, as the administrator. Once that is answered, no request of the client takes
   * effect, and it can read no later state.
   *
   * @return fails as the result of {@link #append}, and with an {@link IllegalArgumentException} if
   *     there is no such client, or if it is the administrator
   * @throws IllegalArgumentException if this client is not the administrator
   */
  public CompletableFuture<Void> removeClient(int number) {
    return change(ClientChange.Kind.REMOVE, number, Value.EMPTY).thenAccept(keys -> {});
  }

  /**
   * Gives a client a new key, as the administrator. The old key ends as that of a {@linkplain
   * #removeClient removed} client. The client keeps its sessions: {@link #continueIn} with the same
   * log and the new signer continues one. The administrator may replace its own key. If another
   * client's old key has used up the session numbers, its sessions end instead, and the numbers are
   * free again for clients with a {@link SessionSeed}.
   *
   * @return fails as the result of {@link #addClient}, and if there is no such client, or another
   *     one has this key
   * @throws IllegalArgumentException if this client is not the administrator
   */
  public CompletableFuture<Void> rekeyClient(int number, Value key) {
    return change(ClientChange.Kind.REKEY, number, key)
        .thenCompose(keys -> latest().free(new Rekeyed(number, new CompletableFuture<>())))
        .thenAccept(outcome -> {});
  }

  private ByzantineClient latest() {
    return heir == null ? this : heir.latest();
  }

  /** Frees session numbers only if needed, because that ends the client's sessions. */
  private CompletableFuture<Value> free(Rekeyed check) {
    if (check.client == log.administrator()) {
      return CompletableFuture.completedFuture(Value.EMPTY); // This client's key has just ended.
    }
    rekeyed.add(check);
    numbers.ask(
        check.client,
        used -> {
          rekeyed.remove(check);
          if (used != null && used.areScarce()) {
            Value content =
                new ClientChange(ClientChange.Kind.FREE, check.client, Value.EMPTY).encode();
            order(new Operation(Operation.Kind.CLIENTS, content), check.done);
          } else {
            check.done.complete(Value.EMPTY);
          }
        });
    return check.done;
  }

  /**
   * Lists clients with their public keys, as the administrator.
   *
   * @param after the list begins after this number; 0 for the first page
   * @return as many clients as fit into an entry; empty if there are no more. Fails as the result
   *     of {@link #append}
   * @throws IllegalArgumentException if this client is not the administrator
   */
  public CompletableFuture<SortedMap<Integer, Value>> clients(int after) {
    return change(ClientChange.Kind.LIST, after, Value.EMPTY);
  }

  private CompletableFuture<SortedMap<Integer, Value>> change(
      ClientChange.Kind kind, int number, Value key) {
    if (self - log.processes() != log.administrator()) {
      throw new IllegalArgumentException("only the administrator may list or change the clients");
    }
    Value content = new ClientChange(kind, number, key).encode();
    return submit(Operation.Kind.CLIENTS, content)
        .thenApply(bytes -> {
          ClientChange.Outcome outcome = ClientChange.Outcome.decode(bytes);
          if (!outcome.refusal().isEmpty()) {
            throw new IllegalArgumentException(outcome.refusal());
          }
          return outcome.keys();
        });
  }

  /**
   * Ends the log, as its administrator, and fetches the final state, with which the successor
   * begins. No command takes effect after this one. If the log has ended already, this method only
   * fetches the state. So if it was interrupted, call it again, with a new client.
   *
   * @param successor the log that continues, {@linkplain ByzantineLog#withPredecessor with this log
   *     as predecessor}
   * @param group as of {@link Signer#group}, of the successor's signers
   * @param note tells the other clients where they find the successor; see {@link #ended}
   * @return the final state. Fails as the result of {@link #append}, and with an {@link
   *     IllegalStateException} if the log has ended before with another successor
   * @throws IllegalArgumentException if this client is not the administrator, the successor has
   *     another predecessor or smaller entries, or the note is too large
   * @throws IllegalStateException if this client has called this method before
   */
  public CompletableFuture<FinalState> end(ByzantineLog successor, Value group, Value note) {
    return end(successor, group, note, ArrayList::new);
  }

  /** As above, for a large state. Its chunks go to lists, as in {@link FinalState#fetch}. */
  public CompletableFuture<FinalState> end(
      ByzantineLog successor, Value group, Value note, Supplier<List<Value>> lists) {
    return beginEnd(successor, group, note, lists)
        .thenCompose(started -> started.found)
        .thenApply(state -> {
          checkSuccessor(state.names(successor.name(group)));
          return state;
        });
  }

  /**
   * As {@link #end}, for a successor whose replicas fetch the final state themselves. Completes
   * when that state is signed.
   */
  public CompletableFuture<@Nullable Void> endWithoutState(
      ByzantineLog successor, Value group, Value note) {
    return beginEnd(successor, group, note, null)
        .thenCompose(started -> started.named)
        .thenAccept(named -> checkSuccessor(named.identity().equals(successor.name(group))));
  }

  private void checkSuccessor(boolean isOwn) {
    if (rules.holds(Rule.BEGINS_WHERE_NAMED) && !isOwn) {
      throw new IllegalStateException(
          "the current log was already handed over to a different successor log");
    }
  }

  private CompletableFuture<FinalStateFetcher> beginEnd(
      ByzantineLog successor, Value group, Value note, @Nullable Supplier<List<Value>> lists) {
    if (self - log.processes() != log.administrator()) {
      throw new IllegalArgumentException(
          "only the administrator client may stop the log for good and hand over to a new log");
    }
    if (!successor.predecessor().equals(log.name(ownGroup))) {
      throw new IllegalArgumentException(
          "cannot hand over to the new log: the new log's settings must name the current log"
              + " as predecessor (see ByzantineLog.withPredecessor)");
    }
    if (successor.entryBytes() < log.entryBytes()) {
      throw new IllegalArgumentException(
          "the successor log's entryBytes must be at least "
              + log.entryBytes()
              + " bytes, not "
              + successor.entryBytes()
              + ", because unanswered requests are sent again to that log");
    }
    if (ending != null) {
      throw new IllegalStateException("this client has already called end() on this log");
    }
    Value next = successor.name(group);
    Value content = new Successor(next, note).encode();
    return submit(Operation.Kind.END, content)
        .thenApply(told -> {
          logEnded.complete(told);
          FinalStateFetcher started =
              new FinalStateFetcher(
                  log, log.name(ownGroup), proofs, rules, clock, lists, this::fetch);
          fetcher = started;
          started.begin();
          return started;
        });
  }

  /** The bytes of signed states that {@link #end} has fetched and checked so far. */
  public long fetchedBytes() {
    return fetcher == null ? 0 : fetcher.bytes;
  }

  private void fetch(int replica, int part, Consumer<Value> answer) {
    Pending end = ending;
    if (part == 0 && end != null) {
      // The f + 1 replicas that have answered this request may include Byzantine ones. A correct
      // replica that has missed it must catch up: the state takes the signatures of n − f replicas.
      Value sent = end.number > 0 ? end.request() : numbers.request(self - log.processes());
      connections.ask(replica, sent, ignored -> {});
    }
    Operation operation =
        new Operation(Operation.Kind.FETCH, new ValueWriter(Integer.BYTES).putInt(part).toValue());
    Request request = new Request(self, session, 0, 0, operation.encode(), Value.EMPTY);
    connections.ask(
        replica,
        proofs.sign(request).encode(),
        bytes -> {
          Reply reply = Reply.decode(bytes);
          answer.accept(
              reply == null || reply.kind() != Reply.Kind.RESULT ? Value.EMPTY : reply.content());
        });
  }

  /**
   * Completes when f + 1 replicas have reported that the log has ended, with the administrator's
   * note about the successor. They report it in their answers, so a client without requests does
   * not learn of it. Requests that have not taken effect by then stay unanswered until {@link
   * #continueIn} or {@link #close}.
   */
  public CompletableFuture<Value> ended() {
    return logEnded.copy();
  }

  /**
   * Continues the session of this client in the log that succeeds this one. Unanswered requests are
   * sent there. Each takes effect exactly once, even if it has already taken effect in this log.
   * This client is closed.
   *
   * @param successor the log that continues. It must have a client with this one's number
   * @param signer signs in that log
   * @throws IllegalStateException if this client was closed, or has asked to {@link #end} the log:
   *     then use a new client with a higher session number
   */
  public ByzantineClient continueIn(
      ByzantineLog successor, Signer signer, Clock clock, Connections connections) {
    if (ending != null) {
      throw new IllegalStateException(
          "this client has called end() and cannot be reused: for the next log, create a"
              + " new client with a higher session number");
    }
    if (closed) {
      throw new IllegalStateException("the client was closed");
    }
    ByzantineClient next =
        new ByzantineClient(
            successor, self - log.processes(), signer, session, clock, connections, rules);
    next.last = last;
    next.exchanges.keepsOrder = exchanges.keepsOrder;
    next.seed = seed == null ? null : seed.next();
    next.hasSession = hasSession;
    heir = next;
    numbers.stop();
    take(unnumbered).forEach(call -> next.order(call.operation, call.result));
    for (Rekeyed check : take(rekeyed)) {
      var _ = next.free(check);
    }
    for (Pending call : List.copyOf(ordered.values())) {
      call.end();
      next.exchanges.resubmit(next.open(call.number, call.operation, call.result));
    }
    for (Pending call : List.copyOf(reads)) {
      call.end();
      next.ask(call.operation, call.result);
    }
    closed = true;
    return next;
  }

  /** Closes this client. Unanswered requests fail, and may or may not take effect. */
  public void close() {
    close("the client was closed");
  }

  private void close(String why) {
    closing = why;
    closed = true;
    List<Pending> open = new ArrayList<>(ordered.values());
    open.addAll(reads);
    open.addAll(unnumbered);
    numbers.stop();
    take(rekeyed)
        .forEach(check -> check.done.completeExceptionally(new IllegalStateException(why)));
    for (Pending call : open) {
      call.end();
      call.result.completeExceptionally(new IllegalStateException(why));
    }
    if (fetcher != null) {
      fetcher.close();
    }
  }

  private boolean isPossible(Value content, CompletableFuture<Value> result) {
    int bytesMax = log.clientBytes() - proofs.keyBytes();
    if (content.isBottom() || content.length() > bytesMax) {
      throw new IllegalArgumentException(
          content.isBottom()
              ? "a request must not be Value.BOTTOM (no value)"
              : "a request may have at most " + bytesMax + " bytes, not " + content.length());
    }
    if (closed) {
      result.completeExceptionally(new IllegalStateException(closing));
    } else if (room() <= 0) {
      result.completeExceptionally(
          new IllegalStateException(
              "more than " + REQUESTS_MAX + " requests of this client are unanswered"));
    }
    return !result.isDone();
  }

  /** Orders an operation in the log, unless this client is closed or has no room. */
  private CompletableFuture<Value> submit(Operation.Kind kind, Value content) {
    CompletableFuture<Value> result = new CompletableFuture<>();
    if (isPossible(content, result)) {
      order(new Operation(kind, content), result);
    }
    return result;
  }

  private void order(Operation operation, CompletableFuture<Value> result) {
    Pending call = open(hasSession ? ++last : -1, operation, result);
    ending = operation.kind() == Operation.Kind.END ? call : ending;
    if (hasSession) {
      exchanges.submit(call);
    } else if (unnumbered.size() == 1) {
      numbers.open(self - log.processes(), Objects.requireNonNull(seed), this::opened);
    }
  }

  private void opened(UsedNumbers chosen) {
    session = chosen.session();
    last = chosen.base();
    hasSession = true;
    take(unnumbered).forEach(call -> order(call.operation, call.result));
  }

  private void rejected(Reply reply) {
    if (reply.kind() == Reply.Kind.SUCCEEDED) {
      List.copyOf(unnumbered).forEach(call -> call.succeeded(reply.content()));
      logEnded.complete(note(reply.content()));
    } else {
      close(reply.content().asText());
    }
  }

  private static Value note(Value encoded) {
    Successor successor = Successor.decode(encoded);
    return successor == null ? Value.EMPTY : successor.note();
  }

  /** Only questions move to the next session. Any other request may have taken effect. */
  private void sessionEnded() {
    hasSession = false;
    List<Pending> lost = new ArrayList<>();
    for (Pending call : take(ordered.values())) {
      call.stop();
      if (call.operation.kind() == Operation.Kind.QUESTION
          || !rules.holds(Rule.FAILS_ENDED_COMMANDS)) {
        order(call.operation, call.result);
      } else {
        lost.add(call);
      }
    }
    lost.forEach(call -> call.result.completeExceptionally(new SessionEndedException()));
  }

  private static <T> List<T> take(Collection<T> from) {
    List<T> all = List.copyOf(from);
    from.clear();
    return all;
  }

  private void ask(Operation question, CompletableFuture<Value> result) {
    exchanges.submit(open(0, question, result));
  }

  private Pending open(long number, Operation operation, CompletableFuture<Value> result) {
    Pending call = new Pending(number, operation, result);
    if (number == 0) {
      reads.add(call);
    } else if (number < 0) {
      unnumbered.add(call);
    } else {
      ordered.put(number, call);
    }
    return call;
  }

  private final class Session implements Exchanges.Carrier {
    @Override
    public Value sign(long number, Value command) {
      // The replicas discard the answers up to there, so none of them may still be needed.
      long answered = ordered.isEmpty() ? 0 : ordered.firstKey() - 1;
      return proofs
          .sign(new Request(self, session, number, answered, command, Value.EMPTY))
          .encode();
    }

    @Override
    public void ask(int replica, Value request, Consumer<Value> answer) {
      connections.ask(replica, request, answer);
    }
  }

  /** An unanswered request. Its number is −1 while it waits for a session. */
  private final class Pending extends Call {
    private final CompletableFuture<Value> result;

    Pending(long number, Operation operation, CompletableFuture<Value> result) {
      super(number, operation, log.processes());
      this.result = result;
    }

    @Override
    protected void answered(Reply reply) {
      if (reply.kind() == Reply.Kind.SUCCEEDED) {
        succeeded(reply.content());
      } else if (reply.kind() == Reply.Kind.ENDED && number > 0 && seed != null) {
        sessionEnded();
      } else {
        end();
        complete(reply);
      }
    }

    /** The log has ended before this request. It waits for the successor. */
    private void succeeded(Value content) {
      Value note = note(content);
      if (operation.kind() == Operation.Kind.END) {
        end();
        result.complete(note);
      }
      logEnded.complete(note);
    }

    /** Orders the question in the log, where all replicas answer it in the same state. */
    @Override
    protected void unanswered() {
      end();
      order(operation, result);
    }

    void end() {
      stop();
      if (number == 0) {
        reads.remove(this);
      } else if (number < 0) {
        unnumbered.remove(this);
      } else {
        ordered.remove(number);
      }
    }

    private void complete(Reply reply) {
      switch (reply.kind()) {
        case RESULT -> result.complete(reply.content());
        case FAILURE ->
            result.completeExceptionally(ByzantineReplica.FAILURES.threw(reply.content().asText()));
        case ENDED -> result.completeExceptionally(new SessionEndedException());
        case REFUSED -> {
          String why = "the replicas refused the request; reason: " + reply.content().asText();
          // Later requests would wait for ever behind the number of this one.
          if (number > 0) {
            close(why);
          }
          result.completeExceptionally(new IllegalStateException(why));
        }
        case LATER, SUCCEEDED ->
            throw new AssertionError(
                "internal error: a reply that asks for a retry, or redirects to a successor log,"
                    + " was treated as the result of a request");
      }
    }
  }
}
