package org.remora.admin.signed;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.HttpException;
import org.remora.admin.HttpPort;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.FinalState;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.SignedRights;
import org.remora.group.config.Successions;
import org.remora.group.spi.Supervision;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;
import org.remora.socket.ClientIdentity;

/**
 * The routes by which a replica takes signed requests. It also passes on the ends of earlier logs,
 * so that other members and clients can follow a replacement ({@link Follower}). Those are the
 * files of {@link Successions}.
 *
 * <pre>
 * POST /requests             the answer to a signed request
 * GET /successions/LOG       the signed note; 404 unless this machine has the final state too
 * GET /successions/LOG/PART  a part of the final state; only for a replica of the successor
 * </pre>
 */
public final class SignedRoutes {
  /** The path that takes signed requests. */
  public static final String PATH = "/requests";

  /** The header with the number of the log that a client's request is for. */
  public static final String LOG_HEADER = "Remora-Log";

  /** The status for a request to a log that a replacement has ended. */
  public static final int GONE = 410;

  /** How a replica between two logs begins its answer to a request for its status or health. */
  public static final String WAITING = "WAITING: ";

  private static final String BETWEEN_LOGS =
      "the next log has not begun here. After a change of machines it needs a quorum of the"
          + " memories, so start the new machine and all that are down";

  /** The numbers, signature and header of a request, in addition to its command. */
  private static final int REQUEST_BYTES = 512;

  private static final long SMALL_STATE_BYTES = 1 << 20;

  private static final Duration ANSWER_MAX = Duration.ofSeconds(2);

  private static final Response NO_ANSWER_YET =
      Response.text(
          503,
          "no answer yet: check that a quorum of the memories and at least f + 1 replicas "
              + "are running, where f is the number of Byzantine replicas tolerated");

  /** Refuses the unsigned requests of a client that expects the crash log. */
  public static final Route KEYS =
      Route.of("GET PUT DELETE", "/keys/*", SignedRoutes::refuseUnsigned)
          .needs(ClientIdentity.Role.MONITOR);

  /** The same for the requests with a prefix. */
  public static final Route PREFIXES =
      Route.of("GET DELETE", "/keys", SignedRoutes::refuseUnsigned)
          .needs(ClientIdentity.Role.MONITOR)
          .parameters("prefix", "after", "limit");

  static final String SUCCESSIONS = "/successions/";

  /** The header with the number and the signature of the replica that asks for a part. */
  static final String REPLICA_HEADER = "Remora-Replica";

  private static final Response UNKNOWN =
      Response.text(404, "this replica knows no end of that log");

  private final int number;
  private final int first;

  /** By label, this replica's group and those before it. */
  private final Map<String, GroupFile> groups = new LinkedHashMap<>();

  /** By the label of a log that has ended, its successor, once it is known. */
  private final Map<String, Ended> ended = new LinkedHashMap<>();

  private static final class Ended {
    final Value note;
    final GroupFile successor;
    final ByzantineGroup keys;
    @Nullable CompletableFuture<FinalState> state;

    Ended(Value note, GroupFile successor) {
      this.note = note;
      this.successor = successor;
      keys = ByzantineGroup.of(successor);
    }
  }

  private SignedRoutes(GroupFile group) {
    number = ByzantineGroup.of(group).log().number();
    for (GroupFile each = group; each != null; each = Successions.predecessor(each).orElse(null)) {
      groups.put(Successions.label(each), each);
    }
    first = number + 1 - groups.size();
  }

  /** Not 404, which a client of the other store would take for a missing key. */
  private static CompletableFuture<Response> refuseUnsigned(Request request) {
    throw new HttpException(
        501, "a Byzantine group takes only signed requests: use 'remora client'");
  }

  /** The routes of a running replica. */
  public static List<Route> of(Member member, Access access) {
    SignedRequests signed = member.log().feature(SignedRequests.class).orElseThrow();
    SignedRights rights = Supervision.of(member).signedRights();
    Duration hold = holdTime(ByzantineGroup.of(member.group()).log());
    return of(
        member.group(),
        access,
        request -> {
          if (access.token().isEmpty()) {
            SignedRights.Needed needed = rights.of(request.client().orElseThrow(), request.body());
            request.demand(needed.role());
            needed.keys().forEach(key -> request.demand(needed.role(), key));
          }
          return answer(signed.answer(request.body()), hold);
        });
  }

