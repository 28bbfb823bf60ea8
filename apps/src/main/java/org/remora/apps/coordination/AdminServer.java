package org.remora.apps.coordination;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.remora.coordination.CoordinationServer;
import org.remora.crash.log.ReplicaStatus.Health;

/**
 * Serves {@code /health} and {@code /metrics} of a coordination server over HTTP. It changes
 * nothing and shows no data of clients, so it needs no authentication.
 */
final class AdminServer implements AutoCloseable {
  private static final String TYPE = "text/plain; version=0.0.4; charset=utf-8";
  private static final int THREADS = 4;
  private static final long ANSWER_SECONDS_MAX = 5;

  static {
    // Otherwise clients could block all threads with requests that they do not complete.
    System.getProperties().putIfAbsent("sun.net.httpserver.maxReqTime", "10");
  }

  private record Page(int status, String text) {}

  private final CoordinationServer server;
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final HttpServer http;
  private final ExecutorService threads;

  /**
   * Starts to serve.
   *
   * @param log the metrics of the server's replica
   */
  AdminServer(InetSocketAddress address, CoordinationServer server, MeterBinder log)
      throws IOException {
    this.server = server;
    log.bindTo(registry);
    try {
      http = HttpServer.create(address, 0);
    } catch (IOException e) {
      throw new IOException("--admin: cannot listen on " + address + ": " + e.getMessage(), e);
    }
    threads = Executors.newFixedThreadPool(THREADS, task -> new Thread(task, "remora-admin"));
    http.setExecutor(threads);
    http.createContext("/", this::answer);
    http.start();
  }

  InetSocketAddress address() {
    return http.getAddress();
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      boolean isHead = exchange.getRequestMethod().equals("HEAD");
      Page page =
          isHead || exchange.getRequestMethod().equals("GET")
              ? page(exchange.getRequestURI().getPath())
              : new Page(405, "only GET and HEAD are allowed");
      byte[] body = page.text.getBytes(StandardCharsets.UTF_8);
      exchange.getResponseHeaders().set("Content-Type", TYPE);
      exchange.sendResponseHeaders(page.status, isHead ? -1 : body.length);
      if (!isHead) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  private Page page(String path) {
    try {
      return switch (path) {
        case "/health" -> {
          Health health = server.health().get(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
          yield new Page(health.serves() ? 200 : 503, health.name());
        }
        case "/metrics" -> metrics(server.figures().get(ANSWER_SECONDS_MAX, TimeUnit.SECONDS));
        default -> new Page(404, "no such page; use /health or /metrics");
      };
    } catch (ExecutionException | TimeoutException e) {
      return new Page(503, "the replica does not answer: " + e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Page(503, "the server is stopping");
    }
  }

  /** The names are those of ZooKeeper's own page for Prometheus, so that dashboards find them. */
  private Page metrics(Map<String, Object> figures) {
    StringBuilder text = new StringBuilder();
    figures.forEach(
        (name, value) -> {
          if (value instanceof Number) {
            text.append("# TYPE " + name + " gauge\n" + name + " " + value + "\n");
          }
        });
    return new Page(200, text + registry.scrape(TYPE));
  }

  @Override
  public void close() {
    http.stop(0);
    threads.shutdownNow();
    registry.close();
  }
}
