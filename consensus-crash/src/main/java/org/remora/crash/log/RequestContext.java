package org.remora.crash.log;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which {@link Appends} and {@link Reads} access their replica. These two
 * classes handle commands and read requests. The replica decides whether a new command or read is
 * accepted, and names the leader to send it to.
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
