package org.remora.store;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CapturedState;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.SessionEndedException;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Names;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.disk.StateFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server through which a replica serves the key-value store to clients.
 *
 * <pre>
 * POST   /sessions                       200 and the number of a new session
 * GET    /keys/KEY                       200 and the value, or 404
 * PUT    /keys/KEY                       200; the request body is the new value
 * DELETE /keys/KEY                       200
 * PUT or DELETE /keys/KEY?expected=V     200 if the key's value is V, else 409 and the value
 * PUT or DELETE /keys/KEY?absent         200 if the key is absent, else 409 and its value
 * POST   /members/CHANGE/NUMBER          200; CHANGE is add-replica, remove-replica, add-memory
 *                                        or remove-memory
 * POST   /log?ring=N                     200: sets the size of the log's ring buffer; the
 *                                        parameters window and entry-bytes work likewise
 * GET    /accept-loss                    200 and a report on lost data ({@link LossJson})
 * POST   /accept-loss?entry=N            200: continues the log, giving up all entries after N
 * GET    /backup                         200 and the whole store, as {@code StoreBackup} reads it
 * GET    /status                         200 and the status as JSON
 * GET    /health                         200 if the replica can serve, else 503; the body is
 *                                        a one-word description of its health
 * GET    /metrics                        200 and figures in the text format of Prometheus
 * </pre>
 *
 * <p>HEAD is answered like GET, but without a body.
 *
 * <p>Clients authenticate as {@link StoreSecurity} describes. Unauthenticated requests are answered
 * with 401, and not processed further.
 *
 * <p>Three headers make a write safe to repeat. With them, the write takes effect only once, even
 * if the client sends it to several replicas. Remora-Session names the session, and Remora-Sequence
 * numbers the write in that session. Remora-Answered-Below says that the client has the answers to
 * all writes below that number. Status 503 means that the replica could not complete the request in
 * time; the client should send the request again. Status 410 means that the session has ended, so
 * it is unknown whether its pending commands took effect.
 */
public final class StoreServer implements AutoCloseable {
  /** Said while the log does not answer. */
  static final String NO_ANSWER_YET =
      "no answer yet: check that a leader and a majority of the memories are running";

  private static final int THREADS = 32;
  private static final int KEY_BYTES_MAX = 1024;
  private static final int HEADER_BYTES = 64;
  private static final long ANSWER_MILLIS_MAX = 2_000;

  /** The settings of the log that can be changed, as the group file names them. */
  private static final List<String> LOG_SETTINGS = List.of("ring", "window", "entry-bytes");

  /** The number of bits for a session number of the log. The series is in the bits above. */
  private static final int SERIES_SHIFT = 40;

  /** Copying a large store takes longer than any other answer. */
  private static final long BACKUP_MILLIS_MAX = 60_000;

  private static final Logger LOG = LoggerFactory.getLogger(StoreServer.class);

  /** Shortest time between two log messages about refused clients. */
  private static final long REFUSED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Replica replica;
  private final Future<?> restored;
  private final StoreSecurity security;
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong refusedToldAt = new AtomicLong(System.nanoTime() - REFUSED_NANOS);
  private final MetricsPage metrics;

  /** The result of {@link #series()}; −1 while it may still change. */
  private volatile long series = -1;

  /**
   * Permits one backup at a time, since each holds a copy of the store until its client has
   * received it.
   */
  private final Semaphore backups = new Semaphore(1);

  private final HttpServer server;
  private final ExecutorService threads =
      Executors.newFixedThreadPool(
          THREADS,
          task -> {
            Thread made = new Thread(task, "remora-store");
            made.setDaemon(true);
            return made;
          });

  /**
   * Starts the server of a replica whose state machine is a {@link #machine}.
   *
   * @param security how clients and this replica authenticate each other
   * @param figures the metrics for {@code /metrics}
   * @throws IOException if it cannot listen there
   */
  public StoreServer(
      Replica replica, InetSocketAddress listen, StoreSecurity security, MeterBinder figures)
      throws IOException {
    this(replica, listen, security, figures, CompletableFuture.completedFuture(null));
  }

