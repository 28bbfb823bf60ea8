package org.remora.ordering.server;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hyperledger.fabric.protos.common.HeaderType;
import org.hyperledger.fabric.protos.common.Status;
import org.remora.admin.HttpException;
import org.remora.admin.HttpPort;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.memory.Value;
import org.remora.ordering.OrdererSettings;
import org.remora.ordering.chain.Answer;
import org.remora.ordering.chain.ChannelExistsException;
import org.remora.ordering.config.Blocks;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.config.ParsedEnvelope;
import org.remora.ordering.config.Refusal;
import org.remora.ordering.ledger.Ledger;
import org.remora.ordering.ledger.LedgerStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JsonGenerator;

/**
 * Fabric's channel participation API, which {@code osnadmin} uses.
 *
 * <pre>
 * GET    /participation/v1/channels        200 and the names of the channels
 * POST   /participation/v1/channels        201: joins the channel of the form's part config-block;
 *                                          405 if it is joined already
 * PUT    /participation/v1/channels        201: orders the update in the form's part
 *                                          config-update-envelope; 405 for an unknown channel
 * GET    /participation/v1/channels/NAME   200 and its relation, status and height; or 404
 * DELETE /participation/v1/channels/NAME   204: leaves the channel and deletes its blocks; or 404
 * GET    .../channels/NAME/blocks/ID       200 and the block: newest, oldest, config or a number
 * </pre>
 *
 * <p>A join, an update or a removal goes through the log. So it gets 503 while the log makes no
 * progress, and may still take effect afterwards. The list gets 503 until the orderer has caught up
 * with the log.
 */
public final class Participation {
  private static final Logger LOG = LoggerFactory.getLogger(Participation.class);
  private static final String BASE = "/participation/v1/channels";
  private static final Pattern BLOCK = Pattern.compile("([^/]+)/blocks/([^/]+)");
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Channels channels;
  private final Executor worker;

