package org.remora.admin.signed;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.admin.http.BoundedBody;
import org.remora.byzantine.log.ByzantineLearner;
import org.remora.byzantine.log.FinalParts;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.SignedNote;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Credentials;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Replacement;
import org.remora.group.config.Successions;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.memory.files.TemporaryParts;
import org.remora.memory.platform.Platform;

/**
 * Finds out whether a machine of a Byzantine group was replaced, added or removed, and moves a
 * member or a client on to the successor. It asks at the replicas' {@link #ports}, and believes
 * only what n − f replicas have signed, and the administrator. Not thread-safe.
 *
 * <ul>
 *   <li>A replica moves on once it has the final state on its disk, from its own log or from
 *       another replica. From then on it passes on note and state.
 *   <li>Memories and clients move on once f + 1 replicas pass on the note. One of those is correct,
 *       so the old log is no longer needed. A single note would not do: a Byzantine replica can
 *       complete the signatures before any correct one has, which then still needs the memories.
 * </ul>
 */
public final class Follower {
  private static final Duration ANSWER_MAX = Duration.ofSeconds(2);

  /**
   * The time for a part of a state to begin, or to make progress. Other sources go on meanwhile.
   */
  private static final Duration PART_SILENCE = Duration.ofSeconds(5);

  /** The most that the signatures and a path add to a chunk. */
  private static final int PROOF_BYTES_MAX = 16 * 1024;

  private static final long POLL_MILLIS = 200;

  /**
   * An exchange goes on after the wait for it, so that the next one finds its connection. Otherwise
   * busy members would begin slow TLS handshakes for ever, and keep each other busy.
   */
  private final Duration exchangeMax;

  private final Access access;
  private volatile List<HttpClient> http;
  private final boolean isMember;
  private volatile GroupFile group;
  private ByzantineGroup keys;
  private String label;
  private int lastAsked;
  private long fetchNanos = ANSWER_MAX.toNanos();

  private Follower(Group group, boolean isMember) {
    this.group = GroupFile.of(group);
    this.isMember = isMember;
    keys = ByzantineGroup.of(this.group);
    label = Successions.label(this.group);
    ports(this.group); // a missing address is an error now
    access = access();
    exchangeMax = SignedRoutes.holdTime(keys.log()).multipliedBy(6);
    http = access.connections(group.replicas().size(), exchangeMax);
  }

  private Access access() {
    return isMember ? accessOfMember(group) : Access.ofClient(group);
  }

  /**
   * The credentials with which a member calls the others.
   *
   * @throws org.remora.group.GroupException if they cannot be read
   */
  public static Access accessOfMember(Group group) {
    return Credentials.of(group).callsAsMembers() && group.tls(Credentials.OF_MEMBERS).isPresent()
        ? Access.ofTls(peer -> group.tls(Credentials.OF_MEMBERS, peer).orElseThrow())
        : Access.ofClient(group);
  }

  /**
   * The follower of a client.
   *
   * @throws org.remora.group.GroupException if the group is not Byzantine, or if the clients'
   *     certificate cannot be read
   */
  public static Follower ofClient(Group group) {
    return new Follower(group, false);
  }

  /**
   * The follower of a replica or memory.
   *
   * @throws org.remora.group.GroupException as {@link #ofClient}
   */
  public static Follower ofMember(Group group) {
    return new Follower(group, true);
  }

  /**
   * The addresses at which the replicas take signed requests: those for clients in the store, and
   * the admin ports in other services.
   *
   * @throws org.remora.group.GroupException if a replica has none
   */
  public static List<InetSocketAddress> ports(Group group) {
    boolean atClients =
        group.service().map(GroupFile.DEFAULT_SERVICE::equals).orElse(group.clients(1).isPresent());
    return atClients ? group.clients() : group.admins();
  }

  /** Whether the replicas of a Byzantine group can be replaced. */
  public static boolean mayMove(Group group) {
    return ByzantineGroup.of(group).log().administrator() > 0;
  }

  /** Whether a learner's log has ended with a successor, which f + 1 replicas will pass on. */
  public static boolean isReplaced(Log learner) {
    return learner
        .feature(ByzantineLearner.class)
        .flatMap(ByzantineLearner::successorNote)
        .flatMap(note -> Replacement.ofNote(note.asText()))
        .isPresent();
  }

  /** The newest group that this follower has moved on to. */
  public Group group() {
    return group;
  }

  /** A proven replacement. */
  private record Found(Value note, GroupFile next) {}

  /**
   * Whether a poll would find the end of the log. This asks only the member's own log and one
   * replica, so an idle group can afford it regularly. The replicas take turns until one has the
   * note, so no liar can hide it.
   *
   * @param own the log of a running replica; null for a memory
   */
  public boolean seesEnd(@Nullable Log own) throws InterruptedException {
    if (own != null && endOf(own.feature(FinalParts.class).orElseThrow()) != null) {
      return true;
    }
    int next = lastAsked % group.replicas().size() + 1;
    if (proven(await(get(group, next, label, ""))) != null) {
      return true;
    }
    lastAsked = next;
    return false;
  }

