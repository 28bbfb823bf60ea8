package org.remora.admin;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.admin.http.BoundedBody;
import org.remora.admin.http.FailureText;
import org.remora.admin.signed.Follower;
import org.remora.admin.signed.SignedRoutes;
import org.remora.admin.signed.ThreadClock;
import org.remora.byzantine.keys.PublicKey;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.SessionSeed;
import org.remora.byzantine.log.tools.LeadRequest;
import org.remora.crash.log.OverloadedException;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.NoteSignatures;
import org.remora.group.config.Replacement;
import org.remora.memory.ProcessSet;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/**
 * A client, or the administrator, of any service on the Byzantine log. It asks all replicas, and
 * believes an answer once f + 1 replicas have given that answer, where f is the number of replicas
 * that may lie. Thread-safe.
 */
@SuppressWarnings("exports") // its users require the Byzantine log
public final class SignedClient implements AutoCloseable {
  /**
   * The time that one replica gets to begin an answer, or to make progress with it. A long request
   * adds a second for each kB. It gets eight timeouts of the log if that is longer.
   */
  public static final Duration ANSWER_MAX = Duration.ofSeconds(4);

  /** The most that an answer adds to a chunk of the final state. */
  private static final int CHUNK_HEADER_BYTES_MAX = 1_024;

  /**
   * The most open exchanges with one replica: those of all unanswered requests, and as many old
   * ones.
   */
  public static final int EXCHANGES_MAX = 2 * ByzantineClient.REQUESTS_MAX;

  /** The additions of clients in flight. */
  private static final int ADDITIONS_MAX = ByzantineClient.REQUESTS_MAX / 2;

  private static final Duration FOLLOW_PAUSE = Duration.ofMillis(250);
  private static final Duration ROOM_PAUSE = Duration.ofMillis(5);

  private volatile List<InetSocketAddress> replicas;
  private final Duration patience;
  private final Duration connectMax;
  private final Access security;
  private final int answerBytesMax;
  private final ByzantineLog first;
  private final int commandBytes;
  private volatile List<HttpClient> http;

  private final List<ExchangeWindow> exchanges = new ArrayList<>();

  /**
   * By replica, the requests that are under way, each with the step after its failure. Keys are
   * compared by identity, because an equal question is another read. Used on {@link #thread}.
   */
  private final Map<Integer, IdentityHashMap<Value, Runnable>> underWay = new HashMap<>();

  private ByzantineClient client;

  /** The thread of {@link #client}. */
  private final ThreadClock thread = new ThreadClock("remora-client");

  /** Looks for a successor. Its thread starts when a replica reports one. */
  private final ThreadClock following = new ThreadClock("remora-client-follower");

  private final Platform platform = Platform.current();
  private final AtomicBoolean isFollowing = new AtomicBoolean();

  /** Null if this client does not follow replacements. */
  private final @Nullable Follower follower;

  private final int number;
  private volatile int logNumber;

  /** The last reason why a replica gave no answer. */
  private volatile String why =
      "the client needs f + 1 matching answers, because up to f replicas may be Byzantine";

  /** Whether this client ends the log. It then needs its connections for the final state. */
  private volatile boolean handsOver;

  /** The note about the successor, once this client has closed because the log has ended. */
  private volatile @Nullable String successor;

  /**
   * Creates a client of these replicas. It does not follow the replacement of one; see {@link #of}.
   *
   * @param number the number of the client
   * @param signer signs for it
   * @param patience the time-out of a request
   * @param security how the client and the replicas authenticate each other
   */
  public SignedClient(
      ByzantineLog log,
      int number,
      Signer signer,
      List<InetSocketAddress> replicas,
      Duration patience,
      Access security) {
    this(log, number, signer, replicas, patience, security, null);
  }

  private SignedClient(
      ByzantineLog log,
      int number,
      Signer signer,
      List<InetSocketAddress> replicas,
      Duration patience,
      Access security,
      @Nullable Follower follower) {
    this.number = number;
    this.follower = follower;
    logNumber = log.number();
    this.replicas = List.copyOf(replicas);
    this.patience = patience;
    this.security = security;
    answerBytesMax = Math.max(log.entryBytes(), log.chunkBytes() + CHUNK_HEADER_BYTES_MAX);
    // An exchange that times out ends its connection, and costs both sides a new TLS handshake.
    Duration answerMax = SignedRoutes.holdTime(log).multipliedBy(2);
    connectMax = answerMax.multipliedBy(3);
    http = security.connections(replicas.size(), connectMax);
    first = log;
    commandBytes = log.clientBytes() - signer.key().length(); // a request may carry the key
    while (exchanges.size() < Math.max(replicas.size(), ByzantineLog.PROCESSES_MAX)) {
      // A successor may have more replicas.
      exchanges.add(new ExchangeWindow(thread, answerMax, connectMax));
    }
    SessionSeed seed = new SessionSeed(platform.random().nextLong(), platform.currentTimeMillis());
    client = new ByzantineClient(log, number, signer, seed, thread, this::ask);
    var _ = client.ended().thenAcceptAsync(this::ended, thread);
  }

