package org.remora.crash.log;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Gives the classes that handle requests access to their replica. The class {@link Appends} handles
 * commands, and the class {@link Reads} handles read requests. The replica decides whether to
 * accept a new request, and tells these classes which process is the leader.
 */
interface RequestContext extends LogContext {
  /** Fails a request, and returns true, if this replica is closed or closing. */
  boolean refuses(CompletableFuture<?> future);

  /** Fails a request for which there is no room. */
  void overloaded(CompletableFuture<?> result, String why);

  /** This replica's term, if there is one. */
  @Nullable Term term();

  /** The process that leads, as far as this one knows; 0 if it is itself, or unknown. */
  int target();

  /** Sends pending requests again, at growing intervals while nothing is decided. */
  void resendLater();
}
