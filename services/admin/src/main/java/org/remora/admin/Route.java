package org.remora.admin;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import org.remora.socket.ClientIdentity;

/**
 * A path of an HTTP port, with its handler and limits. Immutable.
 *
 * <pre>{@code
 * Route.of("GET", "/count", request -> log.read(question).thenApply(n -> Response.bytes(200, n)))
 * }</pre>
 */
public final class Route {
  private static final int BODY_BYTES_MAX = 8192;

  /** Answers the requests of a route. */
  @FunctionalInterface
  public interface Handler {
    /**
     * Begins to answer a complete request. It is called on the port's only I/O thread, so it must
     * not block. If the future fails with anything but an {@link HttpException}, the client gets
     * 503.
     *
     * @throws HttpException to refuse the request
     */
    CompletableFuture<Response> handle(Request request);
  }

  final List<String> methods;

  /** The path without {@code /*}. */
  final String path;

  final boolean hasRest;
  final Handler handler;

  // Changed only in a new copy, before it is returned.
  boolean open;
  ClientIdentity.Role role = ClientIdentity.Role.ADMINISTRATOR;
  boolean isAudited;
  List<String> parameters = List.of();
  String parameterNoun = "parameter";
  IntSupplier bodyBytesMax = () -> BODY_BYTES_MAX;
  String bodyNoun = "the body of this request";
  long timeoutNanos; // 0: the port's

  private Route(List<String> methods, String path, boolean hasRest, Handler handler) {
    this.methods = methods;
    this.path = path;
    this.hasRest = hasRest;
    this.handler = handler;
  }

  /**
   * A route that needs an administrator, takes no parameters and bodies of at most 8 KiB, and
   * answers 503 if the handler takes longer than 2 seconds. That time doubles, up to 16 seconds,
   * while handlers succeed late.
   *
   * @param methods separated by spaces, such as {@code "GET PUT"}; GET includes HEAD
   * @param path one segment, such as {@code /status}. With {@code /*} after it, the route has all
   *     paths below that segment instead: see {@link Request#rest}
   * @throws IllegalArgumentException if the methods or the path have another form
   */
  public static Route of(String methods, String path, Handler handler) {
    if (!methods.matches("[A-Z]+( [A-Z]+)*") || !path.matches("/[\\w.-]*(/\\*)?")) {
      throw new IllegalArgumentException(
          "a route must look like 'GET PUT' and '/name' or '/name/*', not " + methods + " " + path);
    }
    boolean hasRest = path.endsWith("/*");
    return new Route(
        List.of(methods.split(" ", -1)),
        hasRest ? path.substring(0, path.length() - 2) : path,
        hasRest,
        handler);
  }

  private Route copy() {
    Route copy = new Route(methods, path, hasRest, handler);
    copy.open = open;
    copy.role = role;
    copy.isAudited = isAudited;
    copy.parameters = parameters;
    copy.parameterNoun = parameterNoun;
    copy.bodyBytesMax = bodyBytesMax;
    copy.bodyNoun = bodyNoun;
    copy.timeoutNanos = timeoutNanos;
    return copy;
  }

  /** This route for everybody who can connect: without a token, and also without TLS. */
  public Route open() {
    Route copy = copy();
    copy.open = true;
    return copy;
  }

  /**
   * This route for clients with at least this role; others get 403. Only the handler can check a
   * client's prefix, by {@link Request#demand}. With the role administrator, each request is logged
   * with its author.
   */
  public Route needs(ClientIdentity.Role least) {
    Route copy = copy();
    copy.role = Objects.requireNonNull(least);
    copy.isAudited = least == ClientIdentity.Role.ADMINISTRATOR;
    return copy;
  }

  /**
   * This route with these query parameters. Any other parameter gets 400, except with GET and HEAD.
   * Otherwise a misspelt condition would make a write unconditional.
   */
  public Route parameters(String... names) {
    return parameters("parameter", List.of(names));
  }

  Route parameters(String noun, List<String> names) {
    Route copy = copy();
    copy.parameterNoun = noun;
    copy.parameters = names;
    return copy;
  }

  /**
   * This route with another limit for bodies. A larger body gets 413.
   *
   * @param noun names the body in that answer, such as "a value"
   * @param bytesMax asked for each request, on the I/O thread
   */
  public Route body(String noun, IntSupplier bytesMax) {
    Route copy = copy();
    copy.bodyNoun = noun;
    copy.bodyBytesMax = bytesMax;
    return copy;
  }

  /**
   * This route with another time for its handler, after which the client gets 503. Each 128 KiB of
   * a body add a second.
   */
  public Route timeout(Duration timeout) {
    Route copy = copy();
    copy.timeoutNanos = Math.max(1, timeout.toNanos());
    return copy;
  }

  /** Throws {@link HttpException} unless this route takes the method and the parameters. */
  void check(Request request) {
    String method = request.method();
    if (!methods.contains(method)) {
      throw new HttpException(
          405, "the method must be " + String.join(" or ", methods) + ", not " + method);
    } else if (!method.equals("GET")) {
      for (String given : request.parameters().keySet()) {
        if (!parameters.contains(given)) {
          throw new HttpException(
              400, "unknown " + parameterNoun + " " + given + "; known: " + parameters);
        }
      }
    }
  }

  /** The path as it was given. */
  String pattern() {
    return hasRest ? path + "/*" : path;
  }
}
