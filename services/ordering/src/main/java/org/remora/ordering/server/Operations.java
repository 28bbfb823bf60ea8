package org.remora.ordering.server;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.remora.admin.HttpException;
import org.remora.admin.HttpPort;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.PrometheusText;
import org.remora.memory.Value;
import org.remora.memory.release.Release;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.ledger.Ledgers;

/**
 * Fabric's operations port, and the health and metrics that Remora's admin port shares with it.
 * Thread-safe.
 *
 * <pre>
 * GET /healthz   200, or 503 with the failed checks; both with warnings
 * GET /version   200 and the version
 * GET /metrics   200 and figures in the text format of Prometheus
 * GET /logspec   200 and the log levels; PUT sets them
 * </pre>
 */
public record Operations(
    Channels channels, Ledgers ledgers, Certificates certificates, Metrics metrics) {
  private static final String VERSION = "remora-" + Release.CURRENT.version();

  /** The statuses of channels, by their numbers in metrics. */
  private static final List<String> STATUSES =
      List.of("inactive", "active", "onboarding", "failed");

  /**
   * Starts the port. With TLS, {@code /metrics} and {@code /logspec} need a client certificate;
   * with mutual TLS, all routes do.
   */
  public HttpPort start(OrdererSettings.Port port) throws IOException {
    Route health = Route.of("GET", "/healthz", request -> health());
    Route version = Route.of("GET", "/version", request -> completedFuture(version()));
    OrdererSettings.Tls tls = port.tls();
    boolean mutual = tls != null && tls.mutual();
    return HttpPort.startForJson(
        "the operations port",
        List.of(port.listen()),
        certificates.access(port),
        List.of(
            mutual ? health : health.open(),
            mutual ? version : version.open(),
            Route.of("GET", "/metrics", request -> completedFuture(metricsPage())),
            Route.of("GET PUT", "/logspec", request -> completedFuture(logSpec(request)))));
  }

  /** Why clients are refused although the log serves; empty if they are not. */
  public Optional<String> problem() {
    return certificates.problem().or(ledgers::problem);
  }

  private CompletableFuture<Response> health() {
    // These are read first, because the log answers on its event loop.
    Optional<String> ledger = ledgers.problem();
    Optional<String> expired = certificates.problem();
    List<String> warnings = certificates.warnings();
    return channels
        .log
        .problem()
        .thenApply(consensus -> {
          Map<String, String> failed = new LinkedHashMap<>();
          consensus.ifPresent(why -> failed.put("consensus", why));
          ledger.ifPresent(why -> failed.put("ledger", why));
          expired.ifPresent(why -> failed.put("certificates", why));
          return healthPage(failed, warnings);
        });
  }

  private static Response healthPage(Map<String, String> failed, List<String> warnings) {
    return answer(
        failed.isEmpty() ? 200 : 503,
        json -> {
          json.writeStringProperty("status", failed.isEmpty() ? "OK" : "Service Unavailable");
          json.writeStringProperty("time", Instant.now().toString());
          if (!failed.isEmpty()) {
            json.writeArrayPropertyStart("failed_checks");
            for (Map.Entry<String, String> check : failed.entrySet()) {
              json.writeStartObject();
              json.writeStringProperty("component", check.getKey());
              json.writeStringProperty("reason", check.getValue());
              json.writeEndObject();
            }
            json.writeEndArray();
          }
          if (!warnings.isEmpty()) {
            json.writeName("warnings");
            json.writeArray(warnings.toArray(String[]::new), 0, warnings.size());
          }
        });
  }

  private static Response version() {
    return answer(200, json -> json.writeStringProperty("Version", VERSION));
  }

  private static Response logSpec(Request request) {
    if (request.method().equals("GET")) {
      return answer(200, json -> json.writeStringProperty("spec", LogSpec.get()));
    }
    LogSpec.set(field(request.body(), "spec"));
    return Response.json(204, "");
  }

  /** An answer of this port or of the participation API. */
  static Response answer(int code, JsonText.Fields fields) {
    return Response.json(code, JsonText.line(fields));
  }

  /** The text of a field of a request's object. */
  private static String field(Value body, String name) {
    String expected = "the body must be a JSON object with the text '" + name + "'";
    try {
      for (Map.Entry<String, Object> field : JsonText.parse(body.toBytes()).entrySet()) {
        if (field.getKey().equalsIgnoreCase(name) && field.getValue() instanceof String text) {
          return text;
        }
      }
    } catch (IOException e) {
      throw new HttpException(400, expected + ", but is not valid JSON");
    }
    throw new HttpException(400, expected);
  }

  private Response metricsPage() {
    return Response.of(200, PrometheusText.CONTENT_TYPE, Value.of(metricsText()));
  }

  /** All figures of the service, in the text format of Prometheus. */
  public String metricsText() {
    PrometheusText text = new PrometheusText();
    metrics.writeTo(text);
    ChannelGauges gauges = new ChannelGauges(text, channels.summaries());
    long leads = channels.log.leads() ? 1 : 0;
    gauges.write("ledger_blockchain_height", "Blocks in the ledger", Channels.Summary::height);
    gauges.write(
        "participation_status",
        "0 inactive, 1 active, 2 onboarding, 3 failed",
        each -> STATUSES.indexOf(each.status()));
    gauges.write(
        "participation_consensus_relation",
        "1 consenter, 2 follower",
        each -> each.isConsenter() ? 1 : 2);
    gauges.write("consensus_etcdraft_is_leader", "1 if this orderer leads", each -> leads);
    gauges.write(
        "consensus_etcdraft_committed_block_number",
        "The number of the last block",
        each -> Math.max(each.height() - 1, 0));
    text.gauge(
        "fabric_version", "Always 1; the label has the version", "version", Map.of(VERSION, 1L));
    text.gauge(
        "remora_certificate_expiry_seconds",
        "When a certificate expires, in seconds since 1970",
        "use",
        certificates.expiries());
    text.family("remora_certificate_warnings", "gauge", "Current warnings about certificates")
        .sample("remora_certificate_warnings", Map.of(), certificates.warnings().size());
    return text.toString();
  }

  /** Writes gauges that have a value for each channel. */
  private record ChannelGauges(PrometheusText text, List<Channels.Summary> channels) {
    void write(String name, String help, ToLongFunction<Channels.Summary> figure) {
      Map<String, Long> values = new LinkedHashMap<>();
      channels.forEach(each -> values.put(each.name(), figure.applyAsLong(each)));
      text.gauge(name, help, "channel", values);
    }
  }
}
