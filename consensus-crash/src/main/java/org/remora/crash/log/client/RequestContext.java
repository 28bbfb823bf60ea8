package org.remora.crash.log.client;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.leader.LeaderTerm;

/**
 * The replica as seen by {@link Appends}, which handles commands, and by {@link Reads}, which
 * handles read requests. Through this interface they ask whether to accept a new request, and which
 * process is the leader.
 */
public interface RequestContext {
  /** Fails a request, and returns true, if this replica is closed or closing. */
  boolean refuses(CompletableFuture<?> future);

  /** A caller has work for the log, so the group is not idle. */
  default void busy() {}

  /** Fails a request for which there is no room. */
  void overloaded(CompletableFuture<?> result, String why);

  /** This replica's term, if there is one. */
  @Nullable LeaderTerm term();

  /** The process that leads, as far as this one knows; 0 if it is itself, or unknown. */
  int target();

  /** Sends pending requests again, at growing intervals while nothing is decided. */
  void resendLater();
}
