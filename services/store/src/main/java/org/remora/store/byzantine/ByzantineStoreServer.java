package org.remora.store.byzantine;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.memory.Value;
import org.remora.store.StoreSecurity;

/**
 * The HTTP server through which a replica of the Byzantine log serves {@link
 * ByzantineStoreClient}s.
 *
 * <pre>
 * POST /requests  takes a signed request; returns 200 with this replica's answer
 * GET  /summary   returns 200 with this replica's {@link org.remora.store.KeyValueStore.Summary}
 * </pre>
 *
 * <p>Status 503 means that the replica had no answer in time; the client should send the request
 * again.
 */
public final class ByzantineStoreServer implements AutoCloseable {
  static final String PATH = "/requests";
  static final String SUMMARY_PATH = "/summary";

  private static final int THREADS = 32;
  private static final long ANSWER_MILLIS_MAX = 2_000;

  private final Function<Value, CompletableFuture<Value>> replica;

  /** Null if the server has only a function in place of a replica. */
  private final @Nullable Supplier<CompletableFuture<Value>> summary;

  private final int requestBytesMax;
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
   * Starts the server of a replica.
   *
   * @param security how clients and this replica authenticate each other
   * @param requestBytesMax the size of the largest request
   * @throws IOException if it cannot listen there
   */
  public ByzantineStoreServer(
      ByzantineReplica replica,
      InetSocketAddress listen,
      StoreSecurity security,
      int requestBytesMax)
      throws IOException {
    this(replica::answer, () -> replica.readStale(Value.BOTTOM), listen, security, requestBytesMax);
  }

  /**
   * As above, with a function in place of {@link ByzantineReplica#answer}, such as that of a {@link
   * org.remora.byzantine.log.Liar}. This server has no summary.
   */
  public ByzantineStoreServer(
      Function<Value, CompletableFuture<Value>> replica,
      InetSocketAddress listen,
      StoreSecurity security,
      int requestBytesMax)
      throws IOException {
    this(replica, null, listen, security, requestBytesMax);
  }

  private ByzantineStoreServer(
      Function<Value, CompletableFuture<Value>> replica,
      @Nullable Supplier<CompletableFuture<Value>> summary,
      InetSocketAddress listen,
      StoreSecurity security,
      int requestBytesMax)
      throws IOException {
    this.replica = replica;
    this.summary = summary;
    this.requestBytesMax = requestBytesMax;
    server = security.listen(listen);
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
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

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (summary != null
          && exchange.getRequestMethod().equals("GET")
          && exchange.getRequestURI().getPath().equals(SUMMARY_PATH)) {
        answer(exchange, summary.get());
        return;
      }
      if (!exchange.getRequestMethod().equals("POST")
          || !exchange.getRequestURI().getPath().equals(PATH)) {
        answer(
            exchange,
            404,
            "only POST "
                + PATH
                + " is supported by a Byzantine group: use 'remora client --byzantine'");
        return;
      }
      byte[] request = exchange.getRequestBody().readNBytes(requestBytesMax + 1);
      if (request.length > requestBytesMax) {
        answer(exchange, 413, "a request may have at most " + requestBytesMax + " bytes");
        return;
      }
      answer(exchange, replica.apply(Value.of(request)));
    }
  }

  private static void answer(HttpExchange exchange, CompletableFuture<Value> future)
      throws IOException {
    try {
      Value answer = future.get(ANSWER_MILLIS_MAX, TimeUnit.MILLISECONDS);
      answer(exchange, 200, answer.toBytes());
    } catch (TimeoutException late) {
      answer(
          exchange,
          503,
          "no answer yet: check that a majority of the memories and at least f + 1 replicas "
              + "are running, where f is the number of Byzantine replicas tolerated");
    } catch (ExecutionException stopped) {
      answer(exchange, 503, String.valueOf(stopped.getCause()));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private static void answer(HttpExchange exchange, int code, String text) throws IOException {
    answer(exchange, code, text.getBytes(StandardCharsets.UTF_8));
  }

  private static void answer(HttpExchange exchange, int code, byte[] body) throws IOException {
    exchange.sendResponseHeaders(code, body.length);
    exchange.getResponseBody().write(body);
  }
}