  /** A disk that hangs must not hold up the worker. The thread ends when it is idle. */
  private final Executor reader =
      new ThreadPoolExecutor(
          0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), GrpcPort.daemons("remora-fetch"));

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
        Route.of(
                "GET POST PUT DELETE",
                "/participation/*",
                new Participation(channels, worker)::handle)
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
    Matcher block = BLOCK.matcher(name);
    String target = name.isEmpty() ? " all" : block.matches() ? " block" : " one";
    return switch (request.method() + target) {
      case "GET all" -> CompletableFuture.completedFuture(list());
      case "GET one" -> CompletableFuture.completedFuture(describe(200, checked(name)));
      case "POST all" -> join(request);
      case "PUT all" -> update(request);
      case "GET block" -> fetch(checked(block.group(1)), block.group(2));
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
    List<Channels.Summary> all = channels.summaries();
    return Operations.answer(
        200,
        json -> {
          json.writeNullProperty("systemChannel");
          if (all.isEmpty()) {
            json.writeNullProperty("channels"); // as Fabric's
            return;
          }
          json.writeArrayPropertyStart("channels");
          for (Channels.Summary each : all) {
            json.writeStartObject();
            name(json, each);
            json.writeEndObject();
          }
          json.writeEndArray();
        });
  }

  private static void name(JsonGenerator json, Channels.Summary channel) throws IOException {
    json.writeStringProperty("name", channel.name());
    json.writeStringProperty("url", BASE + "/" + channel.name());
  }

  private Response describe(int code, String name) {
    Channels.Summary info =
        channels.summaries().stream()
            .filter(each -> each.name().equals(name))
            .findFirst()
            .orElseThrow(() ->
                channels.chains.hasCaughtUp()
                    ? new HttpException(404, "channel does not exist")
                    : new HttpException(503, Channels.NOT_CAUGHT_UP));
    return Operations.answer(
        code,
        json -> {
          name(json, info);
          json.writeStringProperty(
              "consensusRelation", info.isConsenter() ? "consenter" : "follower");
          json.writeStringProperty("status", info.status());
          json.writeNumberProperty("height", info.height());
          if (!info.cause().isEmpty()) {
            json.writeStringProperty("cause", info.cause());
          }
        });
  }

  private CompletableFuture<Response> join(Request request) {
    refuseIfHalted("cannot join: ");
    return CompletableFuture.supplyAsync(() -> part(request, "config-block"), worker)
        .thenComposeAsync(channels::join, worker)
        .thenApplyAsync(
            channel -> {
              LOG.info("joined channel {}", channel.name());
              return describe(201, channel.name()).withLocation(BASE + "/" + channel.name());
            },
            worker)
        .exceptionally(why -> refuse("cannot join: ", why));
  }

  private static ByteString part(Request request, String name) {
    Map<String, Value> parts = request.formParts();
    Value content = parts.get(name);
    if (content == null || parts.size() > 1) {
      throw new HttpException(
          400, "the form must have the one part " + name + ", but has " + parts.keySet());
    }
    return ByteString.copyFrom(content.asBuffer());
  }

  private CompletableFuture<Response> update(Request request) {
    refuseIfHalted("cannot update: ");
    return CompletableFuture.supplyAsync(() -> part(request, "config-update-envelope"), worker)
        .thenComposeAsync(this::order, worker)
        .thenApplyAsync(
            answer -> {
              if (answer.status() != Status.SUCCESS) {
                throw new HttpException(code(answer.status()), "cannot update: " + answer.info());
              }
              return describe(201, answer.channel()).withLocation(BASE + "/" + answer.channel());
            },
            worker);
  }

  /** The update takes the way of Broadcast, with all its checks. */
  private CompletableFuture<Answer> order(ByteString envelope) {
    ParsedEnvelope update;
    try {
      update = ParsedEnvelope.of(Channels.envelope(envelope));
    } catch (Refusal e) {
      throw new HttpException(400, "invalid config update envelope: " + e.getMessage());
    }
    if (update.type() != HeaderType.CONFIG_UPDATE_VALUE) {
      throw new HttpException(400, "invalid config update envelope: it is no CONFIG_UPDATE");
    } else if (!channels.chains.hasCaughtUp()) {
      throw new HttpException(503, "cannot update: " + Channels.NOT_CAUGHT_UP);
    } else if (channels.chains.channel(update.channel()).isEmpty()) {
      throw new HttpException(405, "cannot update: channel does not exist");
    }
    return channels.submit(channels.chains.broadcast(), envelope, false);
  }

  private CompletableFuture<Response> fetch(String name, String id) {
    if (!id.matches("newest|oldest|config|[+-]?[0-9]{1,18}")) {
      throw new HttpException(
          400, "invalid block ID: it must be newest, oldest, config or a number");
    }
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            Ledger ledger = channels.toRead(name, false).ledger().orElseThrow();
            return Response.bytes(200, Value.of(read(ledger, id).toByteArray()));
          } catch (Refusal e) {
            throw new HttpException(code(e.status()), "cannot fetch: " + e.getMessage());
          } catch (IOException e) {
            throw new HttpException(503, "cannot fetch: " + e.getMessage());
          }
        },
        reader);
  }

  private ByteString read(Ledger ledger, String id) throws IOException, Refusal {
    boolean isLoading =
        !channels.chains.hasCaughtUp() || ledger.status().state() == LedgerStatus.State.ONBOARDING;
    var blocks = ledger.blocks(null);
    long height = blocks.height();
    long number =
        switch (id) {
          case "oldest" -> 0;
          case "newest", "config" -> height - 1;
          default -> Long.parseLong(id);
        };
    // The last block of a ledger that is being loaded may be very old.
    if (isLoading && (number >= height || id.matches("newest|config"))) {
      throw new IOException("this orderer is still loading the channel's blocks");
    } else if (number < 0 || number >= height) {
      throw new Refusal(
          Status.NOT_FOUND, "there is no block " + number + "; the height is " + height);
    } else if (id.equals("config")) {
      number = Blocks.lastConfig(Blocks.parse(blocks.read(number, true)));
    }
    return blocks.read(number, false);
  }

  /** Fabric answers 400 to a missing signature too. */
  private static int code(Status status) {
    return status == Status.FORBIDDEN ? 400 : status.getNumber();
  }

  private CompletableFuture<Response> remove(String name) {
    refuseIfHalted("cannot remove: ");
    return channels
        .chains
        .leave(name)
        .thenApply(done -> {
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
    if (why instanceof Refusal refusal) {
      throw new HttpException(code(refusal.status()), prefix + refusal.getMessage());
    }
    if (why instanceof ChannelExistsException) {
      throw new HttpException(405, prefix + why.getMessage());
    }
    throw new CompletionException(why);
  }
}
