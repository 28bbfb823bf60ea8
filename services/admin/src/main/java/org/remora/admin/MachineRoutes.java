package org.remora.admin;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.crash.log.Reconfigurable;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.Member;
import org.remora.memory.Value;

/**
 * The routes of {@link Machines}. A change answers with the machine's number, and then the list.
 */
final class MachineRoutes {
  private static final Pattern CHANGE =
      Pattern.compile("add|(admit|replace|replace-memory|move|remove)/([0-9]{1,9})");

  private MachineRoutes() {}

  static List<Route> of(Member member) {
    return List.of(
        Route.of(
            "GET",
            "/machines",
            request ->
                CompletableFuture.completedFuture(Response.text(200, member.machines().text()))),
        Route.of("POST", "/machines/*", request -> change(member, request))
            .parameters("host", "card", "port")
            .timeout(Duration.ofSeconds(12)));
  }

  private static CompletableFuture<Response> change(Member member, Request request) {
    Matcher words = CHANGE.matcher(request.rest());
    if (!words.matches()) {
      throw new HttpException(
          400, "expected add, admit/N, replace/N, replace-memory/N, move/N or remove/N");
    }
    String verb = Objects.requireNonNullElse(words.group(1), "add");
    int number = verb.equals("add") ? 0 : Integer.parseInt(words.group(2));
    Machines machines = member.machines();
    return member
        .log()
        .feature(Reconfigurable.class)
        .orElseThrow()
        .members()
        .thenCompose(
            members -> {
              // The only member refuses by itself, and says why.
              boolean isOwn = number == member.number() && !verb.equals("replace-memory");
              if ((isOwn && members.replicas().size() > 1)
                  || !members.replicas().contains(member.number())) {
                throw new HttpException(503, "another member must make this change");
              }
              return switch (verb) {
                case "add" -> machines.add(location(request));
                case "admit" -> machines.admit(number).thenApply(changed -> number);
                case "replace" ->
                    machines.replace(number, location(request)).thenApply(changed -> number);
                case "replace-memory" ->
                    machines.replaceMemory(number, location(request)).thenApply(changed -> number);
                case "move" ->
                    machines.move(number, location(request)).thenApply(changed -> number);
                default -> machines.remove(number).thenApply(changed -> number);
              };
            })
        .thenApply(machine -> Response.text(200, machine + "\n" + machines.text()))
        .exceptionally(LogRoutes::refused);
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
