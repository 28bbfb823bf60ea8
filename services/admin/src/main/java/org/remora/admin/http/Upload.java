package org.remora.admin.http;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.remora.memory.platform.Platform;

/**
 * Sends a long request to a replica that is trusted. The client cannot see how much of it has
 * arrived. So it waits as long as the replica answers short requests on another connection.
 */
public final class Upload {
  /** A shorter request needs no such care. */
  public static final int BYTES_MIN = 16 * 1024;

  private Upload() {}

  /**
   * Waits for an answer.
   *
   * @param answer the exchange, which needs a time-out of its own. It is ended in any case
   * @param probe a short request to the same replica; any answer to it will do
   * @param silence the longest time without an answer to either
   * @throws IOException if the exchange fails, or the replica is silent
   */
  public static <T> T await(
      CompletableFuture<T> answer, HttpClient http, HttpRequest probe, Duration silence)
      throws IOException, InterruptedException {
    CompletableFuture<?> alive = CompletableFuture.completedFuture(true);
    try {
      while (true) {
        try {
          return Platform.current().get(answer, silence.toNanos() / 2);
        } catch (TimeoutException notYet) {
          if (!alive.isDone() || alive.isCompletedExceptionally()) {
            throw new HttpTimeoutException("no answer in " + silence.toSeconds() + " s");
          }
          alive = http.sendAsync(probe, BodyHandlers.discarding());
        }
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e);
    } finally {
      answer.cancel(true);
      alive.cancel(true);
    }
  }
}