  /**
   * Creates a client of a group, with the key {@code client-NUMBER.pem} of its directory of keys.
   * This client follows the replacement of a replica, and each of its commands takes effect once.
   *
   * @param patience the time-out of a request
   * @throws org.remora.group.GroupException if the group is not Byzantine, or a key or certificate
   *     cannot be read
   */
  public static SignedClient of(Group group, int number, Duration patience) {

    ByzantineGroup keys = ByzantineGroup.of(group);
    return new SignedClient(
        keys.log(),
        number,
        keys.ofClient(number),
        Follower.ports(group),
        patience,
        Access.ofClient(group),
        Follower.ofClient(group));
  }

  private void ended(Value note) {
    if (handsOver) {
      return;
    }
    if (follower != null && Replacement.ofNote(note.asText()).isPresent()) {
      why = "a replica is being replaced, and the successor has not begun";
      follow();
    } else {
      successor = note.asText().lines().findFirst().orElse("");
      client.close();
    }
  }

  /** A replica reports a replacement. It may lie, so requests go on meanwhile. */
  private void follow() {
    if (follower != null && !handsOver && isFollowing.compareAndSet(false, true)) {
      following.execute(() -> poll(follower));
    }
  }

  private void poll(Follower from) {
    try {
      if (from.poll()) {
        Group next = from.group();
        ByzantineGroup keys = ByzantineGroup.of(next);
        Signer signer = keys.ofClient(number);
        // Replies are not signed, so only the revocation keeps a replaced replica from answering.
        http = Access.ofClient(next).connections(next.replicas().size(), connectMax);
        thread.execute(() -> continueIn(keys.log(), signer, Follower.ports(next)));
        return;
      }
    } catch (IOException | GroupException e) {
      why = "cannot follow the replacement of a replica: " + e.getMessage();
    } catch (InterruptedException closed) {
      return;
    }
    following.after(FOLLOW_PAUSE.toNanos(), () -> poll(from));
  }

  private void continueIn(ByzantineLog log, Signer signer, List<InetSocketAddress> addresses) {
    replicas = addresses;
    logNumber = log.number();
    client = client.continueIn(log, signer, thread, this::ask);
    isFollowing.set(false);
    var _ = client.ended().thenAcceptAsync(this::ended, thread);
  }

  /**
   * Ends the log for good, as its administrator, and fetches the state with which the successor
   * begins. After a failure, call it again with a new client.
   *
   * @param group names the keys of the successor, as {@link Signer#group}
   * @param note tells other clients where to find the successor
   * @throws AdminException if that makes no progress within the time-out of a request, or {@link
   *     ByzantineClient#end} refuses
   */
  public FinalState handOver(ByzantineLog next, Value group, String note)
      throws AdminException, InterruptedException {
    return handOver(next, group, note, ArrayList::new);
  }

  /**
   * As above, for a state that may be larger than the heap.
   *
   * @param lists as in {@link FinalState#fetch}
   * @throws UncheckedIOException if a list throws it
   */
  public FinalState handOver(
      ByzantineLog next, Value group, String note, Supplier<List<Value>> lists)
      throws AdminException, InterruptedException {
    CompletableFuture<FinalState> state = beginHandOver(next, group, note, lists);
    for (long before = 0; ; ) {
      try {
        return platform.get(state, patience.toNanos());
      } catch (ExecutionException failed) {
        if (failed.getCause() instanceof UncheckedIOException ofList) {
          throw ofList;
        }
        throw noAnswer(failed);
      } catch (TimeoutException late) {
        long fetched = await(() -> CompletableFuture.completedFuture(client.fetchedBytes()));
        if (fetched == before) {
          throw noAnswer(late);
        }
        before = fetched;
      }
    }
  }

  /**
   * Ends the log as {@link #handOver} does, but returns at once. The client repeats its request
   * until it is closed.
   *
   * @return fails if the replicas refuse, or if the log has another successor
   */
  public CompletableFuture<FinalState> beginHandOver(ByzantineLog next, Value group, String note) {
    return beginHandOver(next, group, note, ArrayList::new);
  }

  private CompletableFuture<FinalState> beginHandOver(
      ByzantineLog next, Value group, String note, Supplier<List<Value>> lists) {
    handsOver = true;
    return CompletableFuture.completedFuture(Value.of(note))
        .thenComposeAsync(text -> client.end(next, group, text, lists), thread);
  }

