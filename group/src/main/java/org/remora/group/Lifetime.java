package org.remora.group;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Member} runs on, from its start to its end: the {@link MemberParts} of one log, or
 * those of a log and its successors ({@link SuccessiveLifetime}). Thread-safe.
 */
interface Lifetime {
  /** The parts of the newest log that has started. */
  MemberParts parts();

  /** Sends a command. It goes to a successor only if it is known to have had no effect. */
  default <T> CompletableFuture<T> command(Function<MemberParts, CompletableFuture<T>> send) {
    return send.apply(parts());
  }

  /** Sends a request that may be repeated. */
  default <T extends @Nullable Object> CompletableFuture<T> query(
      Function<MemberParts, CompletableFuture<T>> send) {
    return send.apply(parts());
  }

  /** As {@link Member#whileLeading}. */
  void whileLeading(LeaderTask task);

  /** As {@link Member#awaitReady}. */
  void awaitReady(Duration timeout) throws InterruptedException, TimeoutException;

  /** As {@link Member#failure}. */
  Optional<String> failure();

  /** As {@link Member#ended}. */
  CompletableFuture<@Nullable Void> ended();

  /** As {@link Member#abort} or {@link Member#close}. */
  void close(boolean aborts);
}
