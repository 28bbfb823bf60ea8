package org.remora.admin;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;

/**
 * The routes of {@link Machines}. A change answers with the machine's number, and then the list.
 */
final class MachineRoutes {
  private static final Pattern CHANGE =
      Pattern.compile("add(?:-memory)?|(move|(?:admit|replace|remove)(?:-memory)?)/([0-9]{1,9})");

  private MachineRoutes() {}

  static List<Route> of(Member member) {
    return List.of(
        Route.of(
                "GET",
                "/machines",
                request ->
                    CompletableFuture.completedFuture(Response.text(200, member.machines().text())))
            .needs(ClientIdentity.Role.MONITOR),
        Route.of("POST", "/machines/*", request -> change(member, request))
            .needs(ClientIdentity.Role.ADMINISTRATOR)
            .parameters("host", "card", "port")
            .timeout(Duration.ofSeconds(12)));
  }

  private static CompletableFuture<Response> change(Member member, Request request) {
    Matcher words = CHANGE.matcher(request.rest());
    if (!words.matches()) {
      throw new HttpException(
          400,
          "expected add, admit/N, replace/N, move/N or remove/N; all but move also as VERB-memory");
    }
    String verb = Objects.requireNonNullElse(words.group(1), request.rest());
    int number = words.group(2) == null ? 0 : Integer.parseInt(words.group(2));
    Machines machines = member.machines();
    return member
        .log()
        .feature(Reconfigurable.class)
        .orElseThrow()
        .members()
        .thenCompose(members -> {
          // The only member refuses by itself, and says why.
          boolean isOwn = number == member.number() && !verb.endsWith("-memory");
          if ((isOwn && members.replicas().size() > 1)
              || !members.replicas().contains(member.number())) {
            throw new HttpException(503, "another member must make this change");
          }
          return switch (verb) {
            case "add" -> machines.add(location(request));
            case "add-memory" -> machines.addMemory(location(request));
            default -> change(machines, verb, number, request).thenApply(changed -> number);
          };
        })
        .thenApply(machine -> Response.text(200, machine + "\n" + machines.text()))
        .exceptionally(LogRoutes::refused);
  }

  private static CompletableFuture<Boolean> change(
      Machines machines, String verb, int number, Request request) {
    return switch (verb) {
      case "admit" -> machines.admit(number);
      case "admit-memory" -> machines.admitMemory(number);
      case "replace" -> machines.replace(number, location(request));
      case "replace-memory" -> machines.replaceMemory(number, location(request));
      case "move" -> machines.move(number, location(request));
      case "remove" -> machines.remove(number);
      default -> machines.removeMemory(number);
    };
  }

  private static Location location(Request request) {
    Map<String, Value> given = request.parameters();
    Value host = given.getOrDefault("host", Value.EMPTY);
    return new Location(
        host.asText(),
        given.getOrDefault("card", host).asText(),
        Integer.parseInt(given.getOrDefault("port", Value.of("0")).asText()));
  }
}
