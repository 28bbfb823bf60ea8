package org.remora.admin;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.remora.admin.text.LossJson;
import org.remora.crash.log.Backups;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.internal.ClientSessions;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.log.LeadTransfer;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.socket.ClientIdentity;

/** The routes that need a feature of the log. Without the feature they answer 501. */
final class LogRoutes {
  /** The settings of the log that can be changed, as the group file names them. */
  private static final List<String> SETTINGS = List.of("ring", "window", "entry-bytes");

  private final Log log;
  private final PortRules rules;

  LogRoutes(Log log, PortRules rules) {
    this.log = log;
    this.rules = rules;
  }

  List<Route> all() {
    return List.of(
        Route.of("POST", "/sessions", request -> openSession()).needs(ClientIdentity.Role.WRITER),
        Route.of("POST", "/members/*", this::change).needs(ClientIdentity.Role.ADMINISTRATOR),
        Route.of("POST", "/lead", request -> lead())
            .needs(ClientIdentity.Role.ADMINISTRATOR)
            .timeout(Duration.ofSeconds(12)),
        Route.of("POST", "/log", this::resize)
            .needs(ClientIdentity.Role.ADMINISTRATOR)
            .parameters("setting", SETTINGS),
        Route.of("GET POST", "/accept-loss", this::acceptLoss)
            .needs(ClientIdentity.Role.ADMINISTRATOR)
            .parameters("entry"),
        Backup.route(request -> rules.capture(feature(Backups.class, "make backups"), request)));
  }

  private <T> T feature(Class<T> kind, String ability) {
    return log.feature(kind)
        .orElseThrow(() -> new HttpException(501, rules.noun + " cannot " + ability));
  }

  private CompletableFuture<Response> openSession() {
    return feature(ClientSessions.class, "open sessions")
        .openSession()
        .thenApply(session -> Response.text(200, Long.toString(session.id())));
  }

  private CompletableFuture<Response> change(Request request) {
    Reconfigurable members = feature(Reconfigurable.class, "change its members");
    String[] words = request.rest().split("/", 2);
    Configuration.Change change;
    try {
      change =
          new Configuration.Change(
              Names.constant(Configuration.Change.Kind.class, words[0]),
              Integer.parseInt(words.length == 2 ? words[1] : ""));
    } catch (IllegalArgumentException e) {
      throw new HttpException(
          400, "invalid membership change in the request: " + String.join(" ", words));
    }
    return members.change(change).thenApply(LogRoutes::changed).exceptionally(LogRoutes::refused);
  }

  private CompletableFuture<Response> lead() {
    LeadTransfer transfer = feature(LeadTransfer.class, "choose its leader");

    return transfer.takeLead().thenApply(LogRoutes::changed).exceptionally(LogRoutes::refused);
  }

  static Response refused(Throwable why) {
    if (why.getCause() instanceof IllegalArgumentException refused) {
      return Response.text(400, String.valueOf(refused.getMessage()));
    }
    throw new CompletionException(why.getCause());
  }

  static Response changed(boolean changed) {
    return Response.text(200, changed ? "changed" : "no change");
  }

  private CompletableFuture<Response> resize(Request request) {
    Reconfigurable settings = feature(Reconfigurable.class, "change its settings");
    Map<String, Integer> numbers = new HashMap<>();
    for (Map.Entry<String, Value> each : request.parameters().entrySet()) {
      try {
        numbers.put(each.getKey(), Integer.valueOf(each.getValue().asText()));
      } catch (NumberFormatException e) {
        throw new HttpException(
            400, each.getKey() + " must be a number, not " + each.getValue().asText());
      }
    }
    if (numbers.isEmpty()) {
      throw new HttpException(400, "a setting is missing: give at least one of " + SETTINGS);
    }
    return settings
        .resize(now ->
            now.withRing(
                    numbers.getOrDefault("ring", now.ring()),
                    numbers.getOrDefault("window", now.window()))
                .withEntryBytes(numbers.getOrDefault("entry-bytes", now.entryBytes())))
        .thenApply(LogRoutes::changed)
        .exceptionally(LogRoutes::refused);
  }

  private CompletableFuture<Response> acceptLoss(Request request) {
    LossRecovery recovery = feature(LossRecovery.class, "go on after a loss of data");
    if (request.method().equals("GET")) {
      return recovery.loss().thenApply(report -> Response.json(200, LossJson.of(report)));
    }
    String entry = request.parameters().getOrDefault("entry", Value.EMPTY).asText();
    if (!entry.matches("[0-9]{1,18}")) {
      throw new HttpException(
          400,
          "accept-loss needs entry=N, where N is the last log entry to keep;"
              + " later entries may be lost");
    }
    recovery.acceptLoss(Long.parseLong(entry));
    return CompletableFuture.completedFuture(Response.text(200, "accepted"));
  }
}
