package org.remora.crash.log.context;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.format.Format;
import org.remora.crash.log.format.Layout;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The interface through which the parts of a replica access its settings, its progress, timers and
 * messages. If a part needs more of the parts above it, it declares that in a nested interface
 * named {@code Owner}. No part depends on {@code LogCore}, so each can be tested without a replica.
 * Used on the event loop.
 */
public interface LogContext {
  /** The process of the replica. */
  ProcessContext process();

  /** The safety rules, of which a test may break one. */
  LogRules rules();

  /** The present settings; a resize changes them. */
  LogSettings settings();

  /** The region of the entries after {@link #decided}. */
  Layout layout();

  /** The bound on the bytes in the ring. It outlasts terms. */
  RingPadding padding();

  /** All entries up to this index are decided, and applied unless there is a backlog. */
  long decided();

  /** The last entry that the state machine and the sessions have. */
  default long applied() {
    return decided();
  }

  /** Whether the state machine pauses, or still lacks entries that were decided meanwhile. */
  default boolean hasBacklog() {
    return false;
  }

  /** The members after the entry {@link #decided}. */
  Configuration configuration();

  /** Whether entries stay in the rings until a majority of the replicas has stored them. */
  default boolean isKeptByMajority() {
    return settings().keptBy() == LogSettings.KeptBy.MAJORITY;
  }

  /** The features that a leader must switch on before it proposes a new command. */
  default List<String> missingFeatures() {
    return List.of();
  }

  /** The listener of the application. */
  ReplicaListener listener();

  /** Runs a task after a delay, unless the replica has stopped by then. */
  Clock.Timer after(long nanos, Runnable task);

  /** Sends to one process. */
  void send(int to, LogMessage message);

  /** Sends to all other replicas. */
  void broadcast(LogMessage message);

  /** How this replica differs from another one, while no majority agrees with it; else empty. */
  default String dispute() {
    return "";
  }

  /** Whether this replica must keep its answers and its state to itself, because of a dispute. */
  default boolean isDisputed() {
    return !dispute().isEmpty();
  }

  /** Whether the dispute is about the entries themselves, and not about their effects. */
  default boolean isTied() {
    return false;
  }

  /** Whether the replica has stopped. */
  boolean isClosed();

  /**
   * Stops this replica because its state is unknown or differs from the others', so it must not
   * answer anybody. The others go on. A replica that is started in its place gets its state from
   * them.
   */
  void leave(String why, @Nullable Throwable cause);

  /**
   * Whether this release knows everything that was read at a memory; if not, stops this replica.
   */
  default boolean knows(int memory, List<Value> registers) {
    String unknown = Format.unknownIn(registers);
    if (unknown != null) {
      leave("memory " + memory + " holds " + unknown, null);
    }
    return unknown == null;
  }
}
