package org.remora.crash.log.state;

import static org.remora.crash.log.state.DivergenceDetector.position;

import java.util.List;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.format.LogMessage.Failed.Change;
import org.remora.log.internal.FeatureTable;

/** Includes the replicas of releases without {@link HashVotes} in a vote on failed commands. */
final class EarlierReleases {
  /** No digest is higher, so an earlier release answers this one with its own, and never stops. */
  static final long PROBE = Long.MAX_VALUE;

  private final LogContext core;
  private final FailureDigest failures;

  EarlierReleases(LogContext core, FailureDigest failures) {
    this.core = core;
    this.failures = failures;
  }

  /** Whether a report is a vote. Such a release has no other, and may run until a feature is on. */
  static boolean votesByReport(HashVotes.Topic topic, FeatureTable features) {
    return topic.subject() == LogMessage.Vote.Subject.FAILURES
        && features.equals(FeatureTable.EMPTY);
  }

  /** Makes a replica of an earlier release report its total at a position. */
  void probe(int replica, long position) {
    send(replica, position, PROBE);
  }

  /**
   * Stops a replica of an earlier release at which a command has failed, and not here. That release
   * discards its store then, so this needs a majority.
   */
  void dismiss(int replica, long position) {
    Long after = failures.totalAt(position);
    if (after != null && !failures.changedAt(position)) {
      send(replica, position, after);
    }
  }

  private void send(int replica, long position, long after) {
    Long before = failures.totalAt(position - 1);
    if (before != null) {
      core.send(replica, new LogMessage.Failed(List.of(new Change(position, before, after))));
    }
  }
}
