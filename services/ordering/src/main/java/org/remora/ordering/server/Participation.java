package org.remora.ordering.server;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.remora.admin.HttpException;
import org.remora.admin.HttpPort;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.memory.Value;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.chain.ChainException;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.server.Channels.Info;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fabric's channel participation API, which {@code osnadmin} uses.
 *
 * <pre>
 * GET    /participation/v1/channels        200 and the names of the channels
 * POST   /participation/v1/channels        201: joins the channel of the form's part config-block;
 *                                          405 if it is joined already
 * GET    /participation/v1/channels/NAME   200 and its relation, status and height; or 404
 * DELETE /participation/v1/channels/NAME   204: leaves the channel and deletes its blocks; or 404
 * </pre>
 *
 * <p>A join or a removal goes through the log. So it gets 503 while the log makes no progress, and
 * may still take effect afterwards. The list gets 503 until the orderer has caught up with the log.
 */
public final class Participation {
  private static final Logger LOG = LoggerFactory.getLogger(Participation.class);
  private static final String BASE = "/participation/v1/channels";
  private static final String PART = "config-block";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Channels channels;
  private final Executor worker;

  private Participation(Channels channels, Executor worker) {
    this.channels = channels;
    this.worker = worker;
  }

  /**
   * Starts the port. With TLS, every request needs a client certificate.
   *
   * @param bytesMax the largest request
   * @param worker checks blocks, which takes too long for the port's thread
   */
  public static HttpPort start(
      OrdererSettings.Port port,
      int bytesMax,
      Certificates certificates,
      Channels channels,
      Executor worker)
      throws IOException {
    Route route =
        Route.of("GET POST DELETE", "/participation/*", new Participation(channels, worker)::handle)
            .body("a request of the participation API", () -> bytesMax)
            .timeout(TIMEOUT);
    return HttpPort.startForJson(
        "the participation API", List.of(port.listen()), certificates.access(port), List.of(route));
  }

  private CompletableFuture<Response> handle(Request request) {
    String path = ("/participation/" + request.rest()).replaceFirst("/$", "");
    String name = path.startsWith(BASE + "/") ? path.substring(BASE.length() + 1) : "";
    if (name.isEmpty() && !path.equals(BASE)) {
      throw new HttpException(404, "unknown path; the channels are at " + BASE);
    }
    return switch (request.method() + (name.isEmpty() ? " all" : " one")) {
      case "GET all" -> CompletableFuture.completedFuture(list());
      case "GET one" -> CompletableFuture.completedFuture(describe(200, checked(name)));
      case "POST all" -> join(request);
      case "DELETE one" -> remove(checked(name));
      default -> throw new HttpException(405, "invalid request method: " + request.method());
    };
  }

  private static String checked(String name) {
    try {
      ChannelConfig.checkName(name);
      return name;
    } catch (Refusal e) {
      throw new HttpException(400, "invalid channel ID: " + e.getMessage());
    }
  }

  private Response list() {
    if (!channels.chains.hasCaughtUp()) {
      throw new HttpException(503, Channels.NOT_CAUGHT_UP);
    }
    List<Info> all = channels.infos();
    return Operations.answer(
        200,
        json -> {
          json.writeNullField("systemChannel");
          if (all.isEmpty()) {
            json.writeNullField("channels"); // as Fabric's
            return;
          }
          json.writeArrayFieldStart("channels");
          for (Info each : all) {
            json.writeStartObject();
            name(json, each);
            json.writeEndObject();
          }
          json.writeEndArray();
        });
  }

  private static void name(JsonGenerator json, Info channel) throws IOException {
    json.writeStringField("name", channel.name());
    json.writeStringField("url", BASE + "/" + channel.name());
  }

  private Response describe(int code, String name) {
    Info info =
        channels.infos().stream()
            .filter(each -> each.name().equals(name))
            .findFirst()
            .orElseThrow(
                () ->
                    channels.chains.hasCaughtUp()
                        ? new HttpException(404, "channel does not exist")
                        : new HttpException(503, Channels.NOT_CAUGHT_UP));
    return Operations.answer(
        code,
        json -> {
          name(json, info);
          json.writeStringField("consensusRelation", info.isConsenter() ? "consenter" : "follower");
          json.writeStringField("status", info.state().name().toLowerCase(Locale.ROOT));
          json.writeNumberField("height", info.height());
          if (!info.cause().isEmpty()) {
            json.writeStringField("cause", info.cause());
          }
        });
  }

  private CompletableFuture<Response> join(Request request) {
    refuseIfHalted("cannot join: ");
    return CompletableFuture.supplyAsync(() -> block(request), worker)
        .thenComposeAsync(channels::join, worker)
        .thenApplyAsync(
            channel -> {
              LOG.info("joined channel {}", channel.name());
              return describe(201, channel.name()).withLocation(BASE + "/" + channel.name());
            },
            worker)
        .exceptionally(why -> refuse("cannot join: ", why));
  }

  private static ByteString block(Request request) {
    Map<String, Value> parts = request.formParts();
    Value block = parts.get(PART);
    if (block == null || parts.size() > 1) {
      throw new HttpException(
          400, "the form must have the one part " + PART + ", but has " + parts.keySet());
    }
    return ByteString.copyFrom(block.asBuffer());
  }

  private CompletableFuture<Response> remove(String name) {
    refuseIfHalted("cannot remove: ");
    return channels
        .chains
        .leave(name)
        .thenApply(
            done -> {
              LOG.info("left channel {}", name);
              return Response.json(204, "");
            })
        .exceptionally(why -> refuse("cannot remove: ", why));
  }

  private void refuseIfHalted(String prefix) {
    String halt = channels.halt();
    if (!halt.isEmpty()) {
      throw new HttpException(503, prefix + halt);
    }
  }

  private static Response refuse(String prefix, Throwable thrown) {
    Throwable why = thrown instanceof CompletionException ? thrown.getCause() : thrown;
    if (!(why instanceof ChainException refusal)) {
      throw new CompletionException(why);
    }
    int code =
        switch (refusal.reason()) {
          case INVALID -> 400;
          case NOT_FOUND -> 404;
          case EXISTS -> 405;
          case UNAVAILABLE -> 503;
        };
    throw new HttpException(code, prefix + refusal.getMessage());
  }
}