  /**
   * Starts the server of a replica whose store is being restored.
   *
   * @param restored clients cannot access keys here until it is done
   */
  public StoreServer(
      Replica replica,
      InetSocketAddress listen,
      StoreSecurity security,
      MeterBinder figures,
      Future<?> restored)
      throws IOException {
    this.replica = replica;
    this.restored = restored;
    metrics = new MetricsPage(figures);
    this.security = security;
    server = security.listen(listen);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  /**
   * The smallest {@code entryBytes} of a log for this store. A command must have room for the
   * longest key and two values of one byte, and an entry must be able to list all memories.
   */
  public static int entryBytesMin(LogSettings settings, int memories) {
    int header = settings.entryBytes() - settings.commandBytes();
    int naming = Integer.BYTES + Long.BYTES * memories;
    return header + Math.max(KEY_BYTES_MAX + HEADER_BYTES + 2, naming);
  }

  /** An empty store. */
  public static org.remora.crash.log.StateMachine machine() {
    return new KeyValueStore();
  }

  /** Where it listens, with the port that the system chose. */
  public InetSocketAddress address() {
    return server.getAddress();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }

  /**
   * An HTTP answer.
   *
   * @param state is sent instead of the body, part by part; it holds the permit of {@link #backups}
   */
  private record Answer(int code, Value body, @Nullable CapturedState state) {
    static Answer of(int code, String text) {
      return of(code, Value.of(text));
    }

    static Answer of(int code, Value value) {
      return new Answer(code, value.isBottom() ? Value.EMPTY : value, null);
    }
  }

  /** A request is invalid. */
  private static final class BadRequest extends Exception {
    private static final long serialVersionUID = 1L;
    private final int code;

    BadRequest(int code, String message) {
      super(message);
      this.code = code;
    }
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Answer answer = answer(exchange);
      if (isHead(exchange)) {
        if (answer.state != null) {
          backups.release();
        }
        exchange.sendResponseHeaders(answer.code, -1);
        return;
      }
      CapturedState state = answer.state;
      if (state != null) {
        try {
          exchange.sendResponseHeaders(answer.code, 0); // of unknown length
          StateFile.write(exchange.getResponseBody(), state.index(), state.parts());
        } finally {
          backups.release();
        }
        return;
      }
      exchange.sendResponseHeaders(
          answer.code, answer.body.length() == 0 ? -1 : answer.body.length());
      if (answer.body.length() > 0) {
        exchange.getResponseBody().write(answer.body.toBytes());
      }
    }
  }

  private static boolean isHead(HttpExchange exchange) {
    return exchange.getRequestMethod().equals("HEAD");
  }

  /** The status and the store's summary, of one moment. */
  private record Seen(ReplicaStatus status, Value summary) {}

  private Answer answer(HttpExchange exchange) throws IOException {
    if (!security.admits(exchange.getRequestHeaders().getFirst("Authorization"))) {
      return refuse(exchange);
    }
    try {
      String[] path = exchange.getRequestURI().getRawPath().split("/", 4);
      String method = isHead(exchange) ? "GET" : exchange.getRequestMethod();
      String where = method + " " + (path.length > 1 ? path[1] : "");
      if (where.equals("POST sessions")) {
        long session = await(replica.openSession()).id();
        return Answer.of(200, Long.toString(series() << SERIES_SHIFT | session));
      } else if (where.equals("GET status")) {
        Seen seen = await(replica.status(Value.BOTTOM, Seen::new));
        return Answer.of(
            200, StatusJson.of(seen.status, KeyValueStore.Summary.decode(seen.summary)));
      } else if (where.equals("GET backup")) {
        return backup();
      } else if (where.equals("GET health")) {
        ReplicaStatus.Health health = await(replica.status()).health();
        return Answer.of(health.serves() ? 200 : 503, health.name());
      } else if (where.equals("GET metrics")) {
        exchange.getResponseHeaders().set("Content-Type", MetricsPage.TYPE);
        return Answer.of(200, metrics.text());
      } else if (where.equals("GET accept-loss")) {
        return Answer.of(200, LossJson.of(await(replica.loss())));
      } else if (where.equals("POST accept-loss")) {
        replica.acceptLoss(entry(query(exchange.getRequestURI().getRawQuery())));
        return Answer.of(200, "accepted");
      } else if (where.equals("POST members") && path.length == 4) {
        return change(path[2], path[3]);
      } else if (where.equals("POST log") && path.length == 2) {
        return resize(query(exchange.getRequestURI().getRawQuery()));
      } else if (where.endsWith(" keys") && path.length == 3) {
        if (!restored.isDone()) {
          return Answer.of(503, "the store is being restored from a backup");
        }
        // In a path, unlike in a query, a plus does not stand for a space.
        return key(exchange, method, decode(path[2].replace("+", "%2B")));
      }
      throw new BadRequest(
          404, "unknown request: " + method + " " + exchange.getRequestURI().getPath());
    } catch (BadRequest bad) {
      return Answer.of(bad.code, String.valueOf(bad.getMessage()));
    } catch (TimeoutException late) {
      return Answer.of(503, NO_ANSWER_YET);
    } catch (ExecutionException failed) {
      Throwable why = failed.getCause();
      return Answer.of(why instanceof SessionEndedException ? 410 : 503, String.valueOf(why));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
      return Answer.of(503, "the replica is closed");
    }
  }

