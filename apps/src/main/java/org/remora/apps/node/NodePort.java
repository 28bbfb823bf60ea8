package org.remora.apps.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.remora.admin.Access;
import org.remora.admin.HttpPort;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.PrometheusText;
import org.remora.apps.common.JsonArrays;
import org.remora.group.sparse.NodeStatus;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.Value;
import tools.jackson.core.JsonGenerator;

/** The HTTP port for monitors of the nodes in one JVM. It changes nothing, and shows no value. */
final class NodePort {
  private NodePort() {}

  static HttpPort start(InetSocketAddress address, List<SparseNode> nodes) throws IOException {
    return HttpPort.start(
        "node " + nodes.get(0).number(),
        List.of(address),
        Access.none(),
        List.of(
            route("/health", nodes, NodePort::health),
            route("/ready", nodes, NodePort::health),
            route(
                "/status",
                nodes,
                all -> Response.json(200, JsonText.object(json -> write(all, json)))),
            route("/metrics", nodes, NodePort::metrics)));
  }

  private static Route route(
      String path, List<SparseNode> nodes, Function<List<NodeStatus>, Response> page) {
    return Route.of(
        "GET",
        path,
        request -> {
          List<CompletableFuture<NodeStatus>> all = nodes.stream().map(SparseNode::status).toList();
          return CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))
              .thenApply(done -> page.apply(all.stream().map(CompletableFuture::join).toList()));
        });
  }

  private static Response health(List<NodeStatus> all) {
    return Response.text(
        all.stream().allMatch(status -> status.health().serves()) ? 200 : 503,
        all.stream().map(NodePort::line).collect(Collectors.joining("\n")));
  }

  static String line(NodeStatus status) {
    return "node %s: %s at decision %s under plan %s%s"
        .formatted(
            status.node(),
            status.health(),
            status.learned(),
            status.plan(),
            status.detail().isEmpty() ? "" : "; " + status.detail());
  }

  /** Writes the field {@code nodes} into an open object. */
  static void write(Iterable<NodeStatus> all, JsonGenerator json) throws IOException {
    JsonArrays.objects(
        json,
        "nodes",
        all,
        status -> {
          json.writeNumberProperty("node", status.node());
          json.writeStringProperty("health", status.health().name());
          json.writeStringProperty("detail", status.detail());
          json.writeNumberProperty("plan", status.plan());
          json.writeNumberProperty("size", status.nodes());
          json.writeNumberProperty("decided", status.decided());
          json.writeNumberProperty("learned", status.learned());
          json.writeNumberProperty("waiting", status.waiting());
          json.writeNumberProperty("processes", status.processes());
          json.writeNumberProperty("voters", status.voters());
        });
  }

  private record Gauge(String name, String help, Function<NodeStatus, Number> value) {}

  private static final List<Gauge> GAUGES =
      List.of(
          new Gauge(
              "serving",
              "1 if a proposal at this node would be decided.",
              status -> status.health().serves() ? 1 : 0),
          new Gauge("plan", "The changes of plan that the node has followed.", NodeStatus::plan),
          new Gauge("plan_nodes", "The nodes of that plan.", NodeStatus::nodes),
          new Gauge("decided", "The highest index of a known decision.", NodeStatus::decided),
          new Gauge(
              "learned", "The index up to which all decisions are known.", NodeStatus::learned),
          new Gauge(
              "waiting_proposals", "The proposals that wait at this node.", NodeStatus::waiting),
          new Gauge(
              "reached_processes", "The processes that the node reaches.", NodeStatus::processes),
          new Gauge(
              "voters", "The nodes whose memories those processes reach.", NodeStatus::voters));

  private static Response metrics(List<NodeStatus> all) {
    return Response.of(200, PrometheusText.CONTENT_TYPE, Value.of(metricsText(all)));
  }

  static String metricsText(List<NodeStatus> all) {
    PrometheusText page = new PrometheusText();
    for (Gauge gauge : GAUGES) {
      String name = "remora_node_" + gauge.name;
      page.family(name, "gauge", gauge.help);
      all.forEach(status ->
          page.sample(name, Map.of("node", "" + status.node()), gauge.value.apply(status)));
    }
    return page.toString();
  }
}
