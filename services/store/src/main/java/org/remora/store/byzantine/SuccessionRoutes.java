package org.remora.store.byzantine;

import java.lang.ref.SoftReference;
import java.nio.file.Files;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.byzantine.log.FinalState;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Successions;
import org.remora.memory.Value;

/**
 * The routes by which a replica passes on the ends of earlier logs, so that other members and
 * clients can follow a replacement ({@link Follower}). They serve the files of {@link Successions}.
 *
 * <pre>
 * GET /successions/LOG       the signed note; 404 unless this machine has the final state too
 * GET /successions/LOG/PART  a part of the final state; only for a replica of the successor
 * </pre>
 */
final class SuccessionRoutes {
  static final String PATH = "/successions/";

  /** The header with the number of the log that a client's request is for. */
  static final String LOG_HEADER = "Remora-Log";

  /** The header with the number and the signature of the replica that asks for a part. */
  static final String REPLICA_HEADER = "Remora-Replica";

  /** The status for a request to a log that a replacement has ended. */
  static final int GONE = 410;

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
    SoftReference<@Nullable FinalState> state = new SoftReference<>(null);

    Ended(Value note, GroupFile successor) {
      this.note = note;
      this.successor = successor;
      keys = Follower.keys(successor);
    }
  }

  SuccessionRoutes(GroupFile group) {
    number = Follower.keys(group).log().number();
    for (GroupFile each = group; each != null; each = Successions.predecessor(each).orElse(null)) {
      groups.put(Successions.label(each), each);
    }
    first = number + 1 - groups.size();
  }

  /** The bytes that a replica signs to get a final state. */
  static Value claim(String label) {
    return Value.of("Remora: a replica asks for the final state of log " + label);
  }

  /** The answer to a request for another log than this replica's; empty for all other requests. */
  Optional<Response> elsewhere(Request request) {
    return request
        .header(LOG_HEADER)
        .filter(text -> text.matches("[0-9]{1,9}"))
        .map(Integer::parseInt)
        .filter(log -> log != number && log >= first)
        .map(
            log ->
                log < number
                    ? Response.text(GONE, "a replica was replaced, and that log has a successor")
                    : Response.text(503, "this replica has not begun that log"));
  }

  Route route() {
    return Route.of(
        "GET", PATH + "*", request -> CompletableFuture.completedFuture(answer(request)));
  }

  private synchronized Response answer(Request request) {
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
    FinalState state = end.state.get();
    if (state == null) {
      state = Objects.requireNonNull(end.keys.beginning());
      end.state = new SoftReference<>(state);
    }
    return Response.bytes(200, state.finalPart(Integer.parseInt(words[1])).join());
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