  /** As {@link #beginHandOver}, by {@link ByzantineClient#endWithoutState}. */
  public CompletableFuture<@Nullable Void> endWithoutState(
      ByzantineLog next, Value group, String note) {
    handsOver = true;
    return CompletableFuture.completedFuture(Value.of(note))
        .thenComposeAsync(text -> client.endWithoutState(next, group, text), thread);
  }

  /**
   * Asks the replicas to make one of them the leader, as the administrator; see {@link
   * LeadRequest#sign}. It returns at once.
   */
  public void requestLead(Signer administrator, long epoch, int leader, ProcessSet answering) {
    Value request = LeadRequest.sign(first, administrator, epoch, leader, answering);
    thread.execute(() -> answering.stream().forEach(replica -> ask(replica, request, any -> {})));
  }

  /**
   * Whether this client has closed because f + 1 replicas have reported that the log was handed
   * over. They report it only in answer to a request, which then fails.
   */
  public boolean isHandedOver() {
    return successor != null;
  }

  /**
   * Adds clients, as the administrator; see {@link ByzantineClient#addClient}. Repeating the call
   * is harmless.
   *
   * @param added gets each key with the number of its client, in the order of the keys
   * @throws AdminException if the replicas refuse a key, or do not answer. Later keys may have been
   *     added
   */
  public void addClients(List<PublicKey> keys, ObjIntConsumer<PublicKey> added)
      throws AdminException, InterruptedException {
    for (int from = 0; from < keys.size(); from += ADDITIONS_MAX) {
      List<PublicKey> some = keys.subList(from, Math.min(keys.size(), from + ADDITIONS_MAX));
      List<CompletableFuture<Integer>> numbers =
          await(() ->
              CompletableFuture.completedFuture(
                  some.stream().map(key -> client.addClient(key.toValue())).toList()));
      for (int i = 0; i < some.size(); i++) {
        CompletableFuture<Integer> next = numbers.get(i);
        added.accept(some.get(i), await(() -> next));
      }
    }
  }

  /**
   * Removes a client, as the administrator; see {@link ByzantineClient#removeClient}.
   *
   * @throws AdminException if the replicas refuse, or do not answer
   */
  public void removeClient(int removed) throws AdminException, InterruptedException {
    await(() -> client.removeClient(removed));
  }

  /**
   * Gives a client a new key, as the administrator; see {@link ByzantineClient#rekeyClient}. For
   * its own new key, a client {@link #of} a group extends the file {@code administrator.chain}
   * beside its keys.
   *
   * @throws AdminException if the replicas refuse, or do not answer
   */
  public void rekeyClient(int changed, PublicKey key) throws AdminException, InterruptedException {
    if (follower != null && changed == number && number == first.administrator()) {
      NoteSignatures.endorse(follower.group(), key);
    }
    await(() -> client.rekeyClient(changed, key.toValue()));
  }

  /**
   * Lists all clients with their keys, as the administrator.
   *
   * @throws AdminException if the replicas refuse, or do not answer
   */
  public SortedMap<Integer, PublicKey> clients() throws AdminException, InterruptedException {
    SortedMap<Integer, PublicKey> all = new TreeMap<>();
    SortedMap<Integer, Value> page;
    do {
      page = await(() -> client.clients(all.isEmpty() ? 0 : all.lastKey()));
      page.forEach((each, key) -> all.put(each, PublicKey.of(key.toBytes())));
    } while (!page.isEmpty());
    return all;
  }

  /** A request that is still under way is repeated only if that exchange fails. */
  private void ask(int replica, Value request, Consumer<Value> answer) {
    IdentityHashMap<Value, Runnable> open =
        underWay.computeIfAbsent(replica, p -> new IdentityHashMap<>());
    if (open.containsKey(request)) {
      open.put(request, () -> ask(replica, request, answer));
      return;
    }
    open.put(request, () -> {});
    var _ =
        exchange(
                replica,
                SignedRoutes.PATH,
                HttpRequest.newBuilder()
                    .header(SignedRoutes.LOG_HEADER, Integer.toString(logNumber))
                    .POST(BodyPublishers.ofByteArray(request.toBytes())))
            .whenCompleteAsync(
                (body, failure) -> {
                  Runnable repeat = Objects.requireNonNull(open.remove(request));
                  if (failure == null) {
                    answer.accept(body);
                  } else {
                    String authority = AdminClient.authority(replicas.get(replica - 1));
                    why =
                        "replica "
                            + replica
                            + " at "
                            + authority
                            + ": "
                            + AdminClient.reason(failure);
                    repeat.run();
                  }
                },
                thread);
  }

