package org.remora.apps.coordination;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.remora.admin.AdminServer;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.PrometheusText;
import org.remora.coordination.CoordinationServer;

/**
 * Adds what ZooKeeper's monitors read to the admin port: {@code /commands}, and the metrics under
 * the names of its Prometheus provider. Like {@code /health}, they need no login.
 */
final class CoordinationRoutes {
  /** ZooKeeper gives these to Prometheus as summaries, and as five figures in {@code mntr}. */
  private static final List<String> SUMMARIES = List.of("readlatency", "updatelatency");

  private CoordinationRoutes() {}

  static AdminServer.Builder addTo(AdminServer.Builder port, CoordinationServer server) {
    return port.metricsText(() -> server.figures().thenApply(CoordinationRoutes::metrics))
        .route(Route.of("GET", "/commands", request -> command(server, "")).open())
        .route(Route.of("GET", "/commands/*", request -> command(server, request.rest())).open())
        .open("/health", "/metrics");
  }

  private static String metrics(Map<String, Object> figures) {
    PrometheusText text = new PrometheusText();
    figures.forEach(
        (name, value) -> {
          if (value instanceof Number number && SUMMARIES.stream().noneMatch(name::endsWith)) {
            text.gauge(name, number);
          }
        });
    for (String name : SUMMARIES) {
      text.type(name, "summary")
          .sample(name + "_count", Map.of(), number(figures, "cnt_" + name))
          .sample(name + "_sum", Map.of(), number(figures, "sum_" + name));
    }
    return text.toString();
  }

  private static CompletableFuture<Response> command(CoordinationServer server, String name) {
    if (name.isEmpty()) {
      return CompletableFuture.completedFuture(
          Response.text(200, String.join("\n", CoordinationServer.commands()) + "\n"));
    }
    return server
        .command(name)
        .thenApply(
            fields -> {
              // As in ZooKeeper, a known command that fails has the status 200 and an error.
              int status = fields.get("command") == null ? 404 : 200;
              return Response.json(status, JsonText.pretty(json -> JsonText.write(fields, json)));
            });
  }

  private static Number number(Map<String, Object> figures, String name) {
    return (Number) Objects.requireNonNull(figures.get(name), name);
  }
}
