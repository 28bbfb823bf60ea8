package org.remora.store;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.remora.admin.HttpException;
import org.remora.admin.Request;
import org.remora.admin.Response;
import org.remora.admin.Route;
import org.remora.log.Log;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.store.machine.KeyListing;
import org.remora.store.machine.StoreCommand;

/**
 * The route {@code /keys}, which lists or deletes one page of a prefix. A deletion appends an
 * ordinary command for each key.
 */
final class PrefixRoute {
  private static final List<String> PARAMETERS = List.of("prefix", "after", "limit");

  /** The deletions under way for one request. The result of each has the previous value. */
  private static final int WINDOW = 128;

  private final Log log;
  private final Future<?> restored;

  private PrefixRoute(Log log, Future<?> restored) {
    this.log = log;
    this.restored = restored;
  }

  static Route of(Log log, Future<?> restored) {
    return Route.of("GET DELETE", "/keys", new PrefixRoute(log, restored)::handle)
        .needs(ClientIdentity.Role.READER)
        .parameters(PARAMETERS.toArray(String[]::new));
  }

  private CompletableFuture<Response> handle(Request request) {
    if (!restored.isDone()) {
      throw new HttpException(503, KeyRoutes.RESTORING);
    }
    KeyListing listing = listing(request.parameters());
    request.demand(KeyRoutes.roleFor(request), listing.prefix());
    if (request.method().equals("GET")) {
      return read(listing).thenApply(page -> Response.json(200, page.json()));
    }
    checkDeletion(request, listing);
    return read(listing).thenCompose(page -> delete(page, 0));
  }

  private CompletableFuture<KeyPage> read(KeyListing listing) {
    return log.read(listing.encode()).thenApply(KeyPage::decode);
  }

  /** Deletes the keys of a page from a position on. */
  private CompletableFuture<Response> delete(KeyPage page, int from) {
    int count = page.keys().size();
    if (from >= count) {
      return CompletableFuture.completedFuture(
          Response.json(200, "{\"deleted\":" + count + ",\"more\":" + page.more() + "}\n"));
    }
    return CompletableFuture.allOf(
            page.keys().subList(from, Math.min(count, from + WINDOW)).stream()
                .map(key -> StoreCommand.set(key, Value.BOTTOM).encode())
                .map(command -> log.append(command, KeyRoutes.ROOM_NANOS_MAX))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(done -> delete(page, from + WINDOW));
  }

  private static KeyListing listing(Map<String, Value> query) {
    for (String given : query.keySet()) {
      if (!PARAMETERS.contains(given)) {
        throw new HttpException(400, "unknown parameter " + given + "; known: " + PARAMETERS);
      }
    }
    Value prefix = query.get("prefix");
    Value after = query.get("after");
    Value limit = query.get("limit");
    if (prefix == null) {
      throw new HttpException(400, "the parameter prefix is missing, as in /keys?prefix=jobs/");
    } else if (limit != null && !limit.asText().matches("[0-9]{1,9}")) {
      throw new HttpException(400, "the limit must be a number from 1 to " + KeyPage.KEYS_MAX);
    }
    try {
      return new KeyListing(
          StoreCommand.text(prefix),
          after == null ? null : StoreCommand.text(after),
          limit == null ? KeyPage.KEYS_MAX : Integer.parseInt(limit.asText()),
          Integer.MAX_VALUE);
    } catch (MalformedValueException | IllegalArgumentException e) {
      throw new HttpException(400, String.valueOf(e.getMessage()));
    }
  }

  /** A condition or a session that is not understood must not be ignored. */
  private static void checkDeletion(Request request, KeyListing listing) {
    if (listing.prefix().isEmpty()) {
      throw new HttpException(400, PrefixDeletion.NEEDS_PREFIX);
    } else if (request.body().length() > 0) {
      throw new HttpException(400, "DELETE takes no body");
    }
    for (List<String> headers : List.of(KeyRoutes.CONDITIONAL_HEADERS, KeyRoutes.SESSION_HEADERS)) {
      for (String header : headers) {
        if (request.header(header).isPresent()) {
          throw new HttpException(
              400, "the header " + header + " is not supported with a prefix; delete single keys");
        }
      }
    }
  }
}