  private @Nullable Found endOf(FinalParts local) throws InterruptedException {
    return proven(await(SignedNote.from(local)));
  }

  /**
   * Asks the replicas once, for a memory or a client. Takes a few seconds at most for each
   * replacement.
   *
   * @return whether {@link #group} has changed
   * @throws IOException if a member cannot keep the note
   */
  public boolean poll() throws IOException, InterruptedException {
    boolean moved = false;
    for (Found found = find();
        found != null && (hasEnded(found.next) || isHeld(found.next, 0));
        found = find()) {
      moveOn(found);
      moved = true;
    }
    return moved;
  }

  /**
   * Asks the replicas once, for a replica, and fetches the final state if the log has ended. A
   * replica that was replaced moves on only when f + 1 others have the state.
   *
   * @param own the log of the replica; null if it is not running
   * @param stop ends the wait for the state
   * @return whether {@link #group} has changed. The replica may have no key in the new group
   * @throws IOException if the note or the state cannot be kept
   */
  public boolean poll(int replica, @Nullable Log own, BooleanSupplier stop)
      throws IOException, InterruptedException {
    FinalParts local = own == null ? null : own.feature(FinalParts.class).orElseThrow();
    Found ownEnd = local == null ? null : endOf(local);
    Found found = ownEnd == null ? find() : ownEnd;
    if (found == null) {
      return false;
    }
    boolean stays = ByzantineGroup.of(found.next).hasKeyOf(replica);
    if (!hasEnded(found.next)) {
      if (stays || ownEnd != null) {
        // A liar may show the note and withhold the state, while no correct replica has it. A
        // replica that is not running must then return to the old log, which gives it the state.
        boolean mayLack = local == null && keys.hasKeyOf(replica) && !isHeld(found.next, replica);
        if (!fetchState(found.next, replica, local, mayLack ? withTimeout(stop) : stop)) {
          return false;
        }
        Successions.keepNote(group, found.note);
      }
      if (!stays && local != null && !isHeld(found.next, replica)) {
        return false;
      }
    }
    moveOn(found);
    poll(replica, null, stop);
    return true;
  }

  /**
   * Whether each other replica answers that it knows no end of this log. Fewer would not do: f + 1
   * replicas have the note when the memories follow, but f of them may lie.
   */
  public boolean allOthersDenyEnd(int self) throws InterruptedException {
    for (int replica = 1; replica <= group.replicas().size(); replica++) {
      if (replica != self
          && !group.removed().contains(replica)
          && !await(exchange(group, replica, label, "").thenApply(Answer::isDenial), false)) {
        return false;
      }
    }
    return true;
  }

  /** Each timeout is twice the previous one, so that a large state arrives in the end. */
  private BooleanSupplier withTimeout(BooleanSupplier stop) {
    long end = Platform.current().nanoTime() + fetchNanos;
    fetchNanos *= 2;
    return () -> stop.getAsBoolean() || Platform.current().nanoTime() - end > 0;
  }

  /**
   * Makes sure that a replica has the state with which {@link #group} begins.
   *
   * @return false if {@code stop} has ended the wait, or if the group has ended, which a poll then
   *     finds
   * @throws IOException if the state cannot be kept
   */
  public boolean fetchState(int replica, BooleanSupplier stop)
      throws IOException, InterruptedException {
    return Successions.predecessor(group).isEmpty()
        || (fetchState(group, replica, null, stop) && Files.exists(keys.stateFile()));
  }