  /** Refuses a request. Not every refusal is logged, since a refused client may try often. */
  private Answer refuse(HttpExchange exchange) {
    long times = refused.incrementAndGet();
    long now = System.nanoTime();
    long told = refusedToldAt.get();
    if (now - told >= REFUSED_NANOS && refusedToldAt.compareAndSet(told, now)) {
      LOG.warn(
          "replica {} has refused {} requests that lacked the group's token; the "
              + "latest request came from {}",
          replica.process(),
          times,
          exchange.getRemoteAddress());
    }
    exchange.getResponseHeaders().set("WWW-Authenticate", "Bearer");
    return Answer.of(401, "the token of the group is missing or wrong");
  }

  private Answer backup() throws ExecutionException, TimeoutException, InterruptedException {
    if (!backups.tryAcquire()) {
      return Answer.of(503, "this replica is already making another backup");
    }
    CapturedState state = null;
    try {
      state = replica.capture().get(BACKUP_MILLIS_MAX, TimeUnit.MILLISECONDS);
      return new Answer(200, Value.EMPTY, state);
    } finally {
      if (state == null) {
        backups.release();
      }
    }
  }

  private Answer key(HttpExchange exchange, String method, String key)
      throws IOException, BadRequest, ExecutionException, TimeoutException, InterruptedException {
    if (key.getBytes(StandardCharsets.UTF_8).length > KEY_BYTES_MAX) {
      throw new BadRequest(413, "a key may have at most " + KEY_BYTES_MAX + " bytes");
    }
    if (method.equals("GET")) {
      Value found = new ValueReader(await(replica.read(Value.of(key)))).takeValue();
      return found.isBottom() ? Answer.of(404, "no value") : Answer.of(200, found);
    }
    Value value;
    if (method.equals("PUT")) {
      value = body(exchange);
    } else if (method.equals("DELETE")) {
      value = Value.BOTTOM;
    } else {
      throw new BadRequest(405, "the method must be GET, PUT or DELETE, not " + method);
    }
    Map<String, Value> query = query(exchange.getRequestURI().getRawQuery());
    StoreCommand command = StoreCommand.set(key, value);
    Value expected = query.get("expected");
    if (expected != null) {
      command = StoreCommand.setIf(key, checked(expected), value);
    } else if (query.containsKey("absent")) {
      command = StoreCommand.setIf(key, Value.BOTTOM, value);
    }
    KeyValueStore.Result result =
        KeyValueStore.Result.decode(await(append(exchange, command.encode())));
    return Answer.of(result.done() ? 200 : 409, result.before());
  }

  /**
   * The series of this log's sessions. A log numbers its sessions from 1. So after a total loss, a
   * client that continues an old session could be mistaken for the new owner of its number, and its
   * changes for those of the owner. Therefore the sessions of a restored store have numbers that
   * include the series of the restoration.
   */
  private long series() throws ExecutionException, TimeoutException, InterruptedException {
    long known = series;
    if (known < 0) {
      KeyValueStore.Summary store = KeyValueStore.Summary.decode(await(replica.read(Value.BOTTOM)));
      known = store.series();
      if (!store.isNew()) {
        series = known; // it cannot change any more
      }
    }
    return known;
  }

  private CompletableFuture<Value> append(HttpExchange exchange, Value command)
      throws BadRequest, ExecutionException, TimeoutException, InterruptedException {
    String session = exchange.getRequestHeaders().getFirst("Remora-Session");
    if (session == null) {
      return replica.append(command, TimeUnit.MILLISECONDS.toNanos(ANSWER_MILLIS_MAX));
    }
    try {
      long number = Long.parseLong(session);
      if (number >> SERIES_SHIFT != series()) {
        throw new BadRequest(
            410, "the session has ended: it was opened before the store was restored or replaced");
      }
      return replica.append(
          number & (1L << SERIES_SHIFT) - 1,
          number(exchange, "Remora-Sequence"),
          number(exchange, "Remora-Answered-Below"),
          command);
    } catch (IllegalArgumentException e) {
      throw new BadRequest(400, "invalid session headers: " + e.getMessage());
    }
  }