  /** The body of one replica's answer. */
  private CompletableFuture<Value> exchange(int replica, String path, HttpRequest.Builder request) {
    try {
      request.uri(security.uri(replicas.get(replica - 1), path));
    } catch (UnknownHostException e) {
      return CompletableFuture.failedFuture(e);
    }
    HttpClient connections = http.get(replica - 1);
    return exchanges
        .get(replica - 1)
        .send(timeout -> BoundedBody.exchange(connections, request, answerBytesMax, timeout))
        .thenApply(this::body);
  }

  private Value body(HttpResponse<byte[]> answer) {
    if (answer.statusCode() == SignedRoutes.GONE) {
      follow();
      throw new UncheckedIOException(new IOException("it reports that a replica was replaced"));
    }
    if (answer.statusCode() == 403) {
      String text = FailureText.line(new String(answer.body(), StandardCharsets.UTF_8));
      throw new UncheckedIOException(new IOException("it refuses: " + text));
    }
    if (answer.statusCode() != 200) {
      throw new UncheckedIOException(
          new IOException("unexpected answer: status " + answer.statusCode()));
    }
    return Value.of(answer.body());
  }

  /** The log with which this client began. */
  public ByzantineLog log() {
    return first;
  }

  /** The most bytes that a command of this client can have. */
  public int commandBytes() {
    return commandBytes;
  }

  /** Gets a path from one replica, from 1. The body is false if that replica lies. */
  public <T> T get(int replica, String path, Function<Value, T> decoder)
      throws AdminException, InterruptedException {
    return await(() -> exchange(replica, path, HttpRequest.newBuilder()).thenApply(decoder));
  }

  /**
   * As {@link #append}, but returns at once. The future fails with an {@link AdminException}, or
   * with an {@link OverloadedException} if too many requests are unanswered.
   */
  public CompletableFuture<Value> beginAppend(Value command) {
    return submit(() -> client.append(command))
        .exceptionallyCompose(failed ->
            CompletableFuture.failedFuture(
                failed.getCause() instanceof OverloadedException ? failed : noAnswer(failed)));
  }

  /**
   * Appends a command. If too many requests are unanswered, it waits for room within its time-out.
   *
   * @return the result of the state machine
   * @throws AdminException if the replicas refuse, or do not answer
   */
  public Value append(Value command) throws AdminException, InterruptedException {
    return awaitWithRoom(() -> client.append(command));
  }

  /**
   * Asks the state machine any question, linearizably.
   *
   * @throws AdminException if the replicas refuse, or do not answer
   */
  public Value read(Value question) throws AdminException, InterruptedException {
    return awaitWithRoom(() -> client.read(question));
  }

  /** One late request uses up the room when later ones overtake it, however few threads call. */
  private Value awaitWithRoom(Supplier<CompletableFuture<Value>> call)
      throws AdminException, InterruptedException {
    AtomicBoolean waits = new AtomicBoolean(true);
    try {
      return await(() -> {
        CompletableFuture<@Nullable Void> room = new CompletableFuture<>();
        lookForRoom(room, waits);
        return room.thenCompose(none -> call.get());
      });
    } finally {
      waits.set(false);
    }
  }

  private void lookForRoom(CompletableFuture<@Nullable Void> room, AtomicBoolean waits) {
    if (!waits.get()) {
      return; // The call has failed, and is never sent.
    }
    if (client.room() > 0) {
      room.complete(null);
    } else {
      thread.after(ROOM_PAUSE.toNanos(), () -> lookForRoom(room, waits));
    }
  }

  private <T> T await(Supplier<CompletableFuture<T>> call)
      throws AdminException, InterruptedException {
    try {
      return platform.get(submit(call));
    } catch (ExecutionException failed) {
      throw noAnswer(failed);
    }
  }

  /** Makes a call on the client's thread. Its future fails at the end of the time-out. */
  private <T> CompletableFuture<T> submit(Supplier<CompletableFuture<T>> call) {
    return platform.orTimeout(
        CompletableFuture.completedFuture(call).thenComposeAsync(Supplier::get, thread),
        patience.toNanos());
  }

  private AdminException noAnswer(Throwable failed) {
    Throwable cause = Objects.requireNonNullElse(failed.getCause(), failed);
    if (cause instanceof TimeoutException) {
      return new AdminException(
          "too few replicas gave the same answer within " + patience.toSeconds() + " s; " + why);
    } else if (successor != null) {
      return new AdminException(
          "this group has handed the store over to " + successor + "; use that group instead");
    }
    return new AdminException(String.valueOf(cause.getMessage()));
  }

  /** Ends the client. Changes that were not answered may or may not take effect. */
  @Override
  public void close() {
    thread.close();
    following.close();
    exchanges.forEach(ExchangeWindow::close);
  }
}
