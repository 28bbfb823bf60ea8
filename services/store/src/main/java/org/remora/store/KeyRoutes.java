package org.remora.store;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.remora.admin.HttpException;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.crash.log.SessionEndedException;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.socket.ClientIdentity.Role;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreCommand;

/** The routes that {@link StoreServer} adds to the admin port. No handler blocks. */
final class KeyRoutes {
  static final int KEY_BYTES_MAX = 1024;
  static final int HEADER_BYTES = 64;
  static final int FULL = 507;
  static final String RESTORING = "the store is being restored from a backup";

  static final long ROOM_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  /** The number of bits for a session number of the log. The series is in the bits above. */
  private static final int SERIES_SHIFT = 40;

  static final List<String> SESSION_HEADERS =
      List.of("Remora-Session", "Remora-Sequence", "Remora-Answered-Below");

  static final List<String> CONDITIONAL_HEADERS =
      List.of("If-Match", "If-None-Match", "If-Unmodified-Since");

  /** The values that {@code absent} may have. */
  private static final List<String> YES = List.of("", "true", "1");

  private final Log log;
  private final Future<?> restored;

  /** The result of {@link #series()}; −1 while it may still change. */
  private volatile long series = -1;

  KeyRoutes(Log log, Future<?> restored) {
    this.log = log;
    this.restored = restored;
  }

  List<Route> all() {
    return List.of(
        Route.of("POST", "/sessions", this::openSession).needs(Role.WRITER),
        PrefixRoute.of(log, restored),
        Route.of("GET PUT DELETE", "/keys/*", this::key)
            .needs(Role.READER)
            .parameters("expected", "absent")
            .body("a value", this::valueBytesMax));
  }

  private ClientSessions sessions() {
    return log.feature(ClientSessions.class)
        .orElseThrow(() -> new HttpException(501, "this log cannot open sessions"));
  }

  /**
   * Safety: such a client must not name the session of another one. It would get the kept results,
   * which have the values of other keys. So it may use only sessions whose numbers are random.
   */
  private static boolean hasPrefix(Request request) {
    return request.client().filter(client -> !client.prefix().isEmpty()).isPresent();
  }

  private CompletableFuture<Response> openSession(Request request) {
    if (hasPrefix(request)) {
      return sessions().openOrderedSession().thenApply(key -> Response.text(200, key.toString()));
    }
    return sessions()
        .openSession()
        .thenCompose(session -> series().thenApply(known -> known << SERIES_SHIFT | session.id()))
        .thenApply(number -> Response.text(200, Long.toString(number)));
  }

  private CompletableFuture<Response> key(Request request) {
    String key = request.rest();
    request.demand(roleFor(request), key);
    if (!restored.isDone()) {
      throw new HttpException(503, RESTORING);
    }
    if (request.method().equals("GET")) {
      // A key may have any length here, because a backup of the Byzantine store can bring long
      // ones.
      return log.read(Value.of(key)).thenApply(KeyRoutes::found);
    }
    if (key.getBytes(StandardCharsets.UTF_8).length > KEY_BYTES_MAX) {
      throw new HttpException(413, "a key may have at most " + KEY_BYTES_MAX + " bytes");
    }
    Value value = value(request);
    return append(request, command(request, key, value).encode())
        .handle((encoded, thrown) -> {
          if (thrown == null) {
            Optional<String> full = KeyValueStore.Result.refusal(encoded);
            if (full.isPresent()) {
              return Response.text(FULL, full.get());
            }
            KeyValueStore.Result result = KeyValueStore.Result.decode(encoded);
            return Response.bytes(result.done() ? 200 : 409, result.before());
          }
          Throwable why = thrown instanceof CompletionException ? thrown.getCause() : thrown;
          if (why instanceof SessionEndedException) {
            return Response.text(410, why.toString());
          }
          throw new CompletionException(why);
        });
  }

  static Role roleFor(Request request) {
    return request.method().equals("GET") ? Role.READER : Role.WRITER;
  }

  private static Response found(Value answer) {
    Value found = new ValueReader(answer).takeValue();
    return found.isBottom() ? Response.text(404, "no value") : Response.bytes(200, found);
  }