  private static long number(HttpExchange exchange, String header) throws BadRequest {
    String value = exchange.getRequestHeaders().getFirst(header);
    if (value == null) {
      throw new BadRequest(400, "a request in a session must have the HTTP header " + header);
    }
    return Long.parseLong(value);
  }

  private Answer change(String kind, String number)
      throws BadRequest, ExecutionException, TimeoutException, InterruptedException {
    Configuration.Change change;
    try {
      change =
          new Configuration.Change(
              Names.constant(Configuration.Change.Kind.class, kind), Integer.parseInt(number));
    } catch (IllegalArgumentException e) {
      throw new BadRequest(400, "invalid membership change in the request: " + kind + " " + number);
    }
    return Answer.of(200, await(replica.change(change)) ? "changed" : "no change");
  }

  private static long entry(Map<String, Value> query) throws BadRequest {
    String entry = query.getOrDefault("entry", Value.EMPTY).asText();
    if (!entry.matches("[0-9]{1,18}")) {
      throw new BadRequest(
          400,
          "accept-loss needs entry=N, where N is the last log entry to keep;"
              + " later entries may be lost");
    }
    return Long.parseLong(entry);
  }

  private Answer resize(Map<String, Value> asked)
      throws BadRequest, ExecutionException, TimeoutException, InterruptedException {
    Map<String, Integer> numbers = new HashMap<>();
    for (Map.Entry<String, Value> each : asked.entrySet()) {
      if (!LOG_SETTINGS.contains(each.getKey())) {
        throw new BadRequest(400, "unknown setting " + each.getKey() + "; known: " + LOG_SETTINGS);
      }
      try {
        numbers.put(each.getKey(), Integer.valueOf(each.getValue().asText()));
      } catch (NumberFormatException e) {
        throw new BadRequest(
            400, each.getKey() + " must be a number, not " + each.getValue().asText());
      }
    }
    if (numbers.isEmpty()) {
      throw new BadRequest(400, "a setting is missing: give at least one of " + LOG_SETTINGS);
    }
    CompletableFuture<Boolean> changed =
        replica.resize(
            now ->
                now.withRing(
                        numbers.getOrDefault("ring", now.ring()),
                        numbers.getOrDefault("window", now.window()))
                    .withEntryBytes(numbers.getOrDefault("entry-bytes", now.entryBytes())));
    try {
      return Answer.of(200, await(changed) ? "changed" : "no change");
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IllegalArgumentException refused) {
        throw new BadRequest(400, String.valueOf(refused.getMessage()));
      }
      throw e;
    }
  }

  private static <T> T await(CompletableFuture<T> future)
      throws ExecutionException, TimeoutException, InterruptedException {
    return future.get(ANSWER_MILLIS_MAX, TimeUnit.MILLISECONDS);
  }

  private Value body(HttpExchange exchange) throws IOException, BadRequest {
    return checked(Value.of(exchange.getRequestBody().readNBytes(valueBytesMax() + 1)));
  }

  private Value checked(Value value) throws BadRequest {
    int most = valueBytesMax();
    if (value.length() > most) {
      throw new BadRequest(413, "a value may have at most " + most + " bytes");
    }
    return value;
  }

  /** A command may hold two values, so each has half of the room. */
  private int valueBytesMax() {
    return (replica.commandBytes() - KEY_BYTES_MAX - HEADER_BYTES) / 2;
  }

  /** The parameters of a query. A value may be any bytes, as in the body of a request. */
  private static Map<String, Value> query(@Nullable String raw) throws BadRequest {
    Map<String, Value> query = new HashMap<>();
    if (raw != null) {
      for (String part : raw.split("&", -1)) {
        int equals = part.indexOf('=');
        query.put(
            decode(equals < 0 ? part : part.substring(0, equals)),
            equals < 0 ? Value.EMPTY : bytes(part.substring(equals + 1)));
      }
    }
    return query;
  }

  private static String decode(String raw) throws BadRequest {
    try {
      return StoreCommand.text(bytes(raw));
    } catch (MalformedValueException e) {
      // Java would replace the invalid bytes, and so take different keys for the same.
      throw new BadRequest(400, "the percent escapes are not valid UTF-8 in " + raw);
    }
  }

  /** Resolves escapes, which may stand for any bytes. */
  private static Value bytes(String raw) throws BadRequest {
    try {
      // In ISO 8859-1 each character is one byte.
      String bytes = new String(raw.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
      return Value.of(
          URLDecoder.decode(bytes, StandardCharsets.ISO_8859_1)
              .getBytes(StandardCharsets.ISO_8859_1));
    } catch (IllegalArgumentException e) {
      throw new BadRequest(400, "invalid percent escape in " + raw);
    }
  }
}
