package org.remora.crash.log.state;

import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;

/**
 * Lets one replica after the other take a snapshot that pauses it. The same entries make one due at
 * all of them. Only speed depends on this class.
 *
 * <p>A replica announces its pause until its backlog is gone. The others wait meanwhile. Then each
 * waits for as many periods as its number says, so the first one's announcement reaches the rest.
 */
final class SnapshotTurns {
  private static final long PERIOD_NANOS = 500_000_000L;

  /** So many periods without an announcement end another replica's pause. */
  private static final int SILENT_PERIODS = 4;

  /** The longest wait for a turn, because a pause may hang with its disk. */
  private static final long WAIT_NANOS_MAX = 240 * PERIOD_NANOS;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final LogContext core;
  private long dueSince = NEVER;
  private long heardAt = NEVER;
  private boolean announces;

  SnapshotTurns(LogContext core) {
    this.core = core;
  }

  /** Whether a snapshot waits for its turn. */
  boolean isWaiting() {
    return dueSince != NEVER;
  }

  /** A snapshot is due. */
  void request() {
    dueSince = isWaiting() ? dueSince : core.process().clock().now();
  }

  /** Whether the turn has come for the snapshot that is due. */
  boolean hasCome() {
    long free = Math.max(dueSince, heardAt + SILENT_PERIODS * PERIOD_NANOS);
    long turn = free + 3L * (core.process().self() - 1) * PERIOD_NANOS;
    return core.process().clock().now() >= Math.min(turn, dueSince + WAIT_NANOS_MAX);
  }

  /** The snapshot was taken, or given up. */
  void end() {
    dueSince = NEVER;
  }

  /** Another replica pauses. */
  void heard() {
    heardAt = core.process().clock().now();
  }

  /** A pause may have begun here. */
  void announce() {
    if (!announces && core.hasBacklog()) {
      announces = true;
      core.broadcast(new LogMessage.Pausing());
      core.after(
          PERIOD_NANOS,
          () -> {
            announces = false;
            announce();
          });
    }
  }
}