  /** The value that a write sets; ⊥ for a delete. Refuses a body that is not the whole value. */
  private static Value value(Request request) {
    if (request.header("Content-Range").isPresent()) {
      throw new HttpException(
          400, "the header Content-Range is not supported; send the whole value");
    } else if (!request
        .header("Content-Encoding")
        .orElse("identity")
        .equalsIgnoreCase("identity")) {
      throw new HttpException(
          415, "the header Content-Encoding is not supported; a value is stored as it is sent");
    } else if (request.method().equals("PUT")) {
      return request.body();
    } else if (request.body().length() > 0) {
      throw new HttpException(400, "DELETE takes no body; for a condition use ?expected=VALUE");
    }
    return Value.BOTTOM;
  }

  /** The command of a write. A condition that is not understood must not be ignored. */
  private StoreCommand command(Request request, String key, Value value) {
    for (String header : CONDITIONAL_HEADERS) {
      if (request.header(header).isPresent()) {
        throw new HttpException(
            400, "the header " + header + " is not supported; use ?expected=VALUE or ?absent");
      }
    }
    Map<String, Value> query = request.parameters();
    Value expected = query.get("expected");
    Value absent = query.get("absent");
    if (absent != null) {
      if (expected != null) {
        throw new HttpException(400, "expected and absent contradict each other; give one of them");
      } else if (!YES.contains(absent.asText())) {
        throw new HttpException(400, "absent takes no value: write ?absent, or leave it out");
      }
      return StoreCommand.setIf(key, Value.BOTTOM, value);
    } else if (expected == null) {
      return StoreCommand.set(key, value);
    } else if (expected.length() > valueBytesMax()) {
      throw new HttpException(413, "a value may have at most " + valueBytesMax() + " bytes");
    }
    return StoreCommand.setIf(key, expected, value);
  }

  /** A command may hold two values, so each has half of the room. */
  private int valueBytesMax() {
    return (log.commandBytes() - KEY_BYTES_MAX - HEADER_BYTES) / 2;
  }

  private CompletableFuture<Value> append(Request request, Value command) {
    // A client that sends any of these headers relies on a repeated write taking effect once.
    if (SESSION_HEADERS.stream().allMatch(header -> request.header(header).isEmpty())) {
      return log.append(command, ROOM_NANOS_MAX);
    }
    long session = number(request, "Remora-Session");
    long sequence = number(request, "Remora-Sequence");
    long answeredBelow = number(request, "Remora-Answered-Below");
    if (hasPrefix(request)) {
      if (sequence < 1 || sequence > Long.MAX_VALUE / 2 || answeredBelow != sequence) {
        throw new HttpException(
            400,
            "a client with a prefix has one write of a session under way at a time, numbered from 1");
      }
      return sessions()
          .appendInOrder(session, sequence, List.of(command))
          // This replica may be behind. After a read it has every session that the client can know.
          .exceptionallyCompose(unknown ->
              log.read(Value.BOTTOM)
                  .thenCompose(
                      any -> sessions().appendInOrder(session, sequence, List.of(command))))
          .thenCompose(results -> results.get(0));
    }
    return series()
        .thenCompose(known -> {
          if (session >> SERIES_SHIFT != known) {
            throw new HttpException(
                410,
                "the session has ended: it was opened before the store was restored or"
                    + " replaced");
          }
          try {
            return sessions()
                .append(session & ((1L << SERIES_SHIFT) - 1), sequence, answeredBelow, command);
          } catch (IllegalArgumentException e) {
            throw invalidHeaders(e);
          }
        });
  }

  private static long number(Request request, String header) {
    String text =
        request
            .header(header)
            .orElseThrow(() ->
                new HttpException(
                    400, "a request in a session must have the HTTP header " + header));
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw invalidHeaders(e);
    }
  }

  private static HttpException invalidHeaders(IllegalArgumentException why) {
    return new HttpException(400, "invalid session headers: " + why.getMessage());
  }

  /**
   * The series of this log's sessions. A log numbers its sessions from 1. So after a total loss, a
   * client that continues an old session could be mistaken for the new owner of its number, and its
   * changes for those of the owner. Therefore the sessions of a restored store have numbers that
   * include the series of the restoration.
   */
  private CompletableFuture<Long> series() {
    long known = series;
    if (known >= 0) {
      return CompletableFuture.completedFuture(known);
    }
    return log.read(Value.BOTTOM)
        .thenApply(answer -> {
          KeyValueStore.Summary store = KeyValueStore.Summary.decode(answer);
          if (!store.isNew()) {
            series = store.series(); // it cannot change any more
          }
          return (long) store.series();
        });
  }
}