  private static List<Route> of(Group group, Access access, Route.Handler replica) {
    SignedRoutes successions = new SignedRoutes(GroupFile.of(group));
    Route.Handler handler =
        request ->
            successions
                .elsewhere(request)
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> replica.handle(request));
    Route ends =
        Route.of("GET", SUCCESSIONS + "*", get -> completedFuture(successions.end(get)))
            .needs(ClientIdentity.Role.MONITOR);
    ByzantineLog log = ByzantineGroup.of(group).log();
    return List.of(
        requests(handler, access, log.entryBytes() + REQUEST_BYTES)
            .timeout(holdTime(log).multipliedBy(2))
            .needs(ClientIdentity.Role.READER),
        withoutToken(ends, access));
  }

  /**
   * Opens the port of a replica that waits for a successor to begin. It passes on the ends of logs.
   */
  public static HttpPort between(Group group, int replica, List<InetSocketAddress> addresses)
      throws IOException {
    Access access = Access.ofReplica(group, replica);
    Route.Handler waits = request -> completedFuture(Response.text(503, WAITING + BETWEEN_LOGS));
    List<Route> routes = new ArrayList<>(List.of(KEYS, PREFIXES));
    routes.add(Route.of("GET", "/ready", waits).open());
    for (String path : List.of("/health", "/status", "/metrics")) {
      routes.add(Route.of("GET", path, waits).needs(ClientIdentity.Role.MONITOR));
    }
    routes.addAll(of(group, access, request -> completedFuture(NO_ANSWER_YET)));
    return HttpPort.start("replica " + replica, addresses, access, routes);
  }

  /** The route {@link #PATH}. */
  public static Route requests(Route.Handler replica, Access access, int bytesMax) {
    return withoutToken(Route.of("POST", PATH, replica).body("a request", () -> bytesMax), access)
        .timeout(ANSWER_MAX.multipliedBy(2));
  }

  /** Clients sign their requests, and send no token. */
  public static Route withoutToken(Route route, Access access) {
    return access.token().isPresent() ? route.open() : route;
  }

  /**
   * How long a replica holds a request before it answers 503. The client then repeats the request
   * only at its next timeout, so this time must outlast a usual command of a slow group too.
   */
  public static Duration holdTime(ByzantineLog log) {
    long timeout = Math.min(log.patienceNanos(), TimeUnit.MINUTES.toNanos(1));
    return Duration.ofNanos(Math.max(ANSWER_MAX.toNanos(), 4 * timeout));
  }

  /** The answer of a replica, or 503 if it is late. */
  public static CompletableFuture<Response> answer(CompletableFuture<Value> future) {
    return answer(future, ANSWER_MAX);
  }

  private static CompletableFuture<Response> answer(
      CompletableFuture<Value> future, Duration hold) {
    return Platform.current()
        .completeOnTimeout(
            future.thenApply(value -> Response.bytes(200, value)), NO_ANSWER_YET, hold.toNanos());
  }

  /** The bytes that a replica signs to get a final state. */
  static Value claim(String label) {
    return Value.of("Remora: a replica asks for the final state of log " + label);
  }

  /** The answer to a request for another log than this replica's; empty for all other requests. */
  private Optional<Response> elsewhere(Request request) {
    return request
        .header(LOG_HEADER)
        .filter(text -> text.matches("[0-9]{1,9}"))
        .map(Integer::parseInt)
        .filter(log -> log != number && log >= first)
        .map(log ->
            log < number
                ? Response.text(GONE, "a replica was replaced, and that log has a successor")
                : Response.text(503, "this replica has not begun that log"));
  }

  private synchronized Response end(Request request) {
    String[] words = request.rest().split("/", 2);
    Ended end = ended(words[0]);
    if (end == null) {
      return UNKNOWN;
    }
    boolean hasState = Files.exists(end.keys.stateFile());
    if (words.length == 1) {
      // Memories leave the old log when f + 1 replicas show its note, so those must have its state.
      return hasState || Successions.note(end.successor).isPresent()
          ? Response.bytes(200, end.note)
          : UNKNOWN;
    }
    if (!isReplica(request.header(REPLICA_HEADER).orElse(""), words[0], end.keys)) {
      return Response.text(403, "only a replica of the successor may fetch the final state");
    }
    if (!hasState || !words[1].matches("[0-9]{1,9}")) {
      return UNKNOWN;
    }
    CompletableFuture<FinalState> state = end.state == null ? read(end.keys) : end.state;
    end.state = state.isCompletedExceptionally() ? null : state;
    return state.isDone()
        ? Response.bytes(200, state.join().finalPart(Integer.parseInt(words[1])).join())
        : Response.text(503, "this replica still checks the final state");
  }

  /** The check of a large state would block this port for long, and keep it from closing. */
  private static CompletableFuture<FinalState> read(ByzantineGroup successor) {
    boolean isLarge;
    try {
      isLarge = Files.size(successor.stateFile()) > SMALL_STATE_BYTES;
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    Executor reader =
        isLarge
            ? task -> Platform.current().startThread("remora-final-state", true, task)
            : Runnable::run;
    return CompletableFuture.supplyAsync(
        () -> Objects.requireNonNull(successor.beginning()), reader);
  }

  private @Nullable Ended ended(String label) {
    GroupFile group = groups.get(label);
    if (group != null && !ended.containsKey(label)) {
      Successions.note(group)
          .flatMap(note -> Successions.after(group, note).map(next -> new Ended(note, next)))
          .ifPresent(end -> ended.put(label, end));
    }
    return ended.get(label);
  }

  private static boolean isReplica(String header, String label, ByzantineGroup successor) {
    if (!header.matches("[0-9]{1,2} ([0-9a-f]{2})+")) {
      return false;
    }
    String[] words = header.split(" ", 2);
    int replica = Integer.parseInt(words[0]);
    return replica <= successor.log().processes()
        && successor
            .verifier()
            .verify(replica, claim(label), Value.of(HexFormat.of().parseHex(words[1])));
  }
}