  /** Returns true once the state is on disk, or {@code next} has ended too. */
  private boolean fetchState(
      GroupFile next, int self, @Nullable FinalParts local, BooleanSupplier stop)
      throws IOException, InterruptedException {
    ByzantineGroup successor = ByzantineGroup.of(next);
    if (Files.exists(successor.stateFile())) {
      return true;
    }
    GroupFile before = Successions.predecessor(next).orElseThrow();
    ByzantineGroup old = ByzantineGroup.of(before);
    String name = Successions.label(before);
    String claim =
        successor.hasKeyOf(self)
            ? self
                + " "
                + HexFormat.of()
                    .formatHex(successor.ofReplica(self).sign(SignedRoutes.claim(name)).toBytes())
            : "";
    // The replica that was replaced and the new one take turns.
    GroupFile[] side = new GroupFile[old.log().processes() + 1];
    IntFunction<FinalParts> sources =
        source ->
            source == self && local != null
                ? local
                : part -> {
                  if (part == 0) {
                    side[source] = before.equals(side[source]) ? next : before;
                  }
                  return get(side[source], source, name + "/" + part, claim);
                };
    // A database may be larger than the heap.
    Queue<List<Value>> attempts = new ConcurrentLinkedQueue<>();
    Supplier<List<Value>> lists =
        () -> {
          List<Value> chunks = new TemporaryParts(successor.stateFile());
          attempts.add(chunks);
          return chunks;
        };
    try (ThreadClock clock = new ThreadClock("remora-final-state")) {
      CompletableFuture<FinalState> found =
          CompletableFuture.completedFuture(old.log())
              .thenComposeAsync(
                  log -> FinalState.fetch(log, old.verifier(), clock, sources, lists), clock);
      long askedAt = Platform.current().nanoTime();
      while (!stop.getAsBoolean()) {
        try {
          Successions.keepState(
              Platform.current().get(found, TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS)),
              successor.stateFile());
          return true;
        } catch (TimeoutException notYet) {
          if (Platform.current().nanoTime() - askedAt > fetchNanos) {
            // Once the successor has ended too, this state may be deleted everywhere.
            if (hasEnded(next)) {
              fetchNanos *= 2; // Otherwise a liar with that note could interrupt every fetch.
              return true;
            }
            askedAt = Platform.current().nanoTime();
          }
        } catch (ExecutionException e) {
          throw new IOException("cannot fetch the final state: " + e.getCause(), e);
        }
      }
      return false;
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      attempts.forEach(List::clear);
    }
  }

  private void moveOn(Found found) throws IOException {
    if (isMember) {
      Successions.keepNote(group, found.note);
    } else {
      Successions.cacheNote(group, found.note);
    }
    group = found.next;
    // The successor may refuse more certificates.
    http = access().connections(group.replicas().size(), exchangeMax);
    keys = ByzantineGroup.of(group);
    label = Successions.label(group);
  }

  private @Nullable Found find() throws InterruptedException {
    for (CompletableFuture<Value> answer : ask(group, label)) {
      Found found = proven(await(answer));
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  private @Nullable Found proven(Value note) {
    return Successions.accept(group, note).map(next -> new Found(note, next)).orElse(null);
  }

  /**
   * Whether the successor has ended as well. Then it has run, and nobody needs the log before it.
   */
  private boolean hasEnded(GroupFile next) throws InterruptedException {
    for (CompletableFuture<Value> answer : ask(next, Successions.label(next))) {
      if (Successions.accept(next, await(answer)).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Whether f + 1 replicas of the successor, besides {@code except}, pass on the note. */
  private boolean isHeld(GroupFile next, int except) throws InterruptedException {
    List<CompletableFuture<Value>> answers = ask(next, label);
    int holders = 0;
    // The successor's bound counts, because its replicas are asked.
    int faults = ByzantineGroup.of(next).log().faults();
    for (int replica = 1; replica <= answers.size() && holders <= faults; replica++) {
      holders += replica != except && proven(await(answers.get(replica - 1))) != null ? 1 : 0;
    }
    return holders > faults;
  }

  private List<CompletableFuture<Value>> ask(GroupFile among, String path) {
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int replica = 1; replica <= among.replicas().size(); replica++) {
      answers.add(get(among, replica, path, ""));
    }
    return answers;
  }

  private record Answer(int status, Value body) {
    static final Answer NONE = new Answer(0, Value.EMPTY);

    boolean isDenial() {
      return status == 404;
    }
  }

  /** The body of an answer; empty if the replica has none. */
  private CompletableFuture<Value> get(GroupFile among, int replica, String path, String claim) {
    return exchange(among, replica, path, claim)
        .thenApply(answer -> answer.status == 200 ? answer.body : Value.EMPTY);
  }

  private CompletableFuture<Answer> exchange(
      GroupFile among, int replica, String path, String claim) {
    if (among.removed().contains(replica)) {
      return CompletableFuture.completedFuture(Answer.NONE);
    }
    if (replica > http.size()) {
      http = access().connections(among.replicas().size(), exchangeMax);
    }
    HttpRequest.Builder request = HttpRequest.newBuilder();
    try {
      String authority = AdminClient.forUri(ports(among).get(replica - 1));
      request.uri(
          URI.create(access.scheme() + "://" + authority + SignedRoutes.SUCCESSIONS + path));
    } catch (UnknownHostException unreachable) {
      return CompletableFuture.completedFuture(Answer.NONE);
    }
    if (!claim.isEmpty()) {
      request.header(SignedRoutes.REPLICA_HEADER, claim);
    }
    HttpClient client = http.get(replica - 1);
    int bytesMax = keys.log().chunkBytes() + PROOF_BYTES_MAX;
    var exchange =
        claim.isEmpty()
            ? AdminClient.exchange(client, request.build(), bytesMax, exchangeMax)
            : BoundedBody.exchange(client, request, bytesMax, PART_SILENCE);
    return exchange.thenApply(answer -> new Answer(answer.statusCode(), Value.of(answer.body())));
  }

  /** A replica that is down, slow or lying is one that has nothing to say. */
  private static Value await(CompletableFuture<Value> answer) throws InterruptedException {
    return await(answer, Value.EMPTY);
  }

  private static <T> T await(CompletableFuture<T> answer, T otherwise) throws InterruptedException {
    try {
      return Platform.current().get(answer, ANSWER_MAX.toNanos());
    } catch (ExecutionException | TimeoutException none) {
      return otherwise;
    }
  }
}
